//! Reads the values of a lesson's file that have a form of their own: prose, ids, facts and the steps of the path.

use std::fmt;

use serde::de::Error;
use serde::{Deserialize, Deserializer};

use crate::journal::event::Event;
use crate::spec::did_you_mean;
use crate::teaching::lesson::Fact;

/// The longest id, which goes into addresses and the names of exported files.
const ID_BYTES_MAX: usize = 64;
/// The longest title, question or answer.
const LINE_CHARS_MAX: usize = 500;
/// Stands for the state of a row that was not found.
const NO_ROW: &str = "nothing";

/// Checks that a name is among the known ones of its kind.
///
/// # Errors
/// A message with the nearest known name, or else with all of them.
pub fn check_name(
    kind: &str,
    given: &str,
    known: impl IntoIterator<Item = impl AsRef<str>>,
) -> Result<(), String> {
    let known = Vec::from_iter(known);
    let known: Vec<&str> = known.iter().map(|name| name.as_ref()).collect();
    if known.contains(&given) {
        return Ok(());
    }
    let hint = did_you_mean(given, &known).unwrap_or_else(|| format!("Use one of: {}.", known.join(", ")));
    Err(format!("there is no {kind} \"{given:.ID_BYTES_MAX$}\". {hint}"))
}

/// Rewords serde's message about an unknown field or variant, in which backticks mark the given and the known names.
pub(super) fn reword_unknown(kind: &str, message: &str) -> Option<String> {
    let mut names = message.strip_prefix("unknown ")?.split('`').skip(1).step_by(2);
    let given = names.next()?;
    check_name(kind, given, names).err()
}

fn single_spaced(text: &str) -> String {
    Vec::from_iter(text.split_whitespace()).join(" ")
}

pub(super) fn line<'de, D: Deserializer<'de>>(value: D) -> Result<String, D::Error> {
    let line = single_spaced(&String::deserialize(value)?);
    if !(1..=LINE_CHARS_MAX).contains(&line.chars().count()) {
        return Err(D::Error::custom(format!("this text must have 1 to {LINE_CHARS_MAX} characters.")));
    }
    Ok(line)
}

/// A blank line ends a paragraph, and any other line break is a space.
pub(super) fn paragraphs<'de, D: Deserializer<'de>>(value: D) -> Result<Vec<String>, D::Error> {
    let lines = Vec::from_iter(String::deserialize(value)?.lines().map(single_spaced));
    Ok(lines.split(String::is_empty).filter(|lines| !lines.is_empty()).map(|lines| lines.join(" ")).collect())
}

/// An id begins with a letter, so that it cannot be taken for a question's number.
pub(super) fn id<'de, D: Deserializer<'de>>(value: D) -> Result<String, D::Error> {
    let id = String::deserialize(value)?;
    let is_plain = id.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-' | b'_'));
    if !is_plain || id.len() > ID_BYTES_MAX || !id.starts_with(char::is_alphabetic) {
        let rule = format!("an id begins with a letter, and has up to {ID_BYTES_MAX} of a-z, 0-9, - and _.");
        return Err(D::Error::custom(rule));
    }
    Ok(id)
}

pub(super) fn fact<'de, D: Deserializer<'de>>(value: D) -> Result<Fact, D::Error> {
    parse_fact(&String::deserialize(value)?).map_err(D::Error::custom)
}

pub(super) fn facts<'de, D: Deserializer<'de>>(value: D) -> Result<Vec<Fact>, D::Error> {
    Vec::<String>::deserialize(value)?.iter().map(|text| parse_fact(text).map_err(D::Error::custom)).collect()
}

fn parse_fact(text: &str) -> Result<Fact, String> {
    let spaced = text.replace('=', " = ");
    match Vec::from_iter(spaced.split_whitespace())[..] {
        ["holds"] => Ok(Fact::AllHold),
        ["breaks", invariant] => Ok(Fact::Breaks(invariant.into())),
        ["count", event, "=", times] => count(event, "", times),
        ["count", event, "by", actor, "=", times] => count(event, actor, times),
        [actor, "finds", state, "in", table] => {
            let state = if state == NO_ROW { "" } else { state };
            Ok(Fact::Found { actor: actor.into(), table: table.into(), state: state.into() })
        }
        _ => Err(format!(
            "\"{text:.ID_BYTES_MAX$}\" is not a fact. Write \"holds\", \"breaks INVARIANT\", \"count EVENT = N\", \
             \"count EVENT by ACTOR = N\" or \"ACTOR finds STATE in TABLE\"."
        )),
    }
}

/// Refuses a misspelled event, whose count would be 0 in every run.
fn count(event: &str, actor: &str, times: &str) -> Result<Fact, String> {
    let refusal = serde_json::from_value::<Event>(serde_json::json!({ "type": event })).err();
    if let Some(message) = refusal.and_then(|error| reword_unknown("event", &error.to_string())) {
        return Err(message);
    }
    let times = times.parse().map_err(|_| "a count must be a whole number.".to_owned())?;
    Ok(Fact::Times { event: event.into(), actor: actor.into(), times })
}

/// Writes the fact as a lesson's file does.
impl fmt::Display for Fact {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::AllHold => write!(out, "holds"),
            Self::Breaks(invariant) => write!(out, "breaks {invariant}"),
            Self::Times { event, actor, times } if actor.is_empty() => write!(out, "count {event} = {times}"),
            Self::Times { event, actor, times } => write!(out, "count {event} by {actor} = {times}"),
            Self::Found { actor, table, state } => {
                write!(
                    out,
                    "{actor} finds {} in {table}",
                    if state.is_empty() { NO_ROW } else { state.as_str() }
                )
            }
        }
    }
}

/// A step that follows a lesson on the path.
#[derive(Debug, Clone, Deserialize)]
#[serde(try_from = "WrittenNext")]
pub struct Next {
    /// The kind of page.
    pub kind: NextKind,
    /// The name of the scene, challenge or exercise.
    pub name: String,
    /// Whether the path can be finished without this step.
    pub is_extra: bool,
}

/// The kinds of page that can follow a lesson.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NextKind {
    /// A scene of the dashboard.
    Scene,
    /// A challenge.
    Challenge,
    /// An exercise.
    Exercise,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "a table with a scene, a challenge or an exercise")]
struct WrittenNext {
    scene: Option<String>,
    challenge: Option<String>,
    exercise: Option<String>,
    #[serde(default)]
    extra: bool,
}

impl TryFrom<WrittenNext> for Next {
    type Error = &'static str;

    fn try_from(written: WrittenNext) -> Result<Self, &'static str> {
        let (kind, name) = match (written.scene, written.challenge, written.exercise) {
            (Some(name), None, None) => (NextKind::Scene, name),
            (None, Some(name), None) => (NextKind::Challenge, name),
            (None, None, Some(name)) => (NextKind::Exercise, name),
            _ => return Err("a step names exactly one scene, challenge or exercise."),
        };
        Ok(Self { kind, name, is_extra: written.extra })
    }
}
