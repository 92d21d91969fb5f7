//! Makes the addresses of scenes and their sides, and links a trigger's result back to its lesson.

use leptos::prelude::*;
use model::shop::scenes::{SceneSpec, SideSpec};
use model::shop::{ActionResult, Protection, Traffic, Trigger};

use super::PAGE;
use super::setup::{RANDOM_FAULTS_KEY, SCENE_KEY, Setup, TRIGGER_KEY};
use super::text::integrity;
use crate::learn::lessons;
use crate::routes::address::{Pairs, encode};

const OUTAGE_AT_SCALE: &str = "Watch hundreds of events drain";

/// The address of a scene, with further keys.
pub fn scene_address(scene: &SceneSpec, mut pairs: Pairs) -> String {
    pairs.insert(0, (SCENE_KEY.to_owned(), scene.name.to_owned()));
    [PAGE, &encode(&pairs)].concat()
}

/// The address that makes a side's settings, and presses its first trigger.
pub fn address(side: &SideSpec) -> Option<String> {
    let traffic = Traffic::DEFAULT.with(side.settings().traffic);
    let mut pairs = Setup { protections: side.protections, traffic, ..Setup::default() }.pairs();
    pairs.push((TRIGGER_KEY.to_owned(), side.presses.first()?.trigger().name().to_owned()));
    Some([PAGE, &encode(&pairs)].concat())
}

/// Renders the link to a place in a lesson.
pub(super) fn lesson_link((name, anchor): (&str, &str)) -> AnyView {
    view! { <a class="dash-lesson" href=format!("{}/{name}{anchor}", lessons::PAGE) data-testid="result-lesson">{integrity::lesson(name)}</a> }.into_any()
}

/// The lesson that explains a result, and the anchor in it.
pub(super) fn lesson_of(result: &ActionResult) -> Option<(&'static str, &'static str)> {
    let trigger = result.trigger.description();
    Some(((trigger.lesson)(result.protections)?, trigger.lesson_anchor))
}

/// The address of the console with random faults.
pub fn random_faults_address() -> String {
    format!("{PAGE}?{RANDOM_FAULTS_KEY}=1")
}

/// Renders the link from the scene of an outage to the same outage on the console, with its background orders.
pub(super) fn at_scale(scene: &SceneSpec, mut engines: Pairs) -> Option<AnyView> {
    let side = scene.sides.last()?;
    let trigger = Some(side.presses.first()?.trigger()).filter(|trigger| *trigger == Trigger::CutBroker)?;
    // An address that names a protection also gives a reused shop the default traffic.
    let outbox = (Protection::Publishing.name(), side.protections.value(Protection::Publishing));
    engines.extend([outbox, (TRIGGER_KEY, trigger.name())].map(|(key, value)| (key.into(), value.into())));
    let address = [PAGE, &encode(&engines)].concat();
    Some(view! { <a class="live-only" href=address rel="external" data-testid="scene-at-scale">{OUTAGE_AT_SCALE}</a> }.into_any())
}
