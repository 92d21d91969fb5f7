//! Finds a project's compose files, and reads their containers.

use std::cell::Cell;
use std::path::{Path, PathBuf};

use text::{clip, one_line};

use super::container::Container;
use super::env::{self, Env};
use super::files::{self, pattern};
use super::yaml::{self, Merge, Node, Value};
use super::{dockerfile, git, secrets};

/// In the order in which Compose prefers them.
const NAMES: [&str; 4] = ["compose.yaml", "compose.yml", "docker-compose.yaml", "docker-compose.yml"];
const FOLDERS: [&str; 9] = [
    "",
    "deploy",
    "deployment",
    "deployments",
    "docker",
    "docker-compose",
    "infra",
    "infrastructure",
    "local",
];
/// How many folders above a test file are searched.
const LEVELS_MAX: usize = 3;
/// Of `include` and `extends`.
const NESTING_MAX: usize = 8;
const READS_MAX: usize = 500;
const CONTAINERS_MAX: usize = 200;
/// Of all values together, after `extends` and variables have multiplied them.
const TEXT_BYTES_MAX: usize = 32 * 1024 * 1024;

pub(super) struct Compose {
    /// The project's folder.
    pub root: PathBuf,
    /// Each overrides those before it.
    pub files: Vec<PathBuf>,
}

/// A place in a compose file.
#[derive(Clone, Default)]
pub(super) struct Place {
    pub file: PathBuf,
    /// 0 for the whole file.
    pub line: usize,
}

/// Why a compose file cannot be used, with the remedy.
pub(super) struct Problem(pub Place, pub String);

impl Place {
    pub(super) fn shown(&self, from: &Path) -> String {
        let file = one_line(&files::relative(from, &self.file));
        if self.line == 0 { file } else { format!("{file}, line {}", self.line) }
    }
}

impl Compose {
    /// Searches from an absolute folder upwards, but not beyond `limit` or the repository.
    pub(super) fn find(start: &Path, limit: Option<&Path>) -> Option<Self> {
        for root in start.ancestors().take(LEVELS_MAX + 1) {
            let mut paths = FOLDERS.iter().flat_map(|folder| NAMES.map(|name| root.join(folder).join(name)));
            if let Some(file) = paths.find(|path| path.is_file()) {
                let overrides = ["override.yaml", "override.yml"].map(|ending| file.with_extension(ending));
                let extra = overrides.into_iter().find(|path| path.is_file());
                return Some(Self {
                    root: root.to_owned(),
                    files: std::iter::once(file).chain(extra).collect(),
                });
            }
            if Some(root) == limit || root.join(".git").exists() {
                break;
            }
        }
        None
    }

    /// Files that the user has named, by their absolute paths. The project is the folder that they share with `start`.
    pub(crate) fn of_files(start: &Path, files: Vec<PathBuf>) -> Self {
        let root = start.ancestors().find(|root| files.iter().all(|file| file.starts_with(root)));
        let first = files.first().map_or(start, |file| files::parent(file));
        Self { root: root.filter(|root| root.parent().is_some()).unwrap_or(first).to_owned(), files }
    }

    pub(crate) fn containers(&self) -> Result<Vec<Container>, Problem> {
        let Some(first) = self.files.first() else { return Ok(Vec::new()) };
        let folder = files::parent(first);
        let mut variables = Env::from([("PWD".into(), folder.to_string_lossy().into_owned())]);
        let env_files = vec![self.root.join(".env"), folder.join(".env")];
        for file in &env_files {
            variables.extend(env::read(file, &variables));
        }
        let mut reader =
            Reader { variables, env_files, containers: Vec::new(), reads: 0, text_bytes: Cell::new(0) };
        for file in &self.files {
            reader.file(Source { file, folder, level: 0, is_private: is_private(file) })?;
        }
        if reader.containers.is_empty() {
            let message = "it has no containers; list them under `services:`".into();
            return Err(Problem(Place { file: first.clone(), line: 1 }, message));
        }
        reader.containers.iter_mut().try_for_each(read_dockerfile)?;
        let chosen = reader.variables.get("COMPOSE_PROFILES").map_or("", String::as_str);
        for container in &mut reader.containers {
            container.env_files.extend(reader.env_files.iter().cloned());
            let is_chosen = |name: &str| name == "*" || container.profiles.iter().any(|own| own == name);
            container.is_off =
                !container.profiles.is_empty() && !chosen.split(',').map(str::trim).any(is_chosen);
        }
        Ok(reader.containers)
    }
}

/// Whether a compose file is treated like a `.env`. An override has one person's settings, even outside a repository.
fn is_private(file: &Path) -> bool {
    file.with_extension("").extension().is_some_and(|ending| ending == "override") || git::is_untracked(file)
}

/// A file that is being read.
#[derive(Clone, Copy)]
struct Source<'a> {
    file: &'a Path,
    /// Its relative paths start here.
    folder: &'a Path,
    level: usize,
    is_private: bool,
}

impl Source<'_> {
    fn place(&self, line: usize) -> Place {
        Place { file: self.file.to_owned(), line }
    }

    fn problem(&self, node: &Node, message: impl Into<String>) -> Problem {
        Problem(self.place(node.line), message.into())
    }
}

struct Reader {
    variables: Env,
    /// The files that `variables` have come from.
    env_files: Vec<PathBuf>,
    containers: Vec<Container>,
    reads: usize,
    /// The size of the values that were read so far.
    text_bytes: Cell<usize>,
}

impl Reader {
    fn document(&mut self, source: Source<'_>) -> Result<Node, Problem> {
        self.reads += 1;
        let text = text::file::read(source.file, files::BYTES_MAX)
            .map_err(|error| Problem(source.place(0), format!("it {error}")))?;
        let documents =
            yaml::documents(&text).map_err(|error| Problem(source.place(error.line), error.message))?;
        Ok(documents.into_iter().find(Node::is_map).unwrap_or_default())
    }

    fn file(&mut self, source: Source<'_>) -> Result<(), Problem> {
        let document = self.document(source)?;
        for item in document.list("include") {
            self.include(source, item)?;
        }
        let Some(services) = document.get("services") else { return Ok(()) };
        if !services.is_map() {
            return Err(
                source.problem(services, "`services` is not a map; write each as `name:`, without a dash")
            );
        }
        if self.containers.len() + services.entries().len() > CONTAINERS_MAX {
            return Err(source
                .problem(services, format!("it has over {CONTAINERS_MAX} containers; use a smaller file")));
        }
        for (name, node) in services.entries() {
            if node.merge != Merge::Extend {
                self.containers.retain(|container| container.name != *name);
            }
            if node.merge == Merge::Remove {
                continue;
            }
            let known = self.containers.iter().position(|container| container.name == *name);
            let new = || Container {
                name: name.clone(),
                place: source.place(node.line),
                is_private: source.is_private,
                ..Container::default()
            };
            let mut container = known.map_or_else(new, |index| self.containers.remove(index));
            self.service(&mut container, source, services, node)?;
            self.containers.insert(known.unwrap_or(self.containers.len()), container);
        }
        Ok(())
    }

    /// An included project has its own folder and its own `.env`. The variables of the including project win.
    fn include(&mut self, source: Source<'_>, item: &Node) -> Result<(), Problem> {
        let paths = item.get("path").unwrap_or(item).items().iter().map(|path| self.other_file(source, path));
        let paths = paths.collect::<Result<Vec<_>, _>>()?;
        let Some(first) = paths.first() else { return Ok(()) };
        let named = |key| {
            Vec::from_iter(self.texts(item.list(key)).iter().map(|name| files::join(source.folder, name)))
        };
        let folder = named("project_directory").pop().unwrap_or_else(|| files::parent(first).to_owned());
        let mut env_files = named("env_file");
        if env_files.is_empty() {
            env_files.push(folder.join(".env"));
        }
        let outer = self.variables.clone();
        for file in env_files.iter().take(READS_MAX) {
            let own = env::read(file, &self.variables);
            if !self.env_files.contains(file) && self.env_files.len() < READS_MAX {
                self.env_files.push(file.clone());
            }
            self.variables.extend(own.into_iter().filter(|(name, _)| !outer.contains_key(name)));
        }
        for file in &paths {
            self.check_nesting(source, item)?;
            self.file(Source {
                file,
                folder: &folder,
                level: source.level + 1,
                is_private: is_private(file),
            })?;
        }
        self.variables = outer;
        Ok(())
    }

    /// The file that `include` or `extends` names.
    fn other_file(&self, source: Source<'_>, path: &Node) -> Result<PathBuf, Problem> {
        let name = self.text(path).unwrap_or_default();
        let file = files::join(source.folder, &name);
        if !file.is_file() {
            return Err(source.problem(path, format!("there is no file {:?}; correct the path", clip(&name))));
        }
        self.check_nesting(source, path).map(|()| file)
    }

    fn check_nesting(&self, source: Source<'_>, node: &Node) -> Result<(), Problem> {
        let message =
            format!("`include` or `extends` leads in a circle, or over {NESTING_MAX} deep; remove one");
        if source.level < NESTING_MAX && self.reads < READS_MAX {
            Ok(())
        } else {
            Err(source.problem(node, message))
        }
    }

    /// Applies a service's keys on top of what the container has. `siblings` are the services of its file.
    fn service(
        &mut self,
        container: &mut Container,
        source: Source<'_>,
        siblings: &Node,
        node: &Node,
    ) -> Result<(), Problem> {
        if !node.is_map() {
            return Err(
                source.problem(node, "this service has no keys; indent `image:` or `build:` below it")
            );
        }
        if let Some(extends) = node.get("extends") {
            self.check_nesting(source, extends)?;
            let file = extends.get("file").map(|path| self.other_file(source, path)).transpose()?;
            let mut base = Source { level: source.level + 1, ..source };
            let mut services = siblings.clone();
            if let Some(file) = &file {
                base = Source { file, folder: files::parent(file), is_private: is_private(file), ..base };
                services = self.document(base)?.get("services").cloned().unwrap_or_default();
            }
            let name = self.text(extends.get("service").unwrap_or(extends)).unwrap_or_default();
            let missing = || {
                source.problem(
                    extends,
                    format!("there is no service {:?} to extend; correct the name", clip(&name)),
                )
            };
            self.service(container, base, &services, services.get(&name).ok_or_else(missing)?)?;
        }
        node.discarded_keys().for_each(|key| container.discard(key));
        container.profiles.extend(self.texts(node.list("profiles")));
        self.program_keys(container, source, node)?;
        self.network_keys(container, node);
        if self.text_bytes.get() > TEXT_BYTES_MAX {
            let message =
                format!("its values add up to more than {} MiB; use a smaller file", TEXT_BYTES_MAX >> 20);
            return Err(source.problem(node, message));
        }
        Ok(())
    }

    fn program_keys(
        &self,
        container: &mut Container,
        source: Source<'_>,
        node: &Node,
    ) -> Result<(), Problem> {
        let text = |node: &Node, key: &str| self.text(node.get(key)?);
        container.image = text(node, "image").or(container.image.take());
        container.workdir = text(node, "working_dir").or(container.workdir.take());
        if let Some(keys) = node.get("build") {
            let build = container.build.get_or_insert_default();
            keys.discarded_keys().for_each(|key| build.discard(key));
            let context = self.text(keys).or(text(keys, "context"));
            if context.is_some() || build.context.as_os_str().is_empty() {
                build.context = files::join(source.folder, context.unwrap_or_default());
                build.place = source.place(keys.line);
            }
            build.dockerfile = text(keys, "dockerfile").or(build.dockerfile.take());
            if let Some(inline) = text(keys, "dockerfile_inline") {
                build.inline = Some(inline);
                build.is_inline_private = source.is_private;
            }
            build.target = text(keys, "target").or(build.target.take());
            for (name, value) in self.pairs(&mut build.arguments, source, keys.get("args"))? {
                let value = if source.is_private { secrets::private_name(&name, &value) } else { value };
                build.arguments.insert(name, value);
            }
        }
        for (key, words) in [("command", &mut container.command), ("entrypoint", &mut container.entrypoint)] {
            let Some(value) = node.get(key) else { continue };
            let unclosed =
                || source.problem(value, format!("`{key}` has a quote that does not end; close it"));
            let written = match self.text(value) {
                Some(line) => shlex::split(&line).ok_or_else(unclosed)?,
                None => self.texts(value.items()),
            };
            *words = Some(if source.is_private { secrets::private_command(&written) } else { written });
        }
        for name in
            node.list("env_file").iter().filter_map(|item| self.text(item.get("path").unwrap_or(item)))
        {
            let path = files::join(source.folder, name);
            container.env_of_files.extend(env::read(&path, &self.variables));
            container.env_files.push(path.clone());
            container.missing_files.extend(env::file_or_example(&path).is_none().then_some(path));
        }
        for (name, value) in self.pairs(&mut container.env, source, node.get("environment"))? {
            if source.is_private {
                set_private(container, name, &value);
            } else {
                container.env.insert(name, value);
            }
        }
        for volume in node.list("volumes") {
            let long = || Some(format!("{}:{}", text(volume, "source")?, text(volume, "target")?));
            let short = self.text(volume).or_else(long).unwrap_or_default();
            if let [local, place, ..] = Vec::from_iter(short.split(':'))[..]
                && local.starts_with(['.', '/'])
            {
                container.mounts.push((files::join(source.folder, local), place.into()));
            }
        }
        Ok(())
    }

    fn network_keys(&self, container: &mut Container, node: &Node) {
        container
            .aliases
            .extend(["container_name", "hostname"].iter().filter_map(|key| self.text(node.get(key)?)));
        for (_, network) in node.get("networks").map_or(&[][..], Node::entries) {
            container.aliases.extend(self.texts(network.list("aliases")));
        }
        for port in node.list("ports").iter().chain(node.list("expose")) {
            let part = |key| self.text(port.get(key)?);
            let long = || Some(format!("{}:{}", part("published").unwrap_or_default(), part("target")?));
            let short = self.text(port).or_else(long).unwrap_or_default();
            let mut numbers =
                short.rsplit(':').map(|part| pattern!(r"^\d+").find(part)?.as_str().parse::<u16>().ok());
            container.ports.extend(numbers.next().flatten());
            container.published.extend(numbers.next().flatten());
        }
        if let Some(others) = node.get("depends_on") {
            container.depends_on.extend(self.texts(others.items()));
            container.depends_on.extend(others.entries().iter().map(|(name, _)| name.clone()));
        }
    }

    fn text(&self, node: &Node) -> Option<String> {
        let written = node.text()?;
        if self.text_bytes.get() > TEXT_BYTES_MAX {
            // `service` reports the limit.
            return Some(String::new());
        }
        let text = env::fill(written, &|name| self.variables.get(name).cloned());
        self.text_bytes.update(|bytes| bytes + text.len());
        Some(text)
    }

    fn texts(&self, nodes: &[Node]) -> Vec<String> {
        nodes.iter().filter_map(|node| self.text(node)).collect()
    }

    /// Reads variables from a map, or from a list of `NAME=value`. A name alone takes its value from `.env`.
    /// Removes from `earlier` what the map resets.
    fn pairs(&self, earlier: &mut Env, source: Source<'_>, node: Option<&Node>) -> Result<Env, Problem> {
        let malformed = |node| {
            source.problem(node, "this is no variable; write `NAME: value`, or `- NAME=value` in a list")
        };
        let inherited = |name: &str| self.variables.get(name).map(|value| (name.to_owned(), value.clone()));
        let mut env = Env::new();
        let Some(node) = node else { return Ok(env) };
        for (name, value) in node.entries() {
            if value.merge == Merge::Remove {
                earlier.remove(name);
                continue;
            }
            env.extend(match value.value {
                Value::Null => inherited(name),
                _ => Some((name.clone(), self.text(value).ok_or_else(|| malformed(value))?)),
            });
        }
        for item in node.items().iter().filter(|_| !node.is_map()) {
            let text = self.text(item).ok_or_else(|| malformed(item))?;
            let pair = text.split_once('=').map(|(name, value)| (name.trim().to_owned(), value.to_owned()));
            env.extend(pair.or_else(|| inherited(&text)));
        }
        Ok(env)
    }
}

/// Sets a variable from a private file. Where its value is not copied, one from an earlier file stays.
fn set_private(container: &mut Container, name: String, value: &str) {
    let known = env::without_secret(&name, value);
    if env::is_hidden(&known) && container.env.contains_key(&name) {
        return;
    }
    container.private_values.push(known.clone());
    container.env.insert(name, known);
}

fn read_dockerfile(container: &mut Container) -> Result<(), Problem> {
    let Some(build) = &container.build else {
        let message = format!("{} has neither `image` nor `build`; add one", clip(&container.name));
        return container.image.as_ref().map(drop).ok_or_else(|| Problem(container.place.clone(), message));
    };
    let path = files::join(&build.context, build.dockerfile.as_deref().unwrap_or("Dockerfile"));
    let text = build.inline.clone().unwrap_or_else(|| files::read(&path));
    container.built = dockerfile::parse(&text, &build.context, &build.arguments, build.target.as_deref());
    let is_private = if build.inline.is_some() { build.is_inline_private } else { git::is_untracked(&path) };
    if is_private {
        let image = &mut container.built;
        image.entrypoint = secrets::private_command(&image.entrypoint);
        image.command = secrets::private_command(&image.command);
        for (name, value) in &mut image.env {
            *value = env::without_secret(name, value);
            container.private_values.push(value.clone());
        }
    }
    container.dockerfile = path;
    Ok(())
}
