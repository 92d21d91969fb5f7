//! Checks the shop's temporary folder, which holds the databases of scripts and exercises.

use std::fs;

/// Writes and removes a file there. The error names no path, because a health check shows it without a login.
pub(crate) fn check_writable() -> Result<(), String> {
    let probe = std::env::temp_dir().join(format!(".interleave-probe-{}", uuid::Uuid::new_v4().simple()));
    // An empty file would fit on a full disk.
    let written = fs::write(&probe, "probe");
    let removed = fs::remove_file(&probe);
    written.and(removed).map_err(|error| {
        format!(
            "Exercises and SQL scripts need a writable temporary folder: {error}. Set TMPDIR to one, or give a \
             read-only container --tmpfs /tmp."
        )
    })
}
