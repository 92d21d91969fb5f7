//! Embeds the files of `app/lessons`.

use super::{LessonFile, parse};

macro_rules! files {
    ($($name:literal,)+) => { &[$(($name, include_str!(concat!("../../../../../app/lessons/", $name, ".toml")))),+] };
}

/// The name and text of each lesson, in teaching order.
const FILES: &[(&str, &str)] = files![
    "lost-update",
    "wait-your-turn",
    "versions",
    "two-rows",
    "levels",
    "leases",
    "undo",
    "out-of-order",
    "in-line",
    "dead-letters",
    "kafka",
    "once-more",
    "another-service",
    "ack-timeout",
    "two-systems",
    "relay",
    "whole-way",
];

/// Parses the files. A mistake in one of them is a mistake in the program, which no test would pass.
pub(super) fn all() -> Vec<LessonFile> {
    let read = |(name, text): &(&str, &str)| {
        parse::lesson(name, text).unwrap_or_else(|error| panic!("app/lessons/{name}.toml, {error}"))
    };
    FILES.iter().map(read).collect()
}
