//! Loads the folder of `--lessons`. `names` checks what a file refers to, and `answer_key` runs its questions.

mod answer_key;
mod markup;
mod names;

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use lab_runner::LabRunner;
use model::teaching::lesson_file::{Lessons, parse};

use self::answer_key::Outcome;
use super::exit::Failure;
use super::headless::mask_passwords;
use super::{doctor, warn};
use crate::exercises::Library;
use crate::support::content_folder;
use crate::support::engines::Engines;

/// The size of a lesson's file.
const FILE_BYTES_MAX: usize = 128 * 1024;

/// A mistake in a lesson's file.
struct Mistake {
    /// The place of the mistake, such as `question[0].run`.
    key: String,
    message: String,
}

/// Returns a function that places a message at a key.
fn at(key: impl Into<String>) -> impl FnOnce(String) -> Mistake {
    move |message| Mistake { key: key.into(), message }
}

/// The built-in lessons with those of a folder, and the sentences about that folder.
pub(super) struct Checked {
    pub lessons: Lessons,
    /// For each confirmed question, its right answer and that answer's fact.
    pub confirmed: Vec<String>,
    pub untested: Vec<String>,
    pub mistakes: Vec<String>,
}

/// Returns the lessons to offer if there is a folder, and warns of untested questions. Any mistake refuses the whole folder.
pub(super) async fn load(
    folder: Option<&Path>,
    engines: &Engines,
    exercises: Option<&Library>,
) -> Result<Option<Arc<Lessons>>, Failure> {
    let Some(folder) = folder else { return Ok(None) };
    let checked = check(folder, engines, exercises).await?;
    if !checked.mistakes.is_empty() {
        return Err(Failure::usage(engines.mask(&checked.mistakes.join("\n"))));
    }
    checked.untested.iter().for_each(|sentence| warn(sentence));
    Ok(Some(Arc::new(checked.lessons)))
}

/// Reads each file of a folder, and runs its questions. Without a library, any name may be that of an exercise.
pub(super) async fn check(
    folder: &Path,
    engines: &Engines,
    exercises: Option<&Library>,
) -> Result<Checked, Failure> {
    refuse_text_files(folder)?;
    let mut files = BTreeMap::new();
    for path in content_folder::files(folder, "toml", "lesson").map_err(Failure::usage)? {
        let name = content_folder::name_of(&path).map_err(Failure::usage)?;
        if let Some(other) = files.insert(name.clone(), path.clone()) {
            return Err(Failure::usage(format!(
                "{} and {} are both named {name}.",
                path.display(),
                other.display()
            )));
        }
    }
    let opened = doctor::open(engines).await;
    let (lab, _scratch) = opened.map_err(|failure| mask_passwords(failure, engines))?;
    let lessons = Lessons::clone(Lessons::built_in());
    let mut checked = Checked { lessons, confirmed: Vec::new(), untested: Vec::new(), mistakes: Vec::new() };
    for (name, path) in files {
        if let Err(sentence) = checked.add_file(&name, &path, &lab, exercises).await {
            checked.mistakes.push(sentence);
        }
    }
    lab.close().await;
    Ok(checked)
}

/// Refuses a lesson to whose name an editor has added `.txt`, which would otherwise be skipped in silence.
fn refuse_text_files(folder: &Path) -> Result<(), Failure> {
    for path in content_folder::files(folder, "txt", "lesson").unwrap_or_default() {
        if path.with_extension("").extension().is_some_and(|inner| inner.eq_ignore_ascii_case("toml")) {
            return Err(Failure::usage(format!("{}: remove .txt from the file's name.", path.display())));
        }
    }
    Ok(())
}

impl Checked {
    async fn add_file(
        &mut self,
        name: &str,
        path: &Path,
        lab: &LabRunner,
        exercises: Option<&Library>,
    ) -> Result<(), String> {
        let shown = path.display().to_string();
        let text = text::file::read(path, FILE_BYTES_MAX).map_err(|error| format!("{shown} {error}."))?;
        // Text from a web page has no-break spaces, which TOML refuses outside a string.
        let text = text.replace(|character: char| character.is_whitespace() && !character.is_ascii(), " ");
        let lesson = parse::lesson(name, &text).map_err(|error| format!("{shown}, {error}"))?;
        let located =
            |Mistake { key, message }| format!("{shown}, line {}: {message}", parse::line_of(&text, &key));
        names::check(&lesson, &lab.catalog(), exercises).map_err(located)?;
        markup::check(&lesson).map_err(located)?;
        answer_key::check_sides(&lesson, lab).await.map_err(located)?;
        for (index, question) in lesson.questions.iter().enumerate() {
            let (id, right) = (&question.id, &question.answers[question.right()]);
            match answer_key::check(question, &format!("question[{index}]"), lab).await {
                Ok(Outcome::Confirmed { skipped }) => {
                    let note = if skipped.is_empty() {
                        String::new()
                    } else {
                        format!(" (the run skips {})", skipped.join(", "))
                    };
                    self.confirmed
                        .push(format!("{name}/{id}: {:?} is right: {}{note}", right.text, right.fact));
                }
                Ok(Outcome::Untested(reason)) => {
                    self.untested.push(format!("{name}/{id} is untested: {reason}"))
                }
                Err(mistake) => {
                    let hint = names::actor_hint(&question.run, &lab.catalog()).unwrap_or_default();
                    self.mistakes.push(format!("{}{hint}", located(mistake)));
                }
            }
        }
        self.lessons.insert(lesson);
        Ok(())
    }
}
