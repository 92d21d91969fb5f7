//! Decides what the picture of a journal of any size shows, while the journal grows and the user moves through it.

use model::journal::event::{Entry, Event};
use model::journal::verdict::Verdict;
use model::spec::catalog::Catalog;

use super::excerpt::{Excerpt, ExcerptKind};
use super::focus::{Emphasis, Focus};
use super::labels::{Run, is_outage};
use super::{RunPicture, chips};
use crate::pictures::timeline::CHIPS_MAX;

/// A longer journal is never drawn whole, so it is not read whole either.
const WHOLE_ENTRIES_MAX: usize = 400;
/// More actors than these do not fit a laptop's screen.
const WHOLE_LANES_MAX: usize = 8;
const CAUSE_IS_LATER: &str = " The cause is in a later part.";

/// Where the user is in a run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Place {
    /// The number of entries that have happened.
    pub shown: usize,
    pub selected: Option<u64>,
    /// The entries of the evidence that is being shown.
    pub highlighted: Vec<u64>,
}

impl Place {
    /// The end of a run, with nothing selected.
    pub const END: Self = Self { shown: usize::MAX, selected: None, highlighted: Vec::new() };
}

/// What is remembered from one picture of a journal to the next.
#[derive(Debug, Default)]
pub(crate) struct Viewport {
    /// The indexes of the entries at which an outage begins or ends. An outage may begin long before a window.
    outages: Vec<usize>,
    /// The number of entries that were searched for those.
    searched: usize,
    /// The steps of the last picture, so that selecting one of them does not move them.
    excerpt: Option<Excerpt>,
}

impl Viewport {
    /// Draws the loaded `entries`, which must begin with those of the last call. `verdict` may be known before its entry.
    pub fn draw(
        &mut self,
        entries: &[Entry],
        verdict: Option<&Verdict>,
        place: &Place,
        catalog: Option<&Catalog>,
    ) -> RunPicture {
        self.outages.extend((self.searched..entries.len()).filter(|index| is_outage(&entries[*index])));
        self.searched = entries.len();
        let beginning = &entries[..entries.len().min(WHOLE_ENTRIES_MAX)];
        let Some(mut run) = Run::of(beginning) else { return RunPicture::default() };
        run.verdict = verdict.or(run.verdict).or_else(|| super::verdict_of(entries));
        let focus = focus(&run, place);
        if entries.len() <= WHOLE_ENTRIES_MAX && run.header.actors.len() <= WHOLE_LANES_MAX {
            let picture = RunPicture::of_run(&run, &run, &focus, catalog);
            if picture.steps.len() <= CHIPS_MAX {
                return picture;
            }
        }
        let past = &entries[..place.shown.min(entries.len())];
        run.entries = past;
        run.is_excerpt = true;
        run.outages = self.outages.iter().filter_map(|index| past.get(*index)).collect();
        self.draw_excerpt(&run, entries, place, focus)
    }

    fn draw_excerpt(
        &mut self,
        run: &Run<'_>,
        loaded: &[Entry],
        place: &Place,
        mut focus: Focus,
    ) -> RunPicture {
        let evidence = evidence(run, &place.highlighted);
        let has_evidence = evidence.iter().all(|seq| run.entry(*seq).is_some());
        let excerpt = self.choose(run, loaded, place, &focus, &evidence);
        if excerpt.kind == ExcerptKind::Cause {
            focus.pinned.extend(&evidence);
        }
        let run = run.narrowed_to(&excerpt.seqs);
        focus.only = Some(excerpt.seqs.clone());
        let mut picture = chips::draw(&run, &focus);
        let actors = picture.lanes.iter().filter(|lane| run.header.actors.contains(lane)).count();
        picture.omission = excerpt.omission(&run, loaded, actors);
        if let Some(omission) = &mut picture.omission
            && !has_evidence
            && place.shown >= loaded.len()
        {
            omission.push_str(CAUSE_IS_LATER);
        }
        self.excerpt = Some(excerpt);
        picture
    }

    fn choose(
        &self,
        run: &Run<'_>,
        loaded: &[Entry],
        place: &Place,
        focus: &Focus,
        evidence: &[u64],
    ) -> Excerpt {
        let latest = run.entries.len() as u64;
        if let Some(selected) = place.selected {
            let has_happened = |excerpt: &Excerpt| excerpt.seqs.last().is_some_and(|last| *last <= latest);
            let kept = self.excerpt.clone().filter(|last| last.stays_for(selected) && has_happened(last));
            return kept.unwrap_or_else(|| Excerpt::around(run, focus, selected.min(latest)));
        }
        let is_at_end = place.shown >= loaded.len();
        let has_evidence = is_at_end && evidence.iter().all(|seq| *seq <= latest);
        if has_evidence || !place.highlighted.is_empty() {
            let cause = Excerpt::of_cause(run, focus, evidence);
            if !cause.seqs.is_empty() {
                return cause;
            }
        }
        // At the end of a finished run only a few stragglers still work, so its beginning says more.
        let shows_beginning = is_at_end && run.verdict.is_some() && !run.header.spec.schedule.is_manual();
        Excerpt::around(run, focus, if shows_beginning { 1 } else { latest })
    }
}

fn focus(run: &Run<'_>, place: &Place) -> Focus {
    let mut focus = Focus::WHOLE;
    let is_interrupted = run.entries.iter().any(|entry| matches!(entry.event, Event::Interrupted { .. }));
    // Each press of a button must show, so a manual run draws even the steps that explain nothing.
    if run.header.spec.schedule.is_manual() && run.verdict.is_none() && !is_interrupted {
        focus = focus.about(Emphasis::EveryStep);
    }
    focus.pinned = place.highlighted.iter().copied().chain(place.selected).collect();
    focus.revealed = Some(place.shown);
    focus
}

/// The evidence that begins with the highlighted entries. With none, that of the first broken invariant.
fn evidence(run: &Run<'_>, highlighted: &[u64]) -> Vec<u64> {
    let judgements = run.broken().into_iter();
    let mut all = judgements.map(|judgement| Vec::from_iter(judgement.evidence.iter().map(|item| item.seq)));
    all.find(|seqs| !seqs.is_empty() && seqs.starts_with(highlighted)).unwrap_or_else(|| highlighted.to_vec())
}
