//! `interleave test --ui`: the user's system live in the browser, with triggers, manual steps and a search.

pub(super) mod card;
mod controller;
mod routes;
mod screen;
mod views;
mod watch;

use std::path::{Path, PathBuf};

use controller::Controller;
use service_test_cli::{Project, folder_of};
use tokio::sync::mpsc;

use super::arguments::TestArguments;
use super::{Target, load};
use crate::cli::exit::{Exit, Failure};
use crate::cli::{is_stdin, listen, say, shown, temporary, warn};
use crate::http::connections::{ConnectionLimits, accept_loop};

/// Commands that wait for the controller. More are dropped.
const COMMANDS_MAX: usize = 4;
const FILES_MAX: usize = 50;

/// Serves until a signal arrives.
pub(super) async fn serve(mut arguments: TestArguments) -> Result<Exit, Failure> {
    let paths = arguments.files.clone();
    if paths.len() > FILES_MAX || paths.iter().any(|path| is_stdin(path)) {
        return Err(Failure::usage(format!("--ui takes up to {FILES_MAX} test files, by their names.")));
    }
    // The page runs the service's code, so it is never shared.
    let address = listen::address(&arguments.listen, true)?;
    if !address.ip().is_loopback() {
        return Err(Failure::usage(format!(
            "--listen is {address}, but --ui listens only on loopback, such as 127.0.0.1:0."
        )));
    }
    paths.iter().try_for_each(|path| load::test_file(path).map(drop))?;
    super::require_guard(&arguments)?;
    let folder = watched_folder(&paths, arguments.watch.as_deref())?;
    let title = Vec::from_iter(paths.iter().map(|path| shown(path))).join(", ");
    let listener = listen::bind(address)?;
    let bound = listener
        .local_addr()
        .map_err(|error| Failure::machine(format!("The listening socket failed: {error}.")))?;
    let server = temporary::provide(&mut arguments.engines).await?;
    let mut target = Target::new(&arguments)?;
    warn(&service_test::guard_notice());
    // An edit may change what a setup does.
    target.options.setups = None;
    let stop = target.options.cancel.clone();
    let (commands, received) = mpsc::channel(COMMANDS_MAX);
    let (controller, frames) = Controller::new(target, paths, folder.clone(), received);
    let token = uuid::Uuid::new_v4().simple().to_string();
    let url = format!("http://{bound}/{token}/");
    let router = routes::router(bound, routes::Page { token, title: title.clone(), frames, commands });
    let serving = tokio::spawn(accept_loop(listener, router, ConnectionLimits::default(), stop));
    say(&format!(
        "Interleave shows {title} on {url}\n  A change in {} repeats the last run and the search.\n  Stop with ctrl-c.\n",
        folder.display()
    ));
    if let Some(error) = arguments.open.then(|| open::that_detached(&url)).and_then(Result::err) {
        warn(&format!("Cannot open a browser: {error}. Open {url} yourself."));
    }
    controller.run().await;
    serving.abort();
    temporary::remove(server).await;
    say("Interleave has stopped.\n");
    Ok(Exit::Fine)
}

/// The nearest folder that holds the projects of all files.
fn watched_folder(paths: &[PathBuf], given: Option<&Path>) -> Result<PathBuf, Failure> {
    let folders = paths.iter().map(|path| folder_of_project(path, given)).collect::<Result<Vec<_>, _>>()?;
    let holds_all = |above: &&Path| folders.iter().all(|folder| folder.starts_with(above));
    let common = folders.first().and_then(|first| first.ancestors().find(holds_all));
    Ok(common.map(Path::to_owned).unwrap_or_default())
}

fn folder_of_project(path: &Path, given: Option<&Path>) -> Result<PathBuf, Failure> {
    let project = Project::of(path);
    let folder = given.or(project.as_ref().map(|project| &*project.folder)).unwrap_or(folder_of(path));
    let readable = folder.read_dir().and_then(|_| folder.canonicalize());
    readable
        .map_err(|error| Failure::usage(format!("The folder {} cannot be watched: {error}.", shown(folder))))
}
