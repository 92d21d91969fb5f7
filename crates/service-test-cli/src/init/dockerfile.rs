//! Reads from a Dockerfile what its image runs, and where the image's files come from.

use std::path::{Path, PathBuf};

use super::env::{self, Env};
use super::files::{self, pattern};

const STAGES_MAX: usize = 32;

/// A stage of a build.
#[derive(Clone, Default)]
pub(super) struct Image {
    stage: String,
    /// The image that it starts from.
    pub base: String,
    pub workdir: PathBuf,
    pub env: Env,
    pub ports: Vec<u16>,
    pub entrypoint: Vec<String>,
    pub command: Vec<String>,
    /// Each file or folder of the project with its place in the image.
    pub copies: Vec<(PathBuf, PathBuf)>,
    /// Each `RUN` with its working folder, also those of the stages that it copies from.
    pub runs: Vec<(PathBuf, String)>,
}

/// `target` names a stage; the default is the last.
pub(super) fn parse(text: &str, context: &Path, given: &Env, target: Option<&str>) -> Image {
    let text = pattern!(r"(?m)^[ \t]*#.*\n?").replace_all(text, "");
    let text = pattern!(r"\\[ \t]*\n").replace_all(&text, " ");
    let mut arguments = Env::new();
    let mut stages = Vec::<Image>::new();
    for (instruction, rest) in text.lines().filter_map(|line| line.trim().split_once(char::is_whitespace)) {
        let own = stages.last().map(|stage| &stage.env);
        let filled = env::fill(rest.trim(), &|name| {
            own.and_then(|env| env.get(name)).or(arguments.get(name)).cloned()
        });
        let words = serde_json::from_str(&filled).ok().or_else(|| shlex::split(&filled)).unwrap_or_default();
        let (flags, words): (Vec<String>, Vec<String>) =
            words.into_iter().partition(|word| word.starts_with("--"));
        let stage_named =
            |name: &str| stages.iter().rfind(|stage| stage.stage.eq_ignore_ascii_case(name)).cloned();
        let source = flags.iter().find_map(|flag| flag.strip_prefix("--from=")).map(|name| {
            stage_named(name).or_else(|| stages.get(name.parse::<usize>().ok()?).cloned()).unwrap_or_default()
        });
        match (instruction.to_uppercase().as_str(), &words[..]) {
            ("ARG", _) => {
                for word in &words {
                    let (name, default) = word.split_once('=').map_or((&**word, None), |(a, b)| (a, Some(b)));
                    let value = given.get(name).map(String::as_str).or(default);
                    arguments.extend(value.map(|value| (name.to_owned(), value.to_owned())));
                }
            }
            ("FROM", [base, rest @ ..]) if stages.len() < STAGES_MAX => {
                let new = || Image { base: base.clone(), workdir: "/".into(), ..Image::default() };
                let stage = rest.last().cloned().unwrap_or_default();
                stages.push(Image { stage, ..stage_named(base).unwrap_or_else(new) });
            }
            ("COPY" | "ADD", [sources @ .., place]) if let Some(stage) = stages.last_mut() => match source {
                Some(other) => stage.copy_from(&other, sources, place),
                None => sources.iter().for_each(|source| stage.copy(files::join(context, source), place)),
            },
            (instruction, _) if let Some(stage) = stages.last_mut() => {
                stage.apply(instruction, rest, filled, &words)
            }
            _ => {}
        }
    }
    let chosen =
        stages.iter().rfind(|stage| target.is_none_or(|target| stage.stage.eq_ignore_ascii_case(target)));
    chosen.cloned().unwrap_or_default()
}

impl Image {
    fn apply(&mut self, instruction: &str, written: &str, filled: String, words: &[String]) {
        let command = || {
            serde_json::from_str(written).unwrap_or_else(|_| ["sh", "-c", written].map(String::from).into())
        };
        match (instruction, words) {
            ("WORKDIR", [folder]) => self.workdir = files::join(&self.workdir, folder),
            ("ENV", [name, value @ ..]) if !name.contains('=') => {
                drop(self.env.insert(name.clone(), value.join(" ")))
            }
            ("ENV", _) => {
                let pairs = words.iter().filter_map(|word| word.split_once('='));
                self.env.extend(pairs.map(|(name, value)| (name.to_owned(), value.to_owned())));
            }
            ("EXPOSE", _) => {
                self.ports.extend(words.iter().flat_map(|port| port.trim_end_matches("/tcp").parse::<u16>()))
            }
            ("ENTRYPOINT", _) => self.entrypoint = command(),
            ("CMD", _) => self.command = command(),
            ("RUN", _) => self.runs.push((self.workdir.clone(), filled)),
            _ => {}
        }
    }

    fn copy(&mut self, source: PathBuf, place: &str) {
        let mut target = files::join(&self.workdir, place);
        if !source.is_dir() && place.ends_with(['/', '.']) {
            target.push(files::name(&source));
        }
        self.copies.push((source, target));
    }

    fn copy_from(&mut self, other: &Self, sources: &[String], place: &str) {
        for source in sources {
            if let Some(local) = local_path(&other.copies, &files::join(Path::new("/"), source)) {
                self.copy(local, place);
            }
        }
        let runs = Vec::from_iter(other.runs.iter().filter(|run| !self.runs.contains(run)).cloned());
        // These come first, so that the image's own places win.
        let copies = Vec::from_iter(other.copies.iter().filter(|copy| !self.copies.contains(copy)).cloned());
        self.runs.extend(runs);
        self.copies.splice(..0, copies);
    }
}

/// Where the project has a path of a container. Later places win, and so does one at which the path exists.
pub(super) fn local_path(places: &[(PathBuf, PathBuf)], path: &Path) -> Option<PathBuf> {
    let inside = places
        .iter()
        .rev()
        .filter_map(|(local, place)| Some(files::join(local, path.strip_prefix(place).ok()?)));
    // `COPY src /app/src` shows where `/app` is.
    let around = places.iter().rev().filter_map(|(local, place)| {
        let rest = place.strip_prefix(path).ok().filter(|rest| local.ends_with(rest))?;
        local.ancestors().nth(rest.components().count()).map(Path::to_owned)
    });
    let candidates = Vec::from_iter(inside.chain(around));
    candidates.iter().find(|local| local.exists()).or(candidates.first()).cloned()
}
