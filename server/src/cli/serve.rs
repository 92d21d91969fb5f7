//! `interleave serve`: starts the web server.

use std::net::SocketAddr;
use std::path::Path;

use engine::{Config, Lab};
use lab::catalog::Catalog;
use tokio_util::sync::CancellationToken;

use super::arguments::ServeArguments;
use super::exit::{Exit, Failure};
use super::headless::mask_passwords;
use super::invocation::WorkshopArguments;
use super::shop_brokers::Brokers;
use super::{cargo_run, folders, listen, say, signals, temporary, warn};
use crate::class::Class;
use crate::class::file::ClassFile;
use crate::class::talk::Talk;
use crate::exercises::Library;
use crate::http::share::{Share, reached_at};
use crate::pages::site::Site;
use crate::serve::Extras;
use crate::support::engines::Engines;

/// Serves until ctrl-c or SIGTERM.
pub(super) async fn serve(arguments: ServeArguments, workshop: WorkshopArguments) -> Result<Exit, Failure> {
    let address = listen::address(&arguments.listen, arguments.share)?;
    if let (false, Some(host)) = (arguments.share, arguments.hosts.first()) {
        return Err(Failure::usage(format!("--host {host} only applies to a shared server: add --share.")));
    }
    if workshop.new_class && !arguments.share {
        return Err(Failure::usage("--new-class only applies to a shared server: add --share."));
    }
    let engines = Engines::read(&arguments.engines.engine)?;
    let talk = arguments.playlist.as_deref().map(Talk::read).transpose().map_err(Failure::usage)?;
    let exercises = workshop.exercises.as_deref().map(Library::with_folder).transpose();
    let mut exercises = exercises.map_err(Failure::usage)?.unwrap_or_default();
    exercises.verify(&engines.script_options()).await.map_err(Failure::usage)?;
    let site = site(arguments.site.as_deref())?;
    let data = folders::data(arguments.data.clone())?;
    folders::check_writable(&data)?;
    // Bind first: a second server on the same folder would mark the first one's runs as interrupted.
    let listener = listen::bind(address).await?;
    let bound = listener
        .local_addr()
        .map_err(|error| Failure::machine(format!("The listening socket failed: {error}.")))?;
    let config = Config {
        data: data.clone(),
        postgres: engines.postgres.clone(),
        nats: engines.nats.clone(),
        zookeeper: engines.zookeeper.clone(),
    };
    let brokers = Brokers::connect(&arguments.engines.engine).await?;
    let lab = Lab::open_with_brokers(config, brokers.connected.clone()).await;
    let lab = lab.map_err(|error| mask_passwords(error.into(), &engines))?;
    let open_class = || if workshop.new_class { Ok(ClassFile::new(&data)) } else { ClassFile::open(&data) };
    let class_file = arguments.share.then(open_class).transpose().map_err(Failure::usage)?;
    let may_start = engines.postgres.is_none()
        && !workshop.no_temporary_postgres
        && !needs_postgres_at_once(&arguments, &workshop)
        && temporary::is_installed();
    let (on_demand, started) = may_start.then(temporary::on_demand).unzip();
    let grading = if may_start {
        exercises = Library::built_in_on_postgres();
        "Exercises are graded on a temporary PostgreSQL, which starts when the first one runs.".to_owned()
    } else {
        grading(&mut exercises, &engines).await
    };
    let stop = CancellationToken::new();
    let signalled = signals::cancel(stop.clone())?;
    say(&format!(
        "Interleave listens on http://{bound}\n{}{}",
        brokers.startup_text(),
        startup_text(&lab.catalog(), &engines, &data, &grading)
    ));
    let share = class_file.as_ref().map(|file| file.share(arguments.hosts));
    if let Some(share) = &share {
        say(&invitation(share, bound));
    }
    if class_file.as_ref().is_some_and(ClassFile::is_continued) {
        say("  The last class continues, with its code and its guests. Add --new-class for a new one.\n");
    }
    if let Some(talk) = &talk {
        say(&format!("  The talk: http://{}/talk\n", reached_at(bound)));
        for problem in [talk.problems(&lab.catalog()), talk.missing_exercises(&exercises)].concat() {
            say(&format!("  Warning: {problem}\n"));
        }
    }
    if arguments.open {
        open_browser(bound, share.as_ref());
    }
    let class = Class { share, talk };
    let extras = Extras { engines, exercises, on_demand, class_file };
    let served = crate::serve::serve_with(listener, lab, site, class, extras, stop).await;
    brokers.remove().await;
    signalled.abort();
    temporary::remove(started.and_then(|mut started| started.try_recv().ok())).await;
    served.map_err(|error| Failure::machine(format!("The listening socket failed: {error}.")))?;
    say("Interleave has stopped.\n");
    Ok(Exit::Fine)
}

/// Whether a temporary PostgreSQL cannot wait for the first attempt: the workshop's labs use it too, and a folder of
/// exercises is tested on it before the server listens.
pub(super) fn needs_postgres_at_once(arguments: &ServeArguments, workshop: &WorkshopArguments) -> bool {
    let is_workshop = arguments.playlist.as_deref().is_some_and(Talk::is_workshop);
    !workshop.no_temporary_postgres
        && (is_workshop || workshop.exercises.is_some() && temporary::is_installed())
}

/// Moves the exercises to PostgreSQL if there is one. Returns a sentence that says which database grades.
async fn grading(exercises: &mut Library, engines: &Engines) -> String {
    const ON_SQLITE: &str =
        "Exercises are graded on SQLite, which cannot judge row locks or isolation levels";
    if engines.postgres.is_none() {
        return format!("{ON_SQLITE}. For those, add --engine postgres=temporary.");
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
