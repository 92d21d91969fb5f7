//! Renders what follows a solved case: the deciding rows, the query that finds them, the repair, and the scene.

use leptos::prelude::*;
use model::shop::incidents::Solution;
use model::shop::scenes::SceneSpec;
use model::shop::{AnomalyKind, COMPENSATIONS, DEAD_LETTERS};
use model::spec::names::{SHIPMENTS, VIEW};

use super::rows;
use super::state::Investigation;
use crate::dashboard::damage;
use crate::dashboard::scene_link::scene_address;
use crate::dashboard::text::repairs::{FIND, REPAIR};
use crate::learn::incidents;
use crate::learn::path;
use crate::pictures::step_view::with_code;
use crate::platform::reactive::piece;

const QUEUE_NOTE: &str = "Before the redrive, the queue had these events, including the one that tested your fix. A real queue belongs to the broker, so read it with the broker's tools.";
const REDRIVEN: &str = "The redrive was also the repair";
const REDRIVEN_NOTE: &str = "A redriven event can arrive after newer events of its order. This one was the last; otherwise you need a version check.";

/// The tables that a check may read, and that the learner's copy lacks.
const NOT_COPIED: [&str; 2] = [COMPENSATIONS, "pruned_orders"];

/// Renders the solution, once the learner has found it.
pub fn show(page: Investigation) -> AnyView {
    piece(move || {
        page.is_revealed.track();
        page.solution.get().map(|solution| untrack(|| panels(page, solution)))
    })
    .into_any()
}

fn panels(page: Investigation, solution: Solution) -> AnyView {
    let (case, another) = (page.case(), page.another_case());
    let deciding = rows::excerpt(&solution.damaged, page.incident.tables);
    let (find, repair) = match case.anomaly {
        Some(kind) => of_anomaly(kind, solution, page.has_server),
        None => of_dead_letter(&solution),
    };
    let aftermath = page.is_revealed.get().then(|| {
        view! {
            <section class="panel"><h2>{FIND}</h2>{find}</section>
            <section class="panel"><h2>{REPAIR}</h2>{repair}</section>
        }
    });
    let scene = SceneSpec::named(case.scene).map(|scene| {
        let href = scene_address(scene, Vec::from_iter(path::Track::pair()));
        view! { <a href=href data-testid="incident-scene">{scene_text(scene.title)}</a> }
    });
    view! {
        <div class="incident-columns" data-testid="incident-solution">
            <section class="panel">
                <h2>"The deciding rows"</h2>
                <p>{with_code(case.reason)}</p>
                {deciding}
                <p class="incident-links">{scene}<a href=another>"The same complaint, with another cause"</a></p>
            </section>
            {aftermath}
        </div>
    }
    .into_any()
}

/// The check and the repair of an anomaly, with the rows that they gave.
fn of_anomaly(kind: AnomalyKind, solution: Solution, has_editor: bool) -> (AnyView, AnyView) {
    let found = solution.check.as_ref().map(damage::check_rows);
    let find = damage::check_panel(kind, view! { <div data-testid="check-rows">{found}</div> }.into_any());
    let missing = NOT_COPIED.into_iter().find(|table| has_editor && kind.check().sql.contains(*table));
    let warning = missing.map(|table| {
        let sentence = with_code(&not_in_editor(table));
        view! { <p class="incident-hint">{sentence}</p> }
    });
    let find = view! { {warning}{find} }.into_any();
    if let Err(reason) = kind.remedy() {
        return (find, damage::no_repair(reason, None));
    }
    let ran = solution.repair.as_ref().and_then(|result| result.repair.as_ref());
    let sql = damage::transaction(&ran.map(|repair| repair.statements.join(";\n")).unwrap_or_default());
    let repeated = ran.and_then(|repair| repetition(kind, repair.changed));
    let statements = Memo::new(move |_| sql.clone());
    let (copy, changes) = (damage::copy_button(statements), solution.repair.and_then(damage::outcome));
    let run = view! { <div class="after-run">{copy}<div class="after-answer" data-testid="repair-rows">{changes}</div></div>{repeated} };
    (find, damage::repair_panel(kind, statements, run.into_any()))
}

/// The note for a repair that took one transaction for each row, of which the page shows the first.
fn repetition(kind: AnomalyKind, changed: u64) -> Option<AnyView> {
    let row = match kind {
        AnomalyKind::LostUpdates => "product",
        AnomalyKind::StrandedUnits => "order",
        _ => return None,
    };
    (changed > 1).then(|| damage::note("quiet", &once_for_each(row, changed)))
}

/// The queue in place of a check, and the redrive's effect in place of a repair.
fn of_dead_letter(solution: &Solution) -> (AnyView, AnyView) {
    let queue = rows::table(DEAD_LETTERS, &solution.queue, incidents::NO_ROWS);
    let repaired = rows::excerpt(&solution.repaired, &[VIEW, SHIPMENTS]);
    let find = view! {
        <p><b>"Which events wait in the dead-letter queue?"</b></p>
        <div class="incident-excerpt" data-testid="incident-queue">{queue}</div>
        <p class="quiet">{QUEUE_NOTE}" "<b>"Alert on any dead letter."</b></p>
    };
    let repair = view! { <p><b>{REDRIVEN}</b></p>{repaired}<p class="quiet">{REDRIVEN_NOTE}</p> };
    (find.into_any(), repair.into_any())
}

fn not_in_editor(table: &str) -> String {
    format!("This check does not run in your editor: only the shop's own database has `{table}`.")
}

fn once_for_each(row: &str, count: u64) -> String {
    format!("The SQL below repairs one {row}. It ran once for each of the {count} {row}s.")
}

fn scene_text(title: &str) -> String {
    format!("Watch the scene: {title}")
}
