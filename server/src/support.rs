//! Helpers of the server and the command line that know nothing of routes or commands.

pub(crate) mod content_folder;
pub mod engines;
pub(crate) mod explanation;
pub(crate) mod limited_read;
pub mod limits;
pub(crate) mod open_files;
pub(crate) mod plain_json;
pub(crate) mod strict_json;
pub(crate) mod temp_folder;
