//! Describes each trigger once, for the server and the page: what it needs, what it harms, and what protects against it.

use super::report::{AnomalyKind, BUFFER, COMPENSATIONS};
use super::settings::{
    Engines, Protection, Protections, ProtectionsPatch, Publishing, Routing, Stock, named,
};
use super::{DEAD_LETTERS, Patch, Setting, Traffic, TrafficPatch};
use crate::spec::names::{INBOX, ORDERS, OUTBOX, SHIPMENTS, STOCK, VIEW};

named! {
    /// An action's kind together with its target, in the order of the dashboard's buttons.
    Trigger as "SystemTrigger" {
        /// Concurrent orders for one product.
        Burst = "burst",
        /// A lost response, and the retry.
        LoseResponse = "lose-response",
        /// Many background customers at once.
        Spike = "spike",
        /// Many orders at one writer.
        HotKey = "hot-key",
        /// A pause that outlasts a lease.
        PauseHolder = "pause-holder",
        /// An order that is cancelled.
        DeclinePayment = "decline-payment",
        /// A crash between commit and publish.
        CrashService = "crash-service",
        /// The start of a broker's outage.
        CutBroker = "cut-broker",
        /// The end of a broker's outage.
        RestoreBroker = "restore-broker",
        /// A consumer that stalls.
        SlowConsumer = "slow-consumer",
        /// A short outage of the carrier.
        CarrierDown = "carrier-down",
        /// A key that moves to a new partition.
        AddPartition = "add-partition",
        /// A second delivery.
        Duplicate = "duplicate",
        /// Two events that swap.
        Reorder = "reorder",
        /// A stall that outlasts the ack timeout.
        Rebalance = "rebalance",
        /// A crash between publishing a row and marking it.
        CrashRelay = "crash-relay",
        /// A crash between commit and acknowledgement.
        CrashConsumer = "crash-consumer",
        /// The start of a database's outage.
        CutDatabase = "cut-database",
        /// The end of a database's outage.
        RestoreDatabase = "restore-database",
        /// An event that cannot be read.
        Poison = "poison",
        /// A second publish of the dead letters.
        Redrive = "redrive",
        /// A repair of damaged rows.
        Repair = "repair",
        /// A second delivery of retained events.
        Replay = "replay",
        /// A read of the view right after a write.
        ReadBack = "read-back",
        /// New units.
        Restock = "restock",
        /// The start of a sale.
        FlashSale = "flash-sale",
        /// The end of a sale.
        EndSale = "end-sale",
        /// A return to the first rows.
        Reset = "reset",
        /// Two buyers who wait for the user.
        HoldWrites = "hold-writes",
        /// One step of a held buyer.
        Step = "step",
        /// A cancelled order whose events wait for the user.
        HoldDeclined = "hold-declined",
        /// An order whose events wait for the user.
        Hold = "hold",
        /// The delivery of one held event.
        Deliver = "deliver",
        /// The delivery of all held events.
        Release = "release",
    }
}

/// A setting without which a trigger has no meaning. The server refuses the trigger, and the page offers the setting.
#[derive(Debug, Clone, Copy)]
pub struct Need {
    /// The name of a switch, a key of `traffic`, or `engine.store`.
    pub setting: &'static str,
    /// A value with which the trigger applies.
    pub value: &'static str,
    /// The sentence of the API's refusal.
    pub reason: &'static str,
    /// The end of the page's sentence "The trigger needs".
    pub summary: &'static str,
    /// The label of the button that makes the setting.
    pub offer: &'static str,
    pub(super) is_met: fn(Protections, &Traffic, &Engines) -> bool,
}

impl Need {
    /// The patch that makes the setting; `None` for an engine, which only a new shop can have.
    pub fn patch(self) -> Option<Patch> {
        if let Some(setting) = Setting::named(self.setting) {
            return Some(TrafficPatch::default().and(setting, setting.parse(self.value)).into());
        }
        ProtectionsPatch::of(Protection::named(self.setting)?, self.value).map(Patch::from)
    }
}

/// The facts about one trigger.
#[derive(Debug, Clone, Copy)]
pub struct Description {
    /// The settings that the trigger needs.
    pub needs: &'static [Need],
    /// The protections against the trigger. Each is enough, but held events need both of theirs.
    pub protections: &'static [Protection],
    /// The anomalies that the trigger causes without a protection.
    pub anomalies: &'static [AnomalyKind],
    /// The tables that show the trigger's effect.
    pub tables: &'static [&'static str],
    /// The lesson that explains the effect.
    pub lesson: fn(Protections) -> Option<&'static str>,
    /// The note in that lesson about the effect, as the end of an address; empty for the whole lesson.
    pub lesson_anchor: &'static str,
    /// Whether the trigger's result is `ongoing` until the user ends it, as that of an outage is.
    pub is_ongoing: bool,
    /// Whether the user moves the trigger's orders step by step.
    pub is_manual: bool,
    /// Whether background orders join the trigger's result.
    pub strikes_traffic: bool,
    /// Whether the result gets a card of its own on the dashboard.
    pub has_card: bool,
    /// Whether the stage plays the traces of the trigger's orders.
    pub has_frames: bool,
}

impl Description {
    /// Whether the trigger's orders compete for one stock row.
    pub fn is_race(&self) -> bool {
        self.anomalies.contains(&AnomalyKind::LostUpdates)
    }

    /// Whether the trigger lets a lease expire. No other trigger defeats an unfenced lock.
    pub fn expires_lease(&self) -> bool {
        self.needs.iter().any(|need| need.value == Stock::UnfencedLock.name())
    }
}

impl Trigger {
    /// The facts about this trigger.
    pub const fn description(self) -> Description {
        match self {
            Self::Burst => BURST,
            Self::FlashSale => Description { is_ongoing: true, ..BURST },
            Self::HoldWrites => Description { is_ongoing: true, ..STEP },
            Self::Step => STEP,
            Self::LoseResponse => LOSE_RESPONSE,
            Self::Spike => Description { has_card: false, has_frames: false, ..LOSE_RESPONSE },
            Self::CarrierDown => {
                Description { strikes_traffic: true, has_card: false, has_frames: false, ..POISON }
            }
            Self::HotKey => HOT_KEY,
            Self::PauseHolder => PAUSE_HOLDER,
            Self::DeclinePayment => DECLINE_PAYMENT,
            Self::CrashService => Description { lesson: |_| Some("two-systems"), ..CUT_BROKER },
            Self::CutBroker => Description { is_ongoing: true, strikes_traffic: true, ..CUT_BROKER },
            Self::RestoreBroker => Description { has_card: false, ..CUT_BROKER },
            Self::SlowConsumer => SLOW_CONSUMER,
            Self::AddPartition => ADD_PARTITION,
            Self::Duplicate => DUPLICATE,
            Self::Reorder => REORDER,
            Self::Rebalance => REBALANCE,
            Self::CrashRelay => CRASH_RELAY,
            Self::CrashConsumer => DUPLICATE,
            Self::CutDatabase => Description { is_ongoing: true, strikes_traffic: true, ..CUT_DATABASE },
            Self::RestoreDatabase => Description { has_card: false, ..CUT_DATABASE },
            Self::Poison => POISON,
            Self::Redrive => POISON,
            Self::Repair => Description { tables: &[ORDERS, VIEW], has_card: false, ..HARMLESS },
            Self::ReadBack => Description {
                lesson: |_| Some("relay"),
                lesson_anchor: "#note-read-your-write",
                tables: &[ORDERS, VIEW],
                ..HARMLESS
            },
            Self::Replay => Description {
                lesson_anchor: "#note-replay",
                protections: &[],
                tables: &[VIEW, SHIPMENTS],
                ..DUPLICATE
            },
            Self::Restock => HARMLESS,
            Self::EndSale => Description { has_card: false, ..HARMLESS },
            Self::Reset => Description { has_card: false, has_frames: false, ..HARMLESS },
            Self::HoldDeclined | Self::Hold => Description { is_ongoing: true, ..HOLD },
            Self::Deliver => HOLD,
            Self::Release => Description { has_card: false, ..HOLD },
        }
    }
}

impl Protection {
    /// The lesson on this protection: that of the first trigger that needs no other switch or engine, and lists this protection first.
    pub fn lesson(self, all: Protections) -> Option<&'static str> {
        let triggers = Trigger::ALL.iter().map(|trigger| trigger.description());
        let mut plain = triggers
            .filter(|trigger| trigger.needs.iter().all(|need| Setting::named(need.setting).is_some()));
        (plain.find(|trigger| trigger.protections.first() == Some(&self))?.lesson)(all)
    }
}

const HARMLESS: Description = Description {
    needs: &[],
    protections: &[],
    anomalies: &[],
    tables: &[STOCK],
    lesson: |_| None,
    lesson_anchor: "",
    is_ongoing: false,
    is_manual: false,
    strikes_traffic: false,
    has_card: true,
    has_frames: true,
};

const BURST: Description = Description {
    protections: &[Protection::Stock],
    anomalies: &[AnomalyKind::LostUpdates, AnomalyKind::Oversold],
    tables: &[STOCK, ORDERS],
    lesson: |all| match all.stock {
        Stock::Optimistic => Some("versions"),
        Stock::RowLock => Some("wait-your-turn"),
        Stock::DistributedLock | Stock::UnfencedLock => Some("leases"),
        Stock::SingleWriter => Some("in-line"),
        Stock::None | Stock::AtomicUpdate | Stock::Mutex => Some("lost-update"),
    },
    ..HARMLESS
};

const STEP: Description = Description { is_manual: true, has_card: false, has_frames: false, ..BURST };

const LOSE_RESPONSE: Description = Description {
    protections: &[Protection::Requests],
    anomalies: &[AnomalyKind::DuplicateOrders],
    tables: &[ORDERS, "requests"],
    lesson: |_| Some("another-service"),
    ..HARMLESS
};

const HOT_KEY: Description = Description {
    needs: &[Need {
        setting: Protection::Stock.name(),
        value: Stock::SingleWriter.name(),
        reason: "There is no writer to overload; set stock to single-writer first.",
        summary: "a single writer for each product",
        offer: "Use single writers and run it",
        is_met: |all, _, _| all.stock == Stock::SingleWriter,
    }],
    tables: &[ORDERS, VIEW],
    lesson: |_| Some("in-line"),
    ..HARMLESS
};

const PAUSE_HOLDER: Description = Description {
    needs: &[Need {
        setting: Protection::Stock.name(),
        value: Stock::UnfencedLock.name(),
        reason: "No order holds a lease; set stock to unfenced-lock or distributed-lock first.",
        summary: "a lock that can expire",
        offer: "Use an unfenced lock and run it",
        is_met: |all, _, _| all.stock.takes_lease(),
    }],
    anomalies: &[AnomalyKind::LostUpdates],
    lesson: |_| Some("leases"),
    ..BURST
};

const DECLINE_PAYMENT: Description = Description {
    protections: &[Protection::Compensation],
    anomalies: &[AnomalyKind::StrandedUnits],
    tables: &[STOCK, ORDERS, COMPENSATIONS],
    lesson: |_| Some("undo"),
    ..HARMLESS
};

const CUT_BROKER: Description = Description {
    protections: &[Protection::Publishing],
    anomalies: &[AnomalyKind::LostEvents],
    tables: &[ORDERS, OUTBOX, VIEW, SHIPMENTS],
    lesson: |_| Some("relay"),
    ..HARMLESS
};

const CUT_DATABASE: Description = Description {
    needs: &[Need {
        setting: "engine.store",
        value: "postgres",
        reason: "SQLite runs inside this process and has no link to cut; use a shop on PostgreSQL (engine.store).",
        summary: "PostgreSQL: SQLite has no connection to cut",
        offer: "Choose the database",
        is_met: |_, _, engines| engines.store == "postgres",
    }],
    tables: CUT_BROKER.tables,
    ..HARMLESS
};

const REORDER: Description = Description {
    protections: &[Protection::Ordering],
    anomalies: &[AnomalyKind::StaleViews],
    tables: &[ORDERS, VIEW],
    lesson: |_| Some("out-of-order"),
    ..HARMLESS
};

const TWO_CONSUMERS: Need = Need {
    setting: Setting::Consumers.name(),
    value: "2",
    reason: "No other consumer could overtake the only one, or take over from it; set consumers to 2 or more first.",
    summary: "a second consumer",
    offer: "Add one and run it",
    is_met: |_, traffic, _| traffic.consumers > 1,
};

const SLOW_CONSUMER: Description = Description {
    needs: &[TWO_CONSUMERS],
    protections: &[Protection::Routing, Protection::Ordering],
    lesson: |_| Some("in-line"),
    ..REORDER
};

const ADD_PARTITION: Description = Description {
    needs: &[
        Need {
            setting: Protection::Routing.name(),
            value: Routing::PartitionByKey.name(),
            reason: "A shared queue has no keys to move; set routing to partition-by-key first.",
            summary: "partitioning by key",
            offer: "Switch it on and run",
            is_met: |all, _, _| all.routing == Routing::PartitionByKey,
        },
        TWO_CONSUMERS,
    ],
    lesson: |_| Some("kafka"),
    ..REORDER
};

const DUPLICATE: Description = Description {
    protections: &[Protection::Dedup],
    anomalies: &[AnomalyKind::DoubleShipments],
    tables: &[SHIPMENTS, INBOX],
    lesson: |_| Some("once-more"),
    ..HARMLESS
};

const REBALANCE: Description =
    Description { needs: &[TWO_CONSUMERS], lesson: |_| Some("ack-timeout"), ..DUPLICATE };

const CRASH_RELAY: Description = Description {
    needs: &[Need {
        setting: Protection::Publishing.name(),
        value: Publishing::Outbox.name(),
        reason: "Without the outbox there is no relay to crash; set publishing to outbox first.",
        summary: "the outbox: without it there is no relay",
        offer: "Switch it on and run",
        is_met: |all, _, _| all.publishing == Publishing::Outbox,
    }],
    lesson: |_| Some("relay"),
    strikes_traffic: true,
    ..DUPLICATE
};

const POISON: Description = Description {
    tables: &[DEAD_LETTERS, BUFFER, VIEW, SHIPMENTS],
    lesson: |_| Some("dead-letters"),
    ..HARMLESS
};

const HOLD: Description = Description {
    protections: &[Protection::Dedup, Protection::Ordering],
    anomalies: &[AnomalyKind::DoubleShipments, AnomalyKind::StaleViews],
    is_manual: true,
    ..REORDER
};
