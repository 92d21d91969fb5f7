//! Shows when optimistic locking is faster than a lock, from the measurement that all learners of a server share.

use leptos::prelude::*;
use leptos::task::spawn_local;
use model::shop::comparison::{Comparison, QUESTIONS};

use super::cost_bars::cost_bars;
use super::plan::COMPARISON;
use crate::client::transport::{Failure, Method, call};
use crate::dashboard::compare;
use crate::platform::browser::sleep;
use crate::platform::reactive::{effect, flag, text};
use crate::ui::widgets::Button;

/// The lesson that has the comparison.
pub const LESSON: &str = "versions";
const POLL_EVERY_MS: u32 = 1_000;
/// The page gives up after this many polls. The server gives up sooner.
const POLLS_MAX: u32 = 420;

/// Renders the bars, which grow while the server measures.
pub fn show() -> AnyView {
    let comparison = RwSignal::new(Comparison::default());
    let load = move |method| {
        comparison.set(Comparison::default());
        spawn_local(async move {
            if let Err(failure) = follow(method, comparison).await {
                comparison.update(|comparison| comparison.finish(Some(failure.detail)));
            }
        });
    };
    effect(move || load(Method::Get));
    let again = Button::new("compare-again", "Measure again")
        .class("button live-only")
        .enabled(flag(move || comparison.with(|comparison| comparison.finished)))
        .on_press(move || load(Method::Post));
    let method = text(move || {
        comparison.with(|it| {
            let (load, check_ms) = (it.plan.asks().load.describe(), it.plan.traffic.payment_check_ms);
            format!("{load} Each payment check takes {check_ms} ms. {}", compare::method(&it.store))
        })
    });
    view! {
        <section class="lesson-comparison panel" aria-labelledby="comparison-title">
            <h2 id="comparison-title">{QUESTIONS[0].title}</h2>
            {cost_bars(comparison.into())}
            <div class="dash-method"><p class="quiet">{method}</p>{again}</div>
        </section>
    }
    .into_any()
}

/// Asks for the comparison with this method, and then polls until it has finished.
async fn follow(mut method: Method, comparison: RwSignal<Comparison>) -> Result<(), Failure> {
    for _ in 0..POLLS_MAX {
        comparison.set(call(method, COMPARISON, None).await?.parse()?);
        if comparison.with_untracked(|comparison| comparison.finished) {
            return Ok(());
        }
        method = Method::Get;
        sleep(POLL_EVERY_MS).await;
    }
    Err(Failure::new("The comparison did not end in time.".to_owned()))
}
