//! Defines the values that tune a running shop: its load, its retries, its relay, its consumers and its inbox.

use std::ops::RangeInclusive;

use serde::{Deserialize, Deserializer, Serialize};

use super::settings::{Protection, Protections, named};
use crate::spec::retry::Policy;

/// The most consumers of a shop.
pub const CONSUMERS_MAX: u64 = Setting::Consumers.max();
/// A background customer sends a request at most this often.
pub const SENDS_MAX: u64 = 3;

named! {
    /// The wait between two attempts of optimistic locking. No wait is longer than 200 ms.
    Backoff as "SystemBackoff" {
        /// No wait.
        Immediate = "immediate",
        /// `backoff_ms` each time.
        Fixed = "fixed",
        /// `backoff_ms`, doubled each time.
        Exponential = "exponential",
        /// A random wait between zero and the doubled wait.
        ExponentialJitter = "exponential-jitter",
    }
}

impl From<Backoff> for Policy {
    fn from(backoff: Backoff) -> Self {
        match backoff {
            Backoff::Immediate => Self::Immediate,
            Backoff::Fixed => Self::Fixed,
            Backoff::Exponential => Self::Exponential,
            Backoff::ExponentialJitter => Self::ExponentialJitter,
        }
    }
}

/// The type of a setting. Code that serves all settings sees each value as a number, or as `None` for null.
trait Value: Copy + for<'de> Deserialize<'de> {
    const IS_NULLABLE: bool = false;

    fn to_number(self) -> Option<u64>;
    fn from_number(number: Option<u64>) -> Option<Self>;

    /// Reads a field that a patch has. Null changes nothing, unless it is a value of the setting.
    fn read_patch<'de, D: Deserializer<'de>>(field: D) -> Result<Option<Self>, D::Error> {
        if Self::IS_NULLABLE { Self::deserialize(field).map(Some) } else { Option::deserialize(field) }
    }
}

impl Value for u64 {
    fn to_number(self) -> Option<u64> {
        Some(self)
    }

    fn from_number(number: Option<u64>) -> Option<Self> {
        number
    }
}

impl Value for Option<u64> {
    const IS_NULLABLE: bool = true;

    fn to_number(self) -> Option<u64> {
        self
    }

    fn from_number(number: Option<u64>) -> Option<Self> {
        Some(number)
    }
}

impl Value for Backoff {
    fn to_number(self) -> Option<u64> {
        Some(self as u64)
    }

    fn from_number(number: Option<u64>) -> Option<Self> {
        Self::ALL.get(usize::try_from(number?).ok()?).copied()
    }
}

/// Declares each setting once: as a [`Setting`], and as a field of [`Traffic`] and of [`TrafficPatch`].
macro_rules! settings {
    ($($(#[$about:meta])* $variant:ident $key:literal $field:ident: $type:ty = $default:expr, $min:literal..=$max:literal;)+) => {
        named! {
            /// A key of `traffic` that has a range of values.
            Setting as "SystemSetting" { $($(#[$about])* $variant = $key,)+ }
        }

        impl Setting {
            /// The least value.
            pub const fn min(self) -> u64 {
                match self { $(Self::$variant => $min),+ }
            }

            /// The greatest value.
            pub const fn max(self) -> u64 {
                match self { $(Self::$variant => $max),+ }
            }

            /// Whether null is a value too.
            pub const fn is_nullable(self) -> bool {
                match self { $(Self::$variant => <$type>::IS_NULLABLE),+ }
            }
        }

        /// The load on the shop, and the values that tune it.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
        #[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemTraffic"))]
        pub struct Traffic {
            $($(#[$about])* pub $field: $type,)+
            /// Whether the rate is the default, which a busy server may lower. Setting `orders_per_s` ends that.
            #[serde(default)]
            pub automatic: bool,
            /// Whether random faults strike the background orders: contention, duplicates, reorderings, lost responses,
            /// and short outages of the broker.
            #[serde(default)]
            pub random_faults: bool,
        }

        /// New values for some of the settings.
        #[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
        #[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemTrafficPatch"))]
        #[serde(default, deny_unknown_fields)]
        pub struct TrafficPatch {
            $(
                $(#[$about])*
                #[serde(skip_serializing_if = "Option::is_none", deserialize_with = "Value::read_patch")]
                #[cfg_attr(feature = "schema", schemars(range(min = $min, max = $max)))]
                pub $field: Option<$type>,
            )+
            /// True returns to the default rate, which a busy server may lower. Another `orders_per_s` overrides it.
            #[serde(skip_serializing_if = "Option::is_none")]
            pub automatic: Option<bool>,
            /// Whether random faults strike the background orders. They need `orders_per_s` above 0.
            #[serde(skip_serializing_if = "Option::is_none")]
            pub random_faults: Option<bool>,
        }

        impl Traffic {
            /// The settings of a new shop.
            pub const DEFAULT: Self = Self { $($field: $default,)+ automatic: true, random_faults: false };

            /// A setting's value. That of `backoff` is its place in [`Backoff::ALL`].
            pub fn get(&self, setting: Setting) -> Option<u64> {
                match setting { $(Setting::$variant => self.$field.to_number()),+ }
            }

            /// These settings with a patch applied.
            pub fn with(self, patch: TrafficPatch) -> Self {
                let random_faults = patch.random_faults.unwrap_or(self.random_faults);
                let patched = Self { $($field: patch.$field.unwrap_or(self.$field),)+ random_faults, ..self };
                patched.with_rate_of(patch)
            }
        }

        impl TrafficPatch {
            /// The number that the patch gives a setting, if it gives one.
            pub fn number(&self, setting: Setting) -> Option<u64> {
                match setting { $(Setting::$variant => self.$field?.to_number()),+ }
            }

            /// This patch with a value for one more setting.
            pub fn and(mut self, setting: Setting, value: Option<u64>) -> Self {
                match setting { $(Setting::$variant => self.$field = Value::from_number(value)),+ }
                self
            }
        }
    };
}

settings! {
    /// Background orders a second. Each order makes three events.
    OrdersPerS "orders_per_s" orders_per_s: u64 = 20, 0..=2_000;
    /// The percentage of background orders that want one product. Up to 6, all 16 products are equally likely.
    HotShare "hot_share" hot_share: u64 = 0, 0..=100;
    /// A simulated wait between reading the stock and writing it, in milliseconds.
    PaymentCheckMs "payment_check_ms" payment_check_ms: u64 = 5, 0..=2_000;
    /// The most attempts of an order under optimistic locking.
    Attempts "attempts" attempts: u64 = 12, 1..=100;
    /// The wait between two attempts of optimistic locking.
    Backoff "backoff" backoff: Backoff = Backoff::ExponentialJitter, 0..=3;
    /// The base of that wait, in milliseconds.
    BackoffMs "backoff_ms" backoff_ms: u64 = 5, 1..=200;
    /// The simulated replicas of the order service. They share everything but their mutexes.
    Replicas "replicas" replicas: u64 = 1, 1..=2;
    /// The time between two polls of the relay, which takes one batch each time. With null, each commit wakes it.
    RelayPollMs "relay_poll_ms" relay_poll_ms: Option<u64> = None, 10..=5_000;
    /// The most rows that the relay takes at once. With null, its speed limit decides.
    RelayBatch "relay_batch" relay_batch: Option<u64> = None, 1..=200;
    /// The relay's speed limit in events a second: 0 for none, null for three times the event rate.
    RelayLimitPerS "relay_limit_per_s" relay_limit_per_s: Option<u64> = None, 0..=100_000;
    /// The number of consumers. Those beyond the number of partitions get none.
    Consumers "consumers" consumers: u64 = 4, 1..=6;
    /// A consumer's simulated work for each event, in milliseconds.
    HandlerMs "handler_ms" handler_ms: u64 = 0, 0..=1_000;
    /// How often a consumer tries an event that the carrier refuses, before it makes it a dead letter.
    HandlerAttempts "handler_attempts" handler_attempts: u64 = 3, 1..=20;
    /// The wait between two of those tries, in milliseconds. The event's partition waits too.
    HandlerRetryMs "handler_retry_ms" handler_retry_ms: u64 = 0, 0..=5_000;
    /// How long the inbox keeps an id, in seconds. With null, it keeps it as long as the order.
    InboxKeepsS "inbox_keeps_s" inbox_keeps_s: Option<u64> = None, 1..=300;
    /// How late an injected copy of an event comes, in seconds.
    DuplicateDelayS "duplicate_delay_s" duplicate_delay_s: u64 = 0, 0..=20;
    /// A background customer with no response after this many milliseconds sends again, three times in all. With
    /// null, customers wait for ever.
    ClientTimeoutMs "client_timeout_ms" client_timeout_ms: Option<u64> = None, 50..=10_000;
}

impl Traffic {
    /// Decides whether the rate is automatic. A client may send back the traffic that it has read, with another rate.
    fn with_rate_of(self, patch: TrafficPatch) -> Self {
        let automatic = patch.automatic.unwrap_or(self.automatic && patch.orders_per_s.is_none());
        let default = Self::DEFAULT.orders_per_s;
        let orders_per_s = patch.orders_per_s.unwrap_or(if automatic { default } else { self.orders_per_s });
        Self { orders_per_s, automatic: automatic && orders_per_s == default, ..self }
    }

    /// The settings whose values differ from those of `other`.
    pub fn differences(self, other: Self) -> impl Iterator<Item = Setting> {
        Setting::ALL.iter().copied().filter(move |setting| self.get(*setting) != other.get(*setting))
    }

    /// Whether no fault can defeat a protection under these settings. An inbox that forgets lets late copies through.
    pub fn is_protected(&self, protections: Protections, protection: Protection) -> bool {
        protections.is_safe(protection, self.replicas)
            && (protection != Protection::Dedup || self.inbox_keeps_s.is_none())
    }
}

/// The patch that gives a shop all of these settings.
impl From<Traffic> for TrafficPatch {
    fn from(all: Traffic) -> Self {
        let flags = Self {
            automatic: Some(all.automatic),
            random_faults: Some(all.random_faults),
            ..Self::default()
        };
        Setting::ALL.iter().fold(flags, |patch, setting| patch.and(*setting, all.get(*setting)))
    }
}

impl Setting {
    /// The numbers that the setting takes.
    pub const fn range(self) -> RangeInclusive<u64> {
        self.min()..=self.max()
    }

    /// The value of a new shop.
    pub fn default_value(self) -> Option<u64> {
        Traffic::DEFAULT.get(self)
    }

    /// Reads a value from an address.
    pub fn parse(self, text: &str) -> Option<u64> {
        match self {
            Self::Backoff => Backoff::named(text)?.to_number(),
            _ => text.parse().ok().filter(|number| self.range().contains(number)),
        }
    }

    /// Describes the values that [`Self::parse`] takes.
    pub fn expected(self) -> String {
        match self {
            Self::Backoff => {
                format!("one of {}", Vec::from_iter(self.range().map(|it| self.format(it))).join(", "))
            }
            _ => format!("a whole number from {} to {}", self.min(), self.max()),
        }
    }

    /// Writes a value for an address.
    pub fn format(self, number: u64) -> String {
        match Backoff::from_number(Some(number)).filter(|_| self == Self::Backoff) {
            Some(backoff) => backoff.name().to_owned(),
            None => number.to_string(),
        }
    }

    /// The setting's name on the screen.
    pub const fn label(self) -> &'static str {
        match self {
            Self::OrdersPerS => "Traffic",
            Self::HotShare => "Hot product",
            Self::PaymentCheckMs => "Payment check",
            Self::Attempts => "Attempts",
            Self::Backoff => "Back-off",
            Self::BackoffMs => "Base wait",
            Self::Replicas => "Replicas",
            Self::RelayPollMs => "Poll",
            Self::RelayBatch => "Batch",
            Self::RelayLimitPerS => "Speed limit",
            Self::Consumers => "Consumers",
            Self::HandlerMs => "Handler time",
            Self::HandlerAttempts => "Handler tries",
            Self::HandlerRetryMs => "Wait between",
            Self::InboxKeepsS => "Inbox keeps ids",
            Self::DuplicateDelayS => "Copies come after",
            Self::ClientTimeoutMs => "Customers wait",
        }
    }

    /// A value on the screen, with its unit.
    pub fn describe(self, value: Option<u64>) -> String {
        let Some(number) = value else {
            return match self {
                Self::RelayPollMs => "on commit",
                Self::InboxKeepsS | Self::ClientTimeoutMs => "for ever",
                _ => "automatic",
            }
            .to_owned();
        };
        match self {
            Self::RelayLimitPerS if number == 0 => "none".to_owned(),
            Self::OrdersPerS | Self::RelayLimitPerS => format!("{number}/s"),
            Self::HotShare => format!("{number}%"),
            Self::Backoff => self.format(number).replace("exponential-", ""),
            Self::InboxKeepsS | Self::DuplicateDelayS => format!("{number} s"),
            Self::Attempts | Self::Replicas | Self::RelayBatch | Self::Consumers | Self::HandlerAttempts => {
                number.to_string()
            }
            Self::PaymentCheckMs
            | Self::BackoffMs
            | Self::RelayPollMs
            | Self::HandlerMs
            | Self::HandlerRetryMs
            | Self::ClientTimeoutMs => format!("{number} ms"),
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn each_key_is_the_field_that_it_sets() {
        for &setting in Setting::ALL {
            let traffic = Traffic::DEFAULT.with(TrafficPatch::default().and(setting, Some(setting.min())));
            let field = serde_json::to_value(traffic).expect("JSON")[setting.name()].to_string();
            assert_eq!(setting.parse(field.trim_matches('"')), Some(setting.min()), "{setting:?}");
            assert_eq!(Traffic::DEFAULT.with(traffic.into()), traffic);
        }
    }

    #[test]
    fn null_is_a_value_only_where_a_setting_takes_it() {
        let set = Traffic { relay_poll_ms: Some(200), consumers: 2, ..Traffic::DEFAULT };
        let nulls =
            serde_json::from_value(json!({ "relay_poll_ms": null, "consumers": null })).expect("a patch");
        assert_eq!(set.with(nulls), Traffic { consumers: 2, ..Traffic::DEFAULT });
        assert_eq!(set.with(serde_json::from_str("{}").expect("a patch")), set);
    }
}
