//! `interleave isolation`: a spec of PostgreSQL's `isolationtester`, in the orders that it lists.

use std::io::IsTerminal;

use sql_check::isolation::{self, Spec};

use super::arguments::IsolationArguments;
use super::exit::{Exit, Failure};
use super::{check, say, say_to_programs};
use crate::support::engines::Engines;

pub(super) async fn isolation(arguments: IsolationArguments) -> Result<Exit, Failure> {
    let (path, engines) = (&arguments.spec, Engines::read(&arguments.engines.engine)?);
    let spec =
        Spec::parse(&check::read(path)?).map_err(|error| check::failure(error.into(), path, &engines))?;
    let options = check::options(&engines, &arguments.limit)?;
    // Redirected output is compared with expected files, byte for byte.
    let print = if std::io::stdout().is_terminal() { say } else { say_to_programs };
    isolation::run(&spec, &options, print).await.map_err(|error| check::failure(error, path, &engines))?;
    Ok(Exit::Fine)
}
