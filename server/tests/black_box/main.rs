//! Tests the server and the command line from outside, with real sockets and real runs.

#![expect(clippy::unwrap_used, reason = "in a test, a panic is the report")]

mod by_hand;
mod class;
mod client;
mod command_line;
mod compatibility;
mod crash;
mod described;
mod doctor;
mod explore;
mod export;
mod feed;
mod journal_file;
mod matrix;
mod named_files;
mod pages;
mod refusals;
mod runs;
mod share;
mod vote;
