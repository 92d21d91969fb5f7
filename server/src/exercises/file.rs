//! Parses an exercise's file.

use check_report::exercise::TitledSql;
use sql_check::limits::{RETRIES_MAX, SESSIONS_MAX};
use sql_check::{Database, ScriptError};
use text::clip;

use super::compose::{Draws, REQUEST_TABLE, SNAPSHOT_PREFIX};
use super::{Exercise, Rules};

/// The starting states of one exercise. Each is a check of its own.
const STATES_MAX: usize = 12;
/// The names of `@random`.
const RANDOM_MAX: usize = 50;
/// The directives that a file may have only once.
const SINGLE: [&str; 11] = [
    "title",
    "summary",
    "task",
    "database",
    "recipe",
    "caveat",
    "setup",
    "handler",
    "after",
    "preemptions",
    "forbid",
];
/// The other directives.
const REPEATED: [&str; 10] = [
    "private",
    "insert-only",
    "random",
    "invariant",
    "state",
    "request",
    "session",
    "hint",
    "answer",
    "wrong",
];

/// A directive's argument, and the SQL below it.
#[derive(Debug, Clone, Default)]
pub(super) struct Block {
    pub title: String,
    /// The line of the directive.
    pub line: usize,
    pub sql: String,
    /// The line at which `sql` starts.
    pub sql_line: usize,
}

impl Block {
    pub(crate) fn titled(&self) -> TitledSql {
        TitledSql { title: self.title.clone(), sql: self.sql.clone() }
    }

    pub(super) fn error(&self, message: impl Into<String>) -> ScriptError {
        ScriptError { line: self.line, column: 1, message: message.into() }
    }

    /// Whether its SQL has this word, in any letter case.
    pub(crate) fn has_word(&self, word: &str) -> bool {
        self.sql.split(|letter| !is_word(letter)).any(|own| own.eq_ignore_ascii_case(word))
    }

    /// The argument, continued by the comment lines below it.
    fn prose(&self) -> Result<String, ScriptError> {
        let mut words: Vec<&str> = self.title.split_whitespace().collect();
        for (index, line) in self.sql.lines().enumerate().filter(|(_, line)| !line.trim().is_empty()) {
            let Some(comment) = line.trim().strip_prefix("--") else {
                let message =
                    "this line belongs to no SQL section; a text continues on lines that start with --";
                return Err(ScriptError { line: self.sql_line + index, column: 1, message: message.into() });
            };
            words.extend(comment.split_whitespace());
        }
        if words.is_empty() { Err(self.error("this directive needs a text")) } else { Ok(words.join(" ")) }
    }

    /// The argument of a directive that has no body. Comments below it are ignored.
    fn argument(&self) -> Result<&str, ScriptError> {
        self.prose()?;
        Ok(&self.title)
    }

    fn named(self, directive: &str) -> Result<Self, ScriptError> {
        if self.title.is_empty() { Err(self.error(format!("write -- @{directive} NAME"))) } else { Ok(self) }
    }
}

/// A `@state`, with the sessions that follow it.
#[derive(Debug, Clone)]
pub(super) struct StartingState {
    pub rows: Block,
    pub requests: Vec<Request>,
    pub others: Vec<Block>,
}

/// A `@request`.
#[derive(Debug, Clone)]
pub(super) struct Request {
    pub line: usize,
    pub session: String,
    pub copies: usize,
    /// Each variable with its value.
    pub inputs: Vec<(String, String)>,
}

/// Reads an exercise's sections.
pub(super) fn parse(name: &str, text: &str) -> Result<Exercise, ScriptError> {
    let text = text::normalize(text);
    let (mut exercise, mut seen) = (Exercise::default(), Vec::new());
    exercise.about.name = name.to_owned();
    for (directive, block) in sections(&text)? {
        if SINGLE.contains(&directive.as_str()) && seen.contains(&directive) {
            return Err(block.error(format!("the file has a second @{directive}")));
        }
        exercise.add(&directive, block)?;
        seen.push(directive);
    }
    for required in ["title", "task", "setup", "handler", "invariant", "state", "answer"] {
        if !seen.iter().any(|directive| directive == required) {
            let (line, message) = (text.lines().count().max(1), format!("the file has no -- @{required}"));
            return Err(ScriptError { line, column: 1, message });
        }
    }
    exercise.check_states()?;
    exercise.complete();
    let needs_sqlite = |answer: &Block| {
        let handler = exercise.handler(&answer.sql);
        handler.is_ok_and(|handler| handler.needs_postgres.is_none() && handler.may_need_sqlite())
    };
    if exercise.answers.iter().any(needs_sqlite) {
        exercise.rules = Rules::Sqlite;
    }
    Ok(exercise)
}

/// Parses the script of each handler on each starting state. The SQL itself is checked when it runs.
pub(super) fn check_scripts(exercise: Exercise) -> Result<Exercise, ScriptError> {
    for block in [&exercise.starter].into_iter().chain(&exercise.answers).chain(&exercise.wrong) {
        let handler = exercise.own_handler(block)?;
        for state in exercise.states.iter().filter(|_| handler.needs_postgres.is_none()) {
            exercise.compose(state, &handler, exercise.rules, &exercise.draw(&handler.canonical)).parse()?;
        }
    }
    Ok(exercise)
}

/// Splits a text at its directives.
fn sections(text: &str) -> Result<Vec<(String, Block)>, ScriptError> {
    let mut sections: Vec<(String, Block)> = Vec::new();
    for (line, content) in (1..).zip(text.lines()) {
        let comment = content.trim().strip_prefix("--");
        if let Some(directive) = comment.and_then(|comment| comment.trim_start().strip_prefix('@')) {
            let (name, title) = directive.split_once(char::is_whitespace).unwrap_or((directive, ""));
            let block =
                Block { title: title.trim().to_owned(), line, sql: String::new(), sql_line: line + 1 };
            sections.push((name.to_lowercase(), block));
        } else if let Some((_, block)) = sections.last_mut() {
            if block.sql.is_empty() && content.trim().is_empty() {
                block.sql_line += 1;
            } else {
                block.sql.extend([content.trim_end(), "\n"]);
            }
        } else if comment.is_none() && !content.trim().is_empty() {
            let message = "this line is outside a section; an exercise starts with -- @title".into();
            return Err(ScriptError { line, column: 1, message });
        }
    }
    for (_, block) in &mut sections {
        block.sql.truncate(block.sql.trim_end().len());
    }
    Ok(sections)
}

impl Exercise {
    fn add(&mut self, directive: &str, block: Block) -> Result<(), ScriptError> {
        let about = &mut self.about;
        match directive {
            "title" => about.title = block.prose()?,
            "summary" => about.summary = block.prose()?,
            "task" => about.task = block.prose()?,
            "hint" => about.hints.push(block.prose()?),
            "caveat" => self.caveat = Some(block.prose()?),
            "recipe" => about.recipe = Some(recipe(&block)?),
            "database" => {
                let database = block.argument()?.parse().ok().filter(|database| *database != Database::Mysql);
                about.database =
                    database.ok_or_else(|| block.error("an exercise runs on sqlite or postgres"))?;
                if about.database == Database::Sqlite {
                    self.rules = Rules::Sqlite;
                }
            }
            "preemptions" => {
                let count = block.argument()?.parse().ok().filter(|count| *count > 0);
                self.preemptions =
                    Some(count.ok_or_else(|| block.error("write -- @preemptions N, with N from 1"))?);
            }
            "forbid" if block.argument()?.eq_ignore_ascii_case("deadlocks") => self.forbids_deadlocks = true,
            "forbid" => return Err(block.error("write -- @forbid deadlocks")),
            "private" => self.private.extend(names(&block)?),
            "insert-only" => self.insert_only.extend(names(&block)?),
            "random" => {
                self.random.extend(names(&block)?);
                if self.random.len() > RANDOM_MAX {
                    return Err(
                        block.error(format!("there are more than the limit of {RANDOM_MAX} random numbers"))
                    );
                }
            }
            "setup" | "after" if !block.title.is_empty() => {
                return Err(block.error(format!("nothing may follow @{directive} on its line")));
            }
            "setup" => self.setup = block,
            "after" => self.after = block,
            "handler" => (about.retries, self.starter) = (retries(&block)?, block),
            "invariant" => self.invariants.push(block.named(directive)?),
            "answer" => self.answers.push(block.named(directive)?),
            "wrong" => self.wrong.push(block.named(directive)?),
            "state" if self.states.len() == STATES_MAX => {
                return Err(block.error(format!("the file has more than the limit of {STATES_MAX} states")));
            }
            "state" => {
                let rows = block.named(directive)?;
                self.states.push(StartingState { rows, requests: Vec::new(), others: Vec::new() });
            }
            "request" | "session" => {
                let Some(state) = self.states.last_mut() else {
                    return Err(block
                        .error(format!("a @{directive} belongs to the @state above it, and there is none")));
                };
                if directive == "request" {
                    state.requests.push(request(&block)?);
                } else {
                    state.others.push(block.named(directive)?);
                }
            }
            _ => {
                let known = [&SINGLE[..], &REPEATED].concat().join(", @");
                return Err(
                    block.error(format!("unknown directive @{}; there are @{known}", clip(directive)))
                );
            }
        }
        Ok(())
    }

    fn check_states(&self) -> Result<(), ScriptError> {
        let names =
            |request: &Request| request.inputs.iter().map(|(name, _)| name.clone()).collect::<Vec<_>>();
        let expected =
            self.states.iter().flat_map(|state| &state.requests).next().map(names).unwrap_or_default();
        for state in &self.states {
            let sessions =
                state.requests.iter().map(|request| request.copies).sum::<usize>() + state.others.len();
            if state.requests.is_empty() || sessions < 2 {
                return Err(state.rows.error("a state needs a @request, and two sessions in all"));
            }
            if let Some(request) = state.requests.iter().find(|request| names(request) != expected) {
                let message = format!(
                    "every request must set the same variables in the same order: {}",
                    expected.join(", ")
                );
                return Err(ScriptError { line: request.line, column: 1, message });
            }
        }
        match self
            .states
            .first()
            .filter(|first| first.shown(&self.draw("")) != first.shown(&Draws::default()))
        {
            Some(first) => {
                Err(first.rows.error("the first state is played step by step, so it cannot use @random"))
            }
            None => Ok(()),
        }
    }

    /// Fills in what follows from the sections.
    fn complete(&mut self) {
        let words =
            self.invariants.iter().flat_map(|invariant| invariant.sql.split(|letter| !is_word(letter)));
        // A column or a table of the setup may have such a name too.
        let is_own = |word: &String| self.setup.has_word(word);
        let mut snapshots: Vec<String> = words
            .map(str::to_lowercase)
            .filter(|word| word.starts_with(SNAPSHOT_PREFIX) && !is_own(word))
            .collect();
        snapshots.sort();
        snapshots.dedup();
        self.private.extend(snapshots.iter().cloned().chain([REQUEST_TABLE.to_owned()]));
        self.snapshots = snapshots;
        let about = &mut self.about;
        about.starter = format!("{}\n", self.starter.sql);
        (about.setup, about.after) = (self.setup.sql.clone(), self.after.sql.clone());
        about.invariants = self.invariants.iter().map(Block::titled).collect();
        about.state = self.states.first().map(|first| first.shown(&Draws::default())).unwrap_or_default();
        about.states = self.states.len();
    }
}

fn is_word(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || letter == '_'
}

fn is_name(word: &str) -> bool {
    word.starts_with(|first: char| first.is_ascii_alphabetic() || first == '_')
        && word.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
}

/// A list of names, in lower case.
fn names(block: &Block) -> Result<Vec<String>, ScriptError> {
    let words = block.argument()?.split([' ', '\t', ',']).filter(|word| !word.is_empty());
    let name = |word: &str| {
        let error = || block.error(format!("{:?} is not a name; use letters, digits and _", clip(word)));
        is_name(word).then(|| word.to_lowercase()).ok_or_else(error)
    };
    words.map(name).collect()
}

fn recipe(block: &Block) -> Result<String, ScriptError> {
    let (name, known) = (
        block.argument()?.to_lowercase(),
        app::reference::recipes::content::RECIPES.iter().map(|recipe| recipe.name),
    );
    let known: Vec<&str> = known.collect();
    if known.contains(&name.as_str()) {
        return Ok(name);
    }
    Err(block.error(format!("unknown recipe {}; there are {}", clip(&name), known.join(", "))))
}

fn retries(block: &Block) -> Result<u32, ScriptError> {
    let count = match block.title.split_whitespace().collect::<Vec<_>>()[..] {
        [] => Some(0),
        [word, count] if word.eq_ignore_ascii_case("retry") => count.parse().ok(),
        _ => None,
    };
    let error = || block.error(format!("write -- @handler [retry N], with N up to {RETRIES_MAX}"));
    count.filter(|count| *count <= RETRIES_MAX).ok_or_else(error)
}

fn request(block: &Block) -> Result<Request, ScriptError> {
    let form = || block.error("write -- @request NAME [xN]: variable = value, variable = value");
    let argument = block.argument()?;
    let (head, list) = argument.split_once(':').unwrap_or((argument, ""));
    let (session, copies) = match head.split_whitespace().collect::<Vec<_>>()[..] {
        [session] => (session, Some(1)),
        [session, copies] => (session, copies.strip_prefix(['x', 'X']).and_then(|count| count.parse().ok())),
        _ => return Err(form()),
    };
    let copies = copies.filter(|copies| (1..=SESSIONS_MAX).contains(copies)).ok_or_else(form)?;
    let mut is_quoted = false;
    let pairs = list.split(|letter| {
        is_quoted ^= letter == '\'';
        letter == ',' && !is_quoted
    });
    let input = |pair: &str| {
        let (name, value) = pair.split_once('=').ok_or_else(form)?;
        let (name, value) = (name.trim().trim_start_matches(':'), value.trim());
        (is_name(name) && !value.is_empty()).then(|| (name.to_lowercase(), value.to_owned())).ok_or_else(form)
    };
    let inputs = pairs.filter(|pair| !pair.trim().is_empty()).map(input).collect::<Result<_, _>>()?;
    Ok(Request { line: block.line, session: session.to_owned(), copies, inputs })
}
