//! Shows how long the talk has run, and how much of the current stop's time is left.

use std::time::SystemTime;

use leptos::prelude::*;
use serde::{Deserialize, Serialize};

use crate::state::AppState;

const MINUTE_S: i64 = 60;

/// When the talk and its current stop were opened.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Timing {
    pub talk_began: SystemTime,
    pub stop_began: SystemTime,
}

/// The teacher's clock: the time since the first stop, against the plan.
pub(super) fn clock(state: &AppState) -> Option<AnyView> {
    let position = state.class.position();
    let plan = state.class.talk()?.planned_minutes(position.stop);
    let plan = plan.map(|minutes| format!("Plan: minutes {} to {}", minutes.start, minutes.end));
    let elapsed = ticking(seconds_since(position.timing?.talk_began), 1);
    Some(view! { <div class="clock" title=plan data-testid="room-clock"><p title="Since the start">{elapsed}</p>{timer(state)}</div> }.into_any())
}

/// Counts down the current stop's minutes, if it has any.
pub(super) fn timer(state: &AppState) -> Option<AnyView> {
    let position = state.class.position();
    let minutes = state.class.talk()?.planned_minutes(position.stop)?;
    let left = (minutes.end - minutes.start) * MINUTE_S - seconds_since(position.timing?.stop_began);
    Some(view! { <p class="timer" data-testid="room-timer">{ticking(left.max(0), -1)}" left"</p> }.into_any())
}

fn seconds_since(moment: SystemTime) -> i64 {
    moment.elapsed().unwrap_or_default().as_secs().try_into().unwrap_or_default()
}

/// A time to which `live.js` adds `step` every second.
fn ticking(seconds: i64, step: i64) -> AnyView {
    let text = format!("{}:{:02}", seconds / MINUTE_S, seconds % MINUTE_S);
    view! { <b role="timer" data-clock=seconds.to_string() data-step=step.to_string()>{text}</b> }.into_any()
}
