//! Shows the verdict for each invariant, with the expected value, the actual value and the evidence.

use leptos::prelude::*;
use model::journal::verdict::{Evidence, Judgement, Ruling, Verdict};
use model::journal::wire::RunState;

use crate::labs::state::CatalogHandle;
use crate::labs::state::replay::Replay;
use crate::labs::story;
use crate::platform::reactive::{Each, flag, piece, press};
use crate::testids;
use crate::ui::icon::{Icon, Sign};
use crate::ui::labels::ruling;

/// Shown while the run is queued.
pub(crate) const QUEUED: &str = "The run is queued: the server is busy with other runs.";
/// Shown for an interrupted run.
const INTERRUPTED: &str =
    "The run was interrupted. It can show that an invariant broke, but not that one holds.";
/// Highlights the evidence.
pub(crate) const SHOW_ME: &str = "Show me";

/// The verdict's panel. It is in the page from the start, so that screen readers announce the verdict.
#[component]
pub fn VerdictPanel(
    /// The run.
    replay: Replay,
    /// The catalog, for titles.
    catalog: CatalogHandle,
) -> impl IntoView {
    let waiting = move || match replay.state.get() {
        None => "The verdict is computed from the journal when a run ends.",
        Some(RunState::Queued) => QUEUED,
        Some(RunState::Running | RunState::Finished) => {
            "The run is in progress. The verdict appears when it ends."
        }
        Some(RunState::Interrupted) => INTERRUPTED,
    };
    let body = piece(move || match replay.verdict.get() {
        None => view! { <p class="quiet">{waiting()}</p> }.into_any(),
        Some(verdict) => {
            let head = story::headline(&verdict, &catalog.read_value());
            let kind = head_class(&verdict);
            let judgements = verdict.judgements.into_iter();
            let judgements = judgements.map(|judgement| view! { <JudgementItem judgement replay catalog /> });
            view! {
                <p class=kind>{head}</p>
                <ul class="judgements" aria-live="off">{judgements.each()}</ul>
            }
            .into_any()
        }
    });
    view! {
        <section class="verdict panel" aria-labelledby="verdict-title">
            <h2 id="verdict-title">"Verdict"</h2>
            <div aria-live="polite" data-testid=testids::VERDICT>
                {body}
            </div>
        </section>
    }
}

fn head_class(verdict: &Verdict) -> &'static str {
    match (verdict.holds(), verdict.is_broken()) {
        (true, _) => "verdict-head is-good",
        (_, true) => "verdict-head is-bad",
        _ => "verdict-head",
    }
}

#[component]
fn JudgementItem(judgement: Judgement, replay: Replay, catalog: CatalogHandle) -> impl IntoView {
    let (title, rule) = catalog.with_value(|catalog| {
        let card = catalog.invariant(&judgement.invariant);
        card.map_or_else(
            || (judgement.invariant.clone(), String::new()),
            |card| (card.title.clone(), card.rule.clone()),
        )
    });
    let word = ruling(judgement.ruling);
    let icon = match judgement.ruling {
        Ruling::Holds => Icon::Tick,
        Ruling::Broken => Icon::Cross,
        Ruling::Undecided => Icon::Question,
    };
    let times = (judgement.count > 1).then(|| times_text(judgement.count));
    let evidence = (!judgement.evidence.is_empty())
        .then(|| view! { <EvidenceList judgement=judgement.clone() replay /> });
    view! {
        <li class="judgement" data-testid=format!("judgement-{}", judgement.invariant) data-ruling=word>
            <div class="judgement-head">
                <Sign icon=icon />
                <h3>{title.clone()}</h3>
                <span class="ruling">{word}{times}</span>
            </div>
            <p class="rule">{rule}</p>
            <dl class="expected-found">
                <div>
                    <dt>"Expected"</dt>
                    <dd>{judgement.expected}</dd>
                </div>
                <div>
                    <dt>"Found"</dt>
                    <dd>{judgement.found}</dd>
                </div>
            </dl>
            {evidence}
        </li>
    }
}

/// The evidence as buttons that select its entries, and a button that highlights them in order.
#[component]
fn EvidenceList(judgement: Judgement, replay: Replay) -> impl IntoView {
    let items = judgement.evidence.clone().into_iter();
    let items = items.map(|evidence| view! { <EvidenceItem evidence replay /> }).each();
    let is_broken = judgement.ruling == Ruling::Broken;
    let name = judgement.invariant.clone();
    let show = is_broken.then(|| {
        view! {
            <button
                type="button"
                class="button"
                data-testid=format!("show-me-{name}")
                on:click=press(move || {
                    replay.show_me(judgement.evidence.clone());
                    crate::platform::browser::scroll_to_outcome();
                })
            >
                {SHOW_ME}
            </button>
        }
    });
    view! {
        {show}
        <ol class="evidence" data-testid=testids::EVIDENCE>
            {items}
        </ol>
    }
}

#[component]
fn EvidenceItem(evidence: Evidence, replay: Replay) -> impl IntoView {
    let Evidence { seq, sentence } = evidence;
    let is_lit =
        flag(move || replay.lit.with(|lit| lit.contains(&seq)) || replay.selected.get() == Some(seq));
    view! {
        <li class:is-lit=is_lit>
            <button
                type="button"
                class="link-button"
                data-testid=format!("evidence-{seq}")
                on:click=press(move || replay.select(seq))
            >
                <span class="seq">{seq}</span>
                {sentence}
            </button>
            {piece(move || {
                let picked = replay.selected.get().filter(|picked| *picked == seq)?;
                let sql = replay.entry(picked)?.sql;
                Some(sql.into_iter().map(|sql| view! { <code>{sql.text.to_string()}</code> }).each())
            })}
        </li>
    }
}

/// The number of violations; follows the ruling.
pub(crate) fn times_text(count: u64) -> String {
    format!(", {count} times")
}
