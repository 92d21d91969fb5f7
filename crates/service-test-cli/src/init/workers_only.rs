//! Describes a project without an HTTP server as containers, so that it is planned like any other system.

use std::path::{Path, PathBuf};

use super::container::{Container, Kind};
use super::env::{self, Env};
use super::files::{self, pattern};
use super::package::Package;
use super::programs::project_in;
use super::worker::{UNKNOWN_CONSUMER, Worker};
use super::{tasks, unsupported};

/// The manifests of the languages whose HTTP servers we recognise.
const MANIFESTS: [&str; 4] = ["package.json", "pyproject.toml", "requirements.txt", "go.mod"];
/// Deep enough for `cmd/NAME/main.go`.
const MAIN_DEPTH_MAX: usize = 3;

/// If the project in `root` has only workers, adds a container for each, and a PostgreSQL if there is none.
pub(super) fn add_containers(root: &Path, containers: &mut Vec<Container>) {
    let is_known = project_in(root).is_some_and(|project| MANIFESTS.contains(&project.marker));
    let workers = if is_known && !serves_http(root) { commands(root) } else { Vec::new() };
    if workers.is_empty() {
        return;
    }
    let is_postgres = |container: &&Container| container.kind() == Kind::Postgres;
    let server = containers.iter().find(is_postgres).map(|server| server.name.clone());
    let server = server.unwrap_or_else(|| {
        let name = "postgres".to_owned();
        containers.push(Container { name: name.clone(), image: Some(name.clone()), ..Container::default() });
        name
    });
    containers.extend(workers.into_iter().map(|(name, command)| Container {
        name,
        command: Some(vec!["sh".into(), "-c".into(), command]),
        workdir: Some("/app".into()),
        mounts: vec![(root.to_owned(), PathBuf::from("/app"))],
        env_of_files: env::read(&root.join(".env"), &Env::new()),
        env_files: vec![root.join(".env")],
        depends_on: vec![server.clone()],
        ..Container::default()
    }));
}

fn serves_http(root: &Path) -> bool {
    let framework = pattern!(
        r#"(?i)\b(fastapi|flask|django|starlette|litestar|sanic|quart|falcon|tornado|bottle|uvicorn|gunicorn|express|fastify|koa|hono|hapi|elysia|adonisjs|nuxt|gin-gonic|gofiber|labstack|go-chi)\b|"next""#
    );
    let server =
        pattern!(r"ListenAndServe|\.listen\(|\.[sS]erve\(|HTTPServer|web\.Application|FastAPI\(|Flask\(");
    MANIFESTS.iter().any(|name| framework.is_match(&unsupported::dependencies(&root.join(name))))
        || files::read(&root.join("Procfile")).lines().any(|line| line.starts_with("web:"))
        || server.is_match(&files::sources(root))
}

/// The name and the command of each worker.
fn commands(root: &Path) -> Vec<(String, String)> {
    let declared = Vec::from_iter(tasks::workers(root).into_iter().map(|task| (task.name, task.command)));
    let Some(worker) = Worker::of(root).filter(|_| declared.is_empty()) else { return declared };
    let command = if Package::of(root).script("start").is_some() {
        "npm start".to_owned()
    } else if worker.command == UNKNOWN_CONSUMER {
        main_command(root).unwrap_or(worker.command)
    } else {
        worker.command
    };
    vec![("worker".to_owned(), command)]
}

/// The command that runs the main file nearest to `root`.
fn main_command(root: &Path) -> Option<String> {
    let paths = files::below(root, MAIN_DEPTH_MAX).map(|file| files::relative(root, &file));
    let mains =
        paths.filter(|path| pattern!(r"^([\w-]+/)*(main\.go|(main|app|__main__)\.py)$").is_match(path));
    let path = mains.min_by_key(|path| path.matches('/').count())?;
    Some(match path.strip_suffix(".py") {
        None => format!("go run ./{}", path.trim_end_matches("main.go")),
        Some(module) if module.contains('/') => {
            format!("python3 -m {}", module.trim_end_matches("/__main__").replace('/', "."))
        }
        Some(_) => format!("python3 {path}"),
    })
}
