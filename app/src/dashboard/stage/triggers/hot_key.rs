//! Shows the cost of a single writer: one product fills its queue, and its other products wait too.

use model::shop::{Action, HOT_KEY_ORDERS, Protection, StepKind, Trigger, WRITERS};

use super::{Concern, Group, TriggerButton, TriggerView};
use crate::dashboard::stage::close_up::writers;
use crate::dashboard::stage::picture::{Picture, Request};
use crate::dashboard::stage::scene::Scene;
use crate::dashboard::stage::script::{Cue, Script, Shot};
use crate::dashboard::stage::sentences::{Caption, Tone, writer};
use crate::dashboard::text::{many, number};

pub const HOT_KEY: TriggerView = TriggerView {
    trigger: Trigger::HotKey,
    label: "Hot key",
    button: Some(TriggerButton {
        action: &Action::HotKey {},
        group: Group::Below(Concern::Writes),
        key: None,
        help: |_| "Hot key: many orders for one product queue at its single writer, and that writer's other products wait too.",
    }),
    fault: |_| format!("{HOT_KEY_ORDERS} orders for one product, and a few for others"),
    success: |result| {
        let slowest_ms = result.slowest_ms.values().max().filter(|_| !result.orders.is_empty())?;
        Some(format!("The data is right, but an order took {} ms", number(*slowest_ms as f64)))
    },
    script: |_| script(),
};

fn script() -> Script {
    Script {
        guard: Some(Protection::Stock),
        tell,
        ending,
        shot: |_| Shot::CloseUp(&writers::QUEUES),
        orders: HOT_KEY_ORDERS + u64::from(WRITERS),
        drawn_max: HOT_KEY_ORDERS as usize + usize::from(WRITERS),
        ..Script::new(Tone::Plain.says(
            "A hot product",
            format!("{HOT_KEY_ORDERS} customers order one product, and a few order others."),
        ))
    }
}

/// The request for another product that shares the hot product's writer.
fn bystander(picture: &Picture) -> Option<&Request> {
    let hot = picture.requests.first()?;
    picture.requests.iter().find(|other| other.writer == hot.writer && other.product != hot.product)
}

fn tell(cue: &Cue<'_>) -> Option<Caption> {
    let (hot, bystander) = (cue.after.requests.first()?, bystander(cue.after)?);
    let are_others_done =
        cue.after.requests.iter().all(|other| other.writer == hot.writer || other.has_ended());
    if cue.step.kind == StepKind::Queued && cue.order == bystander.order {
        Some(hot_writer(&hot.product, hot.writer?))
    } else if cue.step.kind == StepKind::Committed && are_others_done && bystander.last == StepKind::Queued {
        Some(shares_writer(bystander.order, &bystander.product))
    } else {
        None
    }
}

fn ending(scene: &Scene, picture: &Picture) -> Option<Caption> {
    let bystander = bystander(picture).filter(|_| scene.is_answered(picture))?;
    Some(hot_key_cost(bystander.order, &bystander.product, bystander.ahead))
}

fn hot_writer(product: &str, index: u8) -> Caption {
    Tone::Plain.says(
        "One writer has the work",
        format!("Every {product} order goes to {}. The other writers cannot help.", writer(index)),
    )
}

fn shares_writer(order: u64, product: &str) -> Caption {
    Tone::Plain
        .says(
            "Its other products wait",
            format!("Order {order} is for a {product}, but has to go through the same queue."),
        )
        .about(order)
}

fn hot_key_cost(order: u64, product: &str, ahead: u32) -> Caption {
    Tone::Plain
        .says(
            "The cost",
            format!(
                "No locks and no conflicts, but the {product} waited behind {} at the hot writer.",
                many(ahead.into(), "order", "orders")
            ),
        )
        .about(order)
}
