//! Configures a run's broker and simulated network, and reports its deliveries and dead letters at the end.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::journal::event::{BROKER_DELIVERIES, DELIVERIES_SET_ASIDE, Event, Record, RowRef, Value};
use model::spec::Spec;
use model::spec::dice::NamedRng;
use model::spec::names::DEAD_LETTERS;

use crate::Error;
use crate::backends::broker::named::MessageFaults;
use crate::backends::broker::network::{FaultRates, Network};
use crate::backends::broker::{Broker, BrokerSettings, DeadLetter, SetAside, Topology};
use crate::backends::outages::Outages;
use crate::context::{SECOND_HOP_SETTING, TOGETHER_SETTING, fields, kept_us};
use crate::journal::recorder::{Draft, Recorder};
use crate::strategies::Strategy;

/// Returns the settings of the run's broker.
pub(crate) fn broker_settings(spec: &Spec, strategy: &Strategy) -> BrokerSettings {
    BrokerSettings {
        topology: topology(spec, strategy),
        lease_us: spec.ack_timeout_us(),
        rebalances: spec.setting("rebalance") == 1,
        attempts_max: spec.setting("deliveries_max"),
        window_us: strategy.has_broker_window().then(|| kept_us(spec, spec.stretch()).unwrap_or(u64::MAX)),
        together_max: spec.setting(TOGETHER_SETTING).max(1),
        joins_us: Some(spec.setting("joins_at_ms") * 1_000 * spec.stretch()).filter(|at_us| *at_us > 0),
    }
}

fn topology(spec: &Spec, strategy: &Strategy) -> Topology {
    if strategy.is_partitioned(spec) {
        Topology::Partitioned {
            partitions: spec.setting("partitions"),
            consumers: spec.setting("consumers"),
            second_hop: spec.setting(SECOND_HOP_SETTING) > 0,
        }
    } else {
        Topology::Shared
    }
}

/// Builds the simulated network that the spec asks for.
pub(super) fn network(
    spec: &Spec,
    strategy: &Strategy,
    broker: Arc<dyn Broker>,
    outages: Arc<Outages>,
) -> Network {
    let stretch = spec.stretch();
    let rates = FaultRates {
        held_back: spec.setting("held_back"),
        lost_acks: spec.setting("lost_acks"),
        doubled: spec.setting("doubled"),
        lost_messages: spec.setting("lost_messages"),
        wrong_key: spec.setting("wrong_key"),
        grows_at_us: Some(spec.setting("grows_at_ms") * 1_000 * stretch).filter(|at_us| *at_us > 0),
    };
    Network::new(broker, topology(spec, strategy), rates, outages, NamedRng::new(spec.seed), stretch)
        .with_named(MessageFaults::of(spec))
        .with_ack_timeout(spec.ack_timeout_us())
}

/// Records the deliveries that a real broker has left over in a live run, and returns its counts for the final read.
///
/// The counts depend on the broker's clock, so they are raw fields, which two equal journals need not share.
pub(super) async fn close_deliveries(
    spec: &Spec,
    broker: &dyn Broker,
    recorder: &Recorder,
    at_us: u64,
) -> Result<BTreeMap<String, String>, Error> {
    let count = broker.count_deliveries().await.map_err(|error| Error::new(error.into_sentence()))?;
    if !spec.is_scheduled() {
        for SetAside { message, delivery } in broker.take_set_aside() {
            recorder.write(Draft::of_run(at_us, Event::SetAside { message, delivery })).await?;
        }
    }
    let counts =
        count.into_iter().flat_map(|it| [(BROKER_DELIVERIES, it.made), (DELIVERIES_SET_ASIDE, it.set_aside)]);
    Ok(counts.map(|(name, count)| (name.to_owned(), count.to_string())).collect())
}

/// Converts a dead letter into a record of the final read.
pub(super) fn dead_letter(letter: &DeadLetter) -> Record {
    Record {
        row: RowRef { table: DEAD_LETTERS.into(), key: letter.message.id.clone() },
        fields: fields([
            ("deliveries", Value::Integer(i64::try_from(letter.deliveries).unwrap_or(i64::MAX))),
            ("reason", Value::Text(letter.reason.as_str().into())),
        ]),
    }
}
