//! Shows the query that finds one kind of damage and the statements that repair it, and runs both on the shop.
//!
//! The style is in `style/pages/scene-code.css`.

use lab::shop::{ActionResult, AnomalyKind, Check, TableRow};
use leptos::prelude::*;
use leptos::task::spawn_local;

use crate::client::systems;
use crate::client::transport::Failure;
use crate::pages::dashboard::dialogs::rows;
use crate::pages::dashboard::state::{Results, ShopConnection};
use crate::parts::widgets::Button;
use crate::platform::clipboard;
use crate::platform::reactive::{Each, effect, flag, piece, text};
use crate::words::dashboard::{COPIED, COPY, COPY_BY_HAND, afterwards as words};

/// The most rows of a check that are shown.
const ROWS_SHOWN: usize = 5;

/// The state of the call behind a button.
#[derive(Clone)]
enum Call<T> {
    Unsent,
    Running,
    Answered(T),
    Failed(String),
}

/// Sends a call, unless one is running. Its answer is dropped if the panel has closed meanwhile.
fn send<T: Send + Sync + 'static>(
    state: RwSignal<Call<T>>,
    call: impl Future<Output = Result<T, Failure>> + 'static,
) {
    if state.with_untracked(|state| matches!(state, Call::Running)) {
        return;
    }
    state.set(Call::Running);
    spawn_local(async move {
        let answer = call.await.map_or_else(|failure| Call::Failed(failure.detail), Call::Answered);
        state.try_set(answer);
    });
}

/// Renders the check for one kind of damage.
pub fn find(connection: ShopConnection, kind: AnomalyKind) -> AnyView {
    let state = RwSignal::new(Call::<Check>::Unsent);
    let run = Button::new("check-run", words::RUN).enabled(flag(move || connection.is_running())).on_press(
        move || {
            let id = connection.id.get_untracked().unwrap_or_default();
            send(state, async move { systems::check(&id, kind).await });
        },
    );
    let answer = piece(move || match state.get() {
        Call::Unsent => ().into_any(),
        Call::Running => note("quiet", words::RUNNING),
        Call::Failed(error) => note("fault", &error),
        Call::Answered(check) if check.rows.is_empty() => note("after-good", words::NO_ROWS),
        Call::Answered(Check { columns, rows, truncated, .. }) => {
            let shown = &rows[..rows.len().min(ROWS_SHOWN)];
            table(words::row_count(rows.len(), shown.len(), truncated), &columns, shown, |_| true)
        }
    });
    let [also, alert] = words::caveats(kind);
    view! {
        <div class="after-panel" data-testid="check" data-kind=kind.name()>
            <p><b>{words::question(kind)}</b></p>
            <pre data-testid="check-sql">{kind.check().sql}</pre>
            <div class="after-run live-only">{run}<div class="after-answer" aria-live="polite" data-testid="check-rows">{answer}</div></div>
            <p class="quiet">{also}" "<b>{alert}</b></p>
        </div>
    }
    .into_any()
}

/// Renders the repair of one kind of damage, or the reason why there is none. Its button works only if `is_due`.
pub fn repair(connection: ShopConnection, results: Results, kind: AnomalyKind, is_due: bool) -> AnyView {
    let templates = match kind.remedy() {
        Ok(sql) => sql.statements,
        Err(reason) => {
            return view! { <div class="after-panel" data-testid="repair"><p><b>{words::NO_REPAIR}</b></p><p>{reason}</p></div> }
                .into_any();
        }
    };
    let state = RwSignal::new(Call::<u64>::Unsent);
    let result = Memo::new(move |_| {
        let Call::Answered(action) = state.get() else { return None };
        results.recent.with(|results| results.iter().rfind(|result| result.action == action).cloned())
    });
    let run = Button::new("repair-run", words::RUN_REPAIR)
        .enabled(flag(move || is_due && connection.can_control()));
    let run = run.on_press(move || {
        let id = connection.id.get_untracked().unwrap_or_default();
        send(state, async move { systems::repair(&id, kind).await });
    });
    let answer = piece(move || match state.get() {
        Call::Unsent if is_due => ().into_any(),
        Call::Unsent => note("quiet", words::PLAY_FIRST),
        Call::Failed(error) => note("fault", &error),
        _ => result.get().and_then(outcome).unwrap_or_else(|| note("quiet", words::RUNNING)),
    });
    let statements = Memo::new(move |_| {
        let ran =
            result.get().and_then(|result| result.repair).filter(|repair| !repair.statements.is_empty());
        let body = ran.map_or_else(|| templates.join(";\n"), |repair| repair.statements.join(";\n"));
        ["begin", body.as_str(), "commit;"].join(";\n")
    });
    let [title, safety] = words::method(kind);
    view! {
        <div class="after-panel" data-testid="repair" data-kind=kind.name()>
            <p><b>{title}</b></p>
            <p class="quiet">{safety}</p>
            <div class="after-run live-only">{run}{copy_button(statements)}<div class="after-answer" aria-live="polite" data-testid="repair-rows">{answer}</div></div>
            <pre data-testid="repair-sql">{text(move || statements.get())}</pre>
        </div>
    }
    .into_any()
}

fn copy_button(sql: Memo<String>) -> AnyView {
    let label = RwSignal::new(COPY);
    effect(move || {
        sql.track();
        label.set(COPY);
    });
    Button::changing("repair-copy", text(move || label.get())).on_press(move || {
        clipboard::copy(&sql.get_untracked(), move |is_copied| {
            label.try_set(if is_copied { COPIED } else { COPY_BY_HAND });
        });
    })
}

/// The rows before and after a repair; `None` while it runs.
fn outcome(result: ActionResult) -> Option<AnyView> {
    if let Some(error) = &result.error {
        return Some(note("fault", error));
    }
    let (changes, repair) = (words::changes(&result)?, result.repair?);
    let (before, after) = (&repair.before, &repair.after);
    let remaining = after
        .rows
        .iter()
        .any(|row| before.rows.contains(row))
        .then(|| note("after-warning", words::REMAINING));
    let tables = (!before.rows.is_empty()).then(|| {
        let old = table(words::BEFORE.to_owned(), &before.columns, &before.rows, |_| true);
        let new =
            table(words::AFTER.to_owned(), &after.columns, &after.rows, |row| before.rows.contains(row));
        view! { <div class="after-pair">{old}{new}</div> }
    });
    let skipped = (repair.skipped > 0).then(|| note("quiet", &words::skipped(repair.skipped)));
    let warning =
        (repair.will_return && repair.changed > 0).then(|| note("after-warning", words::WILL_RETURN));
    Some(view! { {note("after-good", &changes)}{tables}{remaining}{skipped}{warning} }.into_any())
}

fn note(class: &'static str, sentence: &str) -> AnyView {
    let sentence = sentence.to_owned();
    view! { <p class=class>{sentence}</p> }.into_any()
}

fn table(
    caption: String,
    columns: &[String],
    shown: &[TableRow],
    is_wrong: impl Fn(&TableRow) -> bool,
) -> AnyView {
    let row = |row: &TableRow| {
        let cells = columns.iter().map(|column| view! { <td>{rows::cell(row.get(column))}</td> }).each();
        let is_wrong = is_wrong(row);
        view! { <tr class:is-wrong=is_wrong>{cells}</tr> }
    };
    let heads = columns.iter().map(|column| view! { <th scope="col">{column.clone()}</th> }).each();
    let body = shown.iter().map(row).each();
    view! { <table><caption>{caption}</caption><thead><tr>{heads}</tr></thead><tbody>{body}</tbody></table> }
        .into_any()
}
