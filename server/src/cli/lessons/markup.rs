//! Refuses asterisks that mark no term, because the pages would drop them from `SELECT *` or `2 * 3`.

use std::slice::from_ref;

use model::teaching::lesson_file::LessonFile;

use super::{Mistake, at};

pub(super) fn check(lesson: &LessonFile) -> Result<(), Mistake> {
    check_prose(&lesson.idea, "idea")?;
    for (index, note) in lesson.notes.iter().enumerate() {
        check_prose(&note.text, &format!("note[{index}].text"))?;
    }
    for (index, question) in lesson.questions.iter().enumerate() {
        let key = format!("question[{index}]");
        check_prose(&question.text, &format!("{key}.text"))?;
        check_prose(from_ref(&question.ask), &format!("{key}.ask"))?;
        for (index, answer) in question.answers.iter().enumerate() {
            check_prose(from_ref(&answer.text), &format!("{key}.answers[{index}]"))?;
        }
        check_prose(&question.explanation, &format!("{key}.explanation"))?;
    }
    Ok(())
}

fn check_prose(paragraphs: &[String], key: &str) -> Result<(), Mistake> {
    if paragraphs.iter().any(|paragraph| has_stray_asterisk(paragraph)) {
        let message = "an asterisk in this text would not be shown. Write a *term* between two, and code \
                       such as `SELECT *` between backticks.";
        return Err(at(key)(message.to_owned()));
    }
    Ok(())
}

fn has_stray_asterisk(paragraph: &str) -> bool {
    paragraph.split('`').step_by(2).any(|prose| {
        let mut terms = prose.split('*').skip(1).step_by(2);
        !prose.matches('*').count().is_multiple_of(2)
            || terms.any(|term| term.starts_with([' ', ')']) || term.ends_with([' ', '(']))
    })
}
