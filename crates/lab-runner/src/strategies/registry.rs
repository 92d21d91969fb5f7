//! Defines the macro that registers a scenario's strategies, one line for each.
//!
//! The label before a strategy's name selects how it is run:
//!
//! | folder | label | the file has, beside `ABOUT` |
//! |---|---|---|
//! | `stock` | `buy`; `buy_units` where each unit is a row | `fn buy` |
//! | | `carry`: purchases come as commands | `fn carry` |
//! | `transfer` | `carry_out` | `fn carry_out` |
//! | `anomalies` | `open` | `fn open` |
//! | `checkout` | `check_out` | `fn check_out`, `RECOVER` |
//! | `order_status` | `handle` | `fn handle` |
//! | `payments` | `charge`; `charge_windowed` where the broker drops repeats | `fn handle`, `AT_PROVIDER` |
//! | `order_placed` | `place`; `place_listening` with notifications, `place_logged` with a replication slot | `fn place`, `RELAY` |
//! | `shop` | `serve` | `fn place`, `fn handle`, `RELAY` |
//!
//! Under `buy_as_chosen` and `serve_as_chosen`, settings assemble the strategy, and `SETTINGS` lists its
//! guarantees. `app/src/labs/controls/group.rs` places a new setting in the form.

macro_rules! registry {
    ($scenario:literal in $folder:literal, $($kind:ident: $($module:ident),* $(,)?);+) => {
        $($(
            #[expect(unreachable_pub, reason = "journals hold a hash of this code, which `pub(crate)` would change")]
            pub(crate) mod $module;
        )*)+

        /// The registry, in teaching order.
        pub(super) const ALL: &[Strategy] = &[$($(Strategy {
            scenario: $scenario,
            about: &$module::ABOUT,
            source: include_str!(concat!($folder, "/", stringify!($module), ".rs")),
            source_path: concat!("crates/lab-runner/src/strategies/", $folder, "/", stringify!($module), ".rs"),
            play: play!($kind $module),
            cases: cases!($kind $module),
        }),*),+];
    };
}

macro_rules! play {
    (buy $module:ident) => {
        Play::Buy(|ctx, buy| Box::pin($module::buy(ctx, buy)))
    };
    (buy_as_chosen $module:ident) => {
        play!(buy $module)
    };
    (buy_units $module:ident) => {
        Play::BuyUnits(|ctx, buy| Box::pin($module::buy(ctx, buy)))
    };
    (carry $module:ident) => {
        Play::Carry(|ctx, command| Box::pin($module::carry(ctx, command)))
    };
    (carry_out $module:ident) => {
        Play::Move(|ctx, order| Box::pin($module::carry_out(ctx, order)))
    };
    (open $module:ident) => {
        Play::Open(|ctx| Box::pin($module::open(ctx)))
    };
    (check_out $module:ident) => {
        Play::CheckOut {
            check_out: |ctx, order| Box::pin($module::check_out(ctx, order)),
            recover: $module::RECOVER,
        }
    };
    (handle $module:ident) => {
        Play::Handle(|ctx, delivery| Box::pin($module::handle(ctx, delivery)))
    };
    (charge $module:ident) => {
        play!(handle $module)
    };
    (charge_windowed $module:ident) => {
        Play::HandleWindowed(|ctx, delivery| Box::pin($module::handle(ctx, delivery)))
    };
    (serve $module:ident) => {
        play!(serve $module chosen false)
    };
    (serve_as_chosen $module:ident) => {
        play!(serve $module chosen true)
    };
    (serve $module:ident chosen $is_chosen:literal) => {
        Play::Serve {
            place: |ctx, event| Box::pin($module::place(ctx, event)),
            relay: $module::RELAY,
            handle: |ctx, delivery| Box::pin($module::handle(ctx, delivery)),
            is_chosen: $is_chosen,
        }
    };
    (place $module:ident) => {
        play!(place $module beside Nothing)
    };
    (place_listening $module:ident) => {
        play!(place $module beside Listener)
    };
    (place_logged $module:ident) => {
        play!(place $module beside Slot)
    };
    (place $module:ident beside $beside:ident) => {
        Play::Place {
            place: |ctx, event| Box::pin($module::place(ctx, event)),
            relay: $module::RELAY,
            beside: RelayResource::$beside,
        }
    };
}

macro_rules! cases {
    (charge $module:ident) => {
        &[
            GuaranteeCase {
                settings: LEDGER_ROW,
                trial: $module::ABOUT.trial,
                guarantees: $module::ABOUT.guarantees,
            },
            $module::AT_PROVIDER,
        ]
    };
    (charge_windowed $module:ident) => {
        cases!(charge $module)
    };
    (serve_as_chosen $module:ident) => {
        $module::CASES
    };
    (buy_as_chosen $module:ident) => {
        $module::CASES
    };
    ($kind:ident $module:ident) => {
        &[]
    };
}
