//! Defines a symptom, which leads from an incident to its run, its fix and its recipe.

mod errors;
mod in_comparisons;
mod in_scenes;
mod in_sql;
mod list;
mod without_run;

use model::shop::scenes::SceneSpec;

pub use errors::{DatabaseError, ERRORS};
pub use list::{EXAMPLES, GROUPS};

/// The page's title, and the link to it on the home page.
pub const TITLE: &str = "Start from a symptom";
/// Before the link on the home page.
pub const INVITATION: &str = "Debugging an incident? ";
/// The introduction.
pub const ABOUT: &str = "Find what you saw in production. Each symptom has a likely cause and a fix. Most have a run \
    that reproduces it on a real database, and code to take home.";
/// The kind of a search hit.
pub(crate) const KIND: &str = "Symptom";

/// Says that this server lacks the database of a symptom's runs.
pub(crate) fn needs(database: &str, remedy: &str) -> String {
    format!("These runs need {database}. {remedy}")
}

/// A failure in the words of an incident. `server/tests/symptoms.rs` executes both of its runs.
#[derive(Debug, Clone, Copy)]
pub struct Symptom {
    /// The symptom's anchor on the page.
    pub name: &'static str,
    /// The symptom as it was observed.
    pub title: &'static str,
    /// Other descriptions of it, which search matches.
    pub also: &'static [&'static str],
    /// The cause in the run. Code is between backticks.
    pub cause: &'static str,
    /// The fix.
    pub fix: &'static str,
    /// The run that fails, as the query of a lab's address without percent-encoding. It names its `scenario`, and
    /// `choices` implies a recorded schedule.
    pub run: &'static str,
    /// The invariant that this run breaks.
    pub breaks: &'static str,
    /// The keys of `run` that the fix replaces or adds.
    pub fixed_by: &'static str,
    /// The name of the recipe, or empty if none fits.
    pub recipe: &'static str,
}

/// A symptom that no lab reproduces. Unless it is an error message, its `source` is empty.
pub(crate) type SqlSymptom = DatabaseError;

/// The symptoms under a heading of [`GROUPS`] that no lab reproduces.
pub(crate) fn without_lab_under(heading: &str) -> impl Iterator<Item = &'static SqlSymptom> {
    let in_sql = in_sql::GROUPS.iter().filter(move |(own, _)| *own == heading);
    let others = without_example().filter(move |(own, _)| *own == heading);
    in_sql.flat_map(|(_, symptoms)| symptoms.iter()).chain(others.map(|(_, symptom)| symptom))
}

/// Every symptom that no lab reproduces, and the database errors.
pub(crate) fn all_without_lab() -> impl Iterator<Item = &'static SqlSymptom> {
    all_in_sql().chain(without_example().map(|(_, symptom)| symptom))
}

/// The symptoms that neither a lab nor the playground reproduces, each with its heading.
fn without_example() -> impl Iterator<Item = &'static (&'static str, SqlSymptom)> {
    in_scenes::SYMPTOMS.iter().chain(in_comparisons::SYMPTOMS).chain(without_run::SYMPTOMS)
}

/// The name of the exercise that reproduces the symptom with this name.
pub(crate) fn exercise_of(symptom: &str) -> Option<&'static str> {
    let (exercise, _) = without_run::EXERCISES.iter().find(|(_, symptoms)| symptoms.contains(&symptom))?;
    Some(*exercise)
}

/// The name of the question of Compare that reproduces the symptom with this name.
pub(crate) fn question_of(symptom: &str) -> Option<&'static str> {
    let (_, question) = in_comparisons::QUESTIONS.iter().find(|(name, _)| *name == symptom)?;
    Some(*question)
}

/// The scene that shows the symptom with this name.
pub(crate) fn scene_of(symptom: &str) -> Option<&'static SceneSpec> {
    let (scene, _) = in_scenes::SCENES.iter().find(|(_, symptoms)| symptoms.contains(&symptom))?;
    SceneSpec::named(scene)
}

/// Every symptom that the playground reproduces, and the database errors.
pub fn all_in_sql() -> impl Iterator<Item = &'static SqlSymptom> {
    in_sql::GROUPS.iter().flat_map(|(_, symptoms)| symptoms.iter()).chain(ERRORS)
}

/// The name and the title of each symptom that leads to a recipe.
pub(crate) fn of_recipe(recipe: &str) -> Vec<(&'static str, &'static str)> {
    let in_labs =
        all().filter(|symptom| symptom.recipe == recipe).map(|symptom| (symptom.name, symptom.title));
    let in_sql = all_without_lab().filter(|symptom| symptom.recipe == recipe);
    in_labs.chain(in_sql.map(|symptom| (symptom.name, symptom.title))).collect()
}

/// Every symptom that a lab reproduces, in the order of the page.
pub fn all() -> impl Iterator<Item = &'static Symptom> {
    GROUPS.iter().flat_map(|(_, symptoms)| symptoms.iter())
}

#[cfg(test)]
mod tests {
    use model::shop::comparison::Question;

    use super::*;

    #[test]
    fn each_symptom_of_a_comparison_has_its_question() {
        for (_, SqlSymptom { name, .. }) in in_comparisons::SYMPTOMS {
            assert!(question_of(name).is_some_and(|question| Question::named(question).is_ok()), "{name}");
        }
    }

    #[test]
    fn scenes_and_their_symptoms_exist() {
        let known: Vec<_> = all().map(|it| it.name).chain(all_without_lab().map(|it| it.name)).collect();
        let listed = in_scenes::SCENES.iter().flat_map(|(_, symptoms)| symptoms.iter().copied());
        for name in listed.chain(in_scenes::SYMPTOMS.iter().map(|(_, symptom)| symptom.name)) {
            assert!(known.contains(&name) && scene_of(name).is_some(), "{name}");
        }
    }
}
