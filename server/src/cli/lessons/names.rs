//! Checks a lesson without running it: its limits, and that each name in it exists.

use app::reference::recipes::content::RECIPES;
use model::shop::scenes::SceneSpec;
use model::spec::Spec;
use model::spec::catalog::Catalog;
use model::spec::schedule::NETWORK;
use model::teaching::lesson::Fact;
use model::teaching::lesson_file::{LessonFile, NextKind, Question, Run, check_name};

use super::{Mistake, at};
use crate::exercises::Library;

/// The questions of one lesson. Each takes a run when the server starts.
const QUESTIONS_MAX: usize = 40;
/// The answers of one question, which must fit on a phone.
const ANSWERS_MAX: usize = 6;

fn require(is_met: bool, key: &str, message: &str) -> Result<(), Mistake> {
    if is_met { Ok(()) } else { Err(at(key)(message.to_owned())) }
}

pub(super) fn check(
    lesson: &LessonFile,
    catalog: &Catalog,
    exercises: Option<&Library>,
) -> Result<(), Mistake> {
    let too_many = format!("a lesson has a limit of {QUESTIONS_MAX} questions.");
    require(lesson.questions.len() <= QUESTIONS_MAX, &format!("question[{QUESTIONS_MAX}]"), &too_many)?;
    require(lesson.numbered().count() > 0, "question", "a lesson needs a question that is not hidden.")?;
    for (index, question) in lesson.questions.iter().enumerate() {
        let key = format!("question[{index}]");
        let is_new = lesson.questions[..index].iter().all(|earlier| earlier.id != question.id);
        require(is_new, &format!("{key}.id"), &format!("two questions have the id {:?}.", question.id))?;
        check_question(question, &key, catalog)?;
    }
    for (index, id) in lesson.main.iter().enumerate() {
        check_name("question", id, lesson.numbered().map(|question| &question.id)).map_err(at("main"))?;
        require(!lesson.main[..index].contains(id), "main", &format!("main lists {id:?} twice."))?;
    }
    check_scene(lesson)?;
    check_links(lesson, catalog, exercises)
}

fn check_scene(lesson: &LessonFile) -> Result<(), Mistake> {
    if let Some(name) = &lesson.scene {
        check_name("scene", name, SceneSpec::openings().map(|scene| scene.name)).map_err(at("scene"))?;
    }
    let sides = lesson.scene.as_deref().and_then(SceneSpec::opening).map_or(&[][..], SceneSpec::lesson_sides);
    let runs = sides.iter().filter(|side| side.presses.is_empty()).count();
    require(lesson.sides.len() == runs, "scene", &format!("this scene takes {runs} [[side]] tables."))
}

fn check_links(lesson: &LessonFile, catalog: &Catalog, exercises: Option<&Library>) -> Result<(), Mistake> {
    let challenge = |name: &str| check_name("challenge", name, catalog.challenges.iter().map(|it| &it.name));
    if let Some(name) = &lesson.challenge {
        challenge(name).map_err(at("challenge"))?;
    }
    if let Some(name) = &lesson.recipe {
        check_name("recipe", name, RECIPES.iter().map(|recipe| recipe.name)).map_err(at("recipe"))?;
    }
    for (index, next) in lesson.then.iter().enumerate() {
        let checked = match (next.kind, exercises) {
            (NextKind::Scene, _) => check_name("scene", &next.name, SceneSpec::all().map(|scene| scene.name)),
            (NextKind::Challenge, _) => challenge(&next.name),
            (NextKind::Exercise, Some(library)) => {
                check_name("exercise", &next.name, library.all().iter().map(|it| &it.about.name))
            }
            _ => Ok(()),
        };
        checked.map_err(at(format!("then[{index}]")))?;
    }
    Ok(())
}

fn check_question(question: &Question, key: &str, catalog: &Catalog) -> Result<(), Mistake> {
    let Question { answers, picture, .. } = question;
    let answers_key = format!("{key}.answers");
    let limits = format!("a question has 2 to {ANSWERS_MAX} answers.");
    require((2..=ANSWERS_MAX).contains(&answers.len()), &answers_key, &limits)?;
    let marked = answers.iter().filter(|answer| answer.right).count();
    require(marked == 1, &answers_key, "mark exactly one answer with right = true.")?;
    let has_one_stop = picture.before.is_none() || picture.after.is_none();
    require(
        has_one_stop,
        &format!("{key}.picture.after"),
        "give picture.before or picture.after, not both.",
    )?;
    let spec = valid_spec(&question.run, key, catalog)?;
    for (index, answer) in answers.iter().enumerate() {
        let key = format!("{answers_key}[{index}]");
        let is_new = answers[..index].iter().all(|earlier| earlier.text != answer.text);
        require(is_new, &key, "two answers have the same text.")?;
        let repeats_right = !answer.right && answer.fact == answers[question.right()].fact;
        require(!repeats_right, &key, "this answer has the same fact as the right one.")?;
        check_fact(&answer.fact, &spec, catalog).map_err(at(key))?;
    }
    for (index, fact) in question.shows.iter().enumerate() {
        check_fact(fact, &spec, catalog).map_err(at(format!("{key}.shows[{index}]")))?;
    }
    Ok(())
}

fn check_fact(fact: &Fact, spec: &Spec, catalog: &Catalog) -> Result<(), String> {
    match fact {
        Fact::Breaks(invariant) => {
            let scenario = catalog.scenario(&spec.lab, &spec.scenario);
            check_name("invariant", invariant, scenario.into_iter().flat_map(|card| &card.invariants))
        }
        Fact::Times { actor, .. } | Fact::Found { actor, .. } if !actor.is_empty() => {
            check_name("actor", actor, lab_runner::actors(spec))
        }
        _ => Ok(()),
    }
}

/// The spec of the run in the table at `key`.
pub(super) fn valid_spec(run: &Run, key: &str, catalog: &Catalog) -> Result<Spec, Mistake> {
    if run.link.is_none() && !run.scenario.is_empty() {
        check_name("scenario", &run.scenario, catalog.scenarios.iter().map(|card| &card.name))
            .map_err(at(format!("{key}.run.scenario")))?;
        check_name("strategy", &run.strategy, catalog.strategies_of(&run.scenario).map(|card| &card.name))
            .map_err(at(format!("{key}.run.strategy")))?;
    }
    let validate = |spec: Spec| match Spec::read(&serde_json::json!(spec), catalog) {
        Ok(_) => Ok(spec),
        Err(errors) => Err(errors.to_string()),
    };
    let field = if run.link.is_some() { "link" } else { "given" };
    let key = format!("{key}.run.{field}");
    let spec =
        lab_runner::content::lessons::spec(run, catalog).and_then(validate).map_err(at(key.as_str()))?;
    // A run skips the steps of an unknown actor. A link may have kept those of another strategy.
    if run.link.is_none() {
        check_actors(&spec).map_err(at(key.as_str()))?;
    }
    Ok(spec)
}

fn check_actors(spec: &Spec) -> Result<(), String> {
    let actors = lab_runner::actors(spec);
    for choice in spec.schedule.choices().iter().filter(|choice| choice.actor != NETWORK) {
        check_name("actor", &choice.actor, &actors)?;
    }
    Ok(())
}

/// A sentence to append to a refusal if the question's link has an unknown actor, which may be its cause.
pub(super) fn actor_hint(run: &Run, catalog: &Catalog) -> Option<String> {
    let spec = lab_runner::content::lessons::spec(run, catalog).ok()?;
    check_actors(&spec).err().map(|reason| format!(" The run skips a step of run.link: {reason}"))
}
