//! The texts that `interleave test` writes: the test file of `--init`, and the reports.
//!
//! This crate reads a project's files and returns text. The command in `server` prints it, writes the files and
//! chooses the exit code. `--html` and `--ui` are there too, because they use the views of `app`.

pub mod init;
pub mod junit;
pub mod report;

mod file_result;
mod project;

pub use file_result::{FileResult, Untested};
pub use project::{Project, folder_of};
