//! Holds the state of a scene's What if tab: the open idea, and how much of its run is shown.
//!
//! The picture and the verdict both come from one [`Frame`], so a late response cannot mix two ideas.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use leptos::prelude::*;
use leptos::task::spawn_local;
use model::shop::PlayState;

use crate::client::transport::{self, Method};
use crate::dashboard::ideas::{IDEA_RUNS, IdeaMenu, IdeaRun, Label};
use crate::dashboard::scene::NEXT_STEP_KEY;
use crate::dashboard::scene::playback::{CONTINUE, Playback, UNCONFIRMED};
use crate::dashboard::scene::tabs::Tab;
use crate::frame::clicker::{Offer, Sentence, Step};
use crate::platform::reactive::effect;
use crate::platform::{browser, embedded};
use crate::routes::address;

/// Names the idea that the page plays.
pub const IDEA_KEY: &str = "idea";
/// The key that opens and closes the tab.
const TOGGLE_KEY: &str = "w";
/// The time between two steps of a run.
const STEP: Duration = Duration::from_millis(550);

/// The page's copy of an idea's run.
#[derive(Clone, PartialEq)]
pub enum Download {
    Pending,
    Failed(String),
    Ready(Arc<IdeaRun>),
}

/// The open idea at one moment.
#[derive(Clone, PartialEq)]
pub struct Frame {
    pub id: String,
    pub download: Download,
    /// The number of steps that are drawn.
    pub shown: usize,
}

impl Frame {
    pub fn run(&self) -> Option<&Arc<IdeaRun>> {
        match &self.download {
            Download::Ready(run) => Some(run),
            Download::Pending | Download::Failed(_) => None,
        }
    }

    fn step_count(&self) -> usize {
        self.run().and_then(|run| run.picture.as_ref()).map_or(0, |picture| picture.steps.len())
    }

    pub fn is_playing(&self) -> bool {
        self.shown < self.step_count()
    }

    /// The run, once all its steps are drawn.
    pub fn ended(&self) -> Option<&Arc<IdeaRun>> {
        self.run().filter(|_| !self.is_playing())
    }
}

/// The ideas of the page. Copies share them.
#[derive(Clone, Copy)]
pub struct WhatIf {
    pub playback: Playback,
    tab: RwSignal<Tab>,
    chosen: RwSignal<Option<String>>,
    has_played: RwSignal<bool>,
    menu: StoredValue<IdeaMenu>,
    downloads: RwSignal<BTreeMap<String, Download>>,
    labels: RwSignal<BTreeMap<String, Label>>,
    unknown: RwSignal<Option<String>>,
    shown: RwSignal<usize>,
    is_paused: RwSignal<bool>,
    pub frame: Memo<Option<Frame>>,
}

impl WhatIf {
    pub fn new(playback: Playback) -> Self {
        let asked = address::initial_value(IDEA_KEY);
        let (chosen, shown) = (RwSignal::new(None::<String>), RwSignal::new(0_usize));
        let downloads = RwSignal::new(BTreeMap::<String, Download>::new());
        let what_if = Self {
            playback,
            tab: RwSignal::new(if asked.is_some() { Tab::WhatIf } else { Tab::of_address() }),
            chosen,
            has_played: RwSignal::new(false),
            menu: StoredValue::new(embedded::read().unwrap_or_default()),
            downloads,
            labels: RwSignal::default(),
            unknown: RwSignal::new(None),
            shown,
            is_paused: RwSignal::new(false),
            frame: Memo::new(move |_| {
                let id = chosen.get()?;
                let download = downloads.with(|all| all.get(&id).cloned()).unwrap_or(Download::Pending);
                Some(Frame { id, download, shown: shown.get() })
            }),
        };
        match asked {
            Some(id) if untrack(|| what_if.ids()).contains(&id) => effect(move || what_if.open(&id)),
            unknown => what_if.unknown.set(unknown),
        }
        what_if.animate();
        what_if.yield_to_scene();
        what_if
    }

    /// The ids of the scene's ideas (tracked).
    pub fn ids(self) -> Vec<String> {
        let scene = self.playback.stop.get().scene.name;
        self.menu.with_value(|menu| menu.scenes.get(scene).cloned()).unwrap_or_default()
    }

    /// Whether the list of ideas is shown (tracked).
    pub fn is_listed(self) -> bool {
        self.tab.get() == Tab::WhatIf && !self.ids().is_empty()
    }

    /// Whether an idea stands in the scene's place (tracked).
    pub fn is_open(self) -> bool {
        self.chosen.with(Option::is_some)
    }

    /// The tab that the user has chosen beside the scene (tracked).
    pub fn tab(self) -> Tab {
        self.tab.get()
    }

    /// The id of the open idea (tracked).
    pub fn chosen(self) -> Option<String> {
        self.chosen.get()
    }

    /// Whether any idea has been opened, so that followers also learn of the return to an unplayed scene (tracked).
    pub fn has_played(self) -> bool {
        self.has_played.get()
    }

    /// The label of an idea that has played to its end (tracked).
    pub fn label(self, id: &str) -> Option<Label> {
        self.labels.with(|labels| labels.get(id).copied())
    }

    /// The idea that the address names, if the scene does not have it (tracked).
    pub fn unknown(self) -> Option<String> {
        self.unknown.get()
    }

    pub fn question(self, id: &str) -> String {
        self.menu.with_value(|menu| menu.questions.get(id).cloned()).unwrap_or_default()
    }

    /// Plays an idea from its first step.
    pub fn open(self, id: &str) {
        self.download(id);
        self.has_played.set(true);
        self.unknown.set(None);
        self.tab.set(Tab::WhatIf);
        self.chosen.set(Some(id.to_owned()));
        self.shown.set(if browser::prefers_less_motion() { usize::MAX } else { 1 });
        self.is_paused.set(false);
    }

    /// Draws all steps of the open idea.
    pub fn skip_to_end(self) {
        self.shown.set(usize::MAX);
    }

    /// Returns from the open idea to the scene.
    pub fn close(self) {
        self.chosen.set(None);
    }

    /// Shows a tab beside the scene's own picture.
    pub fn show_tab(self, tab: Tab) {
        self.close();
        self.unknown.set(None);
        self.tab.set(tab);
    }

    pub fn toggle_list(self) {
        self.show_tab(if self.tab.get_untracked() == Tab::WhatIf { Tab::Code } else { Tab::WhatIf });
    }

    /// Fetches an idea's run, unless the page has it or is fetching it.
    pub fn download(self, id: &str) {
        if self
            .downloads
            .with_untracked(|all| matches!(all.get(id), Some(Download::Pending | Download::Ready(_))))
        {
            return;
        }
        let id = id.to_owned();
        self.downloads.update(|all| _ = all.insert(id.clone(), Download::Pending));
        spawn_local(async move {
            let response = transport::call(Method::Get, &format!("{IDEA_RUNS}/{id}"), None).await;
            let download = match response.and_then(|response| response.parse::<IdeaRun>()) {
                Ok(run) => Download::Ready(Arc::new(run)),
                Err(failure) => Download::Failed(failure.detail),
            };
            self.downloads.update(|all| _ = all.insert(id, download));
        });
    }

    /// Reveals the open run step by step, and its label at the end.
    fn animate(self) {
        effect(move || {
            let Some(frame) = self.frame.get() else { return };
            if let Some(run) = frame.ended() {
                self.labels.update(|labels| _ = labels.insert(frame.id.clone(), run.idea.label));
            } else if frame.is_playing() && !self.is_paused.get() {
                let next = frame.shown + 1;
                if let Ok(timer) = set_timeout_with_handle(move || self.shown.set(next), STEP) {
                    on_cleanup(move || timer.clear());
                }
            }
        });
    }

    /// Closes the idea when the user plays or opens a scene. Another side begins with its code, which has the fix.
    fn yield_to_scene(self) {
        let Playback { shop, play, stop, .. } = self.playback;
        let mut last_stop = stop.get_untracked();
        effect(move || {
            let stop = stop.get();
            // A follower may learn of the presenter's idea before it learns of the scene.
            let is_followed = || {
                shop.connection.is_follower && self.chosen.get().is_some_and(|id| self.ids().contains(&id))
            };
            if std::mem::replace(&mut last_stop, stop) != stop && !untrack(is_followed) {
                self.show_tab(Tab::Code);
            }
        });
        let mut last_number = UNCONFIRMED;
        effect(move || {
            let (number, state) = play.with(|play| (play.number, play.state));
            // The page's first request only opens its scene, and is no press.
            let was_confirmed = std::mem::replace(&mut last_number, number) != UNCONFIRMED;
            if number == UNCONFIRMED && (was_confirmed || state == PlayState::Playing) {
                self.close();
            }
        });
    }

    /// The open idea's position among the ideas of all scenes, by which followers know it (tracked).
    pub fn position(self) -> Option<u64> {
        let id = self.chosen.get()?;
        self.menu
            .with_value(|menu| menu.questions.keys().position(|known| *known == id))
            .map(|index| index as u64)
    }

    /// Opens the idea at the presenter's [`Self::position`], or returns to the scene.
    pub fn follow(self, position: Option<u64>) {
        if untrack(|| self.position()) == position {
            return;
        }
        let index = position.and_then(|position| usize::try_from(position).ok());
        match self.menu.with_value(|menu| menu.questions.keys().nth(index?).cloned()) {
            Some(id) => self.open(&id),
            None => self.show_tab(Tab::Code),
        }
    }

    /// Handles a key, and returns `false` if the key is left to the scene.
    pub fn take_key(self, key: &str) -> bool {
        match key {
            TOGGLE_KEY if !self.ids().is_empty() => self.toggle_list(),
            "Escape" | NEXT_STEP_KEY if self.is_open() => self.close(),
            " " if self.is_open() => self.is_paused.update(|is_paused| *is_paused = !*is_paused),
            _ => return false,
        }
        true
    }

    /// The offer to a clicker, while an idea is open or a projector lists the ideas.
    pub fn offer(self) -> Option<Offer> {
        let is_projected = self.playback.shop.layout.is_presenting.get() && self.is_listed();
        if !self.is_open() && !is_projected {
            return None;
        }
        Some(Offer {
            next: Step::own(CONTINUE, move || untrack(|| self.forward())),
            previous: Step::back(move || untrack(|| self.backward())),
            sentence: Sentence::plain(self.chosen().map(|id| self.question(&id)).unwrap_or_default()),
            ..Offer::default()
        })
    }

    /// Takes a clicker's step: through the run, to the next idea, and after the last idea back to the scene.
    fn forward(self) {
        let mut ids = self.ids().into_iter();
        let next = match self.frame.get() {
            Some(frame) if frame.is_playing() => return self.pause_at(frame.shown + 1),
            Some(frame) => ids.skip_while(|id| *id != frame.id).nth(1),
            None => ids.next(),
        };
        match next {
            Some(id) => self.open(&id),
            None => self.show_tab(Tab::Code),
        }
    }

    fn backward(self) {
        match self.frame.get().map(|frame| frame.shown.min(frame.step_count())) {
            Some(shown @ 2..) => self.pause_at(shown - 1),
            Some(_) => self.close(),
            None => self.show_tab(Tab::Code),
        }
    }

    fn pause_at(self, shown: usize) {
        self.is_paused.set(true);
        self.shown.set(shown);
    }
}
