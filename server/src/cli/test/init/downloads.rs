//! Finds what a command downloads as it starts. Only `build` may reach a registry, so the download must go there.

use super::files::{pattern, quoted};
use super::package::Package;

/// The commands that fetch what `command` needs, for the package's folder.
pub(super) fn of(command: &str, package: &Package) -> Vec<String> {
    let command = package.expand(command);
    let tools = pattern!(r"\bnpx (?:(?:-y|--yes) )?([\w@][^\s;&|]*)").captures_iter(&command);
    let missing = tools.filter(|parts| !package.has_tool(&parts[1]));
    let mut downloads = Vec::from_iter(
        missing.map(|parts| format!("npm exec --yes --package {} -- true", quoted(&parts[1]))),
    );
    let runners = pattern!(r"\b(go|cargo|uv) run\b").captures_iter(&command);
    downloads.extend(runners.map(|parts| match &parts[1] {
        "go" => "go mod download".to_owned(),
        "cargo" => "cargo build".to_owned(),
        _ => "uv sync".to_owned(),
    }));
    downloads
}
