//! Finds what commands download as they start. Only `build` may reach a registry, so the download must go there.

use std::collections::BTreeSet;

use super::files::{pattern, quoted};
use super::package::Package;

/// The commands that fetch what `commands` need, for the package's folder.
pub(super) fn of(commands: &[String], package: &Package) -> Vec<String> {
    let text = Vec::from_iter(commands.iter().map(|command| package.expand(command))).join("\n");
    let tools = pattern!(r"\bnpx (?:(?:-y|--yes) )?([\w@][^\s;&|]*)").captures_iter(&text);
    let missing = BTreeSet::from_iter(
        tools.filter(|parts| !package.has_tool(&parts[1])).map(|parts| quoted(&parts[1])),
    );
    let mut downloads = match package.manager() {
        _ if missing.is_empty() => Vec::new(),
        // One command, because each would remove what the one before it has installed.
        "npm" => vec![format!("npm install --no-save {}", Vec::from_iter(missing).join(" "))],
        // npm must not change the folder of another package manager, so the tool goes into the cache of `npx`.
        _ => missing.iter().map(|tool| format!("npm exec --yes --package {tool} -- true")).collect(),
    };
    let runners = [
        (pattern!(r"\bgo run\b"), "go mod download"),
        (pattern!(r"\bcargo run\b"), "cargo build"),
        (pattern!(r"\buv run\b"), "uv sync"),
    ];
    let used = runners.into_iter().filter(|(runner, _)| runner.is_match(&text));
    downloads.extend(used.map(|(_, download)| download.to_owned()));
    downloads
}
