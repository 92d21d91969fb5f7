//! Turns a run's journal and offer into what the stepper shows.

use leptos::prelude::*;
use model::journal::choices;
use model::journal::event::{Entry, Event};
use model::journal::manual::{ActorState, ActorStatus};
use model::journal::verdict::{Judgement, Ruling, Verdict};
use model::spec::Spec;
use model::spec::catalog::Catalog;
use model::spec::schedule::{Choice, Schedule};
use model::teaching::challenge::{self, Challenge, ChallengeResult, Goal, Means};

use super::counterexample::Counterexample;
use crate::labs::state::replay::Replay;
use crate::learn::challenge as learn_challenge;
use crate::pictures::run_timeline::{Emphasis, Focus, RunPicture};
use crate::pictures::sql::{Weight, explaining_rows};
use crate::pictures::step_labels;
use crate::ui::units::count;

/// With more actors than this, the cards of those that cannot move fold up.
const UNFOLDED_MAX: usize = 3;

/// A run at a moment when it waits for the player, or has ended. The page keeps showing one while the next run starts.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Board {
    /// The run's id.
    pub run: String,
    /// The spec that reaches this moment again.
    pub spec: Option<Spec>,
    /// The invariant that the run breaks, or else the challenge's.
    pub invariant: String,
    /// The initial rows, in a sentence.
    pub setup: String,
    pub actors: Vec<Actor>,
    pub moves: Vec<ActorEntry>,
    /// The journal up to this moment.
    pub entries: Vec<Entry>,
    pub ending: Option<Ending>,
}

/// An actor's column.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Actor {
    pub name: String,
    /// Its next step, or why it has none.
    pub next: String,
    pub can_step: bool,
    pub is_paused: bool,
    /// Its next step, as a choice names it.
    pub step: Option<String>,
    /// Its next step, if it stands directly before one. Only there can a fault be injected.
    pub point: Option<Choice>,
}

/// One entry of an actor.
#[derive(Debug, Clone, PartialEq)]
pub struct ActorEntry {
    /// The index of the actor.
    pub column: usize,
    /// The index of the entry in the journal.
    pub entry: usize,
    /// The step that the entry belongs to. Other entries are consequences of the step before them.
    pub step: Option<String>,
    pub sentence: String,
    pub statements: Vec<Vec<(Weight, String)>>,
    pub kind: ActorEntryKind,
    /// Whether the verdict cites it for a broken invariant.
    pub is_evidence: bool,
}

/// What became of a move.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ActorEntryKind {
    Done,
    Waits,
    LeaseRefused,
    Fault,
}

/// The result of a finished run.
#[derive(Debug, Clone, PartialEq)]
pub struct Ending {
    pub is_solved: bool,
    pub sentence: String,
    /// The final rows, in a sentence.
    pub rows: String,
    /// The name of the violation, if an invariant broke.
    pub anomaly: Option<String>,
    /// The run to show instead, if this one held only by luck.
    pub counterexample: Option<Counterexample>,
}

impl Board {
    /// Reads the run's current state. `standing` is empty once the run has ended.
    pub fn of(
        replay: Replay,
        standing: &[ActorStatus],
        challenge: &Challenge,
        catalog: &Catalog,
    ) -> Option<Self> {
        let run = replay.run.get_untracked()?;
        let (entries, verdict) = (replay.with_entries(<[Entry]>::to_vec), replay.verdict.get_untracked());
        let Event::Header(header) = &entries.first()?.event else { return None };
        let actor = |name: &String| match standing.iter().find(|status| status.actor == *name) {
            Some(status) => Actor::of(status, &entries),
            None => Actor { name: name.clone(), ..Actor::default() },
        };
        let sentence_of = |is_wanted: fn(&Event) -> bool| {
            entries.iter().find(|entry| is_wanted(&entry.event)).map(|entry| replay.said(entry))
        };
        let broken = verdict.as_ref().and_then(|verdict| {
            let mut broken = verdict.judgements.iter().filter(|judgement| judgement.ruling == Ruling::Broken);
            broken
                .clone()
                .find(|judgement| judgement.invariant == challenge.invariant)
                .or_else(|| broken.next())
        });
        let ending = verdict.as_ref().map(|verdict| {
            let result = challenge.outcome(&run.spec, verdict, challenge::struck(&entries), catalog);
            let rows = sentence_of(|event| matches!(event, Event::ServiceRead { .. }))
                .or_else(|| sentence_of(|event| matches!(event, Event::FinalRead { .. })));
            let counterexample = Counterexample::to(&run.spec, &result, challenge, catalog).transpose();
            Ending {
                is_solved: result == ChallengeResult::Solved,
                sentence: match &counterexample {
                    Ok(_) => ending_text(challenge, &result, &run.spec, verdict, catalog),
                    Err(description) => description.clone(),
                },
                counterexample: counterexample.unwrap_or_default(),
                rows: rows.unwrap_or_default(),
                anomaly: broken.and_then(|broken| Some(catalog.invariant(&broken.invariant)?.breach.clone())),
            }
        });
        let schedule = if run.spec.schedule.is_manual() {
            Schedule::Manual { choices: choices::of_journal(&entries) }
        } else {
            run.spec.schedule.clone()
        };
        Some(Self {
            run: run.id,
            spec: Some(Spec { schedule, ..run.spec }),
            invariant: broken.map_or(&challenge.invariant, |broken| &broken.invariant).clone(),
            setup: sentence_of(|event| matches!(event, Event::Setup { .. })).unwrap_or_default(),
            actors: header.actors.iter().map(actor).collect(),
            moves: moves(replay, &entries, &header.actors, broken),
            ending,
            entries,
        })
    }

    /// The number of steps.
    pub fn steps(&self) -> usize {
        self.moves.iter().filter(|made| made.step.is_some()).count()
    }

    /// Whether an actor's card makes room for those of the actors that can move.
    pub fn is_folded(&self, column: usize) -> bool {
        let is_crowded = self.actors.len() > UNFOLDED_MAX && self.ending.is_none();
        is_crowded && self.actors.get(column).is_some_and(|actor| !actor.can_step)
    }

    /// Draws the run. While it goes on, each step has a chip; at its end, only those that explain the result.
    /// `whole` is any finished run of the same strategy.
    pub fn picture(&self, whole: &[Entry], catalog: &Catalog) -> RunPicture {
        if self.ending.is_some() {
            let scenario = self.spec.as_ref().map_or("", |spec| &spec.scenario);
            let focus = match (scenario, self.invariant.as_str()) {
                // The shop's events overtake each other among the consumers, and the others among the publishers.
                ("shop", "order-kept-per-key") => Focus::WHOLE.with(&["delivered"]),
                (_, "order-kept-per-key") => Focus::WHOLE.without(&["delivered", "remember"]),
                _ => Focus::WHOLE.with(&["recover"]),
            };
            return RunPicture::of(&self.entries, &focus, Some(catalog));
        }
        let mut picture =
            RunPicture::of_beginning(&self.entries, whole, &Focus::WHOLE.about(Emphasis::EveryStep), None);
        let movable = Vec::from_iter(self.actors.iter().filter(|actor| actor.can_step));
        // The journal records a pause only when it ends.
        if let Some(paused) = self.actors.iter().find(|actor| actor.is_paused) {
            picture.announce(&paused.name, "is paused".to_owned());
        } else if let [only] = movable[..] {
            picture.announce(&only.name, "next".to_owned());
        }
        picture
    }

    /// Returns a finished run as it was after some of its steps. Only the actor that moved next can step.
    pub fn rewound(&self, steps: usize) -> Self {
        let mut starts = self.moves.iter().enumerate().filter(|(_, made)| made.step.is_some());
        let Some((cut, upcoming)) = starts.nth(steps) else { return self.clone() };
        let (past, future) = self.moves.split_at(cut);
        let actor = |(column, actor): (usize, &Actor)| {
            let own = future.iter().find(|made| made.column == column && made.step.is_some());
            let next = own.and_then(|made| made.step.as_ref()).map_or_else(
                || step_labels::stand(&ActorState::Done),
                |step| next_text(&step_labels::step(step, None)),
            );
            Actor {
                name: actor.name.clone(),
                next,
                step: own.and_then(|made| made.step.clone()),
                can_step: column == upcoming.column,
                is_paused: false,
                point: None,
            }
        };
        Self {
            actors: self.actors.iter().enumerate().map(actor).collect(),
            moves: past.iter().map(|made| ActorEntry { is_evidence: false, ..made.clone() }).collect(),
            entries: self.entries[..upcoming.entry].to_vec(),
            ending: None,
            ..self.clone()
        }
    }

    /// The actor that was just refused a lease, if no other actor has a step to take. All it can do is to ask again.
    pub fn lone_waiter(&self) -> Option<&Actor> {
        let column = self.moves.last().filter(|last| last.kind == ActorEntryKind::LeaseRefused)?.column;
        let mut actors = self.actors.iter().enumerate();
        let is_alone = actors.all(|(other, actor)| other == column || actor.point.is_none());
        self.actors.get(column).filter(|actor| is_alone && actor.can_step)
    }
}

impl Actor {
    fn of(ActorStatus { actor, stand, .. }: &ActorStatus, entries: &[Entry]) -> Self {
        let last =
            entries.iter().rfind(|entry| entry.actor.as_deref() == Some(actor)).map(|entry| &entry.event);
        let next = match (stand, last) {
            (ActorState::Resting { until_us: Some(_) }, Some(Event::Called { .. })) => {
                step_labels::AWAITS_ANSWER.into()
            }
            (ActorState::Resting { until_us: None }, Some(Event::Called { .. })) => {
                step_labels::AWAITS.into()
            }
            (ActorState::Resting { until_us: Some(_) }, Some(Event::NoAnswer(_))) => {
                step_labels::TRIES_AGAIN.into()
            }
            (ActorState::Asleep { is_silent: true, .. }, _) => {
                "is paused; Step waits until it resumes".into()
            }
            (ActorState::Asleep { .. }, Some(Event::LeaseRefused { .. })) => {
                "Next: ask for the lease again".into()
            }
            (ActorState::Resting { until_us: Some(_) }, _) => "is idle; Step waits for its next poll".into(),
            (ActorState::AtStep { .. }, _) => next_text(&step_labels::stand(stand)),
            _ => step_labels::stand(stand),
        };
        let step = match stand {
            ActorState::AtStep { step, .. } => Some(step.to_string()),
            _ => None,
        };
        let point = step.as_ref().and_then(|step| format!("{actor}/{step}").parse().ok());
        let is_paused = matches!(stand, ActorState::Asleep { is_silent: true, .. });
        Self { name: actor.clone(), next, step, can_step: stand.may_be_chosen(), is_paused, point }
    }
}

/// Returns the actors' entries without bookkeeping. Repeated refusals of a lease are listed once, and a finished run has
/// no idle polls.
fn moves(
    replay: Replay,
    entries: &[Entry],
    actors: &[String],
    broken: Option<&Judgement>,
) -> Vec<ActorEntry> {
    let cited: Vec<u64> =
        broken.iter().flat_map(|judgement| &judgement.evidence).map(|cited| cited.seq).collect();
    let has_ended = replay.verdict.with_untracked(Option::is_some);
    let as_move = |(index, entry): (usize, &Entry)| {
        let kind = match entry.event {
            Event::OperationBegan { .. } if entry.step.is_none() => return None,
            Event::Thought { .. } | Event::Departed { .. } => return None,
            Event::NothingThere if has_ended && !cited.contains(&entry.seq) => return None,
            Event::Blocked { .. } | Event::Queued { .. } => ActorEntryKind::Waits,
            Event::LeaseRefused { .. } => ActorEntryKind::LeaseRefused,
            Event::Crashed | Event::Paused { .. } | Event::ConfirmLost { .. } | Event::NoAnswer(_) => {
                ActorEntryKind::Fault
            }
            _ => ActorEntryKind::Done,
        };
        Some(ActorEntry {
            column: actors.iter().position(|actor| entry.actor.as_deref() == Some(actor))?,
            entry: index,
            step: entry.step.as_deref().map(str::to_owned),
            sentence: replay.said(entry),
            statements: explaining_rows(&entry.sql),
            kind,
            is_evidence: cited.contains(&entry.seq),
        })
    };
    let mut moves: Vec<ActorEntry> = entries.iter().enumerate().filter_map(as_move).collect();
    moves.dedup_by(|next, last| {
        next.column == last.column && [next.kind, last.kind] == [ActorEntryKind::LeaseRefused; 2]
    });
    moves
}

/// The result of a run. `titled` returns an invariant's title; `found` is the check's finding for the challenge's
/// invariant.
fn outcome(
    challenge: &Challenge,
    outcome: &ChallengeResult,
    found: &str,
    titled: impl Fn(&str) -> String,
) -> String {
    let own = titled(&challenge.invariant);
    match (outcome, challenge.goal) {
        (ChallengeResult::Solved, Goal::Break) => format!("Solved. \u{201c}{own}\u{201d} is broken: {found}."),
        (ChallengeResult::Solved, Goal::Keep) => {
            "Solved. Every invariant held, and no counterexample is known for these faults. Other faults may still break it."
                .to_owned()
        }
        (ChallengeResult::Held, _) => format!("Not yet: \u{201c}{own}\u{201d} holds in this run."),
        (ChallengeResult::Broke(invariant), _) => {
            format!("Not yet: \u{201c}{}\u{201d} is broken.", titled(invariant))
        }
        (ChallengeResult::Undecided, _) => "Not yet: the journal of this run is not enough to decide.".to_owned(),
        (ChallengeResult::TooMany, _) => match challenge.means {
            Means::Pause => {
                format!("Too many: you may use {}.", count(challenge.most, "pause", "pauses"))
            }
            _ => format!("Too many: you may use {}.", count(challenge.most, "crash", "crashes")),
        },
        (ChallengeResult::Changed(fields), _) => {
            format!("You changed the setup. Reset these fields: {}.", fields.join(", "))
        }
        (ChallengeResult::NotStruck, Goal::Break) => {
            "Not yet: this challenge needs a crash or a pause, and none happened. If you named a step, no actor reached it.".to_owned()
        }
        (ChallengeResult::NotStruck, Goal::Keep) => {
            "Not yet: every invariant held, but no actor reached the step with the crash, so nothing was tested.".to_owned()
        }
        (ChallengeResult::Lucky(premises), _) if challenge.means == Means::Stages => format!(
            "It held this time, but these choices have a known counterexample ({premises}). Which stage is too weak?"
        ),
        (ChallengeResult::Lucky(premises), _) => format!(
            "It held this time, but this strategy has a known counterexample ({premises}). Find a safer one."
        ),
    }
}

/// An actor's next step.
fn next_text(step: &str) -> String {
    format!("Next: {step}")
}

/// The result of a finished run.
fn ending_text(
    challenge: &Challenge,
    result: &ChallengeResult,
    spec: &Spec,
    verdict: &Verdict,
    catalog: &Catalog,
) -> String {
    let title =
        |name: &str| catalog.invariant(name).map_or_else(|| name.to_owned(), |card| card.title.clone());
    let found = |name: &str| verdict.on(name).map(|judgement| judgement.found.as_str()).unwrap_or_default();
    let is_broken =
        verdict.on(&challenge.invariant).is_some_and(|judgement| judgement.ruling == Ruling::Broken);
    let sentence = outcome(challenge, result, found(&challenge.invariant), title);
    match result {
        ChallengeResult::Solved => {
            let is_mistake =
                catalog.strategy(&spec.scenario, &spec.strategy).is_some_and(|card| card.mistake);
            match challenge.caveat(spec, catalog) {
                Some(case) if is_mistake => {
                    format!("Solved, but this strategy is flawed. It breaks in another case: {case}.")
                }
                Some(case) => {
                    format!("Solved. Every invariant held. A case that this choice does not cover: {case}.")
                }
                None => sentence,
            }
        }
        ChallengeResult::Broke(name) => {
            format!("Not yet. \u{201c}{}\u{201d} is broken: {}.", title(name), found(name))
        }
        ChallengeResult::NotStruck if challenge.goal == Goal::Break && is_broken => {
            let button =
                if challenge.means == Means::Pause { learn_challenge::PAUSE } else { learn_challenge::CRASH };
            format!(
                "Not yet: the invariant broke, but only because you held an actor back. Break it with {button}."
            )
        }
        _ => sentence,
    }
}
