//! Finds the pairs of steps that conflict through a broker: those that change the order of one queue or partition.

use fake_brokers::{Act, BrokerStep};

use super::conflicts::Pairs;
use super::run::{Run, is_crash};

/// Adds the pairs of broker steps whose order may matter.
pub(super) fn find(run: &Run, pairs: &mut Pairs) {
    let all: Vec<_> =
        run.steps.iter_enumerated().filter_map(|(index, step)| Some((index, step.broker()?))).collect();
    for (place, (index, step)) in all.iter().enumerate() {
        for (other, _) in all[place + 1..].iter().filter(|(_, other)| conflict(step, other)) {
            pairs.add(*index, *other);
        }
    }
    // A crash returns messages and partitions to the broker, so it conflicts with deliveries and rebalances.
    let takes = |step: &BrokerStep| step.is_delivery() || step.act.is_rebalance();
    let deliveries: Vec<_> = all.iter().filter(|(_, step)| takes(step)).map(|(index, _)| *index).collect();
    pairs.add_each(&run.steps_where(|step| is_crash(&run.steps[step])), &deliveries);
}

fn conflict(one: &BrokerStep, other: &BrokerStep) -> bool {
    let is_beside = |publish: &BrokerStep, delivery: &BrokerStep| {
        publish.act == Act::Publish
            && delivery.is_delivery()
            && !delivery.messages.iter().any(|message| publish.messages.contains(message))
    };
    one.places.iter().any(|place| other.places.contains(place))
        && !is_beside(one, other)
        && !is_beside(other, one)
}
