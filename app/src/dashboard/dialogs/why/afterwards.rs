//! Runs the query that finds one kind of damage, and the statements that repair it, on the dashboard's shop.

use leptos::prelude::*;
use leptos::task::spawn_local;
use model::shop::{AnomalyKind, Check};

use crate::client::shops;
use crate::client::transport::Failure;
use crate::dashboard::damage::{self, copy_button, note, outcome};
use crate::dashboard::state::{Results, ShopConnection};
use crate::platform::reactive::{flag, piece};
use crate::ui::widgets::Button;

const RUNNING: &str = "Running\u{2026}";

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
    let run = Button::new("check-run", "Run on this shop")
        .enabled(flag(move || connection.is_running()))
        .on_press(move || {
            let id = connection.id.get_untracked().unwrap_or_default();
            send(state, async move { shops::check(&id, kind).await });
        });
    let answer = piece(move || match state.get() {
        Call::Unsent => ().into_any(),
        Call::Running => note("quiet", RUNNING),
        Call::Failed(error) => note("fault", &error),
        Call::Answered(check) => damage::check_rows(&check),
    });
    let run = view! { <div class="after-run live-only">{run}<div class="after-answer" aria-live="polite" data-testid="check-rows">{answer}</div></div> };
    damage::check_panel(kind, run.into_any())
}

/// Renders the repair of one kind of damage, or the reason why there is none. Its button works only if `is_due`.
pub fn repair(connection: ShopConnection, results: Results, kind: AnomalyKind, is_due: bool) -> AnyView {
    let templates = match kind.remedy() {
        Ok(sql) => sql.statements,
        Err(reason) => return damage::no_repair(reason),
    };
    let state = RwSignal::new(Call::<u64>::Unsent);
    let result = Memo::new(move |_| {
        let Call::Answered(action) = state.get() else { return None };
        results.recent.with(|results| results.iter().rfind(|result| result.action == action).cloned())
    });
    let run = Button::new("repair-run", "Repair this shop")
        .enabled(flag(move || is_due && connection.can_control()));
    let run = run.on_press(move || {
        let id = connection.id.get_untracked().unwrap_or_default();
        send(state, async move { shops::repair(&id, kind).await });
    });
    let answer = piece(move || match state.get() {
        Call::Unsent if is_due => ().into_any(),
        Call::Unsent => note("quiet", "Play the scene first."),
        Call::Failed(error) => note("fault", &error),
        _ => result.get().and_then(outcome).unwrap_or_else(|| note("quiet", RUNNING)),
    });
    let statements = Memo::new(move |_| {
        let ran =
            result.get().and_then(|result| result.repair).filter(|repair| !repair.statements.is_empty());
        let body = ran.map_or_else(|| templates.join(";\n"), |repair| repair.statements.join(";\n"));
        damage::transaction(&body)
    });
    let run = view! { <div class="after-run live-only">{run}{copy_button(statements)}<div class="after-answer" aria-live="polite" data-testid="repair-rows">{answer}</div></div> };
    damage::repair_panel(kind, statements, run.into_any())
}
