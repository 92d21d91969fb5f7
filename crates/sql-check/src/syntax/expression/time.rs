//! Reads dates, timestamps and intervals as the databases print them, so that `\if` can compare them.

use std::cmp::Ordering;

use regex::Captures;
use time::{Date, Month};

use crate::syntax::dump::pattern;

/// All amounts are in microseconds.
const SECOND: i128 = 1_000_000;
const DAY: i128 = 86_400 * SECOND;
/// PostgreSQL compares intervals with months of 30 days. The first unit that starts a word is its unit.
const UNITS: [(&str, i128); 13] = [
    ("ms", 1_000),
    ("milli", 1_000),
    ("micro", 1),
    ("us", 1),
    ("mon", 30 * DAY),
    ("m", 60 * SECOND),
    ("s", SECOND),
    ("h", 3_600 * SECOND),
    ("d", DAY),
    ("w", 7 * DAY),
    ("y", 360 * DAY),
    ("centur", 36_000 * DAY),
    ("quarter", 90 * DAY),
];

pattern!(
    TIMESTAMP,
    r"^([0-9]{4})-([0-9]{2})-([0-9]{2})(?:[ T]([0-9]{2}:[0-9:.]+))?\s*(Z|[+-][0-9]{2}(?::[0-9]{2}){0,2})?$"
);
pattern!(CLOCK, r"^([+-]?)([0-9]{1,12})(?::([0-9]{2}))?(?::([0-9]{2})(?:\.([0-9]{1,9}))?)?$");
pattern!(AMOUNT, r"^([+-]?[0-9]{1,12}(?:\.[0-9]{1,6})?)\s*([a-z]+)\s*");

/// Compares two points in time. One without a time zone is taken to be in the other's.
pub(crate) fn compare_timestamps(left: &str, right: &str) -> Option<Ordering> {
    Some(match (timestamp(left)?, timestamp(right)?) {
        ((left, Some(left_zone)), (right, Some(right_zone))) => (left - left_zone).cmp(&(right - right_zone)),
        ((left, _), (right, _)) => left.cmp(&right),
    })
}

/// Compares two intervals, or two times of day.
pub(crate) fn compare_durations(left: &str, right: &str) -> Option<Ordering> {
    Some(duration(left)?.cmp(&duration(right)?))
}

/// Whether a text is a time of day or MySQL's TIME, which can be negative and have three digits of hours.
pub(super) fn is_clock(text: &str) -> bool {
    text.matches(':').count() == 2 && CLOCK.is_match(text)
}

/// The local time, and the offset of its zone.
fn timestamp(text: &str) -> Option<(i128, Option<i128>)> {
    match text {
        "infinity" => return Some((i128::MAX, None)),
        "-infinity" => return Some((i128::MIN, None)),
        _ => {}
    }
    let parts = TIMESTAMP.captures(text)?;
    let month = Month::try_from(parts[2].parse::<u8>().ok()?).ok()?;
    let date = Date::from_calendar_date(parts[1].parse().ok()?, month, parts[3].parse().ok()?).ok()?;
    let time = parts.get(4).map_or(Some(0), |time| clock(time.as_str()))?;
    let zone = parts.get(5).map(|zone| clock(zone.as_str()).unwrap_or_default());
    Some((i128::from(date.to_julian_day()) * DAY + time, zone))
}

fn clock(text: &str) -> Option<i128> {
    let parts = CLOCK.captures(text)?;
    let fraction = parts.get(5).map_or("", |digits| digits.as_str());
    let microseconds: i128 = format!("{fraction:0<6}")[..6].parse().ok()?;
    let total = (whole(&parts, 2) * 3_600 + whole(&parts, 3) * 60 + whole(&parts, 4)) * SECOND + microseconds;
    Some(if &parts[1] == "-" { -total } else { total })
}

fn whole(parts: &Captures<'_>, index: usize) -> i128 {
    parts.get(index).and_then(|digits| digits.as_str().parse().ok()).unwrap_or_default()
}

fn duration(text: &str) -> Option<i128> {
    let text = text.trim().to_lowercase();
    let (mut rest, mut total) = (text.as_str(), 0_i128);
    while let Some(parts) = AMOUNT.captures(rest) {
        let (_, unit) = UNITS.iter().find(|(name, _)| parts[2].starts_with(name))?;
        let (digits, fraction) = parts[1].split_once('.').unwrap_or((&parts[1], ""));
        let millionths: i128 = format!("{digits}{fraction:0<6}").parse().ok()?;
        total = total.checked_add(millionths.checked_mul(*unit)? / SECOND)?;
        rest = &rest[parts[0].len()..];
    }
    match rest {
        "" if !text.is_empty() => Some(total),
        "0" => Some(total),
        _ if rest.contains(':') => total.checked_add(clock(rest)?),
        _ => None,
    }
}
