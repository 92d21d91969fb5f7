//! Holds an exercise's signals, stores the learner's work in the browser, and calls the server.

use std::sync::Arc;

use check_report::exercise::{About, Grade};
use check_report::{Database, Verdict};
use leptos::prelude::*;
use leptos::task::spawn_local;
use serde::{Deserialize, Serialize};

use crate::client::exercises;
use crate::client::transport::Failure;
use crate::learn::outline::solved_key;
use crate::platform::browser::{self, StoredList, work};
use crate::playground::shown::Shown;
use crate::routes::route::EXERCISES;

/// The end of an address that opens the editor.
const FIX_FRAGMENT: &str = "#fix";
/// The time between two requests for an attempt's place in the queue.
const POLL_MS: u32 = 700;

/// What survives a reload.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Saved {
    /// None until the learner edits the starter.
    pub draft: Option<String>,
    /// The draft that Reset has replaced with the starter.
    pub before_reset: Option<String>,
    /// The number of hints that are shown.
    pub hints: usize,
    /// The steps so far.
    pub choices: Vec<usize>,
    pub has_broken: bool,
    pub is_fixing: bool,
}

/// SQL that was submitted, with the server's response.
pub struct Attempt {
    pub sql: String,
    pub result: Result<Grade, Failure>,
}

/// The page's signals.
#[derive(Clone, Copy)]
pub struct Exercise {
    pub name: StoredValue<String>,
    pub about: RwSignal<Option<About>>,
    pub load_failure: RwSignal<Option<Failure>>,
    /// Why this learner cannot use the exercise's database.
    pub unavailable: RwSignal<Option<String>>,
    pub saved: RwSignal<Saved>,
    pub is_solved: RwSignal<bool>,
    pub played: RwSignal<Option<Arc<Shown>>>,
    pub play_failure: RwSignal<Option<Failure>>,
    pub is_playing: RwSignal<bool>,
    pub text: RwSignal<String>,
    pub attempt: RwSignal<Option<Arc<Attempt>>>,
    pub is_checking: RwSignal<bool>,
    /// The attempt's place in the queue, while it waits.
    pub place: RwSignal<Option<usize>>,
    /// Counts the attempts, so that a late answer about an earlier one is dropped.
    submitted: StoredValue<u64>,
}

impl Exercise {
    pub fn new(name: &str) -> Self {
        Self {
            name: StoredValue::new(name.to_owned()),
            about: RwSignal::new(None),
            load_failure: RwSignal::new(None),
            unavailable: RwSignal::new(None),
            saved: RwSignal::default(),
            is_solved: RwSignal::new(false),
            played: RwSignal::new(None),
            play_failure: RwSignal::new(None),
            is_playing: RwSignal::new(false),
            text: RwSignal::default(),
            attempt: RwSignal::new(None),
            is_checking: RwSignal::new(false),
            place: RwSignal::new(None),
            submitted: StoredValue::new(0),
        }
    }

    pub fn phase(self) -> &'static str {
        match (self.about.with(Option::is_some), self.is_playing.get() || self.is_checking.get()) {
            (false, _) => "loading",
            (true, true) => "busy",
            (true, false) => "ready",
        }
    }

    fn key(self) -> String {
        solved_key(&self.name.get_value())
    }

    fn address(self) -> String {
        format!("{EXERCISES}/{}", self.name.get_value())
    }

    /// Restores the learner's work, and loads the exercise.
    pub fn open(self) {
        let mut saved: Saved = work::load(&self.address()).unwrap_or_default();
        saved.is_fixing |= window().location().hash().is_ok_and(|fragment| fragment == FIX_FRAGMENT);
        self.is_solved.set(browser::load_list(StoredList::Solved).contains(&self.key()));
        self.saved.set(saved.clone());
        self.load_failure.set(None);
        spawn_local(async move {
            match exercises::about(&self.name.get_value()).await {
                Ok(about) => {
                    self.text.set(saved.draft.unwrap_or_else(|| about.starter.clone()));
                    self.about.set(Some(about));
                    self.play(saved.choices);
                }
                Err(failure) => self.load_failure.set(Some(failure)),
            }
        });
    }

    /// Changes the learner's work. Without storage it lasts until a reload.
    pub fn save(self, change: impl FnOnce(&mut Saved)) {
        self.saved.update(change);
        self.saved.with_untracked(|saved| work::save(&self.address(), saved));
    }

    pub fn edit(self, text: String) {
        self.save(|saved| saved.draft = Some(text.clone()));
        self.text.set(text);
    }

    /// Shows the starter after these steps.
    pub fn play(self, choices: Vec<usize>) {
        self.is_playing.set(true);
        spawn_local(async move {
            let result = exercises::play(&self.name.get_value(), &choices).await;
            let is_first = self.played.with_untracked(Option::is_none);
            let needs_server = self.about.with_untracked(|about| {
                about.as_ref().is_some_and(|about| about.database != Database::Sqlite)
            });
            self.play_failure.set(None);
            match result {
                Ok(played) => {
                    self.save(|saved| {
                        saved.choices = choices;
                        saved.has_broken |= played.verdict == Some(Verdict::Broken);
                    });
                    let previous = self.played.get_untracked();
                    self.played.set(Some(Arc::new(Shown::following(played, previous.as_deref()))));
                }
                Err(failure) if !is_first || failure.is_temporary() => self.play_failure.set(Some(failure)),
                // The stored steps are those of another version of the exercise.
                Err(_) if !choices.is_empty() => return self.play(Vec::new()),
                Err(failure) if needs_server && failure.line.is_none() => {
                    self.unavailable.set(Some(failure.detail))
                }
                Err(failure) => self.play_failure.set(Some(failure)),
            }
            self.is_playing.set(false);
        });
    }

    /// Submits the draft, and calls `then` once the result is there.
    pub fn check(self, then: fn(Self)) {
        if self.is_checking.get_untracked() {
            return;
        }
        self.is_checking.set(true);
        self.watch_queue();
        let sql = self.text.get_untracked();
        spawn_local(async move {
            let result = exercises::attempt(&self.name.get_value(), &sql).await;
            if result.as_ref().is_ok_and(|grade| grade.solved) {
                browser::remember(StoredList::Solved, &self.key());
                self.is_solved.set(true);
            }
            self.attempt.set(Some(Arc::new(Attempt { sql, result })));
            self.is_checking.set(false);
            self.place.set(None);
            then(self);
        });
    }

    /// Polls the attempt's place until it has its result, or the page is left.
    fn watch_queue(self) {
        self.submitted.update_value(|submitted| *submitted += 1);
        let (name, number) = (self.name.get_value(), self.submitted.get_value());
        let is_pending = move || {
            self.is_checking.try_get_untracked() == Some(true)
                && self.submitted.try_get_value() == Some(number)
        };
        spawn_local(async move {
            browser::sleep(POLL_MS).await;
            while is_pending() {
                if let Some(found) = exercises::queue_place(&name).await.ok().filter(|_| is_pending()) {
                    self.place.set(found.place);
                }
                browser::sleep(POLL_MS).await;
            }
        });
    }

    pub fn is_stale(self) -> bool {
        self.attempt.get().is_some_and(|attempt| self.text.with(|text| *text != attempt.sql))
    }

    /// The latest attempt's error, if it has a line in the draft as it is now.
    pub fn sql_error(self) -> Option<Failure> {
        let failure = self.attempt.get()?.result.as_ref().err()?.clone();
        (failure.line.is_some() && !self.is_stale()).then_some(failure)
    }
}
