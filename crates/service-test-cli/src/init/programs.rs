//! Finds the programs of a system: those that the compose file builds, or else those that the build files describe.

use std::path::{Path, PathBuf};

use super::container::{Container, Kind};
use super::env::{self, Env};
use super::files::{self, pattern};
use super::secrets;
use super::{spring, unsupported};
use crate::Project;

const DEPTH_MAX: usize = 6;
const MODULES_MAX: usize = 64;
const JAVA_BUILDS: [(&str, Toolchain); 3] = [
    ("pom.xml", Toolchain::Maven),
    ("build.gradle", Toolchain::Gradle),
    ("build.gradle.kts", Toolchain::Gradle),
];
const OTHER_MANIFESTS: [&str; 5] =
    ["go.mod", "package.json", "requirements.txt", "pyproject.toml", "Gemfile"];

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Toolchain {
    Maven,
    Gradle,
    Go,
    /// It runs from its sources, or we do not know how it is built.
    Other,
}

/// The code of one program.
#[derive(Clone)]
pub(super) struct Module {
    pub toolchain: Toolchain,
    /// That of its build file, or of its `package main`.
    pub folder: PathBuf,
}

pub(super) struct Program<'a> {
    pub name: String,
    pub container: Option<&'a Container>,
    pub module: Module,
    /// The folder of the code that is only its own.
    pub home: PathBuf,
    pub code: String,
    /// Its build files, with those above them.
    pub manifests: String,
    /// The variables that it is given.
    pub env: Env,
    /// The `.env` files from which `env` may have its values.
    env_files: Vec<PathBuf>,
    /// What its configuration and its code assume, under the names of the variables that would change it.
    pub defaults: Env,
}

pub(super) fn find<'a>(root: &Path, containers: &'a [Container]) -> Vec<Program<'a>> {
    let modules = modules(root);
    let candidates = containers.iter().filter(|container| container.kind() == Kind::Other);
    let mut found = Vec::from_iter(
        candidates.filter_map(|container| Some((Some(container), module_of(container, &modules)?))),
    );
    if found.is_empty() {
        found.extend(modules.iter().map(|module| (None, module.clone())));
    }
    found.truncate(MODULES_MAX);
    found.into_iter().map(|(container, module)| Program::new(root, container, module, &modules)).collect()
}

impl<'a> Program<'a> {
    fn new(root: &Path, container: Option<&'a Container>, module: Module, modules: &[Module]) -> Self {
        let home = module.home(modules);
        let code = files::sources(&home);
        let is_java = matches!(module.toolchain, Toolchain::Maven | Toolchain::Gradle);
        let above = module.folder.ancestors().take_while(|folder| folder.starts_with(root));
        let names = JAVA_BUILDS.map(|(name, _)| name).into_iter().chain(OTHER_MANIFESTS);
        let manifests =
            above.flat_map(|folder| names.clone().map(|name| unsupported::dependencies(&folder.join(name))));
        let folders = home.ancestors().take_while(|folder| folder.starts_with(root));
        let own_file =
            folders.map(|folder| folder.join(".env")).find(|path| env::file_or_example(path).is_some());
        let env = match container {
            // Java takes `server.port` too, but the shell does not pass such a name on.
            Some(container) if is_java => container
                .variables()
                .into_iter()
                .map(|(name, value)| {
                    (if name.contains('.') { spring::variable_of(&name) } else { name }, value)
                })
                .collect(),
            Some(container) => container.variables(),
            None if is_java => Env::new(),
            None => own_file.as_ref().map(|path| env::read(path, &Env::new())).unwrap_or_default(),
        };
        Self {
            name: container.map_or_else(|| module.full_name(root), |container| container.name.clone()),
            defaults: if is_java { spring::settings(&module.folder, &env) } else { defaults_in(&code) },
            manifests: manifests.collect(),
            env_files: container.map_or_else(|| Vec::from_iter(own_file), |own| own.env_files.clone()),
            container,
            module,
            home,
            code,
            env,
        }
    }

    pub(crate) fn is_java(&self) -> bool {
        matches!(self.module.toolchain, Toolchain::Maven | Toolchain::Gradle)
    }

    pub(crate) fn is_spring(&self) -> bool {
        self.is_java() && self.manifests.contains("springframework")
    }

    pub(super) fn settings(&self) -> Env {
        self.defaults.clone().into_iter().chain(self.env.clone()).collect()
    }

    /// The variables that a test file may show.
    pub(crate) fn public_env(&self) -> Env {
        let mut env = self.env.clone();
        let committed = self.container.filter(|container| !container.is_private);
        let compose = committed.map(|container| files::read(&container.place.file)).unwrap_or_default();
        let private_values = self.container.map_or(&[][..], |container| &container.private_values);
        env::hide_addresses(&mut env, &self.env_files, private_values, &compose);
        for (name, value) in &mut env {
            *value = secrets::committed_value(name, value);
        }
        env
    }

    /// Why a test does not need it.
    pub(crate) fn needless(&self) -> Option<&'static str> {
        let package = files::read(&self.module.folder.join("package.json"));
        let has_server = pattern!(r#""(express|fastify|koa|hono|pg|postgres|prisma|@nestjs/core)"\s*:"#)
            .is_match(&package);
        let has_pages = pattern!(r#""(react-dom|vue|svelte|@angular/core)"\s*:"#).is_match(&package);
        let is_node =
            self.module.toolchain == Toolchain::Other && !self.module.folder.join("manage.py").is_file();
        if is_node && has_pages && !has_server {
            return Some("it is a web page");
        }
        pattern!(r"@Enable(Eureka|Config|Admin)Server")
            .is_match(&self.code)
            .then_some("it only serves Spring Cloud")
    }

    /// The port on which it serves HTTP today.
    pub(super) fn port(&self) -> Option<u16> {
        let settings = self.settings();
        let named = settings.iter().filter(|(name, _)| is_http_port(name));
        let named =
            Vec::from_iter(named.filter_map(|(_, value)| value.rsplit(':').next()?.parse::<u16>().ok()));
        let mut declared =
            self.container.map_or_else(Vec::new, |own| [&own.ports[..], &own.built.ports].concat());
        let sides = settings.iter().filter(|(name, _)| is_side_port(name));
        let sides =
            Vec::from_iter(sides.filter_map(|(_, value)| value.rsplit(':').next()?.parse::<u16>().ok()));
        declared.retain(|port| named.contains(port) || !sides.contains(port));
        let (in_code, command) =
            (self.port_in_code(), self.container.map(Container::words).unwrap_or_default());
        let is_in_command = |port: &&u16| {
            command.iter().flat_map(|word| word.split([' ', ':', '='])).any(|part| part.parse() == Ok(**port))
        };
        let confirmed = declared.iter().find(|port| named.contains(port) || in_code == Some(**port));
        // Of several ports, nothing says that the first is the one for requests.
        let only = declared.first().filter(|first| declared.iter().all(|port| port == *first));
        let found = confirmed.or(declared.iter().find(is_in_command)).or(only);
        found.or(named.first()).copied().or(in_code)
    }

    fn port_in_code(&self) -> Option<u16> {
        let listen =
            pattern!(r#"(?:(?:ListenAndServe|Run|Start|Listen)\(|Addr:\s*)"[\w.]*:(\d+)"|\.listen\((\d+)"#);
        listen.captures(&self.code)?.iter().flatten().last()?.as_str().parse().ok()
    }

    /// Whether its name says that it relays an outbox.
    pub(crate) fn is_named_relay(&self) -> bool {
        pattern!(r"(?i)relay|poller|outbox.?(worker|publisher|processor|dispatcher|sender|forwarder)|(^|[-_])outbox$").is_match(&self.name)
    }

    /// Whether it seems to take rows from an outbox or a job table. A scheduler is meant to run alone.
    pub(crate) fn polls_a_table(&self) -> bool {
        let is_scheduler = pattern!(r"(?i)scheduler|cron|beat").is_match(&self.name);
        let is_publisher = pattern!(r"(?i)outbox|publisher|dispatcher").is_match(&self.name);
        self.is_named_relay()
            || !is_scheduler && (is_publisher || pattern!(r"(?i)outbox|skip.?locked").is_match(&self.code))
    }

    /// The profiles of its container, if none of them is chosen.
    pub(crate) fn unchosen_profiles(&self) -> &[String] {
        self.container.filter(|container| container.is_off).map_or(&[], |container| &container.profiles)
    }

    pub(crate) fn serves_http(&self) -> bool {
        let listens = pattern!(r#"ListenAndServe|gofiber/fiber|gin-gonic/gin|labstack/echo|go-chi/chi|\.(Run|Start|Listen)\((":|fmt\.Sprintf\(":)|\.listen\("#)
            .is_match(&self.code);
        let is_named_worker =
            pattern!(r"(?i)worker|consumer|relay|subscribe|publish|scheduler|cron|beat").is_match(&self.name);
        if self.is_java() {
            return pattern!(r"starter-web|starter-gateway|quarkus-rest|micronaut-http-server")
                .is_match(&self.manifests)
                && self.settings().get("SPRING_MAIN_WEB_APPLICATION_TYPE").is_none_or(|kind| kind != "none");
        }
        if !listens && unsupported::starts_grpc_server(&self.code).is_some() {
            return false;
        }
        match self.container {
            Some(own) if !own.ports.is_empty() => true,
            Some(own) => !is_named_worker && own.command.is_none() && (listens || self.port().is_some()),
            None if self.module.toolchain == Toolchain::Go && self.home != self.module.folder => {
                listens || self.env.keys().any(|name| is_http_port(name))
            }
            None => !is_named_worker,
        }
    }
}

pub(super) fn is_http_port(name: &str) -> bool {
    pattern!(
        r"(?i)^(\w+_)?(HTTP|SERVER|APP|API|WEB|REST|LISTEN|BIND|SERVICE)_(PORT|ADDR|ADDRESS)$|^(PORT|ADDR)$"
    )
    .is_match(name)
        && !pattern!(r"(?i)MANAGEMENT|METRICS|PROMETHEUS|GRPC").is_match(name)
}

/// Whether a variable is for a port beside that of the requests, as for metrics.
pub(super) fn is_side_port(name: &str) -> bool {
    pattern!(r"(?i)METRICS|PROMETHEUS|MANAGEMENT|PPROF|HEALTH|ADMIN|DEBUG|PROBE").is_match(name)
}

/// Gives a container the project's folder if its image is built elsewhere, and its command runs a file of the project.
pub(super) fn mount_project(root: &Path, container: &mut Container) {
    let line = container.words().join(" ");
    let is_own_code = |word: &str| {
        let module = word.split(':').next().unwrap_or_default().replace('.', "/");
        let paths = [word.to_owned(), format!("{module}.py"), format!("{module}/__main__.py")];
        let is_source = |path: PathBuf| path.starts_with(root) && path.is_file() && files::is_source(&path);
        paths
            .iter()
            .any(|path| is_source(files::join(root, path)) || is_source(files::join(&root.join("src"), path)))
    };
    let is_foreign =
        container.build.is_none() && container.kind() == Kind::Other && container.local(".").is_none();
    // A plain word such as `server` is rather a subcommand.
    let is_name = |word: &&str| word.contains(['.', ':']) || line.contains(&format!("-m {word}"));
    if is_foreign && line.split_whitespace().filter(is_name).any(is_own_code) {
        let workdir = container.workdir.get_or_insert_with(|| "/app".into());
        container.mounts.push((root.to_owned(), workdir.as_str().into()));
    }
}

/// The defaults in code such as `getenv("NAME", "value")`, `env.NAME || "value"` and the tags of Go.
fn defaults_in(code: &str) -> Env {
    let default = pattern!(
        r#"["'.]([A-Z][A-Z0-9_]+)(?:["'],\s*(?:default=)?|["']?\]?\)?\s*(?:\|\||\?\?|or)\s*|"\s+(?:envDefault|env-default|default):)(?:["']([^"'\n]*)["']|(\d+))"#
    );
    let pair = |parts: regex::Captures<'_>| {
        Some((parts[1].to_owned(), parts.get(2).or(parts.get(3))?.as_str().to_owned()))
    };
    default.captures_iter(code).filter_map(pair).collect()
}

impl Module {
    fn name(&self) -> &str {
        let names = self.folder.ancestors().map(files::name);
        let is_general = |name: &&str| {
            self.toolchain == Toolchain::Go && ["cmd", "main", "app", "server", "src"].contains(name)
        };
        names.into_iter().find(|name| !is_general(name)).unwrap_or("program")
    }

    /// That of `orders/cmd/worker` is `orders-worker`.
    fn full_name(&self, root: &Path) -> String {
        let owner = self.folder.parent().filter(|folder| folder.ends_with("cmd")).map(files::parent);
        match owner.filter(|owner| *owner != root).map(files::name) {
            Some(owner) if owner != self.name() => format!("{owner}-{}", self.name()),
            _ => self.name().to_owned(),
        }
    }

    /// The folder of `go.mod`.
    pub(crate) fn go_root(&self) -> &Path {
        self.folder.ancestors().find(|folder| folder.join("go.mod").is_file()).unwrap_or(&self.folder)
    }

    /// For Go, the largest folder around its `package main` that has no other.
    fn home(&self, all: &[Self]) -> PathBuf {
        if self.toolchain != Toolchain::Go {
            return self.folder.clone();
        }
        let has_other = |folder: &Path| {
            all.iter().any(|other| other.folder != self.folder && other.folder.starts_with(folder))
        };
        let around = self
            .folder
            .ancestors()
            .take_while(|folder| folder.starts_with(self.go_root()) && !has_other(folder));
        around.last().unwrap_or(&self.folder).to_owned()
    }
}

/// Everything below a folder that can be started.
fn modules(root: &Path) -> Vec<Module> {
    let mut modules = Vec::<Module>::new();
    let is_tool =
        pattern!(r"(?i)(^|/)(examples?|scripts?|tools?|docs?|e2e|gen|load-?tests?|migrat\w*|seed\w*)(/|$)");
    for file in files::below(root, DEPTH_MAX) {
        let folder = files::parent(&file);
        if modules.len() == MODULES_MAX || modules.iter().any(|module| module.folder == folder) {
            continue;
        }
        let is_application = || {
            let main = pattern!(r"@SpringBootApplication|Micronaut\.run");
            let sources = folder.join("src/main");
            sources.is_dir()
                && (files::read(&file).contains("io.quarkus") || main.is_match(&files::sources(&sources)))
        };
        let toolchain = match files::name(&file) {
            _ if is_tool.is_match(&files::relative(root, folder)) => None,
            name if let Some((_, toolchain)) = JAVA_BUILDS.iter().find(|(own, _)| *own == name) => {
                is_application().then_some(*toolchain)
            }
            _ if files::extension(&file) == "go" => {
                pattern!(r"(?m)^func main\(\)").is_match(&files::read(&file)).then_some(Toolchain::Go)
            }
            "package.json" => {
                let text = files::read(&file);
                (pattern!(r#""start"\s*:"#).is_match(&text) && !text.contains("\"workspaces\""))
                    .then_some(Toolchain::Other)
            }
            "manage.py" | "config.ru" | "artisan" => Some(Toolchain::Other),
            "main.py" => project_in(folder).map(|_| Toolchain::Other),
            _ => None,
        };
        modules.extend(toolchain.map(|toolchain| Module { toolchain, folder: folder.to_owned() }));
    }
    modules
}

/// The project whose marker is in this very folder.
pub(super) fn project_in(folder: &Path) -> Option<Project> {
    Project::of(&folder.join("interleave.toml"))
        .filter(|project| folder.canonicalize().is_ok_and(|own| own == project.folder))
}

/// None if the container runs a program of others.
fn module_of(container: &Container, modules: &[Module]) -> Option<Module> {
    if let Some(GoBuild { folder, .. }) = go_build(container) {
        return Some(Module { toolchain: Toolchain::Go, folder });
    }
    let is_compiled =
        |marker: &str| marker == "go.mod" || JAVA_BUILDS.iter().any(|(name, _)| *name == marker);
    let is_script = |folder: &PathBuf| project_in(folder).is_some_and(|project| !is_compiled(project.marker));
    let runs_java = container.words().iter().any(|word| word.contains("java"));
    if let Some(folder) = container.local(".").filter(|folder| !runs_java && is_script(folder)) {
        return Some(Module { toolchain: Toolchain::Other, folder });
    }
    let image = container.image_name();
    let is_named = |module: &&Module| {
        let names = [container.name.as_str(), image.rsplit('/').next().unwrap_or_default()];
        names.map(stem).contains(&stem(module.name()))
    };
    let Some(build) = &container.build else { return modules.iter().find(is_named).cloned() };
    let inside = Vec::from_iter(modules.iter().filter(|module| module.folder.starts_with(&build.context)));
    let mentions = container.built.copies.iter().map(|(local, _)| local.to_string_lossy().into_owned());
    let mentions = Vec::from_iter(mentions.chain(container.words()).chain(build.arguments.values().cloned()));
    let is_mentioned = |module: &&Module| {
        mentions.iter().any(|text| text.split(['/', ' ', ':']).any(|part| part == module.name()))
    };
    let only = |found: Vec<&Module>| if let [module] = found[..] { Some(module.clone()) } else { None };
    let tests: [&dyn Fn(&&Module) -> bool; 4] =
        [&|module| module.folder == files::parent(&container.dockerfile), &is_named, &is_mentioned, &|_| {
            true
        }];
    let found = tests.iter().find_map(|test| only(inside.iter().copied().filter(test).collect()));
    found.or_else(|| Some(Module { toolchain: Toolchain::Other, folder: build.context.clone() }))
}

/// A `go build` or a `go run`.
#[derive(Clone)]
pub(super) struct GoBuild {
    /// The folder of its package.
    folder: PathBuf,
    /// The value of `-tags`, which decides which files are compiled.
    pub tags: Option<String>,
}

fn build_tags(words: &[String]) -> Option<String> {
    let at = words.iter().position(|word| pattern!(r"^--?tags(=|$)").is_match(word))?;
    let tags = words[at].split_once('=').map(|(_, tags)| tags).or(words.get(at + 1).map(String::as_str))?;
    // `musl` links C libraries that are built for the image, and not for this machine.
    let kept = Vec::from_iter(
        tags.split([',', ' ']).filter(|tag| !tag.is_empty() && *tag != "musl" && !tag.contains('$')),
    );
    (!kept.is_empty()).then(|| kept.join(","))
}

/// The package that its Dockerfile builds, or its command runs.
pub(super) fn go_build(container: &Container) -> Option<GoBuild> {
    let words = container.words().join(" ");
    let own = (
        container.workdir.as_ref().map_or_else(|| container.built.workdir.clone(), PathBuf::from),
        words.clone(),
    );
    let mut packages = Vec::new();
    for (workdir, line) in container.built.runs.iter().chain([&own]) {
        let mut workdir = Path::new("/").join(workdir);
        for step in line.split(['&', ';']).filter_map(shlex::split) {
            if let [first, folder] = &step[..]
                && first == "cd"
            {
                workdir = files::join(&workdir, folder);
            }
            let Some(at) =
                step.windows(2).position(|pair| pair[0] == "go" && ["build", "run"].contains(&&*pair[1]))
            else {
                continue;
            };
            let output = step.iter().skip_while(|word| *word != "-o").nth(1);
            let is_argument = |pair: &&[String]| {
                !pair[1].starts_with('-') && !["-o", "-tags", "--tags"].contains(&&*pair[0])
            };
            let named = step[at + 1..].windows(2).filter(is_argument).map(|pair| &pair[1]);
            let local = |word: &str| {
                container
                    .local(files::join(&workdir, word.trim_end_matches("*.go")))
                    .filter(|path| path.exists())
            };
            let Some(path) = named.map(String::as_str).chain(["."]).find_map(local) else { continue };
            let folder = if path.is_file() { files::parent(&path).to_owned() } else { path };
            let program = output.map_or(files::name(&folder), |output| files::name(Path::new(output)));
            let is_started = words.split([' ', '/']).any(|word| word == program);
            let flags = step.iter().find_map(|word| word.strip_prefix("GOFLAGS=")).or(container
                .built
                .env
                .get("GOFLAGS")
                .map(String::as_str));
            let tags = build_tags(&step).or_else(|| build_tags(&shlex::split(flags?)?));
            packages.push((is_started, GoBuild { folder, tags }));
        }
    }
    packages.retain(|(_, build)| files::below(&build.folder, 1).any(|file| files::extension(&file) == "go"));
    packages.iter().find(|(is_started, _)| *is_started).or(packages.first()).map(|(_, build)| build.clone())
}

/// What `orders-db` and `order_service` have in common.
pub(super) fn stem(name: &str) -> String {
    let general =
        ["service", "svc", "api", "app", "server", "db", "database", "postgres", "postgresql", "pg"];
    let name = name.to_lowercase();
    let words = name.split(['-', '_', '.']).filter(|word| !general.contains(word));
    let stem = String::from_iter(words.map(|word| word.trim_end_matches("db").trim_end_matches('s')));
    if stem.is_empty() { name } else { stem }
}
