//! Shows the buttons that inject faults.

use leptos::prelude::*;
use model::shop::Action;
use wasm_bindgen::JsCast;

use super::offer::send_or_offer;
use super::stage;
use crate::dashboard::setup::TRIGGER_KEY;
use crate::dashboard::stage::triggers::{self, Group, TriggerButton, all_buttons};
use crate::dashboard::state::{Commands, LiveStatus, Measurements, Phase, ShopConnection};
use crate::dashboard::testids;
use crate::dashboard::text::with_key;
use crate::platform::browser;
use crate::platform::reactive::{Each, attribute, effect, flag, press, text};
use crate::routes::address;
use crate::ui::widgets::Button;

const MENU: &str = "trigger-menu";

/// Renders the buttons of one group.
pub fn group(
    status: LiveStatus,
    measurements: Measurements,
    commands: Commands,
    group: Group,
) -> Vec<AnyView> {
    let buttons = all_buttons().filter(|button| button.group == group);
    buttons.map(|button| trigger(status, measurements, commands, button)).each()
}

/// Renders a second button for a group's first trigger. It is only for fingers, so it has no id and no place in the tab order.
pub fn shortcut(
    status: LiveStatus,
    measurements: Measurements,
    commands: Commands,
    group: Group,
) -> Option<AnyView> {
    let action = all_buttons().find(|button| button.group == group)?.action;
    let send = press(move || send_or_offer(measurements, commands, untrack(|| in_force(status, action))));
    let label = text(move || triggers::of(&in_force(status, action)).label);
    let is_disabled = flag(move || !commands.are_allowed());
    Some(view! { <button type="button" class="button" tabindex="-1" disabled=is_disabled data-label=label on:click=send></button> }.into_any())
}

/// Renders the menu of the rarer triggers.
pub fn menu(status: LiveStatus, measurements: Measurements, commands: Commands) -> AnyView {
    let items = all_buttons().filter(|button| button.group == Group::Menu).map(|button| {
        view! { <li>{trigger(status, measurements, commands, button)}<p>{text(move || (button.help)(&status.broker_name()))}</p></li> }
    });
    close_menu_on_outside_press();
    view! {
        <details class="dash-menu" id=MENU>
            <summary class="button" id=testids::MORE data-testid=testids::MORE>"More faults"</summary>
            <ul>{items.each()}</ul>
        </details>
    }
    .into_any()
}

/// Presses the trigger that has this key; false if none has.
pub fn press_key(status: LiveStatus, commands: Commands, key: &str) -> bool {
    let button = all_buttons().find(|button| button.key == Some(key));
    button.map(|button| commands.act(untrack(|| in_force(status, button.action)))).is_some()
}

/// The action that a trigger's button sends now: while a link is cut, it restores it.
fn in_force(status: LiveStatus, action: &Action) -> Action {
    match *action {
        Action::Cut { target } if status.cut_by_user().contains(&target) => Action::Restore { target },
        _ => action.clone(),
    }
}

fn testid(action: &Action) -> String {
    format!("trigger-{}", action.trigger().name())
}

/// Moves the keyboard's focus to a trigger's button, or to the menu that has it.
pub fn focus(action: &Action) {
    let is_in_menu = triggers::of(action).button.as_ref().is_some_and(|button| button.group == Group::Menu);
    let id = if is_in_menu { testids::MORE.to_owned() } else { testid(action) };
    browser::move_keyboard_focus(&id);
}

/// Renders a trigger's button.
fn trigger(
    status: LiveStatus,
    measurements: Measurements,
    commands: Commands,
    TriggerButton { action, key, help, .. }: &'static TriggerButton,
) -> AnyView {
    let title = text(move || {
        let help = help(&status.broker_name());
        key.map_or_else(|| help.to_owned(), |key| with_key(help, key))
    });
    let current = Memo::new(move |_| in_force(status, action));
    let button =
        Button::changing(&testid(action), text(move || current.with(|action| triggers::of(action).label)))
            .with_id()
            .enabled(commands.allowed_flag())
            .on_press(move || {
                send_or_offer(measurements, commands, current.get_untracked());
                stage::reveal_stage();
                close_menu();
            });
    // The button keeps the id of its cut, and while it restores, the element around it has that trigger's id.
    let restore_id =
        move || current.with(|action| matches!(action, Action::Restore { .. }).then(|| testid(action)));
    view! { <span class="dash-action" class:is-restore=flag(move || restore_id().is_some()) data-testid=attribute(restore_id) title=title>{button}</span> }.into_any()
}

/// Closes the menu, and says whether it was open.
pub fn close_menu() -> bool {
    let Some(menu) = browser::element::<web_sys::Element>(MENU).filter(|menu| menu.has_attribute("open"))
    else {
        return false;
    };
    if menu.matches(":focus-within").unwrap_or(false) {
        browser::focus(testids::MORE);
    }
    menu.remove_attribute("open").is_ok()
}

fn close_menu_on_outside_press() {
    effect(|| {
        let handle = window_event_listener(leptos::ev::click, |event| {
            let target = event.target().and_then(|target| target.dyn_into::<web_sys::Element>().ok());
            if target.and_then(|target| target.closest(".dash-menu").ok()?).is_none() {
                close_menu();
            }
        });
        on_cleanup(move || handle.remove());
    });
}

/// Presses the trigger that the address names, once this browser's shop runs.
pub fn press_named_trigger(connection: ShopConnection, measurements: Measurements, commands: Commands) {
    let mut due = address::initial_value(TRIGGER_KEY).and_then(|name| triggers::named(&name));
    effect(move || {
        if connection.phase.get() == Phase::Live
            && connection.can_control()
            && let Some(trigger) = due.take()
        {
            untrack(|| send_or_offer(measurements, commands, trigger));
        }
    });
}
