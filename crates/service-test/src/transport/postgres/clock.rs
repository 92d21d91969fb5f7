//! Finds current timestamps that a client has put into a statement, and moves them forward.
//!
//! A poll such as `where run_at <= $1` goes stale while the proxy holds it. Its dry run must use the values
//! that the process would send now.

use std::sync::LazyLock;
use std::time::Duration;

use regex::{Captures, Regex};
use time::{Date, Month, OffsetDateTime, PrimitiveDateTime, Time};

/// A timestamp this close to now is assumed to come from the client's clock. Any other is a constant.
const NEAR: time::Duration = time::Duration::days(2);
/// PostgreSQL's epoch, 2000-01-01, in Unix seconds.
const POSTGRES_EPOCH: i128 = 946_684_800;
const NANOSECONDS: i128 = 1_000_000_000;

static TIMES: LazyLock<Option<Regex>> = LazyLock::new(|| {
    let date_and_time =
        r"([0-9]{4})-([0-9]{2})-([0-9]{2})([ T])([0-9]{2}):([0-9]{2}):([0-9]{2})(?:\.([0-9]{1,9}))?";
    Regex::new(&format!(r"{date_and_time}|\b([0-9]{{13}}|[0-9]{{10}})\b")).ok()
});

/// Adds `by` to each timestamp in `text` that is close to now. `None` if there is no such timestamp.
pub(crate) fn shift_text(text: &str, by: Duration) -> Option<String> {
    let mut has_time = false;
    let shifted = TIMES.as_ref()?.replace_all(text, |found: &Captures<'_>| {
        let shifted = shift_match(found, by);
        has_time |= shifted.is_some();
        shifted.unwrap_or_else(|| found[0].to_owned())
    });
    has_time.then(|| shifted.into_owned())
}

/// The unit of a Unix timestamp, in nanoseconds: 10 digits mean seconds, and 13 mean milliseconds.
fn unit_of(digits: &str) -> i128 {
    if digits.len() == 10 { NANOSECONDS } else { 1_000_000 }
}

fn date_and_time(found: &Captures<'_>) -> Option<PrimitiveDateTime> {
    let number = |group: usize| found[group].parse::<u8>().ok();
    let date =
        Date::from_calendar_date(found[1].parse().ok()?, Month::try_from(number(2)?).ok()?, number(3)?);
    let fraction = format!("{:0<9}", found.get(8).map_or("", |digits| digits.as_str()));
    let time = Time::from_hms_nano(number(5)?, number(6)?, number(7)?, fraction.parse().ok()?);
    Some(PrimitiveDateTime::new(date.ok()?, time.ok()?))
}

/// Adds `by` to a binary parameter, if it is a timestamp or Unix milliseconds close to now.
pub(crate) fn shift_binary(bytes: &[u8], by: Duration) -> Option<Vec<u8>> {
    let number = i128::from(i64::from_be_bytes(bytes.try_into().ok()?));
    let microseconds = POSTGRES_EPOCH * 1_000_000;
    let shifted = shift_count(number + microseconds, 1_000, by).map(|count| count - microseconds);
    let shifted = shifted.or_else(|| shift_count(number, 1_000_000, by))?;
    Some(i64::try_from(shifted).ok()?.to_be_bytes().to_vec())
}

/// Adds `by`, rounded up, to a Unix time in units of `unit` nanoseconds. `None` unless it is close to now.
fn shift_count(count: i128, unit: i128, by: Duration) -> Option<i128> {
    let time = OffsetDateTime::from_unix_timestamp_nanos(count * unit).ok()?;
    is_near(time).then(|| count + by.as_nanos() as i128 / unit + 1)
}

fn is_near(time: OffsetDateTime) -> bool {
    (time - OffsetDateTime::now_utc()).abs() < NEAR
}

fn shift_match(found: &Captures<'_>, by: Duration) -> Option<String> {
    if let Some(digits) = found.get(9) {
        return shift_count(digits.as_str().parse().ok()?, unit_of(digits.as_str()), by)
            .map(|count| count.to_string());
    }
    let read = date_and_time(found)?;
    if !is_near(read.assume_utc()) {
        return None;
    }
    let later = read + by;
    let (hour, minute, second, microsecond) = later.as_hms_micro();
    Some(format!("{}{}{hour:02}:{minute:02}:{second:02}.{microsecond:06}", later.date(), &found[4]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_times_near_the_present_move() {
        let (today, minute) = (OffsetDateTime::now_utc().date(), Duration::from_secs(60));
        assert_eq!(
            shift_text(&format!("at <= '{today}T10:59:30.5+02' and at > '2001-01-01 00:00:00'"), minute),
            Some(format!("at <= '{today}T11:00:30.500000+02' and at > '2001-01-01 00:00:00'"))
        );
        assert_eq!(shift_text("id > 1234567890", minute), None);
        let milliseconds = OffsetDateTime::now_utc().unix_timestamp() * 1_000;
        assert_eq!(shift_text(&milliseconds.to_string(), minute), Some((milliseconds + 60_001).to_string()));
        assert_eq!(shift_binary(&7_i64.to_be_bytes(), minute), None);
    }
}
