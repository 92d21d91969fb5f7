//! Asks git whether a file is committed, because only such a file's values may go into a test file.

use std::path::Path;
use std::process::{Command, Stdio};

use super::files;

/// Whether a file is in a repository that does not track it, or about which git cannot tell.
///
/// Outside a repository, as in an unpacked archive, no file is more private than another.
pub(super) fn is_untracked(file: &Path) -> bool {
    let Ok(file) = file.canonicalize() else { return false };
    let folder = files::parent(&file);
    if !folder.ancestors().any(|above| above.join(".git").exists()) {
        return false;
    }
    let mut git = Command::new("git");
    // A repository's configuration may name a program as its monitor, which `ls-files` would start.
    git.args(["-c", "core.fsmonitor=false", "--literal-pathspecs", "ls-files", "--error-unmatch", "--"]);
    git.arg(&file).current_dir(folder).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    !git.status().is_ok_and(|status| status.success())
}
