//! Reads a `package.json`: what its scripts run, and what they need first.

use std::path::{Path, PathBuf};

use serde_json::Value;

use super::files::{self, pattern};

/// How many scripts may run one another before the last is no longer read.
const NESTING_MAX: usize = 4;

/// A package, which is empty if its folder has no valid `package.json`.
pub(super) struct Package {
    folder: PathBuf,
    manifest: Value,
}

impl Package {
    pub(super) fn of(folder: &Path) -> Self {
        let manifest = serde_json::from_str(&files::read(&folder.join("package.json"))).unwrap_or_default();
        Self { folder: folder.to_owned(), manifest }
    }

    pub(super) fn script(&self, name: &str) -> Option<&str> {
        self.manifest["scripts"][name].as_str()
    }

    /// The names of the scripts, the shortest first, so that `worker` comes before `dev:worker`.
    pub(crate) fn script_names(&self) -> Vec<&str> {
        let scripts = self.manifest["scripts"].as_object().into_iter().flatten();
        let mut names = Vec::from_iter(scripts.map(|(name, _)| name.as_str()));
        names.sort_by_key(|name| name.len());
        names
    }

    /// The name of the script that a command such as `yarn dev` runs.
    pub(crate) fn script_in<'c>(&self, command: &'c str) -> Option<&'c str> {
        let parts = pattern!(r"^(?:npm|yarn|pnpm|bun)(?: run| run-script)? ([\w:.-]+)").captures(command)?;
        Some(parts.get(1)?.as_str()).filter(|name| self.script(name).is_some())
    }

    /// The command, with the text of the script that it runs in place of the script's name.
    pub(crate) fn expand(&self, command: &str) -> String {
        let mut command = command.to_owned();
        for _ in 0..NESTING_MAX {
            let Some(name) = self.script_in(&command) else { break };
            let arguments = command.split_once(&format!(" {name}")).map_or("", |(_, rest)| rest);
            command =
                format!("{}{}", self.script(name).unwrap_or_default(), arguments.replacen(" -- ", " ", 1));
        }
        command
    }

    /// Whether `npx` finds this tool among the project's packages, once they are installed.
    pub(crate) fn has_tool(&self, name: &str) -> bool {
        ["dependencies", "devDependencies"].iter().any(|list| self.manifest[list][name].is_string())
            || self.has_file(&format!("node_modules/.bin/{name}"))
    }

    /// The package manager whose lock file the project has.
    pub(crate) fn manager(&self) -> &'static str {
        let tools = [("pnpm-lock.yaml", "pnpm"), ("yarn.lock", "yarn"), ("bun.lock", "bun")];
        tools.into_iter().find(|(lock, _)| self.has_file(lock)).map_or("npm", |(_, tool)| tool)
    }

    /// Whether the package's folder, or one above it, has this path.
    fn has_file(&self, path: &str) -> bool {
        self.folder.ancestors().any(|folder| folder.join(path).exists())
    }

    /// Whether a command may run what the script `build` writes.
    pub(crate) fn needs_build(&self, command: &str) -> bool {
        let output = pattern!(r"\b(dist|build|lib|out)/|\bdist$|\bnext start");
        // A script may reach the output through the key `main`, or through a further script.
        let is_indirect = self.script_in(command).is_some()
            && pattern!(r"\b(dist|build)/").is_match(&self.manifest.to_string());
        self.script("build").is_some() && (is_indirect || output.is_match(&self.expand(command)))
    }

    /// A note for the user, if the package is invalid or not installed. `from` is the test file's folder.
    pub(crate) fn install_note(&self, from: &Path) -> Option<String> {
        let file = self.folder.join("package.json");
        if self.manifest.is_null() && file.is_file() {
            return Some(format!(
                "{} is not valid JSON, so its scripts were not read.",
                files::relative(from, &file)
            ));
        }
        let mut names = self.manifest["dependencies"].as_object()?.keys();
        if self.has_file(".pnp.cjs") || names.all(|name| self.has_file(&format!("node_modules/{name}"))) {
            return None;
        }
        let command = files::in_folder(from, &self.folder, &format!("{} install", self.manager()));
        Some(format!("The packages are not installed; run `{command}` first."))
    }
}
