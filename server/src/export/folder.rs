//! Replaces the site in a folder, and touches no file that an export did not write.
//!
//! A manifest lists the checksum of each file. The new site is written completely before the old one is moved aside.
//! Both happen inside the folder, because it may be a mounted volume or the working directory, which cannot be renamed.

use std::collections::BTreeMap;
use std::fs::{self, File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};

use walkdir::{DirEntry, WalkDir};

use super::Files;

const MANIFEST: &str = ".interleave-export.json";
/// Holds the new and the old site while an export runs. The next export removes what a killed one has left there.
const WORK: &str = ".interleave-export.tmp";

/// The checksum of each file, by its path in the folder.
type Manifest = BTreeMap<PathBuf, u32>;

/// The reason why a folder was left as it is.
#[derive(Debug, thiserror::Error)]
pub(crate) enum FolderError {
    #[error("it is not a folder")]
    NoFolder,
    #[error("it holds {}, which no export wrote. Move that away, or name an empty folder", .0.display())]
    Foreign(PathBuf),
    #[error("{} was changed after the last export. Move that away, or name an empty folder", .0.display())]
    Changed(PathBuf),
    #[error("another export is writing to it")]
    Busy,
    #[error(transparent)]
    Disk(#[from] io::Error),
}

/// A folder that is empty or holds an earlier export, locked against other exports.
pub(crate) struct Folder {
    path: PathBuf,
    is_new: bool,
    _lock: File,
}

impl Folder {
    /// Creates the folder, or checks that its content may be replaced.
    pub(crate) fn claim(path: &Path) -> Result<Self, FolderError> {
        let is_new = !path.exists();
        if !is_new && !path.is_dir() {
            return Err(FolderError::NoFolder);
        }
        fs::create_dir_all(path)?;
        let lock = File::open(path)?;
        // Some network file systems have no locks, and the export then goes without.
        if matches!(lock.try_lock(), Err(TryLockError::WouldBlock)) {
            return Err(FolderError::Busy);
        }
        check_content(path)?;
        let work = path.join(WORK);
        if work.exists() {
            fs::remove_dir_all(&work)?;
        }
        fs::create_dir(work)?;
        Ok(Self { path: path.to_owned(), is_new, _lock: lock })
    }

    /// Puts these files in the place of the earlier export.
    pub(crate) fn replace(self, files: &Files) -> Result<(), FolderError> {
        let (new, old) = (self.path.join(WORK).join("new"), self.path.join(WORK).join("old"));
        write_site(&new, files)?;
        fs::create_dir(&old)?;
        // A file may have been added while the runs were recorded.
        check_content(&self.path)?;
        // The old manifest leaves last and the new one comes first, so the folder never holds an unlisted file.
        let mut moves = moves_between(&self.path, &old)?;
        moves.extend(moves_between(&new, &self.path)?.into_iter().rev());
        Ok(move_all(&moves)?)
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(self.path.join(WORK));
        if self.is_new {
            // This removes only an empty folder.
            let _ = fs::remove_dir(&self.path);
        }
    }
}

fn check_content(folder: &Path) -> Result<(), FolderError> {
    let manifest: Manifest = match fs::read(folder.join(MANIFEST)) {
        Ok(json) => serde_json::from_slice(&json).map_err(|_| FolderError::Changed(MANIFEST.into()))?,
        Err(error) if error.kind() == io::ErrorKind::NotFound => Manifest::new(),
        Err(error) => return Err(error.into()),
    };
    let is_content =
        |entry: &DirEntry| entry.depth() > 1 || entry.file_name() != MANIFEST && entry.file_name() != WORK;
    for entry in WalkDir::new(folder).min_depth(1).into_iter().filter_entry(is_content) {
        let entry = entry.map_err(io::Error::from)?;
        let path = entry.path().strip_prefix(folder).unwrap_or(entry.path());
        if entry.file_type().is_dir() && manifest.keys().any(|file| file.starts_with(path)) {
            continue;
        }
        let listed = manifest.get(path).filter(|_| entry.file_type().is_file());
        let listed = listed.ok_or_else(|| FolderError::Foreign(path.to_owned()))?;
        if *listed != checksum(&fs::read(entry.path())?) {
            return Err(FolderError::Changed(path.to_owned()));
        }
    }
    Ok(())
}

fn checksum(content: &[u8]) -> u32 {
    let mut crc = flate2::Crc::new();
    crc.update(content);
    crc.sum()
}

fn write_site(folder: &Path, files: &Files) -> io::Result<()> {
    let mut manifest = Manifest::new();
    for (path, content) in files {
        let path = PathBuf::from(path.trim_start_matches('/'));
        let file = folder.join(&path);
        fs::create_dir_all(file.parent().unwrap_or(folder))?;
        fs::write(file, content)?;
        manifest.insert(path, checksum(content));
    }
    fs::write(folder.join(MANIFEST), serde_json::to_vec_pretty(&manifest)?)
}

struct Move {
    from: PathBuf,
    to: PathBuf,
}

/// The moves that take a site to another folder, with the manifest last.
fn moves_between(from: &Path, to: &Path) -> io::Result<Vec<Move>> {
    let mut moves = Vec::new();
    for entry in fs::read_dir(from)? {
        let name = entry?.file_name();
        if name != WORK {
            moves.push(Move { from: from.join(&name), to: to.join(&name) });
        }
    }
    moves.sort_by_key(|step| step.from.ends_with(MANIFEST));
    Ok(moves)
}

/// Makes the moves. If one fails, those before it are undone.
fn move_all(moves: &[Move]) -> io::Result<()> {
    for (index, step) in moves.iter().enumerate() {
        if let Err(error) = fs::rename(&step.from, &step.to) {
            for done in moves[..index].iter().rev() {
                fs::rename(&done.to, &done.from)?;
            }
            return Err(error);
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use tempfile::TempDir;

    use super::*;

    fn site(paths: &[&str]) -> Files {
        paths.iter().map(|path| ((*path).to_owned(), path.as_bytes().to_vec())).collect()
    }

    fn exported() -> TempDir {
        let folder = TempDir::new().unwrap();
        Folder::claim(folder.path()).unwrap().replace(&site(&["/a/index.html"])).unwrap();
        folder
    }

    fn listing(folder: &TempDir) -> Vec<String> {
        let entries = WalkDir::new(folder).min_depth(1).sort_by_file_name().into_iter();
        entries
            .map(|entry| entry.unwrap().path().strip_prefix(folder).unwrap().display().to_string())
            .collect()
    }

    #[test]
    fn export_replaces_the_last_one_and_what_a_killed_one_left() {
        let folder = exported();
        fs::create_dir_all(folder.path().join(WORK).join("new/c")).unwrap();
        Folder::claim(folder.path()).unwrap().replace(&site(&["/b"])).unwrap();
        assert_eq!(listing(&folder), [MANIFEST, "b"]);
    }

    #[test]
    fn added_or_edited_file_is_named_and_kept() {
        for path in ["CNAME", "a/notes.txt", "a/index.html", MANIFEST] {
            let folder = exported();
            let running = Folder::claim(folder.path()).unwrap();
            fs::write(folder.path().join(path), "mine").unwrap();
            assert!(running.replace(&site(&["/b"])).unwrap_err().to_string().contains(path));
            assert!(Folder::claim(folder.path()).is_err());
            assert_eq!(fs::read_to_string(folder.path().join(path)).unwrap(), "mine");
        }
    }

    #[test]
    fn failed_write_leaves_the_last_export() {
        let folder = exported();
        let before = listing(&folder);
        // A file cannot be a folder too.
        assert!(Folder::claim(folder.path()).unwrap().replace(&site(&["/b", "/b/c"])).is_err());
        assert_eq!(listing(&folder), before);
    }

    #[test]
    fn failed_move_is_undone() {
        let folder = exported();
        let before = listing(&folder);
        let step = |from, to| Move { from: folder.path().join(from), to: folder.path().join(to) };
        assert!(move_all(&[step("a", "b"), step("missing", "a")]).is_err());
        assert_eq!(listing(&folder), before);
    }

    #[test]
    fn concurrent_export_is_refused() {
        let folder = exported();
        let _running = Folder::claim(folder.path()).unwrap();
        assert!(matches!(Folder::claim(folder.path()), Err(FolderError::Busy)));
    }
}
