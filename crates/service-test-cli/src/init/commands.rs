//! Writes the commands that build, migrate and start a program without its container.

use std::path::{Path, PathBuf};

use super::container::Container;
use super::downloads;
use super::files::{self, in_folder, pattern, quoted, relative};
use super::package::Package;
use super::programs::{Program, Toolchain, go_build, project_in, stem};
use super::secrets;
use super::watchers::without_watcher;

/// Where programs in Go are built to, from the test file's folder.
pub(super) const BINARIES: &str = ".interleave";
/// A JVM starts faster without its second compiler.
const JAVA: &str = "java -XX:TieredStopAtLevel=1 -jar";

/// Each runs in the test file's folder.
#[derive(Default)]
pub(super) struct Commands {
    pub build: Option<String>,
    pub migrate: Option<String>,
    /// None if the program only migrates, or we do not know it.
    pub start: Option<String>,
}

/// `root` is the project's folder, and `from` the test file's.
pub(super) fn of(program: &Program<'_>, serves_http: bool, root: &Path, from: &Path) -> Commands {
    match program.module.toolchain {
        Toolchain::Maven | Toolchain::Gradle => java(program, root, from),
        Toolchain::Go => go(program, from),
        Toolchain::Other => script(program, serves_http, from),
    }
}

fn java(program: &Program<'_>, root: &Path, from: &Path) -> Commands {
    let folder = &program.module.folder;
    let is_maven = program.module.toolchain == Toolchain::Maven;
    let (markers, tool, wrapper) = match is_maven {
        true => (&["pom.xml"][..], "mvn", "mvnw"),
        false => (&["settings.gradle", "settings.gradle.kts"][..], "gradle", "gradlew"),
    };
    let is_build = |folder: &&Path| {
        folder.starts_with(root) && markers.iter().any(|marker| folder.join(marker).is_file())
    };
    let mut builds = folder.ancestors().filter(is_build);
    let top = if is_maven { builds.last() } else { builds.next() }.unwrap_or(folder);
    // A wrapper often loses its permission to run, in an archive or on Windows.
    let tool = if top.join(wrapper).is_file() { format!("sh {wrapper}") } else { tool.to_owned() };
    let output = quoted(&relative(from, &folder.join(if is_maven { "target" } else { "build" })));
    let jar = match is_maven {
        _ if program.manifests.contains("io.quarkus") => format!("{output}/quarkus-app/quarkus-run.jar"),
        true => format!("{output}/*.jar"),
        false => format!("\"$(ls {output}/libs/*.jar | grep -v plain.jar)\""),
    };
    // Since Java 23, Lombok runs only if it is asked for.
    let lombok = if program.manifests.contains("lombok") { " -Dmaven.compiler.proc=full" } else { "" };
    let build = if is_maven {
        format!("{tool} -q package -DskipTests{lombok}")
    } else {
        format!("{tool} -q --no-daemon assemble")
    };
    Commands {
        build: Some(in_folder(from, top, &build)),
        migrate: None,
        start: Some(format!("{JAVA} {jar}")),
    }
}

fn go(program: &Program<'_>, from: &Path) -> Commands {
    let module = program.module.go_root();
    let binary =
        quoted(&relative(module, &from.join(BINARIES).join(super::system::plain_name(&program.name, "-"))));
    let package = relative(module, &program.module.folder);
    let package = if package == "." { package } else { quoted(&format!("./{package}")) };
    let steps = program.container.map(|container| steps(container, module)).unwrap_or_default();
    let tags = program.container.and_then(go_build).and_then(|build| build.tags);
    let tags = tags.map(|tags| format!(" -tags {}", quoted(&tags))).unwrap_or_default();
    let last = steps.last().filter(|step| !pattern!(r"^(go|air|dlv|reflex|CompileDaemon)\b").is_match(step));
    // The command of an image that is built elsewhere follows an entry point, unless it names the program.
    let is_unknown = program.container.is_some_and(|own| own.build.is_none() && own.entrypoint.is_none());
    let is_program = |word: &str| {
        !is_unknown || !word.starts_with('-') && (word.contains('/') || stem(word) == stem(&program.name))
    };
    let words = last.into_iter().flat_map(|step| step.split(' ')).enumerate();
    let arguments = words.filter(|(index, word)| *index > 0 || !is_program(word));
    let arguments = &String::from_iter(arguments.map(|(_, word)| format!(" {word}")));
    Commands {
        build: Some(in_folder(from, module, &format!("go build{tags} -o {binary} {package}"))),
        migrate: None,
        start: Some(in_folder(from, module, &format!("{binary}{}", with_port(arguments, program.port())))),
    }
}

fn script(program: &Program<'_>, serves_http: bool, from: &Path) -> Commands {
    let folder = &program.module.folder;
    let (project, package) = (project_in(folder), Package::of(folder));
    let steps = program.container.map(|container| steps(container, folder)).unwrap_or_default();
    let is_migration = |step: &&String| {
        pattern!(r"\bmigrate\b|migrations?:(run|up)|alembic upgrade|db push|db upgrade|db:prepare")
            .is_match(step)
    };
    let migrations = Vec::from_iter(steps.iter().filter(is_migration).map(String::as_str));
    let migrate = match migrations.is_empty() {
        true => project.as_ref().and_then(|project| project.migrate_command()),
        false => Some(migrations.join(" && ")),
    };
    let start = match (steps.last(), &project) {
        (Some(last), _) if is_migration(&last) => None,
        (_, None) => None,
        (Some(last), Some(project)) if project.marker != "Cargo.toml" => {
            Some(for_test(&without_watcher(last, &package), program.port(), serves_http))
        }
        (_, Some(project)) => project.start_command().map(|command| without_watcher(&command, &package)),
    };
    let build = build_for(&Vec::from_iter(start.iter().chain(&migrate).cloned()), &package);
    let here = |command: String| in_folder(from, folder, &command);
    Commands { build: build.map(here), migrate: migrate.map(here), start: start.map(here) }
}

/// The command that downloads and builds what these commands of a package need.
pub(super) fn build_for(commands: &[String], package: &Package) -> Option<String> {
    let mut steps = downloads::of(commands, package);
    steps.extend(
        commands.iter().any(|command| package.needs_build(command)).then(|| "npm run build".to_owned()),
    );
    (!steps.is_empty()).then(|| steps.join(" && "))
}

/// The command of a container, without a reloader and on the test's port.
fn for_test(command: &str, port: Option<u16>, serves_http: bool) -> String {
    if !serves_http {
        return command.to_owned();
    }
    let mut command = with_port(command, port);
    let options = [
        ("runserver", " 127.0.0.1:{{port}}"),
        ("gunicorn", " --bind 127.0.0.1:{{port}}"),
        ("uvicorn", " --port {{port}}"),
    ];
    if let Some((_, option)) = options.iter().find(|(server, _)| command.contains(server))
        && !command.contains("{{port}}")
    {
        command += option;
    }
    if command.contains("runserver") && !command.contains("--noreload") {
        command += " --noreload";
    }
    command
}

fn with_port(command: &str, port: Option<u16>) -> String {
    let replaced = pattern!(r"\b\d+\b").replace_all(command, |number: &regex::Captures<'_>| {
        if number[0].parse().ok() == port && port.is_some() {
            "{{port}}".to_owned()
        } else {
            number[0].to_owned()
        }
    });
    replaced.replace("0.0.0.0", "127.0.0.1")
}

/// The simple commands that a container runs in turn, for a shell in `folder`. Those that wait for servers are left out.
fn steps(container: &Container, folder: &Path) -> Vec<String> {
    let words = container.words();
    let line = Vec::from_iter(words.iter().map(|word| quoted(word))).join(" ");
    let steps = script_of(&words).map_or_else(|| vec![without_wrappers(&line)], split);
    let steps = steps.into_iter().flat_map(|step| inlined(container, &step).unwrap_or_else(|| vec![step]));
    let steps = steps.filter(|step| !step.is_empty()).map(|step| secrets::committed_command(&step));
    let local = |parts: &regex::Captures<'_>| match container.local(&parts[2]).filter(|path| path.exists()) {
        Some(path) => format!("{}./{}", &parts[1], relative(folder, &path)),
        None => parts[0].to_owned(),
    };
    let steps = steps.map(|step| pattern!(r"(^|[ =])(/[\w./-]+)").replace_all(&step, local).into_owned());
    steps.map(|step| pattern!(r"^python ").replace(&step, "python3 ").into_owned()).collect()
}

/// What follows `sh -c`.
fn script_of(words: &[String]) -> Option<&str> {
    match words {
        [shell, option, script, ..]
            if shell.ends_with("sh") && option.starts_with('-') && option.ends_with('c') =>
        {
            Some(script)
        }
        _ => None,
    }
}

fn without_wrappers(step: &str) -> String {
    pattern!(r"^(exec |\S*(dumb-init|tini) (-- )?|\S*wait-for\S* .*? -- )+")
        .replace(step.trim(), "")
        .into_owned()
}

fn split(script: &str) -> Vec<String> {
    let is_noise =
        pattern!(r"^(#|(echo|sleep|set|until|while|do|done|if|then|else|fi|nc|pg_isready)\b|\S*wait-for|$)");
    let script = script.replace("\\\n", " ");
    let lines = script.lines().filter(|line| !line.trim_start().starts_with('#'));
    let steps = lines.flat_map(|line| line.split("&&")).flat_map(|part| part.split(';'));
    steps.map(without_wrappers).filter(|step| !is_noise.is_match(step)).collect()
}

/// The steps of a shell script of the project that this step runs.
fn inlined(container: &Container, step: &str) -> Option<Vec<String>> {
    let parts = pattern!(r"^(?:\S*\bsh |\S*bash )?(\S+\.sh)(?: (.*))?$").captures(step)?;
    let by_name =
        || container.places().into_iter().map(|(local, _)| local).find(|local| local.ends_with(&parts[1]));
    let file: PathBuf = container.local(&parts[1]).filter(|file| file.is_file()).or_else(by_name)?;
    let arguments = parts.get(2).map_or("", |arguments| arguments.as_str());
    let words = shlex::split(arguments).unwrap_or_default();
    let arguments = script_of(&words).unwrap_or(arguments);
    Some(split(&files::read(&file).replace("\"$@\"", arguments).replace("$@", arguments)))
}
