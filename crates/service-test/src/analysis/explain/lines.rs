//! Chooses the steps of the short transcript, and folds the others.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use fake_brokers::Act;
use sql_check::external::{Role, fill_parameters};
use text::{clip_middle, counted};

use super::cells::{short, value};
use super::history::History;
use super::reads::{find_cell, is_alias};
use super::relevance::{cell, changed_columns};
use super::sql::Sql;
use super::surprises::{self, blockers_of, is_surprise, met_by};
use super::{Mask, clues, transcript};
use crate::report::{STUCK_INVARIANT, SummaryLine};
use crate::step::commands::commands;
use crate::step::ids::{ActorId, ColumnId, StepId};
use crate::step::{ActorKind, Fault, Reply, Statement, StepBody};

/// The most lines in the short transcript, including those for collapsed steps.
pub(super) const LINES_MAX: usize = 28;
pub(super) const LANES_MAX: usize = 4;
/// A run of at most this many steps is shown in full.
const SHORT_RUN: usize = 16;
/// Characters that are kept at the start and at the end of a long statement.
const STATEMENT_HEAD: usize = 70;
const STATEMENT_TAIL: usize = 90;
/// The length to which non-SQL steps, error messages and source locations are truncated.
const TEXT_CHARACTERS_MAX: usize = 100;
/// The most reads, and the most rejected operations, that the short transcript adds as context for the cause.
const DECISIONS_MAX: usize = 6;
/// The most cells of a query result that are shown.
const CELLS_MAX: usize = 3;

/// The reason to show a step in the short transcript, in order of priority.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Reason {
    Cause,
    /// A fault, a failed request or an exit. The headline may name it, so repeated SQL errors must not crowd it out.
    Failure,
    SqlError,
    /// A read on which the cause or a wrong write may be based, or an operation that was refused.
    Decision,
    /// A request, response or broker step, shown as context because its request or job contains the failure.
    Frame,
    WrongData(Reverse<u32>),
    /// A refusal beyond those that count as decisions.
    Refusal,
    Exchange,
    Context,
}

/// A line of the short transcript before it is rendered as text.
enum Entry {
    /// One step. A commit that directly follows it shares its line.
    Step {
        step: StepId,
        commit: Option<StepId>,
    },
    Folded {
        actor: ActorId,
        steps: Vec<StepId>,
    },
}

pub(super) struct Lines<'h, 'a> {
    history: &'h History<'a>,
    marked: &'h [StepId],
    /// Whether the marked steps are those of a cause, and not merely evidence.
    has_cause: bool,
    mask: Mask<'h>,
    pub actors: Vec<ActorId>,
    /// The number of actors that made steps but are left out of the transcript.
    pub other_actors: usize,
    pub shown: BTreeSet<StepId>,
    /// The highest relevance of any write to the violation. Writes with at most half of it count as noise.
    best_weight: u32,
}

impl<'h, 'a> Lines<'h, 'a> {
    pub(super) fn choose(
        history: &'h History<'a>,
        marked: &'h [StepId],
        has_cause: bool,
        mask: Mask<'h>,
    ) -> Self {
        let weights = history.steps.keys().map(|step| history.relevance.of_changes(history.changes(step)));
        let best_weight = weights.max().unwrap_or(0);
        let mut lines = Self {
            history,
            marked,
            has_cause,
            mask,
            actors: Vec::new(),
            other_actors: 0,
            shown: BTreeSet::new(),
            best_weight,
        };
        let mut wanted: Vec<(Reason, StepId)> =
            history.steps.keys().filter_map(|step| Some((lines.reason(step)?, step))).collect();
        wanted.sort_unstable();
        let (mut decisions, refusals) = (lines.decisions(&wanted), lines.refusals());
        for refusal in refusals.iter().take(DECISIONS_MAX) {
            decisions.extend(met_by(history, *refusal).into_iter().chain([*refusal]));
        }
        decisions.extend(marked.iter().take(DECISIONS_MAX).flat_map(|step| blockers_of(history, *step)));
        decisions.retain(|step| !lines.only_repeats(*step) && !marked.contains(step));
        wanted.extend(refusals.into_iter().map(|step| (Reason::Refusal, step)));
        wanted.retain(|(_, step)| !decisions.contains(step));
        wanted.extend(decisions.into_iter().map(|step| (Reason::Decision, step)));
        wanted.sort_unstable();
        let key_steps = wanted.iter().take_while(|(reason, _)| *reason <= Reason::SqlError).take(LINES_MAX);
        let key_tasks: Vec<&[StepId]> = key_steps.map(|(_, step)| history.task(*step)).collect();
        for (reason, step) in &mut wanted {
            if *reason == Reason::Exchange && key_tasks.iter().any(|task| task.binary_search(step).is_ok()) {
                *reason = Reason::Frame;
            }
        }
        wanted.sort_unstable();
        for (_, step) in &wanted {
            if lines.actors.len() < LANES_MAX && !lines.actors.contains(&history.actor(*step)) {
                lines.actors.push(history.actor(*step));
            }
        }
        lines.actors.sort_unstable();
        let active: BTreeSet<ActorId> = history.steps.iter().map(|step| step.actor).collect();
        lines.other_actors = active.len() - lines.actors.len();
        wanted
            .retain(|(_, step)| lines.actors.contains(&history.actor(*step)) && !lines.is_further_try(*step));
        for (_, step) in wanted.into_iter().take(2 * LINES_MAX) {
            let before = lines.shown.clone();
            lines.shown.insert(step);
            // Show a write's commit or rollback too, since that decides whether and when others see it.
            let end = history
                .transaction(step)
                .iter()
                .copied()
                .rfind(|end| history.statement(*end).is_some_and(|own| own.end.is_some()));
            lines.shown.extend(end.filter(|_| !history.changes(step).is_empty()));
            if lines.entries().len() > LINES_MAX {
                lines.shown = before;
            }
        }
        // A single step takes no more lines than its fold.
        for entry in lines.entries() {
            if let Entry::Folded { steps, .. } = entry
                && let [step] = steps[..]
            {
                let last = if lines.commits_at_once(step, step + 1) { step + 1 } else { step };
                lines.shown.extend(step.through(last));
            }
        }
        lines
    }

    fn reason(&self, step: StepId) -> Option<Reason> {
        let history = self.history;
        let weight = history.relevance.of_changes(history.changes(step));
        match &history.steps[step].body {
            _ if self.marked.contains(&step) => Some(Reason::Cause),
            StepBody::Fault(_) => Some(Reason::Failure),
            StepBody::Response(Reply::Answered { status: ..500, .. })
            | StepBody::Request(_)
            | StepBody::ServiceCall(_)
            | StepBody::ServiceAnswer(_, Reply::Answered { status: ..500, .. }) => Some(Reason::Exchange),
            StepBody::Response(_) | StepBody::ServiceAnswer(..) => Some(Reason::Failure),
            StepBody::Statement(statement) if statement.error.is_some() => Some(Reason::SqlError),
            body if body.is_outgoing() => Some(Reason::WrongData(Reverse(history.relevance.of_calls()))),
            StepBody::Broker(_) if self.only_repeats(step) => None,
            StepBody::Broker(_) => Some(Reason::Exchange),
            _ if 2 * weight > self.best_weight => Some(Reason::WrongData(Reverse(weight))),
            StepBody::Command(command) if !command.changes.is_empty() => Some(Reason::Context),
            _ if history.steps.len() <= SHORT_RUN => Some(Reason::Context),
            _ if self.has_cause => None,
            _ if history.is_effect(step) || !met_by(history, step).is_empty() => Some(Reason::Context),
            _ => None,
        }
    }

    /// Whether work is stuck, and the step comes after those that show why.
    fn only_repeats(&self, step: StepId) -> bool {
        let is_stuck = self.history.evidence.ending.broken().iter().any(|name| name == STUCK_INVARIANT);
        is_stuck && self.has_cause && self.marked.iter().all(|marked| *marked < step)
    }

    /// Whether the step is part of a job that only repeats the one before it, in a run too long to show in full.
    fn is_further_try(&self, step: StepId) -> bool {
        let history = self.history;
        history.steps.len() > SHORT_RUN
            && history.is_repeated_job(step)
            && !history.task(step).iter().any(|own| self.marked.contains(own))
    }

    /// Finds the read on which each of the most relevant effects was probably based: an earlier read by its
    /// request or job, of data that the run changes. The most relevant table wins, then the latest read.
    fn decisions(&self, wanted: &[(Reason, StepId)]) -> BTreeSet<StepId> {
        let history = self.history;
        let mut tables = BTreeMap::new();
        for change in history.steps.keys().flat_map(|step| history.changes(step)) {
            let weight = tables.entry(change.table.name.as_str()).or_default();
            *weight = history.relevance.of_change(change).max(*weight);
        }
        let weight_of = |step: StepId| match &history.steps[step].body {
            StepBody::Statement(read) if read.role == Role::Data && read.changes.is_empty() => tables
                .iter()
                .filter(|(name, _)| history.sql(step).names(name))
                .map(|(_, weight)| *weight)
                .max(),
            StepBody::Command(read) if read.changes.is_empty() => {
                let is_written = |key| commands(history.steps).any(|(_, other)| other.has_changed(key));
                read.keys.iter().any(is_written).then_some(self.best_weight)
            }
            _ => None,
        };
        let read_before = |effect: StepId| {
            let earlier = history.task(effect).iter().copied().filter(|step| *step < effect);
            earlier.filter_map(|step| Some((weight_of(step)?, step))).max().map(|(_, step)| step)
        };
        let matters = |(reason, step): &&(Reason, StepId)| {
            matches!(reason, Reason::Cause | Reason::WrongData(_)) && history.is_effect(*step)
        };
        let reads =
            wanted.iter().filter(matters).take(DECISIONS_MAX).filter_map(|(_, step)| read_before(*step));
        reads.filter(|step| !self.marked.contains(step) && history.error_code(*step).is_none()).collect()
    }

    /// The surprises and the messages that were given back, each once for its request or job. They change nothing,
    /// but they decide what their actor does next.
    fn refusals(&self) -> Vec<StepId> {
        let history = self.history;
        let (mut seen, mut refusals) = (BTreeSet::new(), Vec::new());
        for (index, step) in history.steps.iter_enumerated() {
            let is_given_back =
                step.broker().is_some_and(|own| matches!(own.act, Act::Requeue | Act::Reject));
            if !is_given_back && !is_surprise(history, index) || self.only_repeats(index) {
                continue;
            }
            // Each try for a lock in Redis may have another token.
            let keys = step.command().map(|command| &command.keys);
            let subject = if keys.is_some() { step.body.outline() } else { step.body.title() };
            if seen.insert((history.task(index).first(), subject, keys)) {
                refusals.push(index);
            }
        }
        refusals
    }

    /// Lays out the transcript. An actor's hidden steps between two shown steps collapse into one entry.
    fn entries(&self) -> Vec<Entry> {
        let mut entries: Vec<Entry> = Vec::new();
        let mut open_folds: [Option<usize>; LANES_MAX] = [None; LANES_MAX];
        for (index, step) in self.history.steps.iter_enumerated() {
            let Some(lane) = self.actors.iter().position(|actor| *actor == step.actor) else { continue };
            if self.shown.contains(&index) {
                open_folds = [None; LANES_MAX];
                match entries.last_mut() {
                    Some(Entry::Step { step, commit }) if self.commits_at_once(*step, index) => {
                        *commit = Some(index)
                    }
                    _ => entries.push(Entry::Step { step: index, commit: None }),
                }
            } else if step.statement().is_none_or(|statement| !statement.is_implicit) {
                let fold = *open_folds[lane].get_or_insert_with(|| {
                    entries.push(Entry::Folded { actor: step.actor, steps: Vec::new() });
                    entries.len() - 1
                });
                if let Entry::Folded { steps, .. } = &mut entries[fold] {
                    steps.push(index);
                }
            }
        }
        entries
    }

    fn commits_at_once(&self, step: StepId, next: StepId) -> bool {
        let is_plain_commit =
            |statement: &Statement| statement.role == Role::Commit && statement.error.is_none();
        next == step + 1
            && self.history.commit(step) == Some(next)
            && self.history.statement(next).is_some_and(is_plain_commit)
    }

    pub(super) fn lines(&self) -> Vec<SummaryLine> {
        let lane = |actor: ActorId| self.actors.iter().position(|other| *other == actor).unwrap_or(0);
        let line = |entry: Entry| match entry {
            Entry::Folded { actor, steps } => {
                SummaryLine { lane: lane(actor), text: self.fold_text(&steps), ..SummaryLine::default() }
            }
            Entry::Step { step, commit } => {
                let mut line = self.step(step);
                line.outcome = self.with_writers(step, line.outcome);
                line.lane = lane(self.history.actor(step));
                if let Some(commit) = commit {
                    line.text += "; commit";
                    line.is_marked |= self.marked.contains(&commit);
                }
                line
            }
        };
        self.entries().into_iter().map(line).collect()
    }

    fn fold_text(&self, steps: &[StepId]) -> String {
        let history = self.history;
        if steps.iter().all(|step| self.is_further_try(*step)) {
            let jobs: BTreeSet<_> = steps.iter().map(|step| history.task(*step)).collect();
            return format!("… the same job and results, {}", counted(jobs.len(), "more time"));
        }
        let are_statements = steps.iter().all(|step| history.statement(*step).is_some());
        let all = counted(steps.len(), if are_statements { "statement" } else { "step" });
        match steps.iter().filter(|step| is_surprise(history, **step)).count() {
            0 => format!("… {all}"),
            count => format!("… {all}, {count} of them refused or without effect"),
        }
    }

    fn step(&self, step: StepId) -> SummaryLine {
        let body = &self.history.steps[step].body;
        let mut line = SummaryLine {
            step: Some(step.get()),
            kind: Some(transcript::kind(body)),
            is_marked: self.marked.contains(&step),
            ..SummaryLine::default()
        };
        let StepBody::Statement(statement) = body else {
            let has_client = self.history.kind(step) != ActorKind::Worker;
            let in_run = || {
                transcript::text_of_step(
                    self.history.evidence.actors,
                    self.history.steps,
                    &self.history.steps[step],
                )
            };
            let text = match body {
                StepBody::Request(_) if self.history.steps[step].attempt > 1 => {
                    format!("retry: {}", transcript::text(body))
                }
                StepBody::Fault(Fault::Crash { .. }) if self.history.crashed_service(step).is_some() => {
                    in_run()
                }
                StepBody::Broker(_) => in_run(),
                StepBody::Fault(Fault::Crash { .. }) if !has_client => {
                    "crash: the process is killed and restarted".into()
                }
                _ => transcript::text(body),
            };
            line.text = short(&text, TEXT_CHARACTERS_MAX, self.mask);
            let reply = transcript::reply_to(body);
            line.outcome = reply.map(|reply| short(reply, TEXT_CHARACTERS_MAX, self.mask));
            if self.history.steps[step].broker().is_some_and(clues::is_unrouted) {
                line.outcome = Some("reaches no queue".into());
            }
            return line;
        };
        let mut text = whole_text(statement);
        (self.mask)(&mut text);
        let folded = Sql::new(&text).folded(&self.columns_that_matter(step));
        line.text = clip_middle(&short(&folded, usize::MAX, self.mask), STATEMENT_HEAD, STATEMENT_TAIL);
        line.outcome = self.outcome(step, statement);
        line.origin =
            self.history.sql(step).origin().map(|origin| short(&origin, TEXT_CHARACTERS_MAX, self.mask));
        line
    }

    /// Adds the other actors whose writes the step met to its outcome, unless that already names them for a wait.
    fn with_writers(&self, step: StepId, outcome: Option<String>) -> Option<String> {
        let history = self.history;
        let holders = history.statement(step).and_then(|statement| statement.waits_for.as_ref());
        let mut writes = met_by(history, step);
        writes.retain(|write| holders.is_none_or(|holders| !holders.contains(&history.actor(*write))));
        if writes.is_empty() {
            return outcome;
        }
        let titles: Vec<String> =
            writes.iter().map(|write| surprises::title(history, step, *write)).collect();
        let after = short(&format!("after {}", titles.join(" and ")), TEXT_CHARACTERS_MAX, self.mask);
        Some(outcome.map_or(after.clone(), |outcome| format!("{outcome}, {after}")))
    }

    /// The columns that the step or a step of the cause changed, the most relevant first.
    fn columns_that_matter(&self, step: StepId) -> Vec<&'a str> {
        let history = self.history;
        let mut columns = Vec::new();
        for change in self.marked.iter().chain([&step]).flat_map(|step| history.changes(*step)) {
            for column in changed_columns(change) {
                let weight = history.relevance.of_column(&change.table, column);
                columns.push((Reverse(weight), change.table.columns[column].name.as_str()));
            }
        }
        columns.sort_unstable();
        columns.dedup();
        columns.into_iter().map(|(_, name)| name).collect()
    }

    fn outcome(&self, step: StepId, statement: &Statement) -> Option<String> {
        let result = match (&statement.error, statement.row_count) {
            (Some(error), _) => Some(format!(
                "ERROR {}: {}",
                error.code,
                short(&error.message, TEXT_CHARACTERS_MAX, self.mask)
            )),
            _ if !statement.is_finished => None,
            (_, Some(1)) if !statement.changes.is_empty() && statement.columns.len() != 1 => None,
            _ if !statement.rows.is_empty() => Some(self.result(step, statement)),
            (_, count) => count.map(|count| counted(count, "row")),
        };
        let Some(holders) = &statement.waits_for else { return result };
        let names: Vec<&str> = (holders.iter().take(LANES_MAX))
            .filter_map(|holder| Some(self.history.evidence.actors.get(*holder)?.name.as_str()))
            .collect();
        let holders = if names.is_empty() { "a lock".to_owned() } else { names.join(", ") };
        let wait = short(&format!("waits for {holders}"), TEXT_CHARACTERS_MAX, self.mask);
        Some(result.map_or(wait.clone(), |result| format!("{wait}, then {result}")))
    }

    /// Summarises a result by one row's values in the columns that this step or the violation's cause
    /// changed. Without such columns, shows the whole row if it is short, or else only the row count.
    fn result(&self, step: StepId, statement: &Statement) -> String {
        let count = statement.row_count.unwrap_or(statement.rows.len() as u64);
        let mut changes = self.marked.iter().flat_map(|step| self.history.changes(*step));
        let changed_row = changes.find_map(|change| {
            let mut versions = change.old.iter().chain(&change.new);
            versions.find_map(|row| {
                changed_columns(change)
                    .into_iter()
                    .find_map(|column| find_cell(statement, change, row, column))
            })
        });
        let row = &statement.rows[changed_row.map_or(0, |(row, _)| row)];
        let position =
            |name: &'a str| Some((name, statement.columns.position(|result| is_alias(result, name))?));
        let mut cells: Vec<(&str, ColumnId)> =
            self.columns_that_matter(step).into_iter().filter_map(position).collect();
        if cells.is_empty() && statement.columns.len() <= CELLS_MAX {
            cells = statement.columns.iter().map(String::as_str).zip(statement.columns.keys()).collect();
        }
        let pair = |(name, column): &(&str, ColumnId)| {
            format!("{} = {}", value(Some(name), self.mask), value(cell(row, *column), self.mask))
        };
        let pairs = cells.iter().take(CELLS_MAX).map(pair).collect::<Vec<_>>().join(", ");
        match count {
            _ if pairs.is_empty() => counted(count, "row"),
            1 => pairs,
            _ => format!("{count} rows, one with {pairs}"),
        }
    }
}

/// The statement's full SQL. A truncated text may lack its WHERE, so it is rebuilt from the source.
fn whole_text(statement: &Statement) -> String {
    if !statement.sql.ends_with('…') {
        return statement.sql.clone();
    }
    let literal = |parameter: &Option<String>| match parameter {
        None => "NULL".to_owned(),
        Some(number) if number.parse::<i64>().is_ok() => number.clone(),
        Some(text) => format!("'{}'", text.replace('\'', "''")),
    };
    fill_parameters(&statement.source, &statement.parameters.iter().map(literal).collect::<Vec<_>>())
}
