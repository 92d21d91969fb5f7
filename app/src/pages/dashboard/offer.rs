//! Sends a trigger, or offers to make the setting that it needs.

use lab::shop::{Action, PARTITIONS_MAX, Patch, ProtectionsPatch};
use leptos::prelude::*;

use super::state::Shop;
use super::{settings, testids, triggers};
use crate::parts::shop_stage;
use crate::parts::widgets::{self, Button};
use crate::platform::browser;
use crate::platform::reactive::piece;
use crate::words::dashboard::{DISMISS, triggers as words};

/// A trigger that cannot run yet, and what would let it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Offer {
    /// The settings that go with the trigger. They are made only if it runs.
    patches: Vec<Patch>,
    trigger: Action,
    remedy: Remedy,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Remedy {
    Switch(ProtectionsPatch),
    /// Another engine means a new shop, so the user chooses it.
    ChooseEngine,
    /// Only a reset removes partitions.
    Reset,
}

fn remedy(shop: Shop, patches: &[Patch], trigger: &Action) -> Option<Remedy> {
    let setup = shop.expected_setup();
    let protections = patches.iter().fold(setup.protections, |all, patch| all.with(patch.protections));
    if let Some(need) = trigger.needs(protections, &setup.engine) {
        return Some(need.patch().map_or(Remedy::ChooseEngine, Remedy::Switch));
    }
    let partitions = shop.sample.with_untracked(|sample| sample.gauges.partition_lag.len() as u64);
    (*trigger == Action::AddPartition {} && partitions >= PARTITIONS_MAX).then_some(Remedy::Reset)
}

/// Queues a trigger if the settings allow it, and otherwise shows the offer.
pub fn send_or_offer(shop: Shop, trigger: Action) {
    switch_and_send(shop, Vec::new(), trigger);
}

/// Queues settings and a trigger, or neither: if the trigger cannot run, the offer is shown first.
pub fn switch_and_send(shop: Shop, patches: Vec<Patch>, trigger: Action) {
    if !untrack(|| shop.can_control()) {
        return;
    }
    // The user's own switches count, and not the tour's.
    shop.end_tour();
    let Some(remedy) = remedy(shop, &patches, &trigger) else {
        patches.into_iter().for_each(|patch| shop.change(patch));
        return shop.act(trigger);
    };
    shop.offer.set(Some(Offer { patches, trigger, remedy }));
    request_animation_frame(|| browser::move_keyboard_focus(testids::OFFER_ACCEPT));
}

/// Takes the offer off the stage, and returns it.
pub fn close(shop: Shop) -> Option<Offer> {
    let offer = shop.offer.get_untracked()?;
    triggers::focus(&offer.trigger);
    shop.offer.set(None);
    Some(offer)
}

fn accept(shop: Shop) {
    let Some(Offer { mut patches, trigger, remedy }) = close(shop) else { return };
    match remedy {
        Remedy::Switch(patch) => {
            patches.push(patch.into());
            switch_and_send(shop, patches, trigger);
        }
        Remedy::ChooseEngine => widgets::open(settings::DIALOG),
        Remedy::Reset => {
            shop.act(Action::Reset {});
            patches.into_iter().for_each(|patch| shop.change(patch));
            shop.act(trigger);
        }
    }
}

/// Renders the offer, while there is one.
pub fn banner(shop: Shop) -> AnyView {
    let banner = move |Offer { trigger, remedy, .. }| {
        let (sentence, label) = match trigger.description().requirement.filter(|_| remedy != Remedy::Reset) {
            Some(required) => {
                (words::need(shop_stage::triggers::of(&trigger).label, required.summary), required.offer)
            }
            None => (words::no_more_partitions(), words::RESET_AND_ADD),
        };
        view! {
            <div class="dash-banner dash-offer" role="alert" data-testid=testids::OFFER>
                <p>{sentence}</p>
                {Button::new(testids::OFFER_ACCEPT, label).with_id().primary().on_press(move || accept(shop))}
                {Button::new(testids::OFFER_DISMISS, DISMISS).class("button quiet-button").on_press(move || drop(close(shop)))}
            </div>
        }
    };
    piece(move || shop.offer.get().map(banner)).into_any()
}
