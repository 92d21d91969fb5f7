//! Explores the interleavings of a spec by replaying it once for each alternative choice.

mod classes;
mod reduction;
mod walk;

use std::collections::VecDeque;

use futures::future::try_join_all;
use model::journal::choices;
use model::journal::event::Entry;
use model::search::explore::{self, Explored, ExploredInterleaving, Reduced};
use model::spec::schedule::Schedule;
use model::spec::{FieldError, FieldErrors, Spec};

use crate::runs::LabRunner;
use crate::search::matrix::MatrixError;
use classes::{Class, Classes};
use reduction::{Rules, Step};
use walk::{MOVES_MAX, Walk};

/// The most runs in progress at once.
const AT_ONCE: usize = 4;
/// If this many runs were all too long, the others are not expected to be shorter.
const TOO_LONG_MAX: usize = 20;

/// The start of an interleaving that has yet to be run.
#[derive(Default)]
struct Prefix {
    steps: Vec<Step>,
    class: Class,
}

/// How a search under one set of rules ended.
enum Searched {
    Done(Reduced),
    /// A journal showed that only these weaker rules are sound.
    Restart(Rules),
}

impl LabRunner {
    /// Runs a spec once for each interleaving of its steps, in at most `runs_max` runs, which are not stored.
    ///
    /// An actor that thinks or backs off may wake at any move. A poll that would find no message is not a move. Timers,
    /// such as a relay's polling interval or a redelivery, fire only at their own time, and the result is then marked
    /// as incomplete. Dropping the future cancels the runs.
    ///
    /// # Errors
    /// When every run is too long, and as [`LabRunner::start`].
    pub async fn explore(&self, spec: &Spec, runs_max: usize) -> Result<Explored, MatrixError> {
        let Reduced { orders, is_all, .. } = self.explore_with(spec, Rules::NONE, runs_max).await?;
        Ok(Explored { orders, is_all })
    }

    /// Like [`LabRunner::explore`], but runs one of each class of equivalent interleavings, and counts the class.
    ///
    /// Interleavings are equivalent if they differ only in the order of steps that commute, or in the names of identical
    /// buyers. Specs with faults, messages, leases or lock timeouts are not reduced.
    ///
    /// # Errors
    /// As [`LabRunner::explore`].
    pub async fn explore_reduced(&self, spec: &Spec, runs_max: usize) -> Result<Reduced, MatrixError> {
        self.explore_with(spec, Rules::of(spec), runs_max).await
    }

    async fn explore_with(
        &self,
        spec: &Spec,
        mut rules: Rules,
        runs_max: usize,
    ) -> Result<Reduced, MatrixError> {
        let (spec, mut runs) = (explore::manual(spec), 0);
        // Each restart drops at least one rule.
        loop {
            match self.search(&spec, rules, &mut runs, runs_max).await? {
                Searched::Done(reduced) => return Ok(reduced),
                Searched::Restart(weaker) => rules = weaker,
            }
        }
    }

    /// Searches breadth-first. `runs` includes the runs before a restart.
    async fn search(
        &self,
        spec: &Spec,
        rules: Rules,
        runs: &mut usize,
        runs_max: usize,
    ) -> Result<Searched, MatrixError> {
        let (mut classes, mut open) = (Classes::new(rules), VecDeque::from([Prefix::default()]));
        let (mut found, mut is_all) = (Vec::new(), true);
        while !open.is_empty() {
            let wave: Vec<Prefix> = open.drain(..open.len().min(AT_ONCE)).collect();
            *runs += wave.len();
            let played: Vec<_> = wave.iter().map(|prefix| self.play(spec, prefix, &classes)).collect();
            let played = try_join_all(played).await?;
            for (prefix, (walk, entries)) in wave.iter().zip(played) {
                let sound = rules.sound_for(&entries);
                if sound != rules {
                    return Ok(Searched::Restart(sound));
                }
                let (end, has_ended) = (expand(&mut classes, prefix, &walk, &mut open), !walk.is_too_long());
                is_all &= has_ended && !walk.omits_timing(&entries);
                found.extend(end.filter(|_| has_ended).map(|class| (order(spec, &entries), class)));
            }
            if found.is_empty() && *runs >= TOO_LONG_MAX {
                break;
            }
            let room = runs_max.saturating_sub(*runs);
            is_all &= open.len() <= room;
            open.truncate(room);
        }
        if found.is_empty() {
            return Err(too_long());
        }
        found.sort_by(|(one, _), (other, _)| one.steps.cmp(&other.steps));
        let sizes = classes.sizes();
        let (orders, counts) = found.into_iter().map(|(order, class)| (order, sizes[class])).unzip();
        Ok(Searched::Done(Reduced { orders, is_all, counts, runs: *runs as u64 }))
    }

    /// Runs an interleaving that starts with this prefix.
    async fn play(
        &self,
        spec: &Spec,
        prefix: &Prefix,
        classes: &Classes,
    ) -> Result<(Walk, Vec<Entry>), MatrixError> {
        let mut walk = Walk::new(spec);
        let entries = self
            .run_headless_with_moves(spec.clone(), |_| (), |manual| walk.go(manual, &prefix.steps, classes))
            .await?;
        Ok((walk, entries))
    }
}

/// Queues the alternatives to a walk's moves after its prefix. Returns the class of the whole walk, or `None` if the walk
/// entered a class that another run covers.
fn expand(classes: &mut Classes, prefix: &Prefix, walk: &Walk, open: &mut VecDeque<Prefix>) -> Option<Class> {
    let (mut steps, mut class) = (prefix.steps.clone(), prefix.class);
    for made in walk.moves.iter().skip(prefix.steps.len()) {
        let next = classes.extend(class, &steps, made.step);
        for &other in &made.others {
            if let Some(class) = classes.extend(class, &steps, other) {
                open.push_back(Prefix { steps: [&steps[..], &[other]].concat(), class });
            }
        }
        steps.push(made.step);
        class = next?;
    }
    Some(class)
}

/// Returns the result of one run, with a spec that replays it.
fn order(spec: &Spec, entries: &[Entry]) -> ExploredInterleaving {
    let choices = choices::of_journal(entries);
    let steps = choices.iter().map(ToString::to_string).collect();
    let recorded = Spec { schedule: Schedule::Recorded { choices }, ..spec.clone() };
    ExploredInterleaving::of(steps, recorded, &model::checks::judge(entries))
}

fn too_long() -> MatrixError {
    let message = format!(
        "The run takes more than {MOVES_MAX} moves, which is too long to explore its interleavings. Make the workload \
         smaller, or allow fewer attempts."
    );
    MatrixError::Unfit(FieldErrors(vec![FieldError { field: "workload".into(), message }]))
}
