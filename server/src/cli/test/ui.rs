//! `interleave test --ui`: one test file in the browser, searched again whenever the service changes.

mod controller;
mod routes;
mod screen;
mod watch;

use std::path::{Path, PathBuf};

use controller::Controller;
use tokio::sync::mpsc;

use super::arguments::TestArguments;
use super::project::Project;
use super::{Target, outcome};
use crate::cli::exit::{Exit, Failure};
use crate::cli::{is_stdin, listen, say, shown, temporary, warn};
use crate::http::connections::{ConnectionLimits, accept_loop};

/// Commands that wait for the controller. More are dropped.
const COMMANDS_MAX: usize = 4;

/// Serves until a signal arrives.
pub(super) async fn serve(mut arguments: TestArguments) -> Result<Exit, Failure> {
    let path = match arguments.files.as_slice() {
        [path] if !is_stdin(path) => path.clone(),
        _ => return Err(Failure::usage("--ui takes one test file, by its name.")),
    };
    // The page runs the service's code, so it is never shared.
    let address = listen::address(&arguments.listen, true)?;
    if !address.ip().is_loopback() {
        return Err(Failure::usage(format!(
            "--listen is {address}, but --ui listens only on loopback, such as 127.0.0.1:0."
        )));
    }
    outcome::load(&path)?;
    let folder = watched_folder(&path, arguments.watch.as_deref())?;
    let listener = listen::bind(address).await?;
    let bound = listener
        .local_addr()
        .map_err(|error| Failure::machine(format!("The listening socket failed: {error}.")))?;
    let server = temporary::provide(&mut arguments.engines).await?;
    let target = Target::new(&arguments)?;
    let stop = target.options.cancel.clone();
    let (commands, received) = mpsc::channel(COMMANDS_MAX);
    let (controller, frames) = Controller::new(target, path.clone(), folder.clone(), received);
    let token = uuid::Uuid::new_v4().simple().to_string();
    let url = format!("http://{bound}/{token}/");
    let router = routes::router(bound, routes::Page { token, file: shown(&path), frames, commands });
    let serving = tokio::spawn(accept_loop(listener, router, ConnectionLimits::default(), stop));
    say(&format!(
        "Interleave shows {} on {url}\n  A change in {} starts a new search.\n  Stop with ctrl-c.\n",
        shown(&path),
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

fn watched_folder(path: &Path, given: Option<&Path>) -> Result<PathBuf, Failure> {
    let project = Project::of(path);
    let folder =
        given.or(project.as_ref().map(|project| &*project.folder)).unwrap_or(outcome::folder_of(path));
    let readable = folder.read_dir().and_then(|_| folder.canonicalize());
    readable
        .map_err(|error| Failure::usage(format!("The folder {} cannot be watched: {error}.", shown(folder))))
}
