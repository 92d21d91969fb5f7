//! Finds the folder of PostgreSQL's server programs.

use std::env;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// Packages of the client alone have some of them, too.
const NEEDED: [&str; 3] = ["initdb", "pg_ctl", "postgres"];
/// Where packages put each version, outside PATH: the parent folder, and how the version's folder starts. They are those
/// of Debian, Homebrew (three), Red Hat, Alpine and Postgres.app.
const VERSIONED: [(&str, &str); 7] = [
    ("/usr/lib/postgresql", ""),
    ("/opt/homebrew/opt", "postgresql@"),
    ("/usr/local/opt", "postgresql@"),
    ("/home/linuxbrew/.linuxbrew/opt", "postgresql@"),
    ("/usr", "pgsql-"),
    ("/usr/libexec", "postgresql"),
    ("/Applications/Postgres.app/Contents/Versions", ""),
];

/// Tries `PG_BIN` alone if it is set; otherwise `PATH`, `pg_config` and the packages' folders, newest version first.
pub(super) fn find() -> Result<PathBuf, String> {
    if let Some(given) = env::var_os("PG_BIN").filter(|given| !given.is_empty()).map(PathBuf::from) {
        return complete(&given).ok_or_else(|| {
            format!(
                "PG_BIN is {}, but that folder does not hold initdb, pg_ctl and postgres.",
                given.display()
            )
        });
    }
    let path = env::var_os("PATH").unwrap_or_default();
    let packaged = VERSIONED.into_iter().flat_map(|(parent, prefix)| versions(Path::new(parent), prefix));
    let mut folders =
        env::split_paths(&path).chain(std::iter::once_with(configured).flatten()).chain(packaged);
    folders.find_map(|folder| complete(&folder)).ok_or_else(|| {
        "PostgreSQL's server is not installed. Install it (`apt install postgresql`, `brew install postgresql@17`), \
         set PG_BIN to the folder that holds initdb, or name a running server with --engine postgres=URL."
            .to_owned()
    })
}

/// The folder's absolute path, if it holds all programs.
fn complete(folder: &Path) -> Option<PathBuf> {
    NEEDED.iter().all(|name| folder.join(name).is_file()).then(|| std::path::absolute(folder).ok())?
}

fn configured() -> Option<PathBuf> {
    let output = Command::new("pg_config").arg("--bindir").stdin(Stdio::null()).output().ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().into())
}

fn versions(parent: &Path, prefix: &str) -> Vec<PathBuf> {
    let versioned = parent.read_dir().into_iter().flatten().flatten().filter_map(|entry| {
        let name = entry.file_name();
        let major: u32 = name.to_str()?.strip_prefix(prefix)?.split('.').next()?.parse().ok()?;
        Some((major, entry.path().join("bin")))
    });
    let mut found: Vec<_> = versioned.collect();
    found.sort();
    found.into_iter().rev().map(|(_, folder)| folder).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn newest_version_comes_first() {
        let parent = tempfile::tempdir().unwrap();
        for name in ["pgsql-9.6", "pgsql-17", "pgsql-15", "share"] {
            std::fs::create_dir(parent.path().join(name)).unwrap();
        }
        let expected = ["pgsql-17/bin", "pgsql-15/bin", "pgsql-9.6/bin"].map(|name| parent.path().join(name));
        assert_eq!(versions(parent.path(), "pgsql-"), expected);
    }
}
