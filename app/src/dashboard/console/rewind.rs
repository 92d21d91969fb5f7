//! Shows the bar that takes the flow back to a moment of the last minute.

use leptos::prelude::*;

use super::stage::reveal_stage;
use crate::dashboard::stage::flow::{Flow, SPAN_MS};
use crate::dashboard::state::Shop;
use crate::platform::browser;
use crate::platform::reactive::{Each, piece, piece_when, text};
use crate::ui::widgets::Button;

const BAR: &str = "rewind";
const HELP: &str = "Drag to rewind the flow. Red marks wrong rows, dark grey an outage, and blue a switch. \
                    Where the bar is hatched, nothing was recorded.";
const REDRAW_MS: u64 = 400;

/// Plays the flow from a moment on the shop's clock, unless the stage is in use.
pub fn play_from(shop: Shop, at_ms: u64) {
    if untrack(|| shop.playlist.can_leave_scene()) {
        shop.playlist.return_to_flow();
    }
    if untrack(|| shop.playlist.shows_flow()) {
        shop.flow.rewind(at_ms, true);
        reveal_stage();
    }
}

/// Says how long ago the picture's moment was, if it is in the past (tracked).
pub fn sentence(shop: Shop) -> Option<String> {
    let seconds = ago_ms(shop)?.div_ceil(1_000);
    Some(format!("The past: {seconds} s ago. The cards and switches are live. Press a mark to follow it."))
}

fn ago_ms(shop: Shop) -> Option<u64> {
    let moment = shop.flow.moment()?;
    Some(shop.status.clock_ms.get().saturating_sub(moment.at_ms))
}

/// Renders the bar, and in the past its two buttons. They stand before the bar, which must not move under a drag.
pub fn bar(shop: Shop) -> AnyView {
    let flow = shop.flow;
    let redraw = Memo::new(move |_| shop.status.clock_ms.get() / REDRAW_MS);
    let stretches = piece(move || {
        let _ = redraw.get();
        let share = |ms: u64| (1.0 - (flow.newest_ms() as f64 - ms as f64) / SPAN_MS as f64).min(1.0);
        let shown = flow
            .stretches()
            .into_iter()
            .filter(|(_, time)| time.start <= flow.newest_ms() && share(time.end) > 0.0);
        let draw = |(kind, from, to): (&'static str, f64, f64)| {
            view! { <i data-kind=kind style=format!("--from:{from:.4};--to:{to:.4}")></i> }
        };
        shown.map(|(kind, time)| draw((kind.name(), share(time.start).max(0.0), share(time.end)))).each()
    });
    let seconds = move || ago_ms(shop).map_or(0.0, |ms| -(ms as f64) / 1e3);
    let drag = move |event| match event_target_value(&event).parse::<f64>() {
        Ok(seconds) if seconds < 0.0 => {
            flow.rewind(flow.newest_ms().saturating_sub((-seconds * 1e3) as u64), false)
        }
        _ => flow.go_live(),
    };
    view! {
        <div class="live-rewind" title=HELP>
            {piece_when(move || flow.moment().is_some(), move || buttons(flow))}
            <span aria-hidden="true">{format!("\u{2212}{} s", SPAN_MS / 1_000)}</span>
            <div>
                <div class="live-stretches">{stretches}</div>
                <input
                    type="range"
                    id=BAR
                    data-testid=BAR
                    aria-label="Rewind the flow"
                    aria-valuetext=text(move || if seconds() < 0.0 { format!("{:.0} s ago", -seconds()) } else { "live".to_owned() })
                    min=format!("-{}", SPAN_MS / 1_000)
                    max="0"
                    step="0.5"
                    value="0"
                    prop:value=text(move || format!("{:.1}", seconds()))
                    on:input=drag
                />
            </div>
        </div>
    }
    .into_any()
}

fn buttons(flow: Flow) -> AnyView {
    let label = text(move || if flow.moment().is_some_and(|it| it.is_playing) { "Pause" } else { "Play" });
    let go_live = move || {
        browser::move_keyboard_focus(BAR);
        flow.go_live();
    };
    view! {
        {Button::changing("rewind-play", label).on_press(move || flow.play_or_pause())}
        {Button::new("rewind-live", "Live").primary().on_press(go_live)}
    }
    .into_any()
}
