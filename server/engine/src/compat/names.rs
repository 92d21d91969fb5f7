//! Maps released names to the items' current names.
//!
//! Each module is named after the module that re-exports its contents: `a_b` belongs to `crate::a::b`.

pub mod backends_broker {
    pub use crate::backends::broker::Availability as Prospect;
    pub use crate::backends::broker::BrokerSettings as Terms;
    pub use crate::backends::broker::MessagePosition as Place;
    pub use crate::backends::broker::PollResult as Taken;
    pub use crate::backends::broker::PublishError as Refused;
}

pub mod backends_broker_named {
    pub use crate::backends::broker::named::MessageFaults as Named;
}

pub mod backends_broker_network {
    pub use crate::backends::broker::network::FaultRates as Troubles;
    pub use crate::backends::broker::network::NackResult as GivenBack;
}

pub mod backends_broker_tray {
    pub use crate::backends::broker::tray::InFlightMessages as Tray;
    pub use crate::backends::broker::tray::MessageActionDone as TrayDone;
    pub use crate::backends::broker::tray::MessageActionRefused as TrayRefused;
}

pub mod backends_locks {
    pub use crate::backends::locks::AcquireResult as Asked;
    pub use crate::backends::locks::ReleaseResult as GivenBack;
}

pub mod backends_outages {
    pub use crate::backends::outages::ActiveOutage as Down;
    pub use crate::backends::outages::STEP_OUTAGE_US as STRUCK_US;
}

pub mod backends_provider {
    pub use crate::backends::provider::CallConditions as Circumstances;
    pub use crate::backends::provider::ProviderResponse as Answered;
}

pub mod backends_store {
    pub use crate::backends::store::BackendError as PortError;
    pub use crate::backends::store::LockNeed as Need;
    pub use crate::backends::store::LockWait as Waiting;
    pub use crate::backends::store::RunDatabase as Ground;
    pub use crate::backends::store::StatementResult as Answer;
    pub use crate::backends::store::slot::ChangeCapture as Logged;
    pub use crate::backends::store::slot::SlotOp as OfSlot;
    pub use crate::backends::store::table::OnExisting as WhenThere;
    pub use crate::backends::store::table::RecordFilter as Which;
}

pub mod backends_store_cable {
    pub use crate::backends::store::cable::DatabaseLink as Cable;
}

pub mod backends_store_postgres {
    pub use crate::backends::store::postgres::PostgresRunDatabase as PostgresGround;
}

pub mod backends_store_slot {
    pub use crate::backends::store::slot::ChangeCapture as Logged;
    pub use crate::backends::store::slot::SlotOp as OfSlot;
}

pub mod backends_store_sqlite {
    pub use crate::backends::store::sqlite::SqliteRunDatabase as SqliteGround;
}

pub mod backends_store_table {
    pub use crate::backends::store::table::OnExisting as WhenThere;
    pub use crate::backends::store::table::RecordFilter as Which;
}

pub mod bench {
    pub use crate::bench::ActorContext as Seat;
    pub use crate::bench::CausalOrder as Told;
    pub use crate::bench::CustomerRequest as Asked;
}

pub mod content_scenarios {
    pub use crate::content::scenarios::ActorTask as Life;
}

pub mod journal {
    pub use crate::journal::FeedError as CutShort;
    pub use crate::journal::NOT_STORED as UNKEPT;
}

pub mod root {
    pub use crate::journal::FeedError as CutShort;
    pub use crate::runs::DeleteResult as Forgetting;
    pub use crate::runs::Priority as Rank;
    pub use crate::schedule::listener::MoveRefusal as HandRefusal;
    pub use crate::schedule::listener::UserWaitLimits as Patience;
}

pub mod runs {
    pub use crate::runs::DeleteResult as Forgetting;
    pub use crate::runs::Priority as Rank;
}

pub mod schedule_chooser {
    pub use crate::schedule::chooser::ChoiceList as List;
    pub use crate::schedule::chooser::SeededPicker as Drawn;
}

pub mod schedule_director {
    pub use crate::schedule::director::Scheduler as Director;
}

pub mod schedule_listener {
    pub use crate::schedule::listener::ControlReceiver as Listener;
    pub use crate::schedule::listener::ManualControl as Hand;
    pub use crate::schedule::listener::MoveRefusal as HandRefusal;
    pub use crate::schedule::listener::MoveResult as Answer;
    pub use crate::schedule::listener::UserWaitLimits as Patience;
}

pub mod schedule_live {
    pub use crate::schedule::live::LockWaitSampler as Flights;
    pub use crate::schedule::live::Throttle as Duty;
}

pub mod schedule_message {
    pub use crate::schedule::message::LockEffect as Held;
}

pub mod schedule_quiet {
    pub use crate::schedule::quiet::Activity as Rest;
    pub use crate::schedule::quiet::IdleDetector as Quiet;
}

pub mod strategies {
    pub use crate::strategies::GuaranteeDecl as Cell;
    pub use crate::strategies::RelayResource as Beside;
}
