//! Turns the lessons' files into the catalog's lessons, and their runs into specs.

use model::spec::catalog::Catalog;
use model::spec::query;
use model::spec::schedule::{Choice, Schedule};
use model::spec::{InjectedFault, Pace, Spec};
use model::teaching::lesson::{Fact, Lesson, LessonAnswer, LessonPart};
use model::teaching::lesson_file::{Answer, LessonFile, Lessons, Question, Run, check_name};
use percent_encoding::percent_decode_str;

use crate::content::catalog::{self, Missing};
use crate::content::scenarios;
use crate::strategies;

/// The keys of a lab's address that belong to its page, and not to its run.
const PAGE_KEYS: [&str; 13] = [
    "run",
    "start",
    "present",
    "shown",
    "picked",
    "picture",
    "lab",
    "strategies",
    "runs",
    "challenge",
    "section",
    "detail",
    "symptom",
];

/// A lesson's claims about one run, for tests.
pub struct Claims {
    /// The index of the correct answer.
    pub right: usize,
    /// Other facts that the run must show.
    pub shows: Vec<Fact>,
}

/// Builds the built-in lessons.
pub fn all() -> Vec<Lesson> {
    catalog::catalog(Missing::default()).lessons
}

/// Returns the claims for each part of a built-in lesson, in order.
pub fn claims(name: &str) -> Vec<Claims> {
    let questions = Lessons::built_in().get(name).into_iter().flat_map(LessonFile::numbered);
    questions.map(|question| Claims { right: question.right(), shows: question.shows.clone() }).collect()
}

/// Builds the lessons as the catalog lists them. Their runs must have been checked: an invalid one is left out.
pub fn cards(lessons: &Lessons, catalog: &Catalog) -> Vec<Lesson> {
    let card = |file: &LessonFile| {
        let parts = Vec::from_iter(file.numbered().filter_map(|question| part(question, catalog).ok()));
        Lesson {
            name: file.name.clone(),
            title: file.title.clone(),
            aim: file.aim.clone(),
            lab: parts.first().map(|part| part.spec.lab.clone()).unwrap_or_default(),
            parts,
            challenge: file.challenge.clone().unwrap_or_default(),
        }
    };
    lessons.iter().map(card).collect()
}

/// Builds a question as the catalog lists it.
///
/// # Errors
/// As [`spec`].
pub fn part(question: &Question, catalog: &Catalog) -> Result<LessonPart, String> {
    let answer = |answer: &Answer| LessonAnswer { text: answer.text.clone(), fact: answer.fact.clone() };
    Ok(LessonPart {
        text: question.text.clone(),
        question: question.ask.clone(),
        answers: question.answers.iter().map(answer).collect(),
        spec: spec(&question.run, catalog)?,
        after: question.explanation.clone(),
    })
}

/// Builds the spec of a lesson's run. Unless the run is a link, [`Spec::read`] may still refuse its values.
///
/// # Errors
/// A message, if the run is malformed.
pub fn spec(run: &Run, catalog: &Catalog) -> Result<Spec, String> {
    let spec = match &run.link {
        None => of_fields(run)?,
        Some(link) if run.scenario.is_empty() && run.strategy.is_empty() && run.given.is_empty() => {
            of_link(link.trim(), catalog)?
        }
        Some(_) => return Err("run.link is the whole run, so remove the other keys of run.".to_owned()),
    };
    Ok(Spec { pace: Pace::Brisk, ..spec })
}

fn of_fields(run: &Run) -> Result<Spec, String> {
    let scenario = scenarios::ALL.iter().find(|known| known.name == run.scenario);
    let scenario = scenario.ok_or("a run needs run.link, or run.scenario and run.strategy.")?;
    let given = Vec::from_iter(run.given.iter().map(String::as_str));
    given.iter().copied().try_for_each(check_given)?;
    Ok(strategies::with(&Spec { strategy: run.strategy.clone(), ..catalog::smallest_spec(scenario) }, &given))
}

/// Refuses an item that [`strategies::with`] would skip or misread.
fn check_given(item: &str) -> Result<(), String> {
    let is_valid = match (item.split_once(' '), item.split_once('=')) {
        (Some((kind, step)), None) => {
            check_name("fault", kind, InjectedFault::KINDS)?;
            step.parse::<Choice>().is_ok()
        }
        (None, Some(("store" | "locks", _))) => true,
        (None, Some((_, value))) => value.parse::<u64>().is_ok(),
        (None, None) => item.parse::<Choice>().is_ok(),
        (Some(_), Some(_)) => false,
    };
    if is_valid {
        return Ok(());
    }
    Err(format!(
        "\"{item:.60}\" must be a setting such as \"buyers=3\", a step such as \"buyer-1/read#1\", or a fault such as \
         \"crash buyer-1/write#1\"."
    ))
}

fn of_link(link: &str, catalog: &Catalog) -> Result<Spec, String> {
    let (path, pairs) = link.split_once('?').unwrap_or((link, ""));
    let (_, lab) =
        path.rsplit_once("/labs/").ok_or("run.link must be the address of a lab, with /labs/ in it.")?;
    let decode = |text: &str| percent_decode_str(&text.replace('+', " ")).decode_utf8_lossy().into_owned();
    let pairs = pairs.split('&').filter(|pair| !pair.is_empty()).map(|pair| {
        let (key, value) = pair.split_once('=').unwrap_or((pair, ""));
        (decode(key), decode(value))
    });
    let spec =
        query::read(lab, &Vec::from_iter(pairs), &PAGE_KEYS, catalog).map_err(|errors| errors.to_string())?;
    match &spec.schedule {
        Schedule::Live => {
            Err("this link is a live run, whose result can differ each time. Copy the lab's address after \
                               Break it, or add &schedule=seeded to the link."
                .to_owned())
        }
        Schedule::Manual { choices } => {
            Ok(Spec { schedule: Schedule::Recorded { choices: choices.clone() }, ..spec })
        }
        _ => Ok(spec),
    }
}
