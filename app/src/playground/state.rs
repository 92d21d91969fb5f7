//! Holds the playground's script, and the results of running it.

use std::sync::Arc;

use leptos::prelude::*;

use super::example_link::EXAMPLE;
use super::shown::Shown;
use crate::client::scripts::{Database, Example, Problem, Progress};
use crate::client::transport::Failure;
use crate::learn::subject::{Page, Subject, scene_of_script};
use crate::platform::browser::work;

/// The page's signals.
#[derive(Clone, Copy)]
pub struct Playground {
    pub problems: RwSignal<Vec<Problem>>,
    /// Empty until the server has tested them.
    pub databases: RwSignal<Vec<Database>>,
    /// Whether the address has been read.
    pub is_ready: RwSignal<bool>,
    pub notice: RwSignal<Option<String>>,
    pub text: RwSignal<String>,
    /// The database from the selector, which overrides the script's.
    pub chosen: RwSignal<Option<String>>,
    /// The example that was opened last; the text may have been edited since.
    pub example: RwSignal<Option<Example>>,
    /// What the results belong to.
    pub submitted: RwSignal<Option<Submitted>>,
    pub search: RwSignal<Option<Search>>,
    /// One outcome, or one for each database.
    pub outcomes: RwSignal<Vec<DatabaseResult>>,
    pub selected: RwSignal<usize>,
    /// How many steps of the counterexample are shown, once the user steps through it.
    pub cursor: RwSignal<Option<usize>>,
    pub shows_lanes: RwSignal<bool>,
    /// The interleaving of manual mode.
    pub manual: RwSignal<Option<Arc<Shown>>>,
    pub manual_failure: RwSignal<Option<Failure>>,
    pub is_playing: RwSignal<bool>,
    /// Counts how often the results were cleared, so that a late response is dropped.
    pub generation: StoredValue<u64>,
}

#[derive(Clone)]
pub struct Submitted {
    pub text: String,
    pub database: String,
}

/// A check that is running.
#[derive(Clone)]
pub struct Search {
    pub id: String,
    pub database: String,
    pub progress: Progress,
    pub is_cancelled: bool,
}

#[derive(Clone)]
pub struct DatabaseResult {
    pub database: String,
    pub result: Result<Arc<Shown>, Failure>,
}

impl Playground {
    pub fn new() -> Self {
        Self {
            problems: RwSignal::new(Vec::new()),
            databases: RwSignal::new(Vec::new()),
            is_ready: RwSignal::new(false),
            notice: RwSignal::new(None),
            text: RwSignal::new(String::new()),
            chosen: RwSignal::new(None),
            example: RwSignal::new(None),
            submitted: RwSignal::new(None),
            search: RwSignal::new(None),
            outcomes: RwSignal::new(Vec::new()),
            selected: RwSignal::new(0),
            cursor: RwSignal::new(None),
            shows_lanes: RwSignal::new(true),
            manual: RwSignal::new(None),
            manual_failure: RwSignal::new(None),
            is_playing: RwSignal::new(false),
            generation: StoredValue::new(0),
        }
    }

    /// Forgets all results. A check that still runs is cancelled by its next poll.
    pub fn clear(self) {
        self.generation.update_value(|generation| *generation += 1);
        self.submitted.set(None);
        self.search.set(None);
        self.outcomes.set(Vec::new());
        self.selected.set(0);
        self.cursor.set(None);
        self.manual.set(None);
        self.manual_failure.set(None);
        self.is_playing.set(false);
    }

    /// Takes an edit. A changed `@database` line wins over the selector.
    pub fn edit(self, text: String) {
        if self.text.with_untracked(|before| database_of(before)) != database_of(&text) {
            self.chosen.set(None);
        }
        if let Some(example) = untrack(|| self.scene_example()) {
            work::save(&[EXAMPLE, &example.name].concat(), &text);
        }
        self.text.set(text);
    }

    /// The example that was opened last, if it is a scene's script. The learner's edits of such a script are kept.
    pub fn scene_example(self) -> Option<Example> {
        self.example.get().filter(|example| scene_of_script(&example.name).is_some())
    }

    /// The database that the script would run on.
    pub fn database(self) -> String {
        self.chosen.get().unwrap_or_else(|| self.text.with(|text| database_of(text)).to_owned())
    }

    /// The name of the scene whose script was opened last.
    pub fn scene(self) -> Option<&'static str> {
        self.example.with(|example| Some(scene_of_script(&example.as_ref()?.name)?.name))
    }

    /// The subject that the address names, or else that of the scene whose script is open.
    pub fn subject(self) -> Option<&'static Subject> {
        Subject::in_address().or_else(|| Subject::of(Page::Script, self.scene()?))
    }

    /// Why a database cannot be used.
    pub fn why_unavailable(self, name: &str) -> Option<String> {
        self.databases.with(|all| all.iter().find(|database| database.name == name)?.reason.clone())
    }

    pub fn is_busy(self) -> bool {
        self.search.with(Option::is_some) || self.is_playing.get()
    }

    pub fn is_stale(self) -> bool {
        let differs =
            |ran: &Submitted| self.text.with(|text| *text != ran.text) || self.database() != ran.database;
        self.submitted.with(|submitted| submitted.as_ref().is_some_and(differs))
    }

    pub fn outcome(self) -> Option<DatabaseResult> {
        let selected = self.selected.get();
        self.outcomes.with(|outcomes| outcomes.get(selected).cloned())
    }

    /// The failure that is on screen.
    pub fn failure(self) -> Option<Failure> {
        let is_manual = self.manual.with(Option::is_some);
        self.manual_failure.get().or_else(|| self.outcome().filter(|_| !is_manual)?.result.err())
    }

    /// The same, if it has a line in the text as it is now.
    pub fn script_error(self) -> Option<Failure> {
        self.failure().filter(|failure| failure.line.is_some() && !self.is_stale())
    }

    /// The line of the latest step, while the user steps through an interleaving.
    pub fn current_line(self) -> Option<usize> {
        let line = match self.manual.get() {
            Some(played) => played.interleaving.steps.last()?.line,
            None => {
                self.outcome()?.result.ok()?.interleaving.steps.get(self.cursor.get()?.checked_sub(1)?)?.line
            }
        };
        (!self.is_stale()).then_some(line)
    }
}

fn lines(text: &str) -> impl Iterator<Item = &str> {
    text.trim_start_matches('\u{feff}').lines().map(str::trim)
}

/// Whether a text is a spec of PostgreSQL's isolationtester.
pub fn is_spec(text: &str) -> bool {
    let first = lines(text).find(|line| !line.is_empty() && !line.starts_with('#')).unwrap_or_default();
    let word = first.split(|letter: char| !letter.is_alphanumeric()).next().unwrap_or_default();
    ["setup", "teardown", "session"].contains(&word)
}

/// The database that a text asks for: that of its `@database` line, PostgreSQL for a spec, or else SQLite.
pub fn database_of(text: &str) -> &'static str {
    if is_spec(text) {
        return "postgres";
    }
    let declared = lines(text).find_map(|line| {
        let mut words = line.strip_prefix("--")?.split_whitespace();
        words.next().filter(|word| word.eq_ignore_ascii_case("@database"))?;
        words.next()
    });
    match declared.unwrap_or_default().to_ascii_lowercase().as_str() {
        "postgres" | "postgresql" => "postgres",
        "mysql" | "mariadb" => "mysql",
        _ => "sqlite",
    }
}
