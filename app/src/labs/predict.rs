//! Asks the reader to predict a run and then shows the entry that decides the answer.

use leptos::prelude::*;
use model::journal::event::Entry;
use model::journal::verdict::{Evidence, Ruling, Verdict};

use super::panels::explanation;
use crate::labs::state::replay::Replay;
use crate::pictures::run_timeline::decisive;
use crate::platform::browser;
use crate::platform::reactive::{effect, piece, press, text};
use crate::testids;

/// The question while a finished run is on the screen.
const NEXT_QUESTION: &str = "What will happen in the next run?";
/// Follows that result if the strategy has a counterexample.
const KNOWN_TO_BREAK: &str =
    " Do not rely on it: this strategy is known to break, and the explanation says when.";

/// The user's prediction of a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Guess {
    /// Every invariant holds.
    Holds,
    /// An invariant breaks.
    Breaks,
    /// The user does not know.
    Unknown,
}

impl Guess {
    /// All guesses, each with its name and its button's label.
    pub const ALL: [(Self, &'static str, &'static str); 3] = [
        (Self::Holds, "it-holds", "It holds"),
        (Self::Breaks, "it-breaks", "It breaks"),
        (Self::Unknown, "don-t-know", "Don't know"),
    ];
}

/// Asks for a prediction before the run. A second press withdraws it.
#[component]
pub fn Predict(
    /// The prediction.
    guess: RwSignal<Option<Guess>>,
    /// The displayed run. The prediction is for the next one.
    replay: Replay,
) -> impl IntoView {
    let buttons = Guess::ALL.map(|(kind, name, words)| {
        let is_chosen = move || guess.get() == Some(kind);
        let toggle = move || guess.update(|guess| *guess = (*guess != Some(kind)).then_some(kind));
        view! {
            <button
                type="button"
                class="button"
                data-testid=format!("{}-{name}", testids::PREDICT)
                aria-pressed=text(move || if is_chosen() { "true" } else { "false" })
                on:click=press(toggle)
            >
                {words}
            </button>
        }
        .into_any()
    });
    view! {
        <div class="predict" role="group" aria-label="Predict the result before you run.">
            <span>{text(move || if replay.is_over() { NEXT_QUESTION } else { "What will happen?" })}</span>
            {Vec::from(buttons)}
        </div>
    }
}

/// Shows after the run whether the prediction was right. Renders nothing without a prediction.
#[component]
pub fn Answer(
    /// The prediction that was made before this run.
    said: RwSignal<Option<Guess>>,
    /// The run.
    replay: Replay,
) -> impl IntoView {
    effect(move || persist_guess(said, replay));
    let answer = piece(move || {
        let (words, settles) = replay.verdict.with(|verdict| {
            let (guess, verdict) = (said.get()?, verdict.as_ref()?);
            Some(replay.with_entries(|entries| answer(guess, verdict, entries)))
        })?;
        let is_luck = replay.verdict.with(|verdict| verdict.as_ref().is_some_and(Verdict::holds))
            && !explanation::luck(replay).is_empty();
        let words = if is_luck { words + KNOWN_TO_BREAK } else { words };
        let link = settles.map(|Evidence { seq, sentence }| {
            view! {
                <button type="button" class="link-button" on:click=press(move || replay.select(seq))>
                    {settles_text(seq, &sentence)}
                </button>
            }
        });
        Some(view! { <p class="predict-answer panel" data-testid=testids::ANSWER>{words} " " {link}</p> })
    });
    view! { <div class="said" aria-live="polite">{answer}</div> }
}

/// Restores the prediction after going back or reloading. It is stored in the tab and not in the address, so that a shared
/// link has none.
fn persist_guess(said: RwSignal<Option<Guess>>, replay: Replay) {
    let Some(key) = replay.run.with(|run| run.as_ref().map(|run| ["said-", &run.id].concat())) else {
        return;
    };
    let (now, kept) = (said.get(), browser::load_from_tab(&key));
    for (guess, name, _) in Guess::ALL {
        if now == Some(guess) {
            browser::save_in_tab(&key, name);
        } else if now.is_none() && kept.as_deref() == Some(name) {
            said.set(Some(guess));
        }
    }
}

/// Returns the feedback on a guess, and the entry that decides it, if there is one.
fn answer(guess: Guess, verdict: &Verdict, entries: &[Entry]) -> (String, Option<Evidence>) {
    let broken = verdict.judgements.iter().find(|judgement| judgement.ruling == Ruling::Broken);
    // An actor's action explains more than the final read.
    let settles = broken.and_then(|judgement| {
        let action = decisive(judgement, entries);
        judgement.evidence.iter().rfind(|piece| action.is_none_or(|seq| piece.seq == seq)).cloned()
    });
    let happened = match (broken, verdict.holds()) {
        (Some(judgement), _) => it_broke(&judgement.found),
        (None, true) => "every invariant held in this run.".to_owned(),
        (None, false) => "the journal is not enough to decide.".to_owned(),
    };
    let words = match (guess, broken.is_some(), verdict.holds()) {
        (Guess::Unknown, ..) => did_not_know(&happened),
        (Guess::Holds, false, true) | (Guess::Breaks, true, _) => was_right(&happened),
        (_, false, false) => undecided(&happened),
        (Guess::Holds, ..) => said_holds(&happened),
        (Guess::Breaks, ..) => said_breaks(&happened),
    };
    (words, settles)
}

/// The result if an invariant broke; follows a colon.
fn it_broke(found: &str) -> String {
    format!("it broke: {found}.")
}

/// The feedback without a prediction.
fn did_not_know(happened: &str) -> String {
    format!("Result: {happened}")
}

/// The feedback on a correct prediction.
fn was_right(happened: &str) -> String {
    format!("You were right: {happened}")
}

/// The feedback on a prediction that cannot be checked.
fn undecided(happened: &str) -> String {
    format!("Undecided: {happened}")
}

/// The feedback on a wrong prediction that it holds.
fn said_holds(happened: &str) -> String {
    format!("You said that it holds, but {happened}")
}

/// The feedback on a wrong prediction that it breaks.
fn said_breaks(happened: &str) -> String {
    format!("You said that it breaks, but {happened}")
}

/// The entry that decides the result.
fn settles_text(seq: u64, sentence: &str) -> String {
    format!("Entry {seq} decides it: {sentence}")
}

#[cfg(test)]
mod tests {
    use model::journal::verdict::Judgement;

    use super::*;

    fn verdict(ruling: Ruling) -> Verdict {
        let evidence =
            vec![Evidence { seq: 9, sentence: "one".into() }, Evidence { seq: 11, sentence: "two".into() }];
        let judgement = Judgement {
            invariant: "no-oversell".into(),
            ruling,
            expected: "at most 1 sold".into(),
            found: "2 sold".into(),
            count: 1,
            evidence,
        };
        Verdict { judgements: vec![judgement], ..Verdict::default() }
    }

    #[test]
    fn feedback_cites_the_last_evidence() {
        let (words, settles) = answer(Guess::Holds, &verdict(Ruling::Broken), &[]);
        assert_eq!(words, "You said that it holds, but it broke: 2 sold.");
        assert_eq!(settles.map(|evidence| evidence.seq), Some(11));
        assert!(answer(Guess::Breaks, &verdict(Ruling::Broken), &[]).0.starts_with("You were right"));
        assert_eq!(answer(Guess::Breaks, &verdict(Ruling::Holds), &[]).1, None);
        assert!(answer(Guess::Holds, &verdict(Ruling::Undecided), &[]).0.starts_with("Undecided"));
        assert!(answer(Guess::Unknown, &verdict(Ruling::Holds), &[]).0.starts_with("Result"));
    }
}
