//! Reads times, and puts those that are the same instant or equally far from their runs' clocks into one class.

use std::collections::HashMap;
use std::time::{SystemTime, UNIX_EPOCH};

use time::{Date, Month};

use super::Ended;
use crate::limits::TIMES_KEPT_MAX;

/// Microseconds since 1970.
pub(super) type Moment = i64;

const SECOND: i64 = 1_000_000;
const MINUTE: i64 = 60 * SECOND;
const HOUR: i64 = 60 * MINUTE;
const DAY: i64 = 24 * HOUR;
/// The margin within which two times count as equal, which covers rounding to whole seconds.
const TOLERANCE: i64 = SECOND;
/// The furthest that a number may be from the run's start to be read as a timestamp.
const EPOCH_RANGE: i64 = 11 * 366 * DAY;

#[derive(Debug, Clone, Copy)]
pub(super) struct Clock {
    pub started: Moment,
    ended: Moment,
}

impl Clock {
    pub(super) fn of(run: &Ended) -> Self {
        let moment =
            |time: SystemTime| time.duration_since(UNIX_EPOCH).map_or(0, |since| since.as_micros() as i64);
        Self { started: moment(run.started), ended: moment(run.ended) }
    }
}

/// How a time was written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Notation {
    Calendar,
    /// A plain number such as a Unix timestamp, which could also be an amount or a counter.
    Number,
}

#[derive(Debug, Clone, Copy)]
struct ObservedTime {
    moment: Moment,
    clock: Clock,
}

impl ObservedTime {
    /// The lower and upper bound of the timestamp's offset from the clock at the time it was written.
    fn distance(self) -> (i64, i64) {
        (self.moment - self.clock.ended - TOLERANCE, self.moment - self.clock.started + TOLERANCE)
    }

    /// Whether the timestamp looks like `now() + interval`: under an hour away, or a round number of minutes.
    fn has_round_distance(self) -> bool {
        let (least, most) = self.distance();
        let unit = if least.abs() < DAY { MINUTE } else { 15 * MINUTE };
        least.abs() < HOUR || most.div_euclid(unit) * unit >= least
    }

    fn is_as_far_as(self, other: Self) -> bool {
        let (least, most) = self.distance();
        let (other_least, other_most) = other.distance();
        let overlaps = least <= other_most && other_least <= most;
        let is_same_when_truncated = |unit: i64| {
            let distances = |seen: Self| {
                [seen.clock.started, seen.clock.ended].map(|now| seen.moment / unit - now.div_euclid(unit))
            };
            self.moment % unit == 0
                && other.moment % unit == 0
                && distances(self).iter().any(|distance| distances(other).contains(distance))
        };
        let is_this_minute =
            |seen: Self| seen.moment % MINUTE == 0 && (seen.moment - seen.clock.ended).abs() <= MINUTE;
        overlaps
            || [MINUTE, HOUR, DAY].into_iter().any(is_same_when_truncated)
            || is_this_minute(self) && is_this_minute(other)
    }
}

#[derive(Debug, Default)]
struct Column {
    /// The first member and the id of each group of timestamps that have the same offset from `now()`.
    firsts: Vec<(ObservedTime, Moment)>,
    classes: HashMap<Moment, Moment>,
}

/// The timestamps seen in each column, grouped into classes that count as equal across runs.
#[derive(Debug, Default)]
pub(super) struct Times {
    columns: HashMap<String, Column>,
    kept: usize,
}

impl Times {
    /// Returns a timestamp's equivalence class, which is identified by its first member.
    pub(super) fn class(&mut self, column: &str, moment: Moment, notation: Notation, clock: Clock) -> Moment {
        let column = self.columns.entry(column.to_owned()).or_default();
        let seen = ObservedTime { moment, clock };
        let may_follow_clock = notation == Notation::Calendar || seen.has_round_distance();
        let by_instant = column.classes.get(&moment).copied();
        let by_distance = || {
            let mut firsts = column.firsts.iter().filter(|_| may_follow_clock);
            firsts.find(|(first, _)| first.is_as_far_as(seen)).map(|(_, class)| *class)
        };
        // Whole seconds may equal an earlier run's instant by chance, so match them by clock offset first.
        let counts_seconds = moment % SECOND == 0 && moment % MINUTE != 0;
        let known =
            if counts_seconds { by_distance().or(by_instant) } else { by_instant.or_else(by_distance) };
        let class = known.unwrap_or(moment);
        if by_instant.is_none() && self.kept < TIMES_KEPT_MAX {
            self.kept += 1;
            column.classes.insert(moment, class);
            if known.is_none() && may_follow_clock {
                column.firsts.push((seen, class));
            }
        }
        class
    }
}

/// Whether a time has a fraction of a second, so that two clock readings are unlikely to give it.
pub(crate) fn has_fraction(moment: Moment) -> bool {
    moment % SECOND != 0
}

/// Reads a number as seconds, milliseconds, microseconds or nanoseconds since 1970, or as `YYYYMMDDhhmmss`.
pub(crate) fn parse_number(number: &str, clock: Clock) -> Option<Moment> {
    let mut reader = Reader { rest: number };
    let moment = match number.find('.').unwrap_or(number.len()) {
        10 => reader.digits(10)? * SECOND + reader.fraction(),
        13 => reader.digits(13)? * 1_000,
        14 => {
            reader.date("")?
                + reader.digits(2)? * HOUR
                + reader.digits(2)? * MINUTE
                + reader.digits(2)? * SECOND
        }
        16 | 19 => reader.digits(16)?,
        _ => return None,
    };
    ((moment - clock.started).abs() <= EPOCH_RANGE).then_some(moment)
}

/// The date, time of day or both that `text` starts with, as PostgreSQL or ISO 8601 writes them, and their
/// length.
pub(super) fn parse(text: &str, today: Moment) -> Option<(Moment, usize)> {
    let mut reader = Reader { rest: text };
    let moment = match reader.attempt(|reader| reader.date("-")) {
        Some(date) => {
            let time = reader.attempt(|reader| {
                reader.sign("T").or_else(|| reader.sign(" "))?;
                reader.time_of_day()
            });
            date + time.unwrap_or(0)
        }
        None => today.div_euclid(DAY) * DAY + reader.time_of_day()?,
    };
    let is_cut = reader.rest.starts_with(|sign: char| sign.is_ascii_digit());
    (!is_cut).then_some((moment, text.len() - reader.rest.len()))
}

/// A cursor that parses times inside other text. The `time` crate parses only whole texts of one format.
#[derive(Clone, Copy)]
struct Reader<'a> {
    rest: &'a str,
}

impl Reader<'_> {
    /// Runs `read`, and consumes input only if it succeeds.
    fn attempt(&mut self, read: impl FnOnce(&mut Self) -> Option<i64>) -> Option<i64> {
        let mut copy = *self;
        let value = read(&mut copy)?;
        *self = copy;
        Some(value)
    }

    fn sign(&mut self, sign: &str) -> Option<()> {
        self.rest = self.rest.strip_prefix(sign)?;
        Some(())
    }

    fn digits(&mut self, count: usize) -> Option<i64> {
        let (digits, rest) = self.rest.split_at_checked(count)?;
        let value = digits.bytes().all(|byte| byte.is_ascii_digit()).then(|| digits.parse().ok())??;
        self.rest = rest;
        Some(value)
    }

    /// Reads a colon and two digits: the minutes or the seconds of a time.
    fn field(&mut self) -> Option<i64> {
        self.attempt(|reader| reader.sign(":").and_then(|()| reader.digits(2)))
    }

    fn fraction(&mut self) -> i64 {
        let read = |reader: &mut Self| {
            reader.sign(".")?;
            let mut unit = SECOND / 10;
            let mut fraction = reader.digits(1)? * unit;
            while let Some(digit) = reader.digits(1) {
                unit /= 10;
                fraction += digit * unit;
            }
            Some(fraction)
        };
        self.attempt(read).unwrap_or(0)
    }

    fn date(&mut self, separator: &str) -> Option<Moment> {
        let year = self.digits(4)?;
        self.sign(separator)?;
        let month = Month::try_from(self.digits(2)? as u8).ok()?;
        self.sign(separator)?;
        let date = Date::from_calendar_date(year as i32, month, self.digits(2)? as u8).ok()?;
        Some(date.midnight().assume_utc().unix_timestamp() * SECOND)
    }

    fn time_of_day(&mut self) -> Option<i64> {
        let time = self.digits(2)? * HOUR + self.field()? * MINUTE + self.field().unwrap_or(0) * SECOND;
        Some(time + self.fraction() - self.attempt(Self::zone).unwrap_or(0))
    }

    fn zone(&mut self) -> Option<i64> {
        if self.sign("Z").is_some() {
            return Some(0);
        }
        let direction = self.sign("+").map(|()| 1).or_else(|| self.sign("-").map(|()| -1))?;
        let hours = self.digits(2)?;
        let minutes = self.field().or_else(|| self.digits(2)).unwrap_or(0);
        Some(direction * (hours * HOUR + minutes * MINUTE))
    }
}
