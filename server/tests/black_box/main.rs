//! Tests the server and the command line from outside, with real sockets and real runs.

#![expect(clippy::unwrap_used, reason = "in a test, a panic is the report")]

mod api_docs;
mod bad_requests;
mod class;
mod client;
mod command_line;
mod compatibility;
mod crash;
mod doctor;
mod explore;
mod export;
mod feed;
mod file_errors;
mod interfaces;
mod journal_file;
mod lesson_files;
mod lessons;
mod manual_mode;
mod matrix;
mod pages;
mod room;
mod runs;
mod share;
mod vote;
