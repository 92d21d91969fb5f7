//! `interleave export`: writes the scenes and the lessons as a static site.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};

use app::platform::static_site::StaticSite;
use clap::Args;
use model::spec::catalog::Catalog;

use super::arguments::EngineArguments;
use super::exit::{Exit, Failure};
use super::headless::Headless;
use super::{engines, lessons, progress, say, serve, shown_path, temporary, warn};
use crate::class::Class;
use crate::export::folder::{Folder, FolderError};
use crate::export::{self, Files, links};
use crate::http::share::http_origin;
use crate::pages::site::Site;
use crate::state::AppState;
use crate::support::engines::Engines;

/// The flags of `export`.
#[derive(Debug, Args)]
#[command(
    after_help = "Exit code: 0 written, 1 a recording failed, 2 invalid folder or command line, 3 interrupted,\n\
    4 an engine is unreachable, 5 the site cannot be written. A failed export leaves the folder as it was."
)]
pub(crate) struct ExportArguments {
    /// The site's folder. It must be new or empty, or hold an earlier export, which is replaced.
    #[arg(value_name = "DIR")]
    folder: PathBuf,
    /// The path under which the host serves the folder.
    #[arg(long, value_name = "/NAME", default_value = "/", value_parser = links::base_path)]
    base_path: String,
    /// The https address from which the site tells its visitors to clone Interleave.
    #[arg(long, value_name = "URL")]
    repository: Option<String>,
    /// The scheme and host of the published site, such as `https://example.org`. A shared link then has a picture.
    #[arg(long, value_name = "URL")]
    origin: Option<String>,
    /// A folder of your own lessons. A file with a built-in lesson's name replaces that lesson.
    #[arg(long, value_name = "DIR", env = "INTERLEAVE_LESSONS")]
    lessons: Option<PathBuf>,
    #[command(flatten)]
    engines: EngineArguments,
    /// Do not start an installed PostgreSQL. Without --engine postgres=URL, its questions then have no picture.
    #[arg(long)]
    no_temporary_postgres: bool,
    /// Copy the browser's files from this folder [default: those in the program, or beside it].
    #[arg(long, value_name = "DIR", env = "INTERLEAVE_SITE")]
    site: Option<PathBuf>,
}

/// Checks the flags and the folder, records the runs, and writes the site.
pub(super) async fn export(mut arguments: ExportArguments) -> Result<Exit, Failure> {
    arguments.repository.as_deref().map(check_repository).transpose()?;
    arguments.origin = arguments.origin.as_deref().map(parse_origin).transpose()?;
    let folder = Folder::claim(&arguments.folder).map_err(|error| refusal(&arguments.folder, &error))?;
    let assets = serve::find_site(arguments.site.as_deref())?;
    assets.location().map_err(Failure::usage)?;
    if arguments.repository.is_none() {
        warn("The site will not say where to get Interleave. Before you publish it, add --repository URL.");
    }
    let postgres = if temporary::is_installed() && !arguments.no_temporary_postgres {
        temporary::provide_by_default(&mut arguments.engines).await?
    } else {
        temporary::provide(&mut arguments.engines).await?
    };
    let built = build(&arguments, assets).await;
    temporary::remove(postgres).await;
    let (site, files) = built?;
    folder.replace(&files).map_err(|error| refusal(&arguments.folder, &error))?;
    say(&format!(
        "Exported {} pages to {} ({:.1} MB), with runs on {}.\nPublish that folder on a static host under the path {}/\n",
        site.pages.len(),
        arguments.folder.display(),
        files.values().map(Vec::len).sum::<usize>() as f64 / 1e6,
        site.databases.join(" and "),
        site.base,
    ));
    Ok(Exit::Fine)
}

async fn build(arguments: &ExportArguments, assets: Site) -> Result<(StaticSite, Files), Failure> {
    let engines = Engines::read(&arguments.engines.engine)?;
    let own_lessons = lessons::load(arguments.lessons.as_deref(), &engines, None).await?;
    let mut headless = Headless::open(&arguments.engines).await?;
    if let Some(lessons) = own_lessons {
        headless.lab = headless.lab.with_lessons(lessons);
    }
    let catalog = headless.lab.catalog();
    warn_about_engines(&catalog, &arguments.engines);
    let site = export::describe(&catalog, arguments.base_path.clone(), arguments.repository.clone());
    let unbound = SocketAddr::from((Ipv4Addr::LOCALHOST, 0));
    let state = AppState::new(headless.lab.clone(), unbound, assets, Class::default(), headless.stop.clone());
    let bar = progress::of_steps();
    let built =
        state.stop.run_until_cancelled(export::build(&state, &site, arguments.origin.as_deref(), &bar)).await;
    bar.finish_and_clear();
    state.stop.cancel();
    state.shops.close().await;
    headless.close().await;
    let (exit, cause) = match built {
        Some(Ok(files)) => return Ok((site, files)),
        Some(Err(cause)) => (Exit::Not, headless.engines.mask(&cause)),
        None => (Exit::Undecided, "The export was interrupted.".to_owned()),
    };
    Err(Failure { exit, sentence: format!("{cause} Nothing was written.") })
}

fn warn_about_engines(catalog: &Catalog, given: &EngineArguments) {
    let questions = catalog.lessons.iter().flat_map(|lesson| &lesson.parts);
    let missing =
        questions.clone().filter(|question| catalog.missing_store(&question.spec).is_some()).count();
    if missing > 0 {
        warn(&format!(
            "{missing} questions get no picture without PostgreSQL. For those, add --engine postgres=URL."
        ));
    }
    let is_used = |name: &str| {
        let mut engines = questions.clone().map(|question| &question.spec.engine);
        engines.any(|engine| engine.store == name || engine.broker == name || engine.locks == name)
    };
    for flag in given.engine.iter().flat_map(|flag| engines::split(flag)) {
        if let Some((name, _)) = flag.split_once('=').filter(|(name, _)| !is_used(name)) {
            warn(&format!("No lesson runs on --engine {name}, so the site has no recording of it."));
        }
    }
}

/// The address is published inside a shell command. The error does not repeat it, because it may hold a token.
fn check_repository(address: &str) -> Result<(), Failure> {
    let is_plain = |character: char| character.is_ascii_alphanumeric() || "/-_.~:%".contains(character);
    match address.strip_prefix("https://") {
        Some(rest) if !rest.is_empty() && rest.chars().all(is_plain) => Ok(()),
        _ => {
            Err(Failure::usage("--repository must be https://HOST/PATH, without a login, a query or spaces."))
        }
    }
}

fn parse_origin(given: &str) -> Result<String, Failure> {
    http_origin(given).ok_or_else(|| {
        Failure::usage("--origin must be https://HOST, without a login. A path belongs in --base-path.")
    })
}

fn refusal(folder: &Path, error: &FolderError) -> Failure {
    let exit = if matches!(error, FolderError::Disk(_)) { Exit::Unwritten } else { Exit::BadSpec };
    Failure {
        exit,
        sentence: format!("Cannot export to {}: {error}.", shown_path(&folder.display().to_string())),
    }
}
