//! Turns the steps of a test into a timeline.

use std::collections::{BTreeMap, BTreeSet};

use app::pictures::step_view::{Line, State};
use app::pictures::timeline::labels as words;
use app::pictures::timeline::{ACTORS_MIN, Action, Level, Moment, Timeline};
use check_report::is_folded;
use service_test::{ChangeKind, ChangedCell, ChangedRow, StepKind, StepRole, Summary};
use sql_check::Step;

use super::lanes::Lanes;

/// Further actors are drawn only if the cause speaks of them.
const LANES_MAX: usize = 8;

/// The steps of a run, and the cell that it left wrong.
struct Run<'a> {
    lanes: &'a Lanes<'a>,
    subject: Option<(&'a ChangedRow, &'a ChangedCell)>,
}

/// Whether a run has messages, too many actors for columns, or a crash or an expiry beside another actor.
pub(in crate::cli::test) fn is_needed(lanes: &Lanes<'_>) -> bool {
    lanes.sessions.len() >= ACTORS_MIN
        || lanes.roles.iter().any(|role| match role {
            StepRole::Publish(_) | StepRole::Receive(_) => true,
            StepRole::Crash | StepRole::CrashService(_) | StepRole::Expire => lanes.sessions.len() > 1,
            _ => false,
        })
}

/// None without steps. `summary` is that of the whole run, of which `lanes` may have only the first steps.
pub(in crate::cli::test) fn of(
    lanes: &Lanes<'_>,
    summary: Option<&Summary>,
    has_ended: bool,
) -> Option<Timeline> {
    if lanes.steps.is_empty() || lanes.roles.len() < lanes.steps.len() {
        return None;
    }
    let run = Run { lanes, subject: summary.and_then(|summary| subject(summary, lanes.changes)) };
    let lines = lanes.trace().lines;
    let shown = shown_lanes(lanes, &lines, summary.filter(|_| has_ended), has_ended);
    let moment = |line: Line| {
        let lane = shown.iter().position(|lane| Some(*lane) == line.lane)?;
        Some(Moment::new(lane, run.action(line.step?, &line), line))
    };
    let mut moments: Vec<Moment> = lines.into_iter().filter_map(moment).collect();
    join_expiries(&mut moments, lanes.roles);
    link_messages(&mut moments, lanes);
    let level = summary.and_then(|summary| run.level(&moments, summary, has_ended));
    let mut timeline =
        Timeline::new(shown.iter().map(|lane| lanes.sessions[*lane].clone()).collect(), moments);
    (timeline.level, timeline.is_unfinished) = (level, !has_ended);
    Some(timeline)
}

/// The wrong cell. Several tables may have a column that the headline names, so the name alone is not enough: a serial
/// order must leave the cell otherwise, or the cause must write it.
fn subject<'a>(
    summary: &'a Summary,
    changes: &'a [Vec<ChangedRow>],
) -> Option<(&'a ChangedRow, &'a ChangedCell)> {
    let is_named =
        |cell: &ChangedCell| summary.headline.split('`').skip(1).step_by(2).any(|code| code == cell.column);
    let differing =
        Vec::from_iter(summary.rows.iter().flat_map(cells).filter(|(_, cell)| cell.serial.is_some()));
    let causes =
        summary.lines.iter().rev().filter(|line| line.is_marked).filter_map(|line| changes.get(line.step?));
    let mut candidates = differing.iter().copied().chain(causes.flatten().flat_map(cells));
    candidates.find(|(_, cell)| is_named(cell)).or(differing.first().copied())
}

fn cells(row: &ChangedRow) -> impl Iterator<Item = (&ChangedRow, &ChangedCell)> {
    row.cells.iter().map(move |cell| (row, cell))
}

/// A finding leaves out the actors that its summary does, and any finished run those without a step.
fn shown_lanes(lanes: &Lanes<'_>, lines: &[Line], summary: Option<&Summary>, has_ended: bool) -> Vec<usize> {
    let summarised =
        summary.map(|summary| BTreeSet::from_iter(summary.lines.iter().filter_map(|line| line.step)));
    let is_shown =
        |line: &&Line| summarised.as_ref().zip(line.step).is_none_or(|(steps, step)| steps.contains(&step));
    let mut shown: BTreeSet<usize> = match has_ended {
        true => lines.iter().filter(is_shown).filter_map(|line| line.lane).collect(),
        false => (0..lanes.sessions.len()).collect(),
    };
    // An actor that begins after the last step of the cause has no part in it.
    if let Some(last) = lines.iter().rposition(|line| line.is_cause) {
        shown.retain(|lane| lines[..=last].iter().any(|line| line.lane == Some(*lane)));
    }
    shown = shown.into_iter().take(LANES_MAX).collect();
    shown.extend(lines.iter().filter(|line| line.is_cause).filter_map(|line| line.lane));
    shown.into_iter().collect()
}

/// The broker's step that follows an expiry says what was lost, so the two are one chip with its label.
fn join_expiries(moments: &mut [Moment], roles: &[StepRole]) {
    for index in 1..moments.len() {
        let role = |index: usize| moments[index].line.step.map(|step| &roles[step]);
        if let (Some(StepRole::Expire), Some(StepRole::LosePartitions | StepRole::LoseMessages)) =
            (role(index - 1), role(index))
        {
            moments[index - 1].action =
                std::mem::replace(&mut moments[index].action, Action::Aside(String::new()));
            moments[index - 1].line.is_cause |= moments[index].line.is_cause;
        }
    }
}

/// Draws the arrows, and numbers the messages if there are several. A delivery is a repeat if a copy of its worker got the
/// same message before.
fn link_messages(moments: &mut [Moment], lanes: &Lanes<'_>) {
    let has_several = BTreeSet::from_iter(lanes.roles.iter().flat_map(messages_of)).len() > 1;
    let (mut publishes, mut received) = (BTreeMap::new(), BTreeSet::new());
    for (index, moment) in moments.iter_mut().enumerate() {
        let Some(step) = moment.line.step else { continue };
        let numbers = messages_of(&lanes.roles[step]);
        let Some(&number) = numbers.first() else { continue };
        let verb = if matches!(lanes.roles[step], StepRole::Publish(_)) {
            publishes.extend(numbers.iter().map(|number| (*number, index)));
            words::PUBLISHES
        } else {
            moment.source = publishes.get(&number).copied();
            // The copies of a worker share its line in the test file.
            moment.is_repeat = !received.insert((lanes.steps[step].line, number));
            if moment.is_repeat { words::RECEIVES_AGAIN } else { words::RECEIVES }
        };
        moment.action =
            Action::Message(if has_several { words::numbered(verb, number) } else { verb.into() });
    }
}

fn messages_of(role: &StepRole) -> &[usize] {
    match role {
        StepRole::Publish(numbers) | StepRole::Receive(numbers) => numbers,
        _ => &[],
    }
}

fn first_word(step: &Step) -> &str {
    step.sql.split_whitespace().next().unwrap_or_default()
}

impl Run<'_> {
    fn action(&self, index: usize, line: &Line) -> Action {
        let step = &self.lanes.steps[index];
        let fault = |label: &str| Action::Fault(label.into());
        match &self.lanes.roles[index] {
            StepRole::Statement { .. } => self.statement(index, line),
            StepRole::Publish(_) => Action::Message(words::PUBLISHES.into()),
            StepRole::Receive(_) => Action::Message(words::RECEIVES.into()),
            StepRole::CommitOffsets if self.has_lost(index) => {
                Action::Failure("offset commit refused".into())
            }
            StepRole::CommitOffsets => Action::Other(words::COMMITS_OFFSET.into()),
            StepRole::Settle if self.has_lost(index) => Action::Failure(words::too_late(first_word(step))),
            StepRole::LosePartitions => fault(words::LOSES_PARTITION),
            StepRole::Rejoin => Action::Other(words::REJOINS.into()),
            StepRole::GiveUpPartitions => Action::Other(words::GIVES_UP_PARTITION.into()),
            StepRole::GetPartitions => Action::Other(words::GETS_PARTITION.into()),
            StepRole::LoseMessages if self.is_sqs() => fault(words::VISIBLE_AGAIN),
            StepRole::LoseMessages => fault(words::REQUEUED),
            StepRole::Crash => fault(words::CRASHES),
            StepRole::CrashService(name) => fault(&format!("{name} {}", words::CRASHES)),
            StepRole::CrashCdc => fault(&format!("CDC {}", words::CRASHES)),
            StepRole::Expire => fault(words::LEASE_EXPIRES),
            StepRole::LoseAnswer => fault(words::ANSWER_LOST),
            StepRole::FailCall => fault("call fails"),
            StepRole::FailPublish => fault("publish fails"),
            StepRole::PassTime => fault(words::TIME_PASSES),
            StepRole::Notification => Action::Other(words::IS_NOTIFIED.into()),
            StepRole::CallService(name) => Action::Message(format!("calls {name}")),
            StepRole::ServiceAnswer(name, Some(status @ ..500)) => Action::Other(format!("{name}: {status}")),
            StepRole::ServiceAnswer(name, _) => Action::Failure(format!("{name} fails")),
            StepRole::Http => self.http(index),
            StepRole::Settle | StepRole::Command => Action::Other(first_word(step).into()),
        }
    }

    /// A request's method and path, a call's path, or a response's status.
    fn http(&self, index: usize) -> Action {
        let text = &self.lanes.steps[index].sql;
        let words = Vec::from_iter(
            text.split_whitespace().take(3).map(|word| word.split('?').next().unwrap_or(word)),
        );
        let status = words.first().and_then(|word| word.parse::<u16>().ok());
        match (self.lanes.kinds.get(index), status, words.as_slice()) {
            (Some(StepKind::Response), Some(status @ ..500), _) => Action::Other(status.to_string()),
            (Some(StepKind::Response), Some(status), _) => Action::Failure(status.to_string()),
            (Some(StepKind::Response), None, _) => {
                Action::Failure(words.join(" ").split(':').take(1).collect())
            }
            (Some(StepKind::Call), _, [verb, _, path]) => Action::Message(format!("{verb} {path}")),
            _ => Action::Other(words[..words.len().min(2)].join(" ")),
        }
    }

    fn statement(&self, index: usize, line: &Line) -> Action {
        let last = index + usize::from(is_folded(self.lanes.steps, index + 1));
        let commits = matches!(self.lanes.roles[last], StepRole::Statement { commits: true, .. });
        let step = &self.lanes.steps[index];
        match self.write(index).filter(|_| line.state == State::Done) {
            Some(label) if commits => Action::CommittedWrite(label),
            Some(label) => Action::Write(label),
            None => Action::of_statement(step, line, commits),
        }
    }

    /// The label of a step that changed the wrong cell, or any other row.
    fn write(&self, index: usize) -> Option<String> {
        let sets =
            |cell: &ChangedCell| Some(words::sets(&cell.column, cell.old.as_deref(), cell.new.as_deref()?));
        if let Some(label) = self.subject_in(index).and_then(sets) {
            return Some(label);
        }
        let rows = self.lanes.changes.get(index)?;
        let first = rows.first()?;
        let alike =
            rows.iter().filter(|row| (&row.table, row.kind) == (&first.table, first.kind)).count() as u64;
        let is_cut = rows.iter().any(|row| row.kind == ChangeKind::Others);
        let count = self.lanes.steps[index].row_count.filter(|_| is_cut).unwrap_or(alike);
        Some(match (first.kind, first.cells.as_slice()) {
            (ChangeKind::Inserted, _) => words::inserts(&first.table, count),
            (ChangeKind::Deleted, _) => words::deletes(&first.table, count),
            (ChangeKind::Updated, [only]) if count == 1 => sets(only)?,
            _ => words::updates(&first.table),
        })
    }

    fn subject_in(&self, index: usize) -> Option<&ChangedCell> {
        let (row, cell) = self.subject?;
        let mut rows = self.lanes.changes.get(index)?.iter();
        let changed = rows.rfind(|changed| (&changed.table, &changed.key) == (&row.table, &row.key))?;
        changed.cells.iter().find(|changed| changed.column == cell.column)
    }

    /// Whether the broker has taken back what the actor of this step last received.
    fn has_lost(&self, index: usize) -> bool {
        let (steps, roles) = (self.lanes.steps, self.lanes.roles);
        let own = (0..index).rev().filter(|earlier| steps[*earlier].session == steps[index].session);
        let mut handling =
            own.map(|earlier| &roles[earlier]).take_while(|role| !matches!(role, StepRole::Receive(_)));
        handling.any(|role| matches!(role, StepRole::LosePartitions | StepRole::LoseMessages))
    }

    /// Only a consumer of SQS deletes its messages.
    fn is_sqs(&self) -> bool {
        let mut steps = self.lanes.steps.iter().zip(self.lanes.roles);
        steps.any(|(step, role)| *role == StepRole::Settle && first_word(step) == "deletes")
    }

    /// The wrong cell at each commit, or else the new rows of the table into which the cause inserts more than once.
    fn level(&self, moments: &[Moment], summary: &Summary, has_ended: bool) -> Option<Level> {
        let mut level = match self.subject {
            Some((row, cell)) => {
                let name =
                    row.key.as_ref().map_or_else(|| row.table.clone(), |key| format!("{}, {key}", row.table));
                let first = (0..self.lanes.changes.len()).find_map(|step| self.subject_in(step));
                let mut level = Level::new(name, cell.column.clone(), first.unwrap_or(cell).old.clone());
                level.changes = self.committed(moments, |step| self.subject_in(step)?.new.clone())?;
                // A step lists only its first changes, so some may be missing.
                (!has_ended || level.latest() == cell.new.as_deref()).then_some(level)?
            }
            None => self.new_rows(moments)?,
        };
        level.anomaly = has_ended.then(|| summary.anomaly.clone().unwrap_or_else(|| words::WRONG.into()));
        Some(level)
    }

    fn new_rows(&self, moments: &[Moment]) -> Option<Level> {
        let inserted = |step: usize| {
            self.lanes.changes.get(step).into_iter().flatten().filter(|row| row.kind == ChangeKind::Inserted)
        };
        let causes =
            moments.iter().filter(|moment| moment.line.is_cause).filter_map(|moment| moment.line.step);
        let mut seen = BTreeSet::new();
        let tables_of = |step| BTreeSet::from_iter(inserted(step).map(|row| &row.table));
        let table =
            BTreeSet::from_iter(causes).into_iter().flat_map(tables_of).find(|table| !seen.insert(*table))?;
        let count =
            |step| Some(inserted(step).filter(|row| row.table == *table).count()).filter(|rows| *rows > 0);
        let mut level = Level::new(table.clone(), words::NEW_ROWS.into(), Some("0".into()));
        let mut total = 0;
        for (moment, rows) in self.committed(moments, count)? {
            total += rows;
            level.changes.push((moment, total.to_string()));
        }
        Some(level)
    }

    /// What `written` finds in each step whose transaction commits, with the moment of that commit. None if such a
    /// commit is not drawn.
    fn committed<T>(
        &self,
        moments: &[Moment],
        written: impl Fn(usize) -> Option<T>,
    ) -> Option<Vec<(usize, T)>> {
        let (mut open, mut committed) = (BTreeMap::<usize, Vec<T>>::new(), Vec::new());
        for (index, role) in self.lanes.roles[..self.lanes.steps.len()].iter().enumerate() {
            let StepRole::Statement { transaction, commits } = role else { continue };
            open.entry(*transaction).or_default().extend(written(index));
            let own = index - usize::from(is_folded(self.lanes.steps, index));
            let moment = moments.iter().rposition(|moment| moment.line.step == Some(own));
            if *commits {
                for value in open.remove(transaction).into_iter().flatten() {
                    committed.push((moment?, value));
                }
            }
        }
        committed.sort_by_key(|(moment, _)| *moment);
        Some(committed)
    }
}
