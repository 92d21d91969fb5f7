//! Finds the minutes that a talk plans for each stop, from the field `minutes` or else from the notes.

use std::ops::{Range, RangeInclusive};
use std::sync::LazyLock;

use regex::Regex;
use serde::de::Error;
use serde::{Deserialize, Deserializer};
use serde_json::Value;
use text::clip;

use super::Talk;

/// A stop takes at most a day, after which its class is over.
const MINUTES: RangeInclusive<u16> = 1..=24 * 60;

/// The beginning of notes that give a stop's time, such as `Minutes 3 to 8` or `Minutes 3-8`.
static IN_NOTES: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"^Minutes ([0-9]+) ?(?:to|-|\u{2013}) ?([0-9]+)").expect("the pattern is valid")
});

impl Talk {
    /// The minutes of the talk that are planned for a stop. Unless its notes say otherwise, it begins when the last
    /// stop with a time has ended.
    pub(in crate::class) fn planned_minutes(&self, number: usize) -> Option<Range<i64>> {
        let mut clock = 0;
        let mut planned = None;
        for stop in self.stops.get(..number)? {
            planned = minutes_in_notes(&stop.notes);
            if let Some(minutes) = stop.minutes {
                let start = planned.map_or(clock, |noted| noted.start);
                planned = Some(start..start + i64::from(minutes));
            }
            clock = planned.as_ref().map_or(clock, |planned| planned.end);
        }
        planned
    }
}

fn minutes_in_notes(notes: &str) -> Option<Range<i64>> {
    let (_, bounds) = IN_NOTES.captures(notes)?.extract();
    let [start, end] = bounds.map(|minute| minute.parse::<u16>().ok().map(i64::from));
    Some(start?..end?).filter(|minutes| !minutes.is_empty())
}

/// Reads a stop's field `minutes`. Serde's own message would not name the field.
pub(super) fn read_minutes<'de, D: Deserializer<'de>>(field: D) -> Result<Option<u16>, D::Error> {
    let value = Value::deserialize(field)?;
    match u16::deserialize(&value) {
        Ok(minutes) if MINUTES.contains(&minutes) => Ok(Some(minutes)),
        _ => Err(D::Error::custom(format!(
            "minutes is {}; it must be a whole number from {} to {}",
            clip(&value.to_string()),
            MINUTES.start(),
            MINUTES.end()
        ))),
    }
}
