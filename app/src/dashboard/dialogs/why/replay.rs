//! Switches an anomaly's fix on, lets the same kind of fault strike a new order, and shows that order's timeline.

use leptos::prelude::*;
use model::shop::{Action, ActionResult, AnomalyKind, Evidence, Excerpt, Link, Patch, Protection};

use super::afterwards::{Call, send};
use super::evidence;
use crate::client::shops;
use crate::client::transport::Failure;
use crate::dashboard::damage::note;
use crate::dashboard::stage::triggers;
use crate::dashboard::state::{LiveStatus, Shop};
use crate::dashboard::story;
use crate::dashboard::text::protections::{stock_name, switch_name};
use crate::dashboard::text::verdicts::OrdersState;
use crate::pictures::share::{self, Story, Verdict};
use crate::platform::browser;
use crate::platform::reactive::{effect, flag, piece};
use crate::ui::widgets::Button;

const SECTION: &str = "why-replayed";
const HEADING: &str = "With the fix";
/// The length of a replayed outage, in milliseconds.
const OUTAGE_MS: u32 = 1_500;

/// Returns the button and the section with its outcome, if a trigger can repeat the anomaly's cause.
pub fn parts(shop: Shop, evidence: &Evidence) -> Option<(AnyView, AnyView)> {
    let (trigger, kind, evidence) = (evidence.trigger.clone()?, evidence.kind, evidence.clone());
    let (label, delay_s) = (triggers::of(&trigger).label, evidence.duplicate_delay_s);
    let (state, excerpt) = (RwSignal::new(Call::<u64>::Unsent), RwSignal::new(Call::<Excerpt>::Unsent));
    let result = Memo::new(move |_| {
        let Call::Answered(action) = state.get() else { return None };
        shop.results.recent.with(|all| all.iter().rfind(|it| it.action == action && !it.is_open()).cloned())
    });
    effect(move || {
        if let Some((result, id)) = result.get().zip(shop.connection.id.get_untracked()) {
            send(excerpt, async move { shops::excerpt(&id, result.action, kind).await });
        }
    });
    let is_waiting = move || {
        state.with(|it| matches!(it, Call::Running | Call::Answered(_))) && result.with(Option::is_none)
    };
    let button = Button::new("why-replay", "Replay with the fix")
        .primary()
        .enabled(flag(move || shop.commands.are_allowed() && !is_waiting()))
        .on_press(move || {
            excerpt.set(Call::Unsent);
            match untrack(|| fix_for(shop, &evidence, &trigger)) {
                Ok(patch) => send(state, strike(shop, patch, trigger.clone())),
                Err(reason) => state.set(Call::Failed(format!("{label} cannot strike now: {reason}."))),
            }
            browser::scroll_soon(SECTION, false);
        });
    let outcome = piece(move || match (state.get(), result.get()) {
        (Call::Unsent, _) => ().into_any(),
        (Call::Failed(error), _) => note("fault", &error),
        (_, None) => note("quiet", &format!("The fix is on, and {label} strikes a new order\u{2026}")),
        (_, Some(result)) => outcome(shop.status, &result, (kind, label, delay_s), excerpt),
    });
    Some((button, view! { <section class="why-replayed" id=SECTION data-testid=SECTION aria-live="polite">{outcome}</section> }.into_any()))
}

/// The settings for the replay, or the reason why its trigger could not strike under them.
fn fix_for(shop: Shop, evidence: &Evidence, trigger: &Action) -> Result<Patch, String> {
    shop.commands.end_tour();
    let setup = shop.commands.expected_setup();
    let mut patch = evidence.fix(setup.protections, setup.traffic.replicas);
    patch.traffic.duplicate_delay_s = evidence.duplicate_delay_s;
    let fixed = setup.with(&patch);
    if let Some(need) = trigger.needs(fixed.protections, &fixed.traffic, &fixed.engine) {
        return Err(format!("it needs {}", need.summary));
    }
    match shop.status.cut_by_user().first() {
        Some(link) => Err(format!("the {} is cut off, so restore it first", link.name())),
        None => Ok(patch),
    }
}

/// Returns the number of the result that has the new order.
async fn strike(shop: Shop, patch: Patch, trigger: Action) -> Result<u64, Failure> {
    let id = shop.connection.id.get_untracked().unwrap_or_default();
    shops::patch(&id, &patch).await?;
    let action = shops::trigger(&id, &trigger).await?;
    if trigger.cut_link().is_none() {
        return Ok(action);
    }
    browser::sleep(OUTAGE_MS).await;
    shops::trigger(&id, &Action::Restore { target: Link::Broker }).await
}

fn outcome(
    status: LiveStatus,
    result: &ActionResult,
    (kind, label, delay_s): (AnomalyKind, &str, Option<u64>),
    excerpt: RwSignal<Call<Excerpt>>,
) -> AnyView {
    if let Some(error) = &result.error {
        return note("fault", error);
    }
    let fix = match (kind.protection(), delay_s) {
        (_, Some(seconds)) => {
            format!("The inbox now keeps its ids for ever, and copies come after {seconds} s")
        }
        (Protection::Stock, _) => format!("{} is now on", stock_name(result.protections.stock)),
        (protection, _) => format!("{} is now on", switch_name(protection)),
    };
    let (state, verdict) = triggers::verdict(result);
    let timeline = piece(move || match excerpt.get() {
        Call::Answered(Excerpt { entries, .. }) => {
            browser::scroll_soon(SECTION, false);
            evidence::show(evidence::of_fix(kind, &entries), &entries)
        }
        Call::Failed(_) => note("quiet", "The steps of this order are no longer in memory."),
        Call::Unsent | Call::Running => ().into_any(),
    });
    let story = Story {
        values: Some(format!("{verdict}.")),
        cause: vec![format!("{fix}. The same kind of fault ({label}) struck a new order.")],
        ..story::begin(status, shared_verdict(result, kind, state), Some(kind), HEADING)
    };
    view! {
        <div class="dash-method"><h3>{HEADING}</h3>{share_button(story, kind, excerpt)}</div>
        <p>{format!("{fix}, for the whole shop. The same kind of fault ({label}) struck a new order. The old rows stay as they are.")}</p>
        <p class=if state == OrdersState::Broken { "fault" } else { "after-good" } data-testid="why-replay-verdict">{verdict}</p>
        {timeline}
    }
    .into_any()
}

/// Wrong rows of another kind say nothing about this kind's invariant.
fn shared_verdict(result: &ActionResult, kind: AnomalyKind, state: OrdersState) -> Verdict {
    match state {
        _ if result.anomalies.of(kind) > 0 => Verdict::Broken,
        OrdersState::Intact => Verdict::Holds,
        OrdersState::Broken | OrdersState::Waiting => Verdict::Open,
    }
}

/// Renders Share, which adds the new order's steps to the story.
fn share_button(story: Story, kind: AnomalyKind, excerpt: RwSignal<Call<Excerpt>>) -> AnyView {
    share::control(move || {
        let picture = match excerpt.get() {
            Call::Answered(Excerpt { entries, .. }) => evidence::of_fix(kind, &entries),
            _ => evidence::Picture::default(),
        };
        Story { timeline: picture.timeline, notes: Vec::from_iter(picture.note), ..story.clone() }
    })
}
