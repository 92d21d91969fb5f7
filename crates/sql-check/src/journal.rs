//! The journal of one interleaving of a script, as JSON Lines: a header, the steps, the ending and the verdict.

use serde::{Deserialize, Serialize};

use super::harness::Harness;
use super::run::session_of;
use super::{
    Database, ERROR_INVARIANT, Ending, Failure, Format, Interleaving, Options, Script, Step, Verdict, search,
    worker,
};

/// What tells such a journal from that of a lab.
const HEADER_START: &str = r#"{"kind":"script""#;
const VERSION: u32 = 1;

/// One interleaving with its script, so that it can be judged offline and replayed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Journal {
    /// The script's text.
    pub script: String,
    /// The format of that text.
    pub format: Format,
    /// The database that it ran on.
    pub database: Database,
    /// The server's name and version.
    pub server: String,
    /// Whether the sessions began with SQLite's foreign keys off.
    pub foreign_keys_off: bool,
    /// The names of the sessions.
    pub sessions: Vec<String>,
    /// The session of each step; empty for a run without the scheduler.
    pub choices: Vec<usize>,
    /// The transcript.
    pub steps: Vec<Step>,
    /// None if the journal was cut off.
    pub ending: Option<Ending>,
    /// The verdict in the file. [`Self::verdict`] does not use it.
    pub written_verdict: Option<Verdict>,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "lowercase")]
enum Line {
    Script {
        version: u32,
        format: Format,
        database: Database,
        server: String,
        scheduled: bool,
        script: String,
        /// The choices that also name the victim of a deadlock, each after the index of its step.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        victims: Vec<(usize, usize)>,
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        foreign_keys_off: bool,
    },
    Step(Step),
    Ending(Ending),
    Verdict {
        verdict: Verdict,
    },
}

/// How a replay compares with its journal.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Replay {
    /// The same statements, results, waits and ending.
    Exact,
    /// The same steps, waits, errors and verdict, but other values, as clocks and random functions give.
    OtherValues,
    /// It went another way; the sentence says where.
    Diverged(String),
}

impl Journal {
    /// Whether a file that starts with these bytes is the journal of a script.
    pub fn is_header(start: &[u8]) -> bool {
        let letters = start.iter().copied().filter(|byte| !byte.is_ascii_whitespace());
        letters.take(HEADER_START.len()).eq(HEADER_START.bytes())
    }

    /// The journal as JSON Lines.
    pub fn to_lines(&self) -> String {
        let header = Line::Script {
            version: VERSION,
            format: self.format,
            database: self.database,
            server: self.server.clone(),
            scheduled: self.choices.len() == self.steps.len(),
            script: self.script.clone(),
            foreign_keys_off: self.foreign_keys_off,
            victims: self
                .choices
                .iter()
                .copied()
                .enumerate()
                .filter(|(_, choice)| session_of(*choice) != *choice)
                .collect(),
        };
        let lines = [header].into_iter().chain(self.steps.iter().cloned().map(Line::Step));
        let lines = lines.chain(self.ending.clone().map(Line::Ending));
        let lines = lines.chain(self.written_verdict.map(|verdict| Line::Verdict { verdict }));
        lines.map(|line| serde_json::to_string(&line).unwrap_or_default() + "\n").collect()
    }

    /// Reads JSON Lines. A last line that was cut off is left out.
    ///
    /// # Errors
    /// The line and the cause, if the text is no journal or contradicts its own script.
    pub fn from_lines(text: &str) -> Result<Self, String> {
        let first = text.lines().next().unwrap_or_default();
        let header: serde_json::Value =
            serde_json::from_str(first).map_err(|error| format!("line 1: {error}"))?;
        if header["version"] != VERSION {
            return Err(format!(
                "line 1: this program reads version {VERSION} of script journals, not {}",
                header["version"]
            ));
        }
        let Line::Script { format, database, server, scheduled, script, victims, foreign_keys_off, .. } =
            serde_json::from_value(header).map_err(|error| format!("line 1: {error}"))?
        else {
            return Err("line 1: the header is missing".into());
        };
        let parsed = Script::parse_stored(&script, format, Some(database))
            .map_err(|error| format!("line 1: in its script, {error}"))?;
        let (sessions, choices, steps) = (parsed.sessions(), Vec::new(), Vec::new());
        let mut journal = Self {
            script,
            format,
            database,
            server,
            foreign_keys_off,
            sessions,
            choices,
            steps,
            ending: None,
            written_verdict: None,
        };
        let lines: Vec<&str> = text.trim_end().lines().collect();
        for (index, line) in lines.iter().enumerate().skip(1) {
            let added = match serde_json::from_str(line) {
                Ok(line) => journal.add(line, &parsed),
                Err(error) if error.is_eof() && index + 1 == lines.len() => break,
                Err(error) => Err(error.to_string()),
            };
            added.map_err(|cause| format!("line {}: {cause}", index + 1))?;
        }
        for (index, choice) in victims {
            match journal.choices.get_mut(index) {
                Some(session) if *session == session_of(choice) => *session = choice,
                Some(_) => {
                    return Err(format!(
                        "line 1: the victim of step {} belongs to another session",
                        index + 1
                    ));
                }
                // The journal was cut off.
                None => {}
            }
        }
        if !scheduled {
            journal.choices.clear();
        }
        Ok(journal)
    }

    fn add(&mut self, line: Line, script: &Script) -> Result<(), String> {
        match line {
            Line::Step(step) if self.ending.is_none() => {
                let session = self.sessions.iter().position(|name| *name == step.session);
                self.choices.push(session.ok_or("the script has no such session")?);
                self.steps.push(step);
            }
            Line::Ending(ending) if self.ending.is_none() => {
                let names = script.invariants();
                let results = ending.invariants.iter().map(|result| &result.name);
                if !results.filter(|name| *name != ERROR_INVARIANT).eq(&names)
                    || ending.serial.is_some() != names.is_empty()
                {
                    return Err("the ending does not have the invariants of the script".into());
                }
                self.ending = Some(ending);
            }
            Line::Verdict { verdict } if self.ending.is_some() && self.written_verdict.is_none() => {
                self.written_verdict = Some(verdict);
            }
            _ => return Err("a journal has a header, steps, an ending and a verdict, in this order".into()),
        }
        Ok(())
    }

    /// The verdict on this one interleaving, from what its invariants returned or from its serial orders.
    pub fn verdict(&self) -> Verdict {
        self.ending.as_ref().map_or(Verdict::Undecided, Ending::verdict)
    }

    /// Runs the journal's script with the same choices. This executes SQL from the journal.
    ///
    /// # Errors
    /// As [`super::check`]; also [`Failure::Choice`] if the journal's run had no scheduler.
    pub async fn replay(&self, options: &Options) -> Result<Replay, Failure> {
        if self.choices.len() != self.steps.len() {
            return Err(Failure::Choice("The run had no scheduler, so it cannot be replayed; `interleave judge` takes such a journal.".into()));
        }
        let script = Script::of_journal(self)?;
        let journal = self.clone();
        let again = worker::run(options, async move |options| {
            Harness::with(&script, &options, async |harness| search::given::replay(harness, &journal).await)
                .await
        });
        match again.await {
            Ok(again) => Ok(self.compare(&again)),
            Err(Failure::Choice(sentence)) => Ok(Replay::Diverged(sentence)),
            Err(failure) => Err(failure),
        }
    }

    fn compare(&self, again: &Interleaving) -> Replay {
        let shape = |step: &Step| {
            (
                step.line,
                step.attempt,
                step.resumed_after,
                step.row_count,
                step.error.as_ref().map(|error| error.code.clone()),
            )
        };
        // In a journal that was cut off, a waiting step has the outcome that it got later.
        let differs = |(before, now): (&Step, &Step)| now.finished && shape(before) != shape(now);
        if let Some(index) = self.steps.iter().zip(&again.steps).position(differs) {
            return Replay::Diverged(format!("Step {} had another outcome.", index + 1));
        }
        let outcome =
            |ending: &Option<Ending>| ending.as_ref().map(|ending| (ending.verdict(), ending.broken()));
        if self.ending.is_some() && outcome(&self.ending) != outcome(&again.ending) {
            return Replay::Diverged("The steps were the same, but the verdict is another.".into());
        }
        let same_values = self
            .steps
            .iter()
            .zip(&again.steps)
            .all(|(before, now)| before.sql == now.sql && (!now.finished || before.rows == now.rows));
        let same_tables =
            self.ending.iter().zip(&again.ending).all(|(before, now)| before.tables == now.tables);
        if same_values && same_tables { Replay::Exact } else { Replay::OtherValues }
    }
}
