//! Draws a lab's journal as the labelled timeline: a chip for each step that matters, and the judged values below.
//!
//! `chips` chooses and joins the steps, `gauges` reads the values, `bands` finds leases and outages, and a [`Focus`] says
//! what a question needs. For a large run, `viewport` draws an `excerpt`. The labels are in `labels`, and the style is
//! in `style/parts/run-picture.css`.

mod bands;
mod chips;
mod excerpt;
mod focus;
mod gauges;
mod journal_view;
pub(crate) mod labels;
#[cfg(test)]
mod tests;
mod viewport;

use leptos::prelude::*;
use model::journal::event::{Entry, Event};
use model::journal::verdict::{Judgement, Verdict};
use model::spec::catalog::Catalog;
use serde::{Deserialize, Serialize};

pub(crate) use self::focus::{Emphasis, Focus};
pub(crate) use self::journal_view::JournalTimeline;
use self::labels::Run;
use self::viewport::{Place, Viewport};
use super::step_view::Line;
use super::timeline::{
    Action, Asked, Band, BandKind, Level, Moment, Playback, Selection, Timeline, TimelineView,
};
use crate::platform::reactive::piece;

/// The invariant that forbids reading a write that is later rolled back.
const NO_ABORTED_READ: &str = "no-aborted-read";
/// The first grants of a lease are never folded, because a story about fencing needs them.
const UNFOLDED_GRANTS_MAX: usize = 3;

/// A run as it is drawn. The server computes this once for a recording.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RunPicture {
    lanes: Vec<String>,
    pub steps: Vec<ChipDetails>,
    pub levels: Vec<Level>,
    bands: Vec<Band>,
    question: Option<Question>,
    /// A sentence about the steps that the picture of a large run leaves out.
    omission: Option<String>,
}

/// One chip, with the details of its entries.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ChipDetails {
    lane: usize,
    action: Action,
    /// The length of the journal before the step, and when the step is complete.
    entries_before: usize,
    entries: usize,
    /// The sequence numbers of its entries.
    seqs: Vec<u64>,
    sentence: String,
    sql: Vec<String>,
    /// The index of the step that sent what this one receives, or that this one undoes.
    source: Option<usize>,
    is_repeat: bool,
    /// Whether the verdict cites one of its entries, or it frees the lease of another actor.
    is_essential: bool,
    /// Whether one of its entries broke an invariant.
    is_cause: bool,
}

/// The place at which a question stops the run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Question {
    /// The number of steps before the question.
    steps: usize,
    asked: Asked,
}

impl RunPicture {
    /// Draws a journal, which may be unfinished. The catalog names the anomalies.
    pub fn of(entries: &[Entry], focus: &Focus, catalog: Option<&Catalog>) -> Self {
        Self::of_beginning(entries, entries, focus, catalog)
    }

    /// Draws the first steps of a run. A `whole` run of the same strategy decides which values are drawn, so that
    /// the picture keeps its shape while it grows.
    pub fn of_beginning(
        entries: &[Entry],
        whole: &[Entry],
        focus: &Focus,
        catalog: Option<&Catalog>,
    ) -> Self {
        let Some(whole) = Run::of(whole).or_else(|| Run::of(entries)) else { return Self::default() };
        Self::of_run(&whole.applied_to(entries), &whole, focus, catalog)
    }

    /// Draws a whole run if it fits, and otherwise the steps of its cause or a window. `entries` may be only the first
    /// ones of the run that `verdict` judges.
    pub fn of_any_size(entries: &[Entry], verdict: Option<&Verdict>, catalog: &Catalog) -> Self {
        Viewport::default().draw(entries, verdict, &Place::END, Some(catalog))
    }

    fn of_run(run: &Run<'_>, whole: &Run<'_>, focus: &Focus, catalog: Option<&Catalog>) -> Self {
        let gauges = gauges::choose(whole, focus.emphasis);
        let mut picture = chips::draw(run, focus);
        picture.levels = gauges::levels(run, &gauges, &picture.steps, catalog);
        picture
    }

    /// Removes the lanes without a step, and the question, which may be about one of them.
    pub fn without_idle_lanes(mut self) -> Self {
        for lane in (0..self.lanes.len()).rev() {
            if self.steps.iter().all(|step| step.lane != lane)
                && self.bands.iter().all(|band| band.lane != lane)
            {
                self.lanes.remove(lane);
                self.steps.iter_mut().filter(|step| step.lane > lane).for_each(|step| step.lane -= 1);
                self.bands.iter_mut().filter(|band| band.lane > lane).for_each(|band| band.lane -= 1);
            }
        }
        Self { question: None, ..self }
    }

    /// Adds a chip after the last step, which stands for an actor's next one.
    pub fn announce(&mut self, actor: &str, label: String) {
        let lane = self.lanes.iter().position(|lane| lane == actor);
        self.question = lane.map(|lane| Question { steps: self.steps.len(), asked: Asked { lane, label } });
    }

    /// Puts the question at the step that follows the first `entries` of the journal, or else at the last step.
    pub fn ask_after(&mut self, entries: usize, label: String) {
        let steps = self.steps_within(entries).min(self.steps.len().saturating_sub(1));
        self.question =
            self.steps.get(steps).map(|step| Question { steps, asked: Asked { lane: step.lane, label } });
    }

    /// The number of steps that are drawn before the answer. Without a cut none is, so that nothing is given away.
    pub fn steps_before_question(&self) -> usize {
        self.question.as_ref().map_or(0, |question| question.steps)
    }

    /// The number of steps that the first `entries` of the journal complete.
    pub fn steps_within(&self, entries: usize) -> usize {
        self.steps.partition_point(|step| step.entries <= entries)
    }

    /// The number that is shown for the step that has this entry, if it is drawn.
    pub fn number_of(&self, seq: u64) -> Option<usize> {
        self.step_of(seq).map(|index| index + 1)
    }

    fn step_of(&self, seq: u64) -> Option<usize> {
        self.steps.iter().position(|step| step.seqs.contains(&seq))
    }

    /// The whole picture. No step that the verdict cites is folded.
    pub fn timeline(&self) -> Timeline {
        self.timeline_at(&Place::END, false)
    }

    /// The picture with the steps that have happened at a place, and with its selection.
    fn timeline_at(&self, place: &Place, is_in_card: bool) -> Timeline {
        let shown = self.steps_within(place.shown);
        let mut timeline = self.played(Playback { shown, asked: None, is_in_card });
        for (moment, step) in timeline.moments.iter_mut().zip(&self.steps) {
            moment.is_pinned = step.is_essential;
            moment.entry = step.seqs.first().copied();
        }
        let grants = self.bands.iter().filter(|band| band.kind == BandKind::Lease && !band.begins_earlier);
        for band in grants.take(UNFOLDED_GRANTS_MAX) {
            timeline.moments[band.first].is_pinned = true;
        }
        timeline.selection = Some(Selection {
            selected: place.selected.and_then(|seq| self.step_of(seq)),
            highlighted: place.highlighted.iter().filter_map(|seq| self.step_of(*seq)).collect(),
            latest: if shown < self.steps.len() { shown.checked_sub(1) } else { None },
        });
        timeline
    }

    /// Renders the first `shown` steps.
    pub fn view(&self, shown: usize) -> AnyView {
        render(self.played(Playback { shown, asked: None, is_in_card: true }))
    }

    /// Renders the steps before the question, and a chip for the step that it asks about.
    pub fn view_of_question(&self) -> AnyView {
        let asked = self.question.as_ref().map(|question| question.asked.clone());
        render(self.played(Playback { shown: self.steps_before_question(), asked, is_in_card: true }))
    }

    /// Renders all steps and the announced one, across the page. The latest steps of an unfinished run never fold.
    pub fn view_across_page(&self, is_unfinished: bool) -> AnyView {
        let asked = self.question.as_ref().map(|question| question.asked.clone());
        let playback = Playback { shown: self.steps.len(), asked, is_in_card: false };
        render(Timeline { is_unfinished, ..self.played(playback) })
    }

    fn played(&self, playback: Playback) -> Timeline {
        Timeline {
            level: self.levels.first().cloned(),
            more_levels: self.levels.iter().skip(1).cloned().collect(),
            playback: Some(playback),
            bands: self.bands.clone(),
            omission: self.omission.clone(),
            ..Timeline::new(self.lanes.clone(), self.steps.iter().zip(1..).map(moment).collect())
        }
    }
}

fn render(timeline: Timeline) -> AnyView {
    view! { <div class="run-picture"><TimelineView timeline /></div> }.into_any()
}

fn moment((step, number): (&ChipDetails, usize)) -> Moment {
    let line = Line {
        number: number.to_string(),
        sentence: Some(step.sentence.clone()),
        code: step.sql.iter().map(|statement| vec![("", statement.clone())]).collect(),
        is_cause: step.is_cause,
        ..Line::default()
    };
    Moment {
        source: step.source,
        is_repeat: step.is_repeat,
        ..Moment::new(step.lane, step.action.clone(), line)
    }
}

/// The verdict of a finished journal.
pub(crate) fn verdict_of(entries: &[Entry]) -> Option<&Verdict> {
    match &entries.last()?.event {
        Event::Verdict(verdict) => Some(verdict),
        _ => None,
    }
}

/// The entry that broke an invariant: the last action of an actor in the evidence. The final read only reveals the
/// violation. For an aborted read it is the read, not the rollback.
pub(crate) fn decisive(judgement: &Judgement, entries: &[Entry]) -> Option<u64> {
    for item in judgement.evidence.iter().rev() {
        // An earlier entry of the evidence must not stand in for one that is not loaded yet.
        let entry = entry_at(entries, item.seq)?;
        let is_rollback = entry.event == Event::RolledBack && judgement.invariant == NO_ABORTED_READ;
        if entry.actor.is_some() && !is_rollback {
            return Some(entry.seq);
        }
    }
    None
}

/// A journal has no gaps, so a sequence number gives the index.
fn entry_at(entries: &[Entry], seq: u64) -> Option<&Entry> {
    entries.get(usize::try_from(seq).ok()?.checked_sub(1)?)
}

/// The lengths of the journal at which [`RunTimeline`] gains a chip.
pub(crate) fn stops(entries: &[Entry]) -> Vec<usize> {
    let steps = Run::of(entries).map(|run| chips::draw(&run, &Focus::WHOLE).steps).unwrap_or_default();
    steps.iter().map(|step| step.entries).collect()
}

/// A whole run, revealed step by step.
#[component]
pub(crate) fn RunTimeline(
    /// The journal.
    entries: Vec<Entry>,
    /// The number of entries that have happened.
    #[prop(into)]
    shown: Signal<usize>,
    /// The catalog, if the anomalies are to be named.
    #[prop(optional)]
    catalog: Option<StoredValue<model::spec::catalog::Catalog>>,
) -> impl IntoView {
    let catalog = catalog.map(|catalog| catalog.read_value());
    let picture = RunPicture::of(&entries, &Focus::WHOLE, catalog.as_deref());
    piece(move || picture.view(picture.steps_within(shown.get())))
}
