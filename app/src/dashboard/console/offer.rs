//! Sends a trigger, or offers to make the setting that it needs.

use leptos::prelude::*;
use model::shop::{Action, PARTITIONS_MAX, Patch};

use super::triggers;
use crate::dashboard::dialogs::settings;
use crate::dashboard::setup::Setup;
use crate::dashboard::state::offer::{Offer, Remedy};
use crate::dashboard::state::{Commands, Measurements};
use crate::dashboard::text::DISMISS;
use crate::dashboard::{stage, testids};
use crate::platform::browser;
use crate::platform::reactive::piece;
use crate::ui::widgets::{self, Button};

/// The offer for a trigger that cannot run, even after these patches.
fn offer(
    measurements: Measurements,
    commands: Commands,
    patches: &[Patch],
    trigger: &Action,
) -> Option<Offer> {
    let setup = patches.iter().fold(commands.expected_setup(), Setup::with);
    let partitions = measurements.sample.with_untracked(|sample| sample.gauges.partition_lag.len() as u64);
    let (remedy, sentence, label) = match trigger.needs(setup.protections, &setup.traffic, &setup.engine) {
        Some(need) => (
            need.patch().map_or(Remedy::ChooseEngine, |patch| Remedy::Change(Box::new(patch))),
            format!("{} needs {}.", stage::triggers::of(trigger).label, need.summary),
            need.offer,
        ),
        None if *trigger == (Action::AddPartition {}) && partitions >= PARTITIONS_MAX => {
            (Remedy::Reset, no_more_partitions(), "Reset the shop and add one")
        }
        None => return None,
    };
    Some(Offer { patches: patches.to_vec(), trigger: trigger.clone(), remedy, sentence, label })
}

/// Queues a trigger if the settings allow it, and otherwise shows the offer.
pub fn send_or_offer(measurements: Measurements, commands: Commands, trigger: Action) {
    switch_and_send(measurements, commands, Vec::new(), trigger);
}

/// Queues settings and a trigger, or neither: if the trigger cannot run, the offer is shown first.
pub fn switch_and_send(measurements: Measurements, commands: Commands, patches: Vec<Patch>, trigger: Action) {
    if !untrack(|| commands.are_allowed()) {
        return;
    }
    // The user's own switches count, and not the tour's.
    commands.end_tour();
    let Some(offer) = offer(measurements, commands, &patches, &trigger) else {
        patches.into_iter().for_each(|patch| commands.change(patch));
        return commands.act(trigger);
    };
    commands.show_offer(offer);
    request_animation_frame(|| browser::move_keyboard_focus(testids::OFFER_ACCEPT));
}

/// Takes the offer off the stage, and returns it.
pub fn close(commands: Commands) -> Option<Offer> {
    let offer = commands.offer.get_untracked()?;
    triggers::focus(&offer.trigger);
    commands.close_offer();
    Some(offer)
}

fn accept(measurements: Measurements, commands: Commands) {
    let Some(Offer { mut patches, trigger, remedy, .. }) = close(commands) else { return };
    match remedy {
        Remedy::Change(patch) => {
            patches.push(*patch);
            switch_and_send(measurements, commands, patches, trigger);
        }
        Remedy::ChooseEngine => widgets::open(settings::DIALOG),
        Remedy::Reset => {
            commands.act(Action::Reset {});
            patches.into_iter().for_each(|patch| commands.change(patch));
            commands.act(trigger);
        }
    }
}

/// Renders the offer, while there is one.
pub fn banner(measurements: Measurements, commands: Commands) -> AnyView {
    let banner = move |Offer { sentence, label, .. }| {
        view! {
            <div class="dash-banner dash-offer" role="alert" data-testid=testids::OFFER>
                <p>{sentence}</p>
                {Button::new(testids::OFFER_ACCEPT, label).with_id().primary().on_press(move || accept(measurements, commands))}
                {Button::new(testids::OFFER_DISMISS, DISMISS).class("button quiet-button").on_press(move || drop(close(commands)))}
            </div>
        }
    };
    piece(move || commands.offer.get().map(banner)).into_any()
}

/// Says why no partition can be added.
fn no_more_partitions() -> String {
    format!(
        "The shop has its {PARTITIONS_MAX} partitions. A reset removes the added ones, and empties the tables."
    )
}
