//! Lists the values that the page offers for each setting.

use model::shop::Setting;

/// The positions of a slider.
#[derive(Clone, Copy)]
enum Scale {
    /// The slider's own value is the setting's, in steps of this size.
    Even(u64),
    /// The slider's value is a place in this list, which ends with null if the setting takes that.
    Stops(&'static [u64]),
    /// The same, with null first.
    NullThenStops(&'static [u64]),
}

impl Scale {
    const fn of(setting: Setting) -> Self {
        match setting {
            Setting::OrdersPerS => Self::Stops(&[0, 1, 2, 5, 10, 20, 50, 100, 200, 500, 1_000, 2_000]),
            Setting::HotShare => Self::Even(5),
            Setting::PaymentCheckMs => Self::Stops(&[0, 5, 10, 20, 40, 80, 150, 300, 500, 1_000, 2_000]),
            Setting::Attempts => Self::Stops(&[1, 2, 3, 5, 8, 12, 16, 25, 50, 100]),
            Setting::BackoffMs => Self::Stops(&[1, 2, 5, 10, 20, 50, 100, 200]),
            Setting::RelayPollMs => Self::NullThenStops(&[10, 50, 100, 200, 500, 1_000, 2_000, 5_000]),
            Setting::RelayBatch => Self::NullThenStops(&[1, 2, 5, 10, 20, 50, 100, 200]),
            Setting::RelayLimitPerS => Self::NullThenStops(&[30, 100, 300, 1_000, 0]),
            Setting::HandlerMs => Self::Stops(&[0, 10, 20, 50, 75, 100, 150, 200, 500, 1_000]),
            Setting::HandlerRetryMs => Self::Stops(&[0, 100, 250, 500, 1_000, 2_000, 3_000, 5_000]),
            Setting::InboxKeepsS => Self::Stops(&[1, 2, 3, 5, 10, 20, 30, 60, 120, 300]),
            Setting::ClientTimeoutMs => Self::Stops(&[50, 100, 200, 500, 1_000, 2_000, 3_000, 5_000, 10_000]),
            Setting::Backoff
            | Setting::Replicas
            | Setting::Consumers
            | Setting::HandlerAttempts
            | Setting::DuplicateDelayS => Self::Even(1),
        }
    }
}

/// Each of a slider's positions, with the value that it stands for.
pub fn positions(setting: Setting) -> Vec<(u64, Option<u64>)> {
    let numbers = |stops: &'static [u64]| stops.iter().copied().map(Some);
    match Scale::of(setting) {
        Scale::Even(step) => setting.range().filter(|it| it % step == 0).map(|it| (it, Some(it))).collect(),
        Scale::Stops(stops) => {
            (0..).zip(numbers(stops).chain(setting.is_nullable().then_some(None))).collect()
        }
        Scale::NullThenStops(stops) => (0..).zip(std::iter::once(None).chain(numbers(stops))).collect(),
    }
}

/// The position of a value. One that the address or the API has set may lie between two.
pub fn position_of(setting: Setting, value: Option<u64>) -> u64 {
    let distance = |(_, stop): &(u64, Option<u64>)| match (*stop, value) {
        (Some(stop), Some(value)) => stop.abs_diff(value),
        (None, None) => 0,
        _ => u64::MAX,
    };
    positions(setting).into_iter().min_by_key(distance).map_or(0, |(position, _)| position)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_slider_has_its_default_and_only_values_that_the_server_takes() {
        for &setting in Setting::ALL {
            let all = positions(setting);
            let default = setting.default_value();
            assert!(all.contains(&(position_of(setting, default), default)), "{setting:?}");
            let is_valid =
                |value: Option<u64>| value.map_or(setting.is_nullable(), |it| setting.range().contains(&it));
            assert!(all.iter().all(|(_, value)| is_valid(*value)), "{setting:?}");
        }
    }
}
