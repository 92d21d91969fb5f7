//! Runs the query that finds one kind of damage, and the statements that repair it, on the dashboard's shop.

use leptos::prelude::*;
use leptos::task::spawn_local;
use model::journal::event::Value;
use model::shop::{Action, AnomalyKind, Check};

use crate::client::shops;
use crate::client::transport::Failure;
use crate::dashboard::damage::{self, copy_button, note, outcome};
use crate::dashboard::state::{Results, ShopConnection};
use crate::dashboard::text::many;
use crate::platform::browser::sleep;
use crate::platform::reactive::{flag, piece};
use crate::ui::widgets::Button;

const RUNNING: &str = "Running\u{2026}";
/// A repair takes at least this long on the page, so that a double click starts one.
const DOUBLE_CLICK_MS: u32 = 500;

/// The state of the call behind a button.
#[derive(Clone)]
pub(super) enum Call<T> {
    Unsent,
    Running,
    Answered(T),
    Failed(String),
}

/// Sends a call, unless one is running. Its answer is dropped if the panel has closed meanwhile.
pub(super) fn send<T: Send + Sync + 'static>(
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
        Err(reason) => {
            return damage::no_repair(reason, (kind == AnomalyKind::Oversold).then(|| restock(connection)));
        }
    };
    let state = RwSignal::new(Call::<u64>::Unsent);
    let result = Memo::new(move |_| {
        let Call::Answered(action) = state.get() else { return None };
        results.recent.with(|results| results.iter().rfind(|result| result.action == action).cloned())
    });
    let is_pending = move || {
        state.with(|it| matches!(it, Call::Answered(_)))
            && result.with(|it| it.as_ref().is_none_or(|it| it.repair.is_none() && it.error.is_none()))
    };
    let run = Button::new("repair-run", "Repair this shop")
        .enabled(flag(move || is_due && connection.can_control() && !is_pending()));
    let run = run.on_press(move || {
        let id = connection.id.get_untracked().unwrap_or_default();
        send(state, async move {
            let action = shops::repair(&id, kind).await;
            sleep(DOUBLE_CLICK_MS).await;
            action
        });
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

/// Renders the button that adds the units which oversold products lack.
fn restock(connection: ShopConnection) -> AnyView {
    let state = RwSignal::new(Call::<u64>::Unsent);
    let run = Button::new("why-restock", "Restock the missing units")
        .enabled(connection.control_flag())
        .on_press(move || {
            let id = connection.id.get_untracked().unwrap_or_default();
            send(state, async move {
                let mut added = 0;
                for row in shops::check(&id, AnomalyKind::Oversold).await?.rows {
                    let (Some(Value::Text(product)), Some(Value::Integer(expected))) =
                        (row.get("product"), row.get("expected"))
                    else {
                        continue;
                    };
                    let amount = expected.unsigned_abs();
                    shops::act(
                        &id,
                        &Action::Restock { amount: Some(amount), product: Some(product.to_string()) },
                    )
                    .await?;
                    added += amount;
                }
                sleep(DOUBLE_CLICK_MS).await;
                Ok(added)
            });
        });
    let answer = piece(move || match state.get() {
        Call::Unsent => ().into_any(),
        Call::Running => note("quiet", RUNNING),
        Call::Failed(error) => note("fault", &error),
        Call::Answered(units) => note(
            "after-good",
            &format!("Added {}. No order lacks its unit now.", many(units, "unit", "units")),
        ),
    });
    view! { <div class="after-run live-only">{run}<div class="after-answer" aria-live="polite">{answer}</div></div> }.into_any()
}
