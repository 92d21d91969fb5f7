//! `interleave serve`: starts the web server.

use std::net::SocketAddr;
use std::path::Path;

use futures::future::{FutureExt, ready};
use lab_runner::runs::PostgresState;
use lab_runner::{Config, LabRunner};
use model::spec::catalog::Catalog;
use tokio_util::sync::CancellationToken;

use super::arguments::ServeArguments;
use super::exit::{Exit, Failure};
use super::headless::mask_passwords;
use super::shop_brokers::Brokers;
use super::{cargo_run, folders, lessons, listen, say, signals, temporary, warn};
use crate::class::ClassOptions;
use crate::class::file::ClassFile;
use crate::class::login::HOME_QUERY;
use crate::class::talk::Talk;
use crate::exercises::Library;
use crate::http::share::{Share, reached_at};
use crate::pages::site::Site;
use crate::serve::ServerConfig;
use crate::support::engines::Engines;
use crate::support::temp_folder;

/// Serves until ctrl-c or SIGTERM.
pub(super) async fn serve(arguments: ServeArguments) -> Result<Exit, Failure> {
    let address = listen::address(&arguments.listen, arguments.share)?;
    check_share_flags(&arguments)?;
    let engines = Engines::read(&arguments.engines.engine)?;
    let talk = arguments.playlist.as_deref().map(Talk::read).transpose().map_err(Failure::usage)?;
    let exercises = arguments.exercises.as_deref().map(Library::with_folder).transpose();
    let mut exercises = exercises.map_err(Failure::usage)?.unwrap_or_default();
    exercises.verify(&engines.script_options()).await.map_err(Failure::usage)?;
    let own_lessons = lessons::load(arguments.lessons.as_deref(), &engines, Some(&exercises)).await?;
    let site = site(arguments.site.as_deref())?;
    let data = folders::data(arguments.data.clone())?;
    folders::check_writable(&data)?;
    temp_folder::check_writable().unwrap_or_else(|problem| warn(&problem));
    // Bind first: a second server on the same folder would mark the first one's runs as interrupted.
    let listener = listen::bind(address)?;
    let bound = listener
        .local_addr()
        .map_err(|error| Failure::machine(format!("The listening socket failed: {error}.")))?;
    let brokers = Brokers::connect(&arguments.engines.engine).await?;
    let may_start = may_start_postgres(&engines, &arguments);
    // A PostgreSQL that is needed at once would be among the engines by now.
    let has_failed = may_start && needs_postgres_at_once(&arguments);
    let (starter, started) = may_start.then(temporary::on_demand).unzip();
    let starter = if has_failed { Some(ready(None).boxed()) } else { starter };
    let config = Config {
        data: data.clone(),
        postgres: engines.postgres.clone(),
        nats: engines.nats.clone(),
        zookeeper: engines.zookeeper.clone(),
        shop_brokers: brokers.connected.clone(),
        postgres_starter: starter,
        ..Config::default()
    };
    let mut lab = LabRunner::open(config).await.map_err(|error| mask_passwords(error.into(), &engines))?;
    if let Some(lessons) = own_lessons {
        lab = lab.with_lessons(lessons);
    }
    let class_file = match (arguments.share, &talk) {
        (true, _) => Some(ClassFile::open(&data, arguments.new_class).map_err(Failure::usage)?),
        (false, talk) => talk.as_ref().map(|_| ClassFile::of_unshared_talk(&data)),
    };
    if has_failed {
        lab.start_postgres().await;
    }
    let grading = grading(&mut exercises, &engines, lab.postgres_state()).await;
    let stop = CancellationToken::new();
    let signalled = signals::cancel(stop.clone())?;
    // A terminal would turn the address into a second link, which does not log in.
    let scheme = if arguments.solo { "" } else { "http://" };
    say(&format!(
        "Interleave listens on {scheme}{bound}\n{}{}",
        brokers.startup_text(),
        startup_text(&lab.catalog(), &engines, &data, &grading)
    ));
    let share = class_file.as_ref().filter(|_| arguments.share).map(|file| file.share(arguments.hosts));
    if let Some(share) = &share {
        say(&if arguments.solo { solo_link(share, bound) } else { invitation(share, bound) });
    }
    if arguments.share && !arguments.solo && class_file.as_ref().is_some_and(ClassFile::is_continued) {
        say("  The last class continues, with its code and its guests. Add --new-class for a new one.\n");
    }
    if let Some(archived) = class_file.as_ref().and_then(|file| file.archived.as_ref()) {
        say(&format!("  A new class begins. The last one is kept in {}\n", archived.display()));
    }
    if let Some(talk) = &talk {
        let origin =
            share.as_ref().map_or_else(|| format!("http://{bound}"), |share| share.others_come_to(bound));
        say(&format!("  The talk: {origin}/talk\n"));
        for problem in talk.problems_with(&lab.catalog(), &lab.lessons(), &exercises) {
            say(&format!("  Warning: {problem}\n"));
        }
    }
    if arguments.open {
        open_browser(bound, share.as_ref());
    }
    let class = ClassOptions { share, talk };
    let config = ServerConfig { site, class, class_file, engines, exercises };
    let served = crate::serve::serve(listener, lab, config, stop).await;
    brokers.remove().await;
    signalled.abort();
    temporary::remove(started.and_then(|mut started| started.try_recv().ok())).await;
    served.map_err(|error| Failure::machine(format!("The listening socket failed: {error}.")))?;
    say("Interleave has stopped.\n");
    Ok(Exit::Fine)
}

/// Refuses the flags that need `--share`, if that is missing.
fn check_share_flags(arguments: &ServeArguments) -> Result<(), Failure> {
    let flag = match arguments.hosts.first() {
        _ if arguments.share => return Ok(()),
        Some(host) => format!("--host {host}"),
        None if arguments.new_class => "--new-class".to_owned(),
        None if arguments.solo => "--solo".to_owned(),
        None => return Ok(()),
    };
    Err(Failure::usage(format!("{flag} only applies to a shared server: add --share.")))
}

/// Whether the server provides a temporary PostgreSQL without being asked.
pub(super) fn may_start_postgres(engines: &Engines, arguments: &ServeArguments) -> bool {
    engines.postgres.is_none() && !arguments.no_temporary_postgres && temporary::is_installed()
}

/// Whether a temporary PostgreSQL cannot wait for its first use: a teacher should learn of a failure before the
/// workshop, and a folder of exercises or lessons is tested on it before the server listens.
pub(super) fn needs_postgres_at_once(arguments: &ServeArguments) -> bool {
    let is_workshop = arguments.playlist.as_deref().is_some_and(Talk::is_workshop);
    let has_folder = arguments.exercises.is_some() || arguments.lessons.is_some();
    !arguments.no_temporary_postgres && (is_workshop || has_folder && temporary::is_installed())
}

/// Moves the exercises to PostgreSQL if there is one. Returns a sentence that says which database grades.
async fn grading(exercises: &mut Library, engines: &Engines, postgres: PostgresState) -> String {
    const ON_SQLITE: &str =
        "Exercises are graded on SQLite, which cannot judge row locks or isolation levels";
    if postgres.is_pending() {
        *exercises = Library::built_in_on_postgres();
        return "A temporary PostgreSQL starts when a page first needs it. Exercises are graded on it."
            .to_owned();
    }
    if engines.postgres.is_none() {
        let remedy = match postgres {
            PostgresState::Failed => "fix the error above",
            _ if temporary::is_installed() => "leave out --no-temporary-postgres",
            _ => "install PostgreSQL",
        };
        return format!("{ON_SQLITE}. For those, {remedy}, or name a server with --engine postgres=URL.");
    }
    match exercises.move_to_postgres(&engines.script_options()).await {
        Ok(server) => format!("Exercises are graded on {server}."),
        Err(failure) => format!("{ON_SQLITE}. {}", engines.mask(&failure.to_string())),
    }
}

/// Opens the home page, or the teacher's link of a shared server. The server runs on if no browser starts.
fn open_browser(bound: SocketAddr, share: Option<&Share>) {
    let path = share.map_or_else(|| "/".to_owned(), Share::teacher_path);
    let url = format!("http://{}{path}", reached_at(bound));
    if let Err(error) = open::that_detached(&url) {
        warn(&format!("Cannot open a browser: {error}. Open {url} yourself."));
    }
}

/// Finds the browser's files. Under `cargo run`, they are built first.
pub(super) fn find_site(given: Option<&Path>) -> Result<Site, Failure> {
    Ok(match given {
        Some(folder) => Site::at(folder).map_err(Failure::usage)?,
        None => {
            if cargo_run::started_us() && !Site::is_embedded() {
                cargo_run::build_page()?;
            }
            Site::beside_program()
        }
    })
}

fn site(given: Option<&Path>) -> Result<Site, Failure> {
    let site = find_site(given)?;
    if let Err(problem) = site.location() {
        warn(problem);
    }
    Ok(site)
}

fn startup_text(catalog: &Catalog, engines: &Engines, data: &Path, grading: &str) -> String {
    let mut text = format!("  Journals are stored in {}\n", data.display());
    for engine in catalog.engines.iter().filter(|engine| engine.available) {
        text += &format!("  {}: {} ({})\n", engine.port, engine.title, engine.name);
    }
    for shown in engines.shown() {
        text += &format!("  {shown}\n");
    }
    text + &format!("  {grading}\n  Stop with ctrl-c.\n")
}

/// Returns the lines with the join code for the class and the private link for the teacher.
fn invitation(share: &Share, bound: SocketAddr) -> String {
    let shown = share.others_come_to(bound);
    format!(
        "  Shared. Others join on {shown} with the code {}\n  Only for you, the teacher's link (full access, shows the code to the room): {shown}{}\n",
        share.code(),
        share.teacher_path()
    )
}

/// Returns the line with the only link that the user of `--solo` needs.
fn solo_link(share: &Share, bound: SocketAddr) -> String {
    format!("\n  Open {}{}?{HOME_QUERY}\n\n", share.others_come_to(bound), share.teacher_path())
}
