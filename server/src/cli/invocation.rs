//! Reads the whole command line: [`Cli`], and the commands and flags beside it.
//!
//! Other programs may build a [`Cli`] or match on its commands, so new commands and flags are defined here.

use std::path::PathBuf;

use clap::{Args, CommandFactory, FromArgMatches};

use super::Cli;
use super::test::arguments::TestArguments;

/// Lists `test` after `check` in the help.
const TEST_DISPLAY_ORDER: usize = 2;

/// A parsed command line.
#[derive(Debug)]
pub struct Invocation(pub(super) Parsed);

#[derive(Debug)]
pub(super) enum Parsed {
    Cli(Box<Cli>, WorkshopArguments),
    Test(Box<TestArguments>),
}

/// The flags of `serve` and `doctor` beside those of [`super::arguments::ServeArguments`].
#[derive(Debug, Default, Args)]
#[command(about = None, long_about = None)]
pub(super) struct WorkshopArguments {
    /// A folder of your own exercises, which are offered beside the built-in ones.
    #[arg(long, value_name = "DIR", env = "INTERLEAVE_EXERCISES")]
    pub exercises: Option<PathBuf>,
    /// With --share: start with a new join code and no guests. Otherwise a class of the last 24 hours continues.
    #[arg(long)]
    pub new_class: bool,
    /// Start no temporary PostgreSQL for the exercises. Without --engine postgres=URL they are then graded on SQLite.
    #[arg(long)]
    pub no_temporary_postgres: bool,
}

impl Invocation {
    /// Parses this process's arguments.
    ///
    /// # Errors
    /// They are wrong, or ask for help.
    pub fn parse() -> Result<Self, clap::Error> {
        let mut command = command();
        let matches = command.try_get_matches_from_mut(std::env::args_os())?;
        if let Some(("test", flags)) = matches.subcommand() {
            let arguments =
                TestArguments::from_arg_matches(flags).map_err(|error| error.format(&mut command))?;
            return Ok(Self(Parsed::Test(Box::new(arguments))));
        }
        let workshop = match matches.subcommand() {
            None => WorkshopArguments::from_arg_matches(&matches),
            Some(("serve" | "doctor", flags)) => WorkshopArguments::from_arg_matches(flags),
            Some(_) => Ok(WorkshopArguments::default()),
        };
        let cli = Cli::from_arg_matches(&matches);
        let parsed = cli.and_then(|cli| Ok(Parsed::Cli(Box::new(cli), workshop?)));
        parsed.map(Self).map_err(|error| error.format(&mut command))
    }
}

/// All commands and flags.
pub(super) fn command() -> clap::Command {
    // Adding flags would replace a command's description.
    let with_workshop = |command: clap::Command| {
        let about = command.get_about().cloned().unwrap_or_default();
        WorkshopArguments::augment_args(command).about(about)
    };
    let test = TestArguments::augment_args(clap::Command::new("test")).display_order(TEST_DISPLAY_ORDER);
    with_workshop(Cli::command())
        .mut_subcommand("serve", with_workshop)
        .mut_subcommand("doctor", with_workshop)
        .subcommand(test)
}
