//! Lets the user deliver held events: by dragging a chip to the consumers, by pressing it, or with the keyboard.

use std::time::Duration;

use leptos::prelude::*;
use leptos::task::spawn_local;
use model::shop::{Action, HeldEvent};
use wasm_bindgen::JsCast;
use web_sys::{HtmlElement, KeyboardEvent, MouseEvent, PointerEvent};

use super::offer;
use super::stage::{STAGE, reveal_stage};
use crate::dashboard::dialogs::steps;
use crate::dashboard::stage::{LAYER, sentences};
use crate::dashboard::state::{Commands, Playlist, Shop};
use crate::dashboard::testids;
use crate::platform::browser;
use crate::platform::reactive::{flag, piece_when};
use crate::ui::widgets::Button;

const HOLD_HELP: &str =
    "Places an order and stops its three events, so that you can deliver them in any order, or twice.";
const STANDS_FOR: &str =
    "A partition never reorders its log. Your delivery stands for a retry, a redrive or a second consumer.";

/// A held chip whose delivery has not been asked for.
const WAITING: &str = "[data-place=held]:not([data-sent])";
const SENT: &str = "data-sent";
const DRAGGED: &str = "data-dragged";
/// A pointer that has moved less than this has pressed the chip, in pixels.
const DRAG_MIN_PX: i32 = 6;
/// A chip whose delivery was refused can be pressed again after this.
const SENT_MAX: Duration = Duration::from_secs(3);
const FOCUS_LOOK_EVERY_MS: u32 = 100;
/// The focus waits this many looks for a chip.
const FOCUS_LOOKS_MAX: u32 = 60;

/// A chip under the pointer, and where the pointer went down.
#[derive(Clone)]
struct Drag {
    chip: HtmlElement,
    start: (i32, i32),
}

/// Renders the button that holds an order's events.
pub fn button(commands: Commands) -> AnyView {
    let button = Button::new(testids::HOLD, sentences::HOLD).with_id().enabled(commands.allowed_flag());
    let hold = move || {
        commands.act(Action::Hold {});
        reveal_stage();
        if document()
            .active_element()
            .is_some_and(|element| element.matches(":focus-visible").unwrap_or(false))
        {
            focus_when_held(String::new());
        }
    };
    view! {
        <span class="dash-action" title=HOLD_HELP>
            {button.on_press(hold)}
        </span>
    }
    .into_any()
}

/// Wraps the stage, and handles the presses on its chips. While events are held, their controls follow it.
pub fn around(shop: Shop, stage: AnyView) -> AnyView {
    let keeps = RwSignal::new(false);
    let drag = StoredValue::new_local(None::<Drag>);
    let is_dragging = RwSignal::new(false);
    let end_drag = move || {
        is_dragging.set(false);
        let ended = drag.try_update_value(Option::take).flatten()?;
        let _ = ended.chip.remove_attribute(DRAGGED);
        Some(ended)
    };
    let on_down = move |event: PointerEvent| {
        let is_primary = event.button() == 0 && untrack(|| shop.connection.can_control());
        if let Some(chip) = closest(&event, WAITING).filter(|_| is_primary) {
            let _ = chip.set_pointer_capture(event.pointer_id());
            let _ = chip.set_attribute(DRAGGED, "");
            drag.set_value(Some(Drag { chip, start: (event.client_x(), event.client_y()) }));
            is_dragging.set(true);
        }
    };
    let on_move = move |event: PointerEvent| {
        if let Some(Drag { chip, start }) = drag.get_value() {
            shift(&chip, event.client_x() - start.0, event.client_y() - start.1);
        }
    };
    let on_up = move |event: PointerEvent| {
        let Some(Drag { chip, start }) = end_drag() else { return };
        let distance = (event.client_x() - start.0).abs().max((event.client_y() - start.1).abs());
        if distance < DRAG_MIN_PX || is_over_consumers(&event) {
            deliver(shop.commands, shop.playlist, &chip, keeps.get_untracked() || event.shift_key());
        } else {
            shift(&chip, 0, 0);
        }
    };
    let on_click = move |event: MouseEvent| match closest(&event, "[data-order]") {
        // A click without a pointer comes from a screen reader.
        Some(chip) if chip.matches(WAITING).unwrap_or(false) && event.detail() == 0 => {
            deliver(shop.commands, shop.playlist, &chip, keeps.get_untracked())
        }
        Some(chip) if chip.get_attribute("data-place").as_deref() != Some("held") => {
            number(&chip, "data-order").into_iter().for_each(|order| steps::open(shop.dialogs, order));
        }
        _ => {}
    };
    let on_key = move |event: KeyboardEvent| {
        if let Some(chip) = closest(&event, WAITING).filter(|_| matches!(event.key().as_str(), "Enter" | " "))
        {
            event.prevent_default();
            event.stop_propagation();
            let keep = keeps.get_untracked() || event.shift_key();
            deliver(shop.commands, shop.playlist, &chip, keep);
            // After a copy, the focus goes to the twin that takes the chip's place.
            let same = ["data-order", "data-version"]
                .map(|name| format!("[{name}='{}']", number(&chip, name).unwrap_or(0)));
            if keep {
                focus_when_held(same.concat());
            } else if !focus_held("") {
                browser::focus(testids::HOLD);
            }
        }
    };
    let has_held = move || shop.playlist.has_held.get();
    view! {
        <div
            class="dash-handle"
            id=STAGE
            class:is-dragging=flag(move || is_dragging.get())
            on:pointerdown=on_down
            on:pointermove=on_move
            on:pointerup=on_up
            on:pointercancel=move |_| end_drag().into_iter().for_each(|drag| shift(&drag.chip, 0, 0))
            on:click=on_click
            on:keydown=on_key
        >
            {stage}
            {offer::banner(shop.measurements, shop.commands)}
            {piece_when(has_held, move || controls(shop.commands, keeps))}
        </div>
    }
    .into_any()
}

fn controls(commands: Commands, keeps: RwSignal<bool>) -> AnyView {
    view! {
        <div class="dash-manual">
            <label>
                <input
                    type="checkbox"
                    data-testid=testids::HOLD_KEEP
                    disabled=flag(move || !commands.are_allowed())
                    prop:checked=flag(move || keeps.get())
                    on:change=move |event| keeps.set(event_target_checked(&event))
                />
                "Deliver a copy, and keep the event"
            </label>
            {Button::new(testids::HOLD_RELEASE, sentences::RELEASE).enabled(commands.allowed_flag()).on_press(move || {
                commands.act(Action::Release {});
                browser::move_keyboard_focus(testids::HOLD);
            })}
            <p class="quiet">{STANDS_FOR}</p>
        </div>
    }
    .into_any()
}

fn closest(event: &web_sys::Event, selector: &str) -> Option<HtmlElement> {
    event.target()?.dyn_into::<web_sys::Element>().ok()?.closest(selector).ok()??.dyn_into().ok()
}

fn number(chip: &HtmlElement, attribute: &str) -> Option<u64> {
    chip.get_attribute(attribute)?.parse().ok()
}

fn shift(chip: &HtmlElement, right: i32, down: i32) {
    let _ = chip.style().set_property("translate", &format!("{right}px {down}px"));
}

/// Whether the pointer is at the consumers or behind them.
fn is_over_consumers(event: &PointerEvent) -> bool {
    let (x, y) = (f64::from(event.client_x()), f64::from(event.client_y()));
    ["[data-zone=consumers]", "[data-zone=results]"].into_iter().any(|selector| {
        let Ok(Some(zone)) = document().query_selector(selector) else { return false };
        let area = zone.get_bounding_client_rect();
        (area.left()..=area.right()).contains(&x) && (area.top()..=area.bottom()).contains(&y)
    })
}

fn deliver(commands: Commands, playlist: Playlist, chip: &HtmlElement, keep: bool) {
    let Some((order, version)) = number(chip, "data-order").zip(number(chip, "data-version")) else { return };
    if !untrack(|| commands.are_allowed()) {
        return;
    }
    playlist.player.pause(false);
    commands.act(Action::Deliver { event: HeldEvent::new(order, version).event, keep });
    // The chip moves on when its trace says so.
    let _ = chip.set_attribute(SENT, "");
    let chip = chip.clone();
    let forget = move || {
        let _ = chip.remove_attribute(SENT);
        shift(&chip, 0, 0);
    };
    set_timeout(forget, SENT_MAX);
}

/// Focuses the first waiting chip that also matches `selector`; false if there is none.
fn focus_held(selector: &str) -> bool {
    let layer = browser::element::<HtmlElement>(LAYER);
    let chip = layer.and_then(|layer| layer.query_selector(&[WAITING, selector].concat()).ok()?);
    chip.and_then(|chip| chip.dyn_into::<HtmlElement>().ok()).is_some_and(|chip| chip.focus().is_ok())
}

/// The same for a chip that is still on its way, unless the user moves the focus meanwhile.
fn focus_when_held(selector: String) {
    let focused = document().active_element();
    spawn_local(async move {
        for _ in 0..FOCUS_LOOKS_MAX {
            browser::sleep(FOCUS_LOOK_EVERY_MS).await;
            let now = document().active_element();
            let has_moved = now != focused && now != document().body().map(Into::into);
            if has_moved || focus_held(&selector) {
                return;
            }
        }
    });
}
