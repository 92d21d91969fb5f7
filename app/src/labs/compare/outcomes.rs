//! Shows the verdicts and metrics of the compared runs as tables and highlights the differences.

use leptos::prelude::*;
use model::checks::outbox_drained::NO_ROW;
use model::journal::metrics::Metrics;
use model::journal::verdict::{Judgement, Ruling, Verdict};

use super::state::{ComparedRun, Comparison};
use crate::labs::panels::explanation;
use crate::labs::panels::metrics::labels::{
    CALLS, DELIVERIES, DONE, GAVE_UP, OUTBOX_WAIT, PARTITION_PEAK, REDELIVERIES, REFUSALS, REPLAYED, SAMPLED,
    SOLD_OUT, messages,
};
use crate::labs::state::CatalogHandle;
use crate::learn::challenges::links::invariant_title;
use crate::platform::reactive::Each;
use crate::testids;
use crate::ui::icon::{Icon, Sign};
use crate::ui::labels::{CONFLICTS, CRASHES, FIRST_TO_LAST, LOCK_WAITS, RETRIES, WASTED, ruling};
use crate::ui::units::duration;

/// The note below the metrics.
const METRICS_TEXT: &str = "Scheduled runs use virtual time, which compares the strategies but does not \
    measure the database. The interleaving is the same only while the steps are the same: waits and retries add \
    steps.";

/// Renders the tables of verdicts and metrics (tracked).
pub(super) fn outcomes(board: Comparison) -> AnyView {
    let catalog = board.form.catalog;
    let runs = board.contenders.get();
    let mut judged: Vec<(String, Verdict)> = Vec::new();
    let mut titles = Vec::new();
    let mut metric_titles = Vec::new();
    for run in &runs {
        let Some(verdict) = run.replay.verdict.get() else { continue };
        let title = run.title(catalog);
        // Label broken runs, so that their throughput does not look like a merit.
        metric_titles.push(if verdict.is_broken() { format!("{title} (broke)") } else { title.clone() });
        titles.push(title);
        judged.push((run.strategy.clone(), verdict));
    }
    if judged.is_empty() {
        return view! { <p class="quiet">"The results appear when a run ends."</p> }.into_any();
    }
    let is_live = runs.iter().any(|run| run.replay.is_live());
    view! {
        <div class="outcomes">
            <div class="outcome-tables" data-testid=testids::OUTCOMES>
                {table("Verdict", &titles, rulings(&judged, board, catalog))}
                {table("Metrics", &metric_titles, metric_rows(&judged))}
            </div>
            <p class="quiet">{if is_live { SAMPLED } else { METRICS_TEXT }}</p>
        </div>
    }
    .into_any()
}

/// The number of metrics.
const METRICS: usize = 17;

/// Returns each metric's name, its value, and whether it applies. A metric that applies to no run is left out.
fn metrics(metrics: &Metrics) -> [(&'static str, String, bool); METRICS] {
    let counted = |name, count: u64| (name, count.to_string(), count > 0);
    // Customers retry, so it is no loss if some of their requests are not carried out.
    let done = if metrics.calls > 0 {
        metrics.done.to_string()
    } else {
        done_text(metrics.done, metrics.operations)
    };
    [
        (DONE, done, metrics.done > 0),
        counted(REPLAYED, metrics.replayed),
        counted(SOLD_OUT, metrics.sold_out),
        counted(GAVE_UP, metrics.gave_up),
        counted(DELIVERIES, metrics.deliveries),
        counted(REDELIVERIES, metrics.redeliveries),
        (PARTITION_PEAK, messages(metrics.partition_peak), metrics.partition_peak > 0),
        (OUTBOX_WAIT, outbox_wait(metrics), metrics.outbox_wait_us > 0),
        counted(CALLS, metrics.calls),
        counted(CRASHES, metrics.crashes),
        counted(CONFLICTS, metrics.conflicts),
        counted(REFUSALS, metrics.refusals),
        counted(RETRIES, metrics.retries),
        counted(WASTED, metrics.wasted),
        counted(LOCK_WAITS, metrics.waits),
        // Queueing for a single writer is not a lock wait, so it shows only in the latency.
        ("p95 latency", answered_within(metrics), metrics.operations > 0 && metrics.p95_us > 0),
        (FIRST_TO_LAST, duration(metrics.elapsed_us), true),
    ]
}

/// A row of a table.
struct Line {
    /// The row's heading.
    head: String,
    /// Whether all strategies have the same value.
    is_alike: bool,
    /// A cell for each strategy.
    cells: Vec<AnyView>,
}

fn are_alike(values: &[&str]) -> bool {
    values.windows(2).all(|pair| pair[0] == pair[1])
}

/// A row for each invariant.
fn rulings(judged: &[(String, Verdict)], board: Comparison, catalog: CatalogHandle) -> Vec<Line> {
    let line = |name: &str| {
        let was_luck = |strategy: &str| {
            let is_it =
                |run: &&ComparedRun| run.strategy == strategy && explanation::was_luck(run.replay, name);
            board.contenders.with(|runs| runs.iter().find(is_it).map(|run| luck(run, name)))
        };
        let ruled = judged.iter().map(|(strategy, verdict)| ruled(verdict.on(name), was_luck(strategy)));
        let ruled: Vec<(Icon, &str)> = ruled.collect();
        let cells = judged.iter().zip(&ruled).map(|((strategy, _), &(icon, word))| {
            view! {
                <td data-testid=format!("outcome-{strategy}-{name}") data-ruling=word>
                    <span><Sign icon />{word}</span>
                </td>
            }
        });
        let values: Vec<&str> = ruled.iter().map(|(_, word)| *word).collect();
        Line { head: invariant_title(name, catalog), is_alike: are_alike(&values), cells: cells.each() }
    };
    let judgements = judged.first().map_or(&[][..], |(_, verdict)| &verdict.judgements);
    judgements.iter().map(|judgement| line(&judgement.invariant)).collect()
}

/// The label for an invariant that held but has a counterexample. The explanation says whether it held by chance.
fn luck(run: &ComparedRun, invariant: &str) -> &'static str {
    if explanation::takes_more(run.replay, invariant) {
        "held; the fault that breaks it was absent"
    } else {
        "held this time"
    }
}

/// Returns a ruling's icon and label. A tick would make a strategy without an outbox look as if it had drained one.
fn ruled(judgement: Option<&Judgement>, luck: Option<&'static str>) -> (Icon, &'static str) {
    let Some(judgement) = judgement else { return (Icon::Dash, "not checked") };
    match judgement.ruling {
        Ruling::Holds if judgement.found == NO_ROW => (Icon::Dash, "no rows"),
        Ruling::Holds => luck.map_or((Icon::Tick, ruling(judgement.ruling)), |words| (Icon::Question, words)),
        Ruling::Broken => (Icon::Cross, ruling(judgement.ruling)),
        Ruling::Undecided => (Icon::Question, ruling(judgement.ruling)),
    }
}

/// Returns a row for each metric that applies to any run.
fn metric_rows(judged: &[(String, Verdict)]) -> Vec<Line> {
    let all: Vec<_> = judged.iter().map(|(_, verdict)| metrics(&verdict.metrics)).collect();
    let line = |at: usize| {
        let (head, ..) = all.iter().map(|metrics| &metrics[at]).find(|(.., applies)| *applies)?;
        let values: Vec<&str> = all.iter().map(|metrics| metrics[at].1.as_str()).collect();
        let cells = values.iter().map(|figure| view! { <td class="figure">{(*figure).to_owned()}</td> });
        Some(Line { head: (*head).to_owned(), is_alike: are_alike(&values), cells: cells.each() })
    };
    (0..METRICS).filter_map(line).collect()
}

fn table(name: &'static str, titles: &[String], lines: Vec<Line>) -> AnyView {
    let heads = titles.iter().map(|title| view! { <th scope="col">{title.clone()}</th> });
    let rows = lines.into_iter().map(|Line { head, is_alike, cells }| {
        view! {
            <tr class:differs=!is_alike>
                <th scope="row">{head}</th>
                {cells}
            </tr>
        }
    });
    view! {
        <div class="table-scroll" tabindex="0" role="group" aria-label=name>
            <table>
                <thead>
                    <tr>
                        <th scope="col">{name}</th>
                        {heads.each()}
                    </tr>
                </thead>
                <tbody>{rows.each()}</tbody>
            </table>
        </div>
    }
    .into_any()
}

/// Completed operations out of all.
fn done_text(done: u64, all: u64) -> String {
    format!("{done} of {all}")
}

/// The p95 latency, or a dash if no operation returned.
fn answered_within(metrics: &Metrics) -> String {
    let is_answered = metrics.operations_per_second > 0.0 || metrics.p99_us > 0;
    if is_answered { duration(metrics.p95_us) } else { "\u{2013}".to_owned() }
}

/// The longest wait of an outbox row, or a dash if the outbox was never used.
fn outbox_wait(metrics: &Metrics) -> String {
    if metrics.outbox_peak == 0 { "\u{2013}".to_owned() } else { duration(metrics.outbox_wait_us) }
}
