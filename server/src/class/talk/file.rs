//! Reads and validates the file of a talk.

use std::path::Path;

use app::labs::state::draft::CHALLENGE_KEY;
use app::learn::challenges::links::play_address;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};
use sql_check::text::paste_mistake;

use super::{PAGES, STOPS_MAX, Stop, Talk};
use crate::class::links::{LABS, LESSONS};
use crate::class::plain::is_local_link;
use crate::support::plain_json::plain_json;

/// The maximum size of the file, in bytes.
const BYTES_MAX: usize = 256 * 1024;
const WORKSHOP: &str = "workshop";
/// The embedded talks. A name selects one, unless a file has that name.
const BUILT_IN: [(&str, &str); 3] = [
    ("short", include_str!("../../../talks/short.json")),
    ("sample", include_str!("../../../talks/an-hour.json")),
    (WORKSHOP, include_str!("../../../talks/workshop.json")),
];

impl Talk {
    /// Reads a talk from a file, or from stdin for `-`. The names `short`, `sample` and `workshop` select the embedded talks.
    ///
    /// # Errors
    /// A message that names the file, and the stop that is wrong.
    pub fn read(file: &Path) -> Result<Self, String> {
        if let Some((_, text)) = BUILT_IN.iter().find(|(name, _)| selects(file, name)) {
            return Self::parse(text);
        }
        let shown = file.display();
        let text =
            text::file::read(file, BYTES_MAX).map_err(|error| format!("--playlist {shown} {error}."))?;
        Self::parse(&text).map_err(|problem| format!("--playlist {shown}: {problem}"))
    }

    /// Whether this value of `--playlist` selects the embedded workshop.
    pub(crate) fn is_workshop(file: &Path) -> bool {
        selects(file, WORKSHOP)
    }

    /// Whether this is the embedded workshop, and not a teacher's edited copy.
    pub(super) fn is_built_in_workshop(&self) -> bool {
        BUILT_IN.iter().any(|(name, text)| *name == WORKSHOP && Self::parse(text).as_ref() == Ok(self))
    }

    pub(super) fn parse(text: &str) -> Result<Self, String> {
        let text = plain_json(text);
        // A file that needs no leniency is parsed directly, which also rejects repeated fields.
        let mut talk = match serde_json::from_str::<Self>(&text) {
            Ok(talk) => talk,
            Err(error) if error.is_data() && !error.to_string().starts_with("duplicate") => {
                parse_any_case(&text)?
            }
            Err(error) => return Err(syntax_error(&text, &error)),
        };
        if talk.stops.is_empty() || talk.stops.len() > STOPS_MAX {
            return Err(format!("it has {} stops; a talk has from 1 to {STOPS_MAX}.", talk.stops.len()));
        }
        for (stop, number) in talk.stops.iter_mut().zip(1..) {
            let (name, link) = (stop_name(number, Some(&stop.title)), &stop.link);
            stop.link = local_link(link).ok_or_else(|| {
                format!(
                    "{name}: its link is {link:?}; it must be the address of an Interleave page, or its path."
                )
            })?;
            // A vote is on the lab's run, whatever else its link names.
            if let Some(name) = challenge_in_lab(&stop.link).filter(|_| !stop.ask) {
                stop.link = play_address(name);
            }
            if stop.ask && ![LABS, LESSONS].iter().any(|prefix| stop.link.starts_with(prefix)) {
                let link = &stop.link;
                return Err(format!(
                    "{name}: ask is true, but its link is {link:?}; a vote needs a {LABS} or {LESSONS} link."
                ));
            }
        }
        Ok(talk)
    }
}

/// Names a stop in a message.
fn stop_name(number: usize, title: Option<&str>) -> String {
    title.map_or_else(|| format!("stop {number}"), |title| format!("stop {number}, {:?}", text::clip(title)))
}

fn selects(file: &Path, built_in: &str) -> bool {
    file == Path::new(built_in) && !file.is_file()
}

/// Parses a talk whose field names are in any letter case.
fn parse_any_case(text: &str) -> Result<Talk, String> {
    let mut json =
        lowercase_keys(serde_json::from_str(text).map_err(|error| format!("it is not a talk: {error}."))?)?;
    if let Some(stops) = json.get_mut("stops").and_then(Value::as_array_mut) {
        for (stop, number) in stops.iter_mut().zip(1..) {
            *stop = lowercase_keys(stop.take()).map_err(|problem| format!("stop {number}: {problem}"))?;
            typed::<Stop>(stop, &stop_name(number, stop["title"].as_str()))?;
        }
    }
    typed(&json, "it is not a talk")
}

fn typed<T: DeserializeOwned>(json: &Value, problem: &str) -> Result<T, String> {
    T::deserialize(json).map_err(|error| format!("{problem}: {error}."))
}

fn lowercase_keys(json: Value) -> Result<Value, String> {
    let Value::Object(fields) = json else { return Ok(json) };
    let mut lowercase = Map::new();
    for (key, value) in fields {
        if lowercase.insert(key.to_ascii_lowercase(), value).is_some() {
            return Err(format!("{key:?} is given twice, under two spellings; give it once."));
        }
    }
    Ok(Value::Object(lowercase))
}

/// The path and query of a link. An address pasted from a browser loses its origin, so a talk works on any server.
fn local_link(link: &str) -> Option<String> {
    let link = link.trim();
    if link.starts_with('/') {
        return is_local_link(link).then(|| link.to_owned());
    }
    let address = ["http://", "https://"].iter().find_map(|scheme| link.strip_prefix(scheme)).unwrap_or(link);
    let path = &address[address.find('/')?..];
    let page = path[1..].split(['/', '?', '#']).next()?;
    (is_local_link(path) && PAGES.contains(&page)).then(|| path.to_owned())
}

/// The challenge that a link such as `/labs/concurrency?challenge=two-buyers` names.
fn challenge_in_lab(link: &str) -> Option<&str> {
    let (_, query) = link.strip_prefix(LABS)?.split('#').next()?.split_once('?')?;
    let mut pairs = query.split('&').filter_map(|pair| pair.split_once('='));
    pairs.find(|(key, _)| *key == CHALLENGE_KEY).map(|(_, name)| name)
}

/// Names a mistake of pasting if the parser has stopped at one. The parser's columns count bytes.
fn syntax_error(text: &str, error: &serde_json::Error) -> String {
    let line = text.lines().nth(error.line().saturating_sub(1)).unwrap_or_default();
    match line.get(error.column().saturating_sub(1)..).and_then(paste_mistake) {
        Some(mistake) => format!("line {}: {mistake}", error.line()),
        None => format!("it is not a talk: {error}."),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn challenge_in_a_labs_link_leads_to_its_own_page_unless_the_class_votes() {
        let in_lab = "/labs/concurrency?scenario=stock&challenge=two-buyers#outcome";
        let stops = serde_json::json!([
            { "title": "Play", "link": in_lab },
            { "title": "Vote", "link": in_lab, "ask": true },
            { "title": "Lab", "link": "/labs/concurrency?scenario=stock" },
        ]);
        let talk = Talk::parse(&serde_json::json!({ "title": "T", "stops": stops }).to_string()).unwrap();
        let links: Vec<&str> = talk.stops.iter().map(|stop| stop.link.as_str()).collect();
        assert_eq!(links, ["/challenges/two-buyers", in_lab, "/labs/concurrency?scenario=stock"]);
    }
}
