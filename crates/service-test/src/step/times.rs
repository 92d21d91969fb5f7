//! Finds times in a cell, a value of Redis or a message, and moves them.
//!
//! A time is a date with a time of day, or seconds, milliseconds or microseconds since 1970. It keeps its format.

use std::ops::Range;
use std::sync::LazyLock;
use std::time::{Duration, SystemTime};

use regex::{Captures, Regex};
use time::{Date, Month, OffsetDateTime, PrimitiveDateTime, Time, UtcOffset};

/// The margin within which a stored timestamp counts as derived from `now()`, rather than as a fixed date.
pub(crate) const NEAR: Duration = Duration::from_secs(2 * 24 * 60 * 60);

static TIMES: LazyLock<Option<Regex>> = LazyLock::new(|| {
    let date = "(?<year>[0-9]{4})-(?<month>[0-9]{2})-(?<day>[0-9]{2})(?<separator>[ T])";
    let time = "(?<hour>[0-9]{2}):(?<minute>[0-9]{2}):(?<second>[0-9]{2})";
    let rest = r"(?<fraction>\.[0-9]{1,9})?(?:(?<zone>[+-][0-9]{2})(?::?(?<zone_minute>[0-9]{2}))?)?";
    let count = r"(?<before>[-.]?)\b(?<count>[0-9]{16}|[0-9]{13}|[0-9]{10})\b";
    Regex::new(&format!("(?<whole>{date}{time}){rest}|{count}")).ok()
});

#[cfg(test)]
thread_local! {
    /// Overrides `now()` in tests with virtual time, so that the machine's speed affects no stored time.
    pub(crate) static STOPPED_CLOCK: std::cell::Cell<Option<SystemTime>> = const { std::cell::Cell::new(None) };
}

/// The current wall-clock time, with which stored timestamps are compared.
pub(crate) fn now() -> SystemTime {
    #[cfg(test)]
    if let Some(time) = STOPPED_CLOCK.get() {
        return time;
    }
    SystemTime::now()
}

pub(crate) fn since(earlier: SystemTime) -> Duration {
    now().duration_since(earlier).unwrap_or_default()
}

/// A timestamp found in a text, with its position and format.
pub(crate) struct Found {
    /// The parsed instant. A timestamp without a time zone is read as UTC.
    pub time: OffsetDateTime,
    /// The byte range that is rewritten when the timestamp is shifted by whole seconds.
    place: Range<usize>,
    format: Format,
}

enum Format {
    Written { separator: char },
    Counted { count: i64, per_second: i64 },
}

impl Found {
    fn of(found: &Captures<'_>) -> Option<Self> {
        if let Some(digits) = found.name("count") {
            // Digits after `-` or `.` are a negative number or a fraction, not a Unix timestamp.
            let count: i64 = digits.as_str().parse().ok().filter(|_| found["before"].is_empty())?;
            let per_second = 10_i64.pow(digits.len() as u32 - 10);
            let nanoseconds = i128::from(count) * 1_000_000_000 / i128::from(per_second);
            let time = OffsetDateTime::from_unix_timestamp_nanos(nanoseconds).ok()?;
            return Some(Self { time, place: digits.range(), format: Format::Counted { count, per_second } });
        }
        let part = |name: &str| found[name].parse::<u8>().ok();
        let month = Month::try_from(part("month")?).ok()?;
        let date = Date::from_calendar_date(found["year"].parse().ok()?, month, part("day")?).ok()?;
        let fraction =
            found.name("fraction").map_or(Ok(0.0), |digits| digits.as_str().parse::<f64>()).ok()?;
        let time =
            Time::from_hms_nano(part("hour")?, part("minute")?, part("second")?, (fraction * 1e9) as u32);
        let signed = |name: &str| found.name(name).map_or(Ok(0), |digits| digits.as_str().parse::<i8>()).ok();
        // The minutes take the sign of the hours.
        let zone = UtcOffset::from_hms(signed("zone")?, signed("zone_minute")?, 0).ok()?;
        Some(Self {
            time: PrimitiveDateTime::new(date, time.ok()?).assume_offset(zone),
            place: found.name("whole")?.range(),
            format: Format::Written { separator: found["separator"].chars().next()? },
        })
    }

    pub(crate) fn seconds_ahead(&self) -> f64 {
        (self.time - OffsetDateTime::from(now())).as_seconds_f64()
    }

    pub(crate) fn is_within(&self, reach: Duration) -> bool {
        self.seconds_ahead().abs() < reach.as_secs_f64()
    }

    pub(crate) fn is_at_start(&self) -> bool {
        self.place.start == 0
    }

    pub(crate) fn is_a_count(&self) -> bool {
        matches!(self.format, Format::Counted { .. })
    }

    fn moved(&self, seconds: i64) -> Option<String> {
        match self.format {
            Format::Counted { count, per_second } => {
                Some(count.checked_add(seconds.checked_mul(per_second)?)?.to_string())
            }
            Format::Written { separator } => {
                let time = self.time.checked_add(time::Duration::seconds(seconds))?;
                let (hour, minute, second) = time.time().as_hms();
                Some(format!("{}{separator}{hour:02}:{minute:02}:{second:02}", time.date()))
            }
        }
    }
}

pub(crate) fn find(text: &str) -> impl Iterator<Item = Found> {
    TIMES.iter().flat_map(move |times| times.captures_iter(text)).filter_map(|found| Found::of(&found))
}

/// Adds `seconds`, which may be negative, to the chosen timestamps in `text`. None if none is chosen.
pub(crate) fn shift(text: &str, seconds: i64, is_chosen: impl Fn(&Found) -> bool) -> Option<String> {
    let (mut shifted, mut end) = (String::new(), 0);
    for found in find(text).filter(is_chosen) {
        shifted += &text[end..found.place.start];
        shifted += &found.moved(seconds)?;
        end = found.place.end;
    }
    (end > 0).then(|| shifted + &text[end..])
}

/// Converts `age` to negative seconds, with which [`shift`] backdates timestamps.
pub(crate) fn older_by(age: Duration) -> i64 {
    -i64::try_from(age.as_secs()).unwrap_or(i64::MAX)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn minute_earlier(text: &str) -> Option<String> {
        shift(text, -60, |_| true)
    }

    #[test]
    fn times_keep_their_format() {
        for (text, earlier) in [
            ("2030-01-01 00:00:30.25+05:30", "2029-12-31 23:59:30.25+05:30"),
            (
                r#"{"until": "2030-05-01T10:00:00Z", "at": 1900000060}"#,
                r#"{"until": "2030-05-01T09:59:00Z", "at": 1900000000}"#,
            ),
            ("1900000060.125", "1900000000.125"),
            ("1900000060001", "1900000000001"),
            ("1900000060000001", "1900000000000001"),
        ] {
            assert_eq!(minute_earlier(text).as_deref(), Some(earlier));
        }
    }

    #[test]
    fn a_zone_counts() {
        let time = |text| find(text).next().unwrap().time;
        assert_eq!(time("2030-01-01 05:30:00+05:30"), time("2030-01-01T00:00:00"));
        assert_eq!(time("2029-12-31 20:30:00-03:30"), time("2030-01-01T00:00:00"));
    }

    #[test]
    fn what_is_no_time_stays() {
        for text in [
            "",
            "infinity",
            "-1900000060",
            "0.1900000060",
            "19000000601",
            "2030-13-01 00:00:00",
            "2030-01-01",
        ] {
            assert_eq!(minute_earlier(text), None, "{text}");
        }
        assert_eq!(shift("9999-12-31 23:59:59", 60, |_| true), None);
        assert_eq!(shift("1900000060001", i64::MIN, |_| true), None);
        assert_eq!(shift("2001-01-01 00:00:00", -60, |found| found.is_within(NEAR)), None);
    }

    proptest! {
        #[test]
        fn no_text_panics(text in "[-+.0-9 T:é]{0,40}|[0-9]{4}-[01][0-9]-[0-3][0-9] [0-2][0-9]:[0-9]{2}:[0-9]{2}[-+.][0-9]{2,9}", seconds: i64) {
            shift(&text, seconds, |found| found.seconds_ahead().is_finite());
        }
    }
}
