//! Finds the pairs of steps that conflict through rows, locks, waits and notifications.

use std::collections::{BTreeSet, HashMap};

use typed_index_collections::{TiVec, ti_vec};

use super::effects::Mode;
use super::run::{Duration, Lock, Resource, Run, View, is_crash};
use crate::step::ids::{StepId, TableId};
use crate::step::{Reply, Statement, StepBody};

/// The SQLSTATEs of a serialization failure, a deadlock, an unavailable lock and a timeout.
const CONCURRENCY_ERRORS: [&str; 4] = ["40001", "40P01", "55P03", "57014"];
const WORD_BITS: usize = u64::BITS as usize;

/// The set of conflicting pairs of steps in a run.
pub(super) struct Pairs<'a> {
    run: &'a Run<'a>,
    /// One bitset for each step, of the later steps that conflict with it. Allocated on first use.
    later: TiVec<StepId, Vec<u64>>,
}

impl<'a> Pairs<'a> {
    pub(super) fn new(run: &'a Run<'a>) -> Self {
        Self { run, later: ti_vec![Vec::new(); run.steps.len()] }
    }

    pub(super) fn add(&mut self, one: StepId, other: StepId) {
        for one in self.run.moments(one) {
            for other in self.run.moments(other).filter(|other| self.run.are_concurrent(one, *other)) {
                let bits = &mut self.later[one.min(other)];
                let later = one.max(other).get();
                bits.resize(self.run.steps.len().div_ceil(WORD_BITS), 0);
                bits[later / WORD_BITS] |= 1 << (later % WORD_BITS);
            }
        }
    }

    pub(crate) fn add_each(&mut self, ones: &[StepId], others: &[StepId]) {
        for one in ones {
            for other in others.iter() {
                self.add(*one, *other);
            }
        }
    }

    pub(crate) fn into_sorted(self) -> Vec<(StepId, StepId)> {
        let mut pairs = Vec::new();
        for (step, bits) in self.later.iter_enumerated() {
            for (index, word) in bits.iter().enumerate().filter(|(_, word)| **word != 0) {
                let set = (0..WORD_BITS).filter(|bit| word >> bit & 1 == 1);
                pairs.extend(set.map(|bit| (step, StepId::new(index * WORD_BITS + bit))));
            }
        }
        pairs
    }
}

impl Run<'_> {
    /// Whether the steps belong to different actors, or to different connections.
    fn are_concurrent(&self, one: StepId, other: StepId) -> bool {
        let [one, other] = [&self.steps[one], &self.steps[other]];
        let statements = one.statement().zip(other.statement());
        let commands = one.command().zip(other.command());
        one.actor != other.actor
            || commands.is_some_and(|(one, other)| one.connection != other.connection)
            || statements.is_some_and(|(one, other)| one.connection != other.connection)
    }

    pub(crate) fn steps_where(&self, test: impl Fn(StepId) -> bool) -> Vec<StepId> {
        self.steps.keys().filter(|step| test(*step)).collect()
    }

    fn statements(&self) -> impl Iterator<Item = (StepId, &Statement)> {
        self.steps.iter_enumerated().filter_map(|(index, step)| Some((index, step.statement()?)))
    }
}

/// Adds all database conflicts to `pairs`. Returns the pairs that certainly asked for one exclusive lock.
pub(super) fn find(run: &Run, pairs: &mut Pairs) -> Vec<(StepId, StepId)> {
    reads_and_commits(run, pairs);
    waits_and_errors(run, pairs);
    serializable(run, pairs);
    opaque(run, pairs);
    notifications(run, pairs);
    crashes(run, pairs);
    locks(run, pairs)
}

fn reads_and_commits(run: &Run, pairs: &mut Pairs) {
    let mut seen_commits = HashMap::new();
    for read in run.reads.iter().filter(|read| !run.writes[read.table].is_empty()) {
        let commits = seen_commits.entry((read.table, &read.filter, read.key)).or_insert_with(|| {
            let matching = run.writes[read.table].iter().filter(|write| {
                write.written.may_match(&read.filter)
                    && read.key.is_none_or(|key| write.written.changes_any(key))
            });
            let mut commits: Vec<StepId> =
                matching.filter_map(|write| run.transactions[write.transaction].commit).collect();
            commits.dedup();
            commits
        });
        let snapshot_steps = run.transaction(read.step).map_or(&[][..], |own| &own.snapshot_steps);
        pairs.add_each(snapshot_steps, commits);
        if snapshot_steps.is_empty() || read.view == View::Latest {
            pairs.add_each(&[read.step], commits);
        }
    }
}

fn locks(run: &Run, pairs: &mut Pairs) -> Vec<(StepId, StepId)> {
    let mut contentions = Vec::new();
    for (resource, locks) in &run.locks {
        // Most locks are shared ones from foreign key checks, and need no comparison with each other.
        let (strong, weak): (Vec<&Lock>, Vec<&Lock>) =
            locks.iter().partition(|lock| lock.mode >= Mode::NoKeyUpdate);
        for (index, one) in strong.iter().enumerate() {
            for other in strong[index + 1..].iter().chain(&weak) {
                let conflicts = run.facts[one.step].transaction != run.facts[other.step].transaction
                    && (one.duration != Duration::None || other.duration != Duration::None)
                    && one.mode.conflicts_with(other.mode)
                    && one.target.may_overlap(&other.target)
                    && run.are_concurrent(one.step, other.step);
                if !conflicts {
                    continue;
                }
                pairs.add(one.step, other.step);
                pairs.add_each(&[one.step], &releases(run, *resource, other));
                pairs.add_each(&[other.step], &releases(run, *resource, one));
                let is_held =
                    |lock: &Lock| matches!(lock.duration, Duration::Transaction | Duration::Session);
                if [one, other]
                    .iter()
                    .all(|lock| lock.is_certain && is_held(lock) && lock.mode >= Mode::NoKeyUpdate)
                {
                    contentions.push((one.step, other.step));
                }
            }
        }
    }
    contentions
}

/// The steps that may have released `lock`. Explicit unlocks are left out: `Run::locks` lists them.
fn releases(run: &Run, resource: Resource, lock: &Lock) -> Vec<StepId> {
    match lock.duration {
        Duration::None | Duration::Released => Vec::new(),
        Duration::Transaction => {
            let releases =
                run.transaction(lock.step).into_iter().flat_map(|transaction| &transaction.releases);
            releases.copied().filter(|release| *release >= lock.step).collect()
        }
        Duration::Session => {
            let connection = |step: StepId| run.steps[step].statement().map(|statement| statement.connection);
            let is_own = |step: StepId| connection(step) == connection(lock.step);
            let is_unlocked = run.locks[&resource].iter().any(|unlock| {
                unlock.duration == Duration::Released
                    && unlock.step >= lock.step
                    && is_own(unlock.step)
                    && unlock.target.may_overlap(&lock.target)
            });
            // The connection may close, or be reset, after any step of the actor that follows its last use.
            let actor = run.steps[lock.step].actor;
            let last = run.steps.keys().rfind(|step| is_own(*step) && run.steps[*step].actor == actor);
            run.steps_where(|step| {
                let may_disconnect = !is_unlocked && Some(step) >= last && run.steps[step].actor == actor;
                may_disconnect || step > lock.step && is_crash(&run.steps[step])
            })
        }
    }
}

/// Adds the conflicts that lock waits and concurrency errors prove, even if the SQL does not explain them.
fn waits_and_errors(run: &Run, pairs: &mut Pairs) {
    for (step, statement) in run.statements() {
        let has_failed =
            statement.error.as_ref().is_some_and(|error| CONCURRENCY_ERRORS.contains(&error.code.as_str()));
        if statement.waits_for.is_none() && !has_failed {
            continue;
        }
        let Some(own) = run.transaction(step) else { continue };
        pairs.add_each(&[step], &run.facts[step].resumptions);
        let own_steps = if has_failed { &own.steps[..] } else { &[step] };
        let tables: BTreeSet<TableId> =
            own_steps.iter().flat_map(|step| &run.facts[*step].tables).copied().collect();
        let start = if has_failed { own.steps[0] } else { step };
        let end = statement.resumed_after.unwrap_or(step);
        for other in run.transactions.iter().filter(|other| other.steps[0] <= end) {
            let is_blocker =
                statement.waits_for.iter().flatten().any(|actor| *actor == run.steps[other.steps[0]].actor);
            let has_ended = other.steps.last().is_some_and(|last| {
                *last < start && run.steps[*last].statement().is_none_or(|statement| statement.end.is_some())
            });
            if has_ended || !(is_blocker || has_failed) {
                continue;
            }
            pairs.add_each(&[step], &other.releases);
            if has_failed {
                pairs.add_each(&own.snapshot_steps, &other.releases);
            }
            // If no known lock explains it, blame the other's steps on the same tables, or else all of them.
            let earlier: Vec<StepId> = other.steps.iter().copied().filter(|other| *other <= end).collect();
            let is_explained = earlier.iter().any(|other| run.may_block(*other, step));
            let shares_table = |other: &StepId| !run.facts[*other].tables.is_disjoint(&tables);
            let related: Vec<StepId> = earlier.iter().copied().filter(shares_table).collect();
            if !is_explained {
                pairs.add_each(&[step], if related.is_empty() && is_blocker { &earlier } else { &related });
            }
        }
    }
}

impl Run<'_> {
    /// Whether step `holder` took a known lock that may conflict with one that step `waiter` requested.
    fn may_block(&self, holder: StepId, waiter: StepId) -> bool {
        let advisory = self.steps[holder].statement().map(|statement| Resource::Advisory(statement.database));
        let resources = self.facts[holder].tables.iter().flat_map(|table| {
            let keys = (0..self.schema.tables[*table].keys.len()).map(|key| Resource::Key(*table, key));
            keys.chain([Resource::Rows(*table), Resource::Table(*table)])
        });
        resources.chain(advisory).filter_map(|resource| self.locks.get(&resource)).any(|locks| {
            let of = |step: StepId| locks.iter().filter(move |lock| lock.step == step);
            of(holder).any(|held| {
                of(waiter).any(|asked| {
                    held.mode.conflicts_with(asked.mode) && held.target.may_overlap(&asked.target)
                })
            })
        })
    }
}

/// Adds conflicts among all steps of SERIALIZABLE transactions on a shared, written table, and their starts
/// and ends. PostgreSQL may track reads by page or table, so even disjoint rows can cause an abort.
fn serializable(run: &Run, pairs: &mut Pairs) {
    let all: Vec<_> = run.transactions.iter().filter(|transaction| transaction.may_be_serializable).collect();
    let mut users: HashMap<TableId, BTreeSet<usize>> = HashMap::new();
    let mut written = BTreeSet::new();
    for (index, transaction) in all.iter().enumerate() {
        for facts in transaction.steps.iter().map(|step| &run.facts[*step]) {
            for table in &facts.tables {
                users.entry(*table).or_default().insert(index);
            }
            written.extend(
                facts.parts.iter().flat_map(|part| &part.access.effects.writes).map(|(table, _)| *table),
            );
        }
        written.extend(transaction.written.iter().map(|(table, _)| *table));
    }
    let is_contended = |table: &TableId| written.contains(table) && users[table].len() > 1;
    let mut involved = Vec::new();
    for transaction in all {
        let before = involved.len();
        involved.extend(
            transaction.steps.iter().filter(|step| run.facts[**step].tables.iter().any(is_contended)),
        );
        if involved.len() > before {
            involved.extend(transaction.snapshot_steps.iter().chain(&transaction.releases));
        }
    }
    pairs.add_each(&involved, &involved);
}

/// Makes each step that could not be analysed, and its transaction's end, conflict with all database steps.
fn opaque(run: &Run, pairs: &mut Pairs) {
    let mut opaque = run.steps_where(|step| run.facts[step].is_opaque);
    for transaction in &run.transactions {
        if transaction.steps.iter().any(|step| run.facts[*step].is_opaque) {
            opaque.extend(transaction.snapshot_steps.iter().chain(&transaction.releases));
        }
    }
    let uses_database = |step: StepId| {
        let is_notification = matches!(run.steps[step].body, StepBody::Notification { .. });
        run.facts[step].transaction.is_some() || is_notification || is_crash(&run.steps[step])
    };
    pairs.add_each(&opaque, &run.steps_where(uses_database));
}

/// Makes commits that NOTIFY conflict with each other and with deliveries, which follow commit order.
fn notifications(run: &Run, pairs: &mut Pairs) {
    let arrivals = run.steps_where(|step| matches!(run.steps[step].body, StepBody::Notification { .. }));
    if arrivals.is_empty() {
        return;
    }
    let notifies = |step: &StepId| run.facts[*step].parts.iter().any(|part| part.access.effects.notifies);
    let senders = run.transactions.iter().filter(|transaction| transaction.steps.iter().any(notifies));
    let commits: Vec<StepId> = senders.filter_map(|transaction| transaction.commit).collect();
    pairs.add_each(&commits, &arrivals);
    pairs.add_each(&commits, &commits);
}

/// Makes a crash conflict with the steps of each actor that loses a transaction or a response through it.
fn crashes(run: &Run, pairs: &mut Pairs) {
    for crash in run.steps_where(|step| is_crash(&run.steps[step])) {
        let lost = run.transactions.iter().filter(|transaction| transaction.releases.contains(&crash));
        let mut victims: BTreeSet<_> =
            lost.map(|transaction| run.steps[transaction.steps[0]].actor).collect();
        let unanswered = run.steps[crash..]
            .iter()
            .filter(|step| matches!(step.body, StepBody::Response(Reply::Missing(_))));
        victims.extend(unanswered.map(|step| step.actor));
        let is_cut_off = |step: StepId| {
            victims.contains(&run.steps[step].actor) && !matches!(run.steps[step].body, StepBody::Response(_))
        };
        pairs.add_each(&[crash], &run.steps_where(is_cut_off));
    }
}
