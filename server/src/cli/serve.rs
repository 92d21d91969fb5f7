//! `interleave serve`: starts the web server.

use std::net::SocketAddr;
use std::path::Path;

use engine::{Config, Lab};
use lab::catalog::Catalog;
use tokio_util::sync::CancellationToken;

use super::arguments::ServeArguments;
use super::engines::Engines;
use super::exit::{Exit, Failure};
use super::headless::hide;
use super::{folders, listen, say, signals, warn};
use crate::class::Class;
use crate::class::talk::Talk;
use crate::share::{Share, reached_at};
use crate::site::Site;

/// Serves until ctrl-c or SIGTERM.
pub(super) async fn serve(arguments: ServeArguments) -> Result<Exit, Failure> {
    let address = listen::address(&arguments.listen, arguments.share)?;
    if let (false, Some(host)) = (arguments.share, arguments.hosts.first()) {
        return Err(Failure::usage(format!(
            "--host {host} allows a name of a shared lab: add --share to share it."
        )));
    }
    let engines = Engines::read(&arguments.engines.engine)?;
    let talk = arguments.playlist.as_deref().map(talk).transpose().map_err(Failure::usage)?;
    let site = site(arguments.site.as_deref())?;
    let data = folders::data(arguments.data)?;
    folders::check_writable(&data)?;
    // The port is taken first: a second server on the same folder would mark the first one's runs as interrupted.
    let listener = listen::bind(address).await?;
    let bound =
        listener.local_addr().map_err(|error| Failure::machine(format!("The socket broke: {error}.")))?;
    let config = Config {
        data: data.clone(),
        postgres: engines.postgres.clone(),
        nats: engines.nats.clone(),
        zookeeper: engines.zookeeper.clone(),
    };
    let lab = Lab::open(config).await.map_err(|error| hide(error.into(), &engines))?;
    let stop = CancellationToken::new();
    let signalled = signals::cancel(stop.clone())?;
    say(&format!("Interleave listens on http://{bound}\n{}", about(&lab.catalog(), &engines, &data)));
    let share = arguments.share.then(|| Share::new(arguments.hosts));
    if let Some(share) = &share {
        say(&invitation(share, bound));
    }
    if let Some(talk) = &talk {
        say(&format!("  The talk: http://{}/talk\n", reached_at(bound)));
        talk.problems(&lab.catalog()).iter().for_each(|problem| say(&format!("  But {problem}\n")));
    }
    let served = crate::serve(listener, lab, site, Class { share, talk }, stop).await;
    signalled.abort();
    served.map_err(|error| Failure::machine(format!("The socket broke: {error}.")))?;
    say("Interleave has stopped.\n");
    Ok(Exit::Fine)
}

/// Reads `--playlist`: a file, or `sample` for the talk that is embedded in the program.
fn talk(file: &Path) -> Result<Talk, String> {
    if file == Path::new("sample") && !file.is_file() {
        return serde_json::from_str(include_str!("../../talks/an-hour.json"))
            .map_err(|error| error.to_string());
    }
    Talk::read(file)
}

fn site(told: Option<&Path>) -> Result<Site, Failure> {
    let site = match told {
        Some(folder) => Site::at(folder).map_err(Failure::usage)?,
        None => Site::beside_program(),
    };
    if let Err(problem) = site.location() {
        warn(problem);
    }
    Ok(site)
}

fn about(catalog: &Catalog, engines: &Engines, data: &Path) -> String {
    let mut text = format!("  Journals are kept in {}\n", data.display());
    for engine in catalog.engines.iter().filter(|engine| engine.available) {
        text += &format!("  {}: {} ({})\n", engine.port, engine.title, engine.name);
    }
    for shown in engines.shown() {
        text += &format!("  {shown}\n");
    }
    text + "  Stop with ctrl-c.\n"
}

/// What to write on the blackboard, and what not.
fn invitation(share: &Share, bound: SocketAddr) -> String {
    let shown = share.others_come_to(bound);
    format!(
        "  Shared. Others join on {shown} with the code {}\n  Only for you, it opens everything and shows the code to the room: {shown}{}\n",
        share.code(),
        share.teacher_path()
    )
}
