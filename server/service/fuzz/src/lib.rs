//! Compiles the two parsers of `service` alone. They are private there, and the rest would take minutes to instrument.

#![expect(dead_code, reason = "the targets only parse")]

// They take only these few items from `script`.
extern crate self as script;
pub use script_report::{ScriptError, ScriptError as Failure, text};

mod external {
    /// Leaves SQL as it is, because the targets of `script` cover its tokenizer.
    pub fn plain_spaces(sql: &str) -> String {
        sql.to_owned()
    }
}

#[path = "../../src"]
mod service {
    pub mod file;
    pub mod limits;
}

#[path = "../../src/transport/postgres"]
mod postgres {
    pub mod wire;
}

pub use postgres::wire;
pub use service::{file, limits};
