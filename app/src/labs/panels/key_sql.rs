//! Shows the few statements that decided a run.

use leptos::prelude::*;
use model::journal::event::{Entry, Event};
use model::journal::verdict::Ruling;

use crate::labs::state::explanation::cited_in_headline;
use crate::labs::state::replay::Replay;
use crate::pictures::sentence;
use crate::pictures::sql::{Weight, essential};
use crate::platform::reactive::{Each, piece};
use crate::testids;
use crate::ui::highlight;

/// The heading of the statements that decided a run.
const KEY: &str = "The SQL that mattered";
/// The tooltip of the heading.
const WITHOUT_BOOKKEEPING: &str =
    "Without the columns and statements that only the checks use. Select a step to see all of its SQL.";

/// The panel lists at most this many steps.
const ROWS_MAX: usize = 4;
/// Earlier steps are left out once the list has this many words.
const WORDS_MAX: usize = 48;

/// One step, and the actors that took it.
#[derive(Debug, Clone, PartialEq)]
struct Row {
    actors: Vec<String>,
    step: RowContent,
}

/// The content of a row.
#[derive(Debug, Clone, PartialEq)]
enum RowContent {
    /// Whole statements, each as its fragments.
    Sql(Vec<Vec<(Weight, String)>>),
    /// A fault between two statements, in words.
    Fault(String),
}

impl RowContent {
    fn is_sql(&self) -> bool {
        matches!(self, Self::Sql(_))
    }

    fn words(&self) -> usize {
        match self {
            Self::Sql(statements) => {
                statements.iter().flatten().map(|(_, piece)| piece.split_whitespace().count()).sum()
            }
            Self::Fault(text) => text.split_whitespace().count(),
        }
    }

    fn show(self) -> AnyView {
        let piece = |(weight, piece): (Weight, String)| match weight {
            Weight::Plain => highlight::view(&piece),
            _ => view! { <span class=weight.class()>{piece}</span> }.into_any(),
        };
        let statement = |pieces: Vec<_>| view! { <code>{pieces.into_iter().map(piece).each()}</code> };
        match self {
            Self::Sql(statements) => statements.into_iter().map(statement).each().into_any(),
            Self::Fault(text) => view! { <span class="key-fault">{text}</span> }.into_any(),
        }
    }
}

/// The key statements of a finished run. They make way for the caption while the user looks at a single step.
#[component]
pub fn KeySql(replay: Replay) -> impl IntoView {
    let listed = Memo::new(move |_| {
        if !replay.is_at_rest() {
            return Vec::new();
        }
        let entries = decisive(replay).into_iter().filter_map(|seq| replay.entry_as_soon_as_here(seq));
        rows(entries.collect::<Vec<_>>().iter())
    });
    let row = |Row { actors, step }: Row| view! { <li><b>{actors.join(", ")}</b> " " {step.show()}</li> };
    piece(move || {
        let rows = listed.get();
        (!rows.is_empty()).then(|| {
            view! {
                <section class="key-sql" aria-labelledby="key-sql-title" data-testid=testids::KEY_SQL>
                    <h3 id="key-sql-title" title=WITHOUT_BOOKKEEPING>{KEY}</h3>
                    <ol>{rows.into_iter().map(row).each()}</ol>
                </section>
            }
        })
    })
}

/// The entries that the explanation's first sentence cites, and the evidence of the first violation (tracked).
fn decisive(replay: Replay) -> Vec<u64> {
    let mut seqs = cited_in_headline(replay);
    replay.verdict.with(|verdict| {
        let mut judgements = verdict.iter().flat_map(|verdict| &verdict.judgements);
        let broken = judgements.find(|judgement| judgement.ruling == Ruling::Broken);
        seqs.extend(broken.iter().flat_map(|judgement| &judgement.evidence).map(|evidence| evidence.seq));
    });
    seqs.extend(replay.happens_now());
    seqs.sort_unstable();
    seqs.dedup();
    seqs
}

/// The last of these steps that fit, or none if they have no SQL. Consecutive steps with the same SQL share a row.
fn rows<'a>(entries: impl DoubleEndedIterator<Item = &'a Entry>) -> Vec<Row> {
    let (mut rows, mut length) = (Vec::<Row>::new(), 0);
    let has_sql = |rows: &[Row]| rows.iter().any(|row| row.step.is_sql());
    for entry in entries.rev() {
        let (Some(actor), Some(step)) = (entry.actor.as_deref(), step(entry)) else { continue };
        if let Some(row) = rows.last_mut().filter(|row| row.step == step) {
            if row.actors.len() < ROWS_MAX && row.actors.iter().all(|known| known != actor) {
                row.actors.insert(0, actor.to_owned());
            }
            continue;
        }
        length += 1 + step.words();
        if rows.len() == ROWS_MAX || length > WORDS_MAX && has_sql(&rows) {
            break;
        }
        rows.push(Row { actors: vec![actor.to_owned()], step });
    }
    if !has_sql(&rows) {
        rows.clear();
    }
    rows.reverse();
    rows
}

/// An entry's SQL, or its fault.
fn step(entry: &Entry) -> Option<RowContent> {
    if entry.sql.is_empty() {
        return fault(entry).map(RowContent::Fault);
    }
    Some(essential(&entry.sql)).filter(|statements| !statements.is_empty()).map(RowContent::Sql)
}

/// Describes a fault in a few words, without its actor. Returns `None` for any other entry.
fn fault(entry: &Entry) -> Option<String> {
    Some(match &entry.event {
        Event::Crashed => {
            let step = entry.step.as_deref().and_then(|step| step.split('#').next()).unwrap_or_default();
            format!("crashes before {step}")
        }
        Event::AckLost { .. } => "its ack is lost".into(),
        Event::ConfirmLost { .. } => "the publisher confirm is lost".into(),
        Event::SendFailed { .. } => "the send fails".into(),
        Event::Skipped { .. } => "fails, and reads on".into(),
        Event::CommittedPast { .. } => sentence::deed(entry).trim_end_matches('.').to_owned(),
        Event::NoAnswer(call) if call.answered => "its response is lost".into(),
        Event::NoAnswer(_) => "gets no response".into(),
        _ => return None,
    })
}
