//! Parses the spec format of PostgreSQL's `isolationtester`.

use std::collections::HashMap;

use super::tokens::plain_spaces;
use crate::ScriptError;
use crate::failure::{Place, clip};

/// Sessions of a spec that runs its own permutations. Each takes a connection.
const SESSIONS_MAX: usize = 64;
const KEYWORDS: [&str; 6] = ["setup", "teardown", "session", "step", "permutation", "notices"];

/// SQL between braces.
#[derive(Debug, Clone)]
pub(crate) struct Block {
    pub sql: String,
    pub place: Place,
}

#[derive(Debug)]
pub(crate) struct Session {
    pub name: String,
    pub place: Place,
    pub setup: Option<Block>,
    pub teardown: Option<Block>,
}

#[derive(Debug)]
pub(crate) struct Step {
    pub name: String,
    pub session: usize,
    pub block: Block,
}

/// Delays the report of a step's end. Steps are indexes into [`Spec::steps`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Marker {
    /// `(*)`: report the step as waiting at first.
    Once,
    /// `(step)`: not while that step is active.
    After(usize),
    /// `(step notices n)`: not before that step's session has sent `n` more notices.
    Notices(usize, usize),
}

/// A step in a permutation.
#[derive(Debug, Clone)]
pub(crate) struct Entry {
    pub step: usize,
    pub markers: Vec<Marker>,
}

#[derive(Debug, Default)]
pub(crate) struct Spec {
    pub setup: Vec<Block>,
    pub teardown: Option<Block>,
    pub sessions: Vec<Session>,
    /// In file order, so those of one session are adjacent.
    pub steps: Vec<Step>,
    pub permutations: Vec<Vec<Entry>>,
}

impl Spec {
    /// Parses a normalised text.
    pub(crate) fn parse(text: &str) -> Result<Self, ScriptError> {
        let mut reader = Reader { rest: text, place: Place::START, steps: HashMap::new() };
        let mut spec = Self::default();
        while let Some(block) = reader.section("setup")? {
            spec.setup.push(block);
        }
        spec.teardown = reader.section("teardown")?;
        while reader.keyword("session") {
            reader.session(&mut spec)?;
        }
        if spec.sessions.is_empty() {
            return Err(reader.expected("setup, teardown or session"));
        }
        while reader.keyword("permutation") {
            let permutation = reader.permutation(&spec)?;
            spec.permutations.push(permutation);
        }
        if reader.skip().is_empty() {
            return Ok(spec);
        }
        Err(reader.expected(if spec.permutations.is_empty() {
            "step, session or permutation"
        } else {
            "a step or permutation"
        }))
    }
}

struct Reader<'a> {
    rest: &'a str,
    place: Place,
    steps: HashMap<String, usize>,
}

impl<'a> Reader<'a> {
    fn take(&mut self, bytes: usize) -> &'a str {
        let (taken, rest) = self.rest.split_at(bytes);
        (self.rest, self.place) = (rest, self.place.after(taken));
        taken
    }

    /// Skips white space and comments, and returns what is left.
    fn skip(&mut self) -> &'a str {
        loop {
            self.take(self.rest.len() - self.rest.trim_start().len());
            if !self.rest.starts_with('#') {
                return self.rest;
            }
            self.take(self.rest.find('\n').unwrap_or(self.rest.len()));
        }
    }

    /// The next unquoted word, without taking it.
    fn word(&mut self) -> &'a str {
        let rest = self.skip();
        let ends = |letter: char| {
            letter.is_whitespace()
                || letter.is_ascii() && !letter.is_ascii_alphanumeric() && !"_$".contains(letter)
        };
        &rest[..rest.find(ends).unwrap_or(rest.len())]
    }

    fn expected(&mut self, what: &str) -> ScriptError {
        let found = self.skip().split_whitespace().next();
        let found = found.map_or("the end of the file".into(), |found| format!("{:?}", clip(found)));
        self.place.error(format!("expected {what}, found {found}"))
    }

    fn keyword(&mut self, keyword: &str) -> bool {
        self.word() == keyword && !self.take(keyword.len()).is_empty()
    }

    fn symbol(&mut self, symbol: char) -> bool {
        self.skip().starts_with(symbol) && !self.take(1).is_empty()
    }

    fn name(&mut self) -> Result<Option<(String, Place)>, ScriptError> {
        let (word, place) = (self.word(), self.place);
        if !self.symbol('"') {
            let is_name = !KEYWORDS.contains(&word)
                && word.starts_with(|first: char| !first.is_ascii_digit() && first != '$');
            return Ok(is_name.then(|| (self.take(word.len()).to_owned(), place)));
        }
        let mut name = String::new();
        loop {
            let end = self.rest.find(['"', '\n']).filter(|end| self.rest[*end..].starts_with('"'));
            name.push_str(self.take(end.ok_or_else(|| place.error("this quote is not closed"))?));
            self.take(1);
            if !self.rest.starts_with('"') {
                return Ok(Some((name, place)));
            }
            name.push_str(self.take(1));
        }
    }

    fn block(&mut self) -> Result<Block, ScriptError> {
        const BLANKS: [char; 3] = [' ', '\t', '\u{c}'];
        self.skip();
        let opening = self.place;
        if !self.symbol('{') {
            return Err(self.expected("SQL in braces"));
        }
        self.take(self.rest.len() - self.rest.trim_start_matches(BLANKS).len());
        let (place, end) =
            (self.place, self.rest.find('}').ok_or_else(|| opening.error("this { is not closed"))?);
        let sql = plain_spaces(self.take(end).trim_end_matches(BLANKS));
        self.take(1);
        Ok(Block { sql, place })
    }

    fn section(&mut self, keyword: &str) -> Result<Option<Block>, ScriptError> {
        if self.keyword(keyword) { self.block().map(Some) } else { Ok(None) }
    }

    fn session(&mut self, spec: &mut Spec) -> Result<(), ScriptError> {
        let (name, place) = self.name()?.ok_or_else(|| self.expected("the session's name"))?;
        if spec.sessions.len() == SESSIONS_MAX {
            return Err(place.error(format!("the spec has more than the limit of {SESSIONS_MAX} sessions")));
        }
        let (setup, steps_before) = (self.section("setup")?, spec.steps.len());
        while self.keyword("step") {
            let (name, place) = self.name()?.ok_or_else(|| self.expected("the step's name"))?;
            if self.steps.insert(name.clone(), spec.steps.len()).is_some() {
                return Err(place.error(format!("there is already a step named {}", clip(&name))));
            }
            spec.steps.push(Step { name, session: spec.sessions.len(), block: self.block()? });
        }
        if spec.steps.len() == steps_before {
            return Err(self.expected("step"));
        }
        spec.sessions.push(Session { name, place, setup, teardown: self.section("teardown")? });
        Ok(())
    }

    fn step(&mut self) -> Result<Option<(usize, Place)>, ScriptError> {
        let Some((name, place)) = self.name()? else { return Ok(None) };
        let step =
            self.steps.get(&name).ok_or_else(|| place.error(format!("unknown step {}", clip(&name))))?;
        Ok(Some((*step, place)))
    }

    fn permutation(&mut self, spec: &Spec) -> Result<Vec<Entry>, ScriptError> {
        let (mut entries, mut named) = (Vec::new(), Vec::new());
        while let Some((step, _)) = self.step()? {
            let mut markers = Vec::new();
            let mut has_marker = self.symbol('(');
            while has_marker {
                if self.symbol('*') {
                    markers.push(Marker::Once);
                } else {
                    let (other, place) = self.step()?.ok_or_else(|| self.expected("* or a step"))?;
                    if spec.steps[other].session == spec.steps[step].session {
                        return Err(place.error("a marker cannot name a step of the same session"));
                    }
                    named.push((other, place));
                    markers.push(self.marker(other)?);
                }
                has_marker = self.symbol(',');
                if !has_marker && !self.symbol(')') {
                    return Err(self.expected("a comma or )"));
                }
            }
            entries.push(Entry { step, markers });
        }
        let mut is_present = vec![false; spec.steps.len()];
        entries.iter().for_each(|entry| is_present[entry.step] = true);
        if let Some((_, place)) = named.iter().find(|(step, _)| !is_present[*step]) {
            return Err(place.error("this marker names a step that is not in the permutation"));
        }
        if entries.is_empty() { Err(self.expected("a step")) } else { Ok(entries) }
    }

    fn marker(&mut self, step: usize) -> Result<Marker, ScriptError> {
        if !self.keyword("notices") {
            return Ok(Marker::After(step));
        }
        let digits = self.word();
        let count: u32 = digits.parse().map_err(|_| self.expected("the number of notices"))?;
        self.take(digits.len());
        Ok(Marker::Notices(step, count as usize))
    }
}
