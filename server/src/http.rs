//! The parts of HTTP that all handlers share: connections, access control, headers, cookies and errors.

pub(crate) mod body_drain;
pub(crate) mod connections;
pub(crate) mod cookies;
pub(crate) mod guard;
pub(crate) mod guest_quota;
pub(crate) mod headers;
pub(crate) mod json_body;
pub(crate) mod problem;
pub mod share;
