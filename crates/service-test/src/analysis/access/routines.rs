//! Finds the routines and triggers inside which another session could run, although the search never switches there.

use std::collections::{BTreeSet, HashMap};
use std::rc::Rc;

use super::effects::{self, AdvisoryAction, Effects, Event, Mode};
use super::run::Run;
use super::schema::{Relation, Schema};
use super::statement::{Command, Part};
use crate::step::ids::{ActorId, BodyId, StepId, TableId, TransactionId};
use crate::step::queues::is_library_function;
use crate::step::tokens::{self, Token, has, word, word_at};
use crate::step::{Statement, TransactionEnd};

/// First keywords of dynamic SQL that is assumed to read no table.
const WRITE_ONLY: [&str; 5] = ["insert", "create", "alter", "drop", "notify"];
/// The levels of RAISE that are no error.
const MESSAGES: [&str; 5] = ["debug", "log", "info", "notice", "warning"];

/// The writes and lock contention of a run's transactions, used to tell who could interfere with a routine.
#[derive(Default)]
pub(super) struct History {
    /// The run's transactions, keyed by [`Statement::transaction`].
    transactions: HashMap<TransactionId, Transaction>,
}

#[derive(Default)]
struct Transaction {
    actor: ActorId,
    sources: Vec<Rc<str>>,
    written: BTreeSet<(TableId, Event)>,
    /// Maps each transaction that contends for an exclusive lock to our first statement that took that lock.
    excludes: HashMap<TransactionId, usize>,
}

impl History {
    pub(super) fn new(run: &Run, contentions: &[(StepId, StepId)]) -> Self {
        let mut transactions = HashMap::new();
        for transaction in &run.transactions {
            let first = &run.steps[transaction.steps[0]];
            let Some(statement) = first.statement() else { continue };
            let statements = transaction.steps.iter().filter_map(|step| run.steps[*step].statement());
            let sources = statements.map(|statement| statement.source.clone()).collect();
            let written = transaction.written.clone();
            transactions.insert(
                statement.transaction,
                Transaction { actor: first.actor, sources, written, ..Default::default() },
            );
        }
        let mut history = Self { transactions };
        for (one, other) in contentions {
            history.exclude(run, *one, *other);
            history.exclude(run, *other, *one);
        }
        history
    }

    fn exclude(&mut self, run: &Run, step: StepId, other: StepId) -> Option<()> {
        let position = run.transaction(step)?.steps.binary_search(&step).ok()?;
        let own = self.transactions.get_mut(&run.steps[step].statement()?.transaction)?;
        let first = own.excludes.entry(run.steps[other].statement()?.transaction).or_insert(position);
        *first = position.min(*first);
        Some(())
    }

    /// Whether another actor could write `table` (any, if None) during the statement, despite earlier locks.
    fn may_interfere(&self, statement: &Statement, table: Option<TableId>) -> bool {
        let Some(own) = self.transactions.get(&statement.transaction) else { return true };
        let position = match statement.end {
            Some(_) => own.sources.len() - 1,
            None => own.sources.iter().position(|source| *source == statement.source).unwrap_or(0),
        };
        self.transactions.iter().any(|(number, other)| {
            other.actor != own.actor
                && other.written.iter().any(|(written, _)| table.is_none_or(|table| table == *written))
                && own.excludes.get(number).is_none_or(|first| *first >= position)
        })
    }
}

/// Says why another session could run in the middle of this statement, if it could.
pub(crate) fn hides_steps(
    schema: &Schema,
    history: &History,
    statement: &Statement,
    parts: &[Part],
) -> Option<String> {
    for part in parts {
        if let Command::Procedure(name) = &part.access.command {
            return Some(format!("{name} may run several statements"));
        }
    }
    let hazard = |body: BodyId| {
        let mut effects = Effects { calls: BTreeSet::from([body]), ..Effects::default() };
        schema.add_called_effects(&mut effects);
        effects.calls.iter().find_map(|inner| {
            let hazard = hazard(schema, *inner, &|table| history.may_interfere(statement, table))?;
            let name = &schema.bodies[*inner].name;
            Some(if *inner == body { hazard } else { format!("runs {name}, which {hazard}") })
        })
    };
    let mut named = parts.iter().flat_map(|part| &part.access.named_code);
    if let Some((body, hazard)) = named.find_map(|body| Some((*body, hazard(*body)?))) {
        return Some(format!("the function {} {hazard}", schema.bodies[body].name));
    }
    let mut writes: BTreeSet<_> =
        parts.iter().flat_map(|part| &part.access.effects.writes).copied().collect();
    for written in statement.changes.iter().filter_map(|change| schema.written(change)) {
        writes.extend(written.events().iter().map(|event| (written.table, *event)));
    }
    let has_tried_to_commit = statement.end == Some(TransactionEnd::Committed)
        || statement.role == sql_check::external::Role::Commit;
    let own = history.transactions.get(&statement.transaction).filter(|_| has_tried_to_commit);
    let deferred = own.into_iter().flat_map(|own| &own.written).map(|write| (write, true));
    writes.iter().map(|write| (write, false)).chain(deferred).find_map(|((table, event), is_at_commit)| {
        let table = &schema.tables[*table];
        let kind = if is_at_commit { "deferred trigger" } else { "trigger" };
        let mut triggers = table.triggers_on(*event).filter(|trigger| trigger.is_deferrable == is_at_commit);
        triggers.find_map(|trigger| {
            Some(format!("the {kind} {} on {} {}", trigger.name, table.name, hazard(trigger.body)?))
        })
    })
}

/// The tables that a function body has read so far. None stands for dynamic SQL, which may read any.
type Reads = Vec<Option<TableId>>;

/// An open PL/pgSQL IF block, tracked so that reads in one branch do not count in another.
struct Branching {
    /// The number of table reads recorded before the current branch of the IF.
    start: usize,
    /// The reads of the earlier branches, which count again after END IF.
    others: Reads,
}

/// Describes a possible race in a function body, as in "reads stock, and then writes …".
fn hazard(schema: &Schema, body: BodyId, may_interfere: &dyn Fn(Option<TableId>) -> bool) -> Option<String> {
    let body = &schema.bodies[body];
    if is_library_function(&body.name, body.tokens.iter().filter_map(tokens::name)) {
        return None;
    }
    if let Some(language) = body.unknown_language.as_ref().filter(|_| may_interfere(None)) {
        return Some(format!("is written in {language}, and may run several statements"));
    }
    let statements = tokens::body_statements(&body.tokens);
    let mut reads = Reads::new();
    let mut branchings: Vec<Branching> = Vec::new();
    let mut row_locks: Vec<(BTreeSet<TableId>, &[Token])> = Vec::new();
    for (index, tokens) in statements.iter().copied().enumerate() {
        let own = Effects::of_statement(schema, tokens);
        let called = called_effects(schema, &own);
        let action = action(tokens, &own, &called);
        if let Some((action, table)) = action.zip(reads.iter().find(|table| may_interfere(**table))) {
            let read = table.map_or("runs dynamic SQL".to_owned(), |table| {
                format!("reads {}", schema.tables[table].name)
            });
            return Some(format!("{read}, and then {action} in a separate statement"));
        }
        if reads.is_empty() && branchings.is_empty() && takes_exclusive_lock(tokens, &own, &called) {
            return None;
        }
        let first = word_at(tokens, 0);
        if let Some(branching) = branchings.last_mut().filter(|_| ends_branch(tokens)) {
            branching.others.extend(reads.drain(branching.start..));
        }
        if effects::has_locking_clause(tokens) {
            if has(tokens, &["for", "update"]) || has(tokens, &["key", "update"]) {
                row_locks.push((own.reads.clone(), condition(tokens)));
            }
        } else {
            // Assume that a row lock in another table guards the read. In the same table, it guards one row.
            let is_guarded = |table: &Option<TableId>| {
                row_locks.iter().any(|(locked, rows)| {
                    table.is_none_or(|table| !locked.contains(&table)) || *rows == condition(tokens)
                })
            };
            reads.extend(
                unlocked_reads(schema, tokens, &called).into_iter().filter(|table| !is_guarded(table)),
            );
        }
        let leaves = first == "return" && !matches!(word_at(tokens, 1), "next" | "query") || raises(tokens);
        let is_last_of_branch = statements.get(index + 1).is_some_and(|next| ends_branch(next));
        match (first, branchings.last_mut()) {
            ("if", _) => branchings.push(Branching { start: reads.len(), others: Reads::new() }),
            ("elsif" | "elseif", Some(branching)) => branching.start = reads.len(),
            ("end", Some(_)) if ends_branch(tokens) => reads.extend(branchings.pop()?.others),
            (_, Some(branching)) if leaves && is_last_of_branch => reads.truncate(branching.start),
            _ => {}
        }
    }
    None
}

fn called_effects(schema: &Schema, own: &Effects) -> Effects {
    let mut called = Effects { calls: own.calls.clone(), ..Effects::default() };
    schema.add_called_effects(&mut called);
    called
}

fn ends_branch(tokens: &[Token]) -> bool {
    matches!((word_at(tokens, 0), word_at(tokens, 1)), ("else" | "elsif" | "elseif", _) | ("end", "if"))
}

fn raises(tokens: &[Token]) -> bool {
    word_at(tokens, 0) == "raise" && !MESSAGES.contains(&word_at(tokens, 1))
}

/// Returns "raises an error" or "writes" if the statement may do so, for the description of a race.
fn action(tokens: &[Token], own: &Effects, called: &Effects) -> Option<&'static str> {
    let writes =
        |effects: &Effects| !effects.writes.is_empty() || effects.large_objects == Some(Mode::Update);
    if raises(tokens) || word_at(tokens, 0) == "assert" {
        Some("raises an error")
    } else {
        (writes(own) || writes(called) || effects::dynamic_sql(tokens).is_some()).then_some("writes")
    }
}

/// Whether the statement takes an exclusive advisory or table lock.
fn takes_exclusive_lock(tokens: &[Token], own: &Effects, called: &Effects) -> bool {
    let is_shared = has(tokens, &["in", "share", "mode"])
        || has(tokens, &["in", "row"])
        || has(tokens, &["access", "share"]);
    let mut advisory = own.advisory.iter().chain(&called.advisory);
    advisory.any(|lock| lock.mode == Mode::Update && lock.action != AdvisoryAction::Unlock)
        || !own.table_locks.is_empty() && !is_shared
}

/// The tokens from WHERE to the next clause.
fn condition(tokens: &[Token]) -> &[Token] {
    let rest = tokens::position(tokens, &["where"]).map_or(&[][..], |start| &tokens[start..]);
    &rest[..rest
        .iter()
        .position(|token| matches!(word(token), "for" | "into" | "limit"))
        .unwrap_or(rest.len())]
}

/// The tables that a statement reads without locking, so not the target of an UPDATE or a DELETE.
fn unlocked_reads(schema: &Schema, tokens: &[Token], called: &Effects) -> Reads {
    if let Some(rest) = effects::dynamic_sql(tokens) {
        let text = rest.iter().find_map(tokens::string).unwrap_or_default();
        let verb = text.split_whitespace().next().unwrap_or_default().to_ascii_lowercase();
        return if WRITE_ONLY.contains(&verb.as_str()) { Reads::new() } else { vec![None] };
    }
    let mut tables: BTreeSet<TableId> = called.reads.difference(&called.locks).copied().collect();
    if tokens.iter().any(|token| matches!(word(token), "select" | "perform" | "from")) {
        for (start, relation) in effects::relations_named(schema, tokens) {
            let is_target = !effects::events_at(tokens, start).is_empty();
            let is_variable = start > 0 && word_at(tokens, start - 1) == "into";
            if let Relation::Table(table) = relation
                && !is_target
                && !is_variable
            {
                tables.insert(table);
            }
        }
    }
    tables.into_iter().map(Some).collect()
}
