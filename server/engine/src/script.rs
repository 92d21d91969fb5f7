//! Runs a user's SQL script in every interleaving of its sessions.
