//! Builds runs by hand for the tests of causes and of the short report.

mod causes;
mod patterns;
mod summaries;
mod surprises;

use std::rc::Rc;

use sql_check::external::Role;
use sql_check::{Ending, InvariantResult, InvariantValue, StepError};
use typed_index_collections::{TiVec, ti_vec};

use super::MissedWrite;
use super::{Candidate, Evidence};
use crate::analysis::access::Meeting;
use crate::step::ids::{ActorId, ColumnId, DatabaseId, LineNumber, ProcessId, StepId, TransactionId};
use crate::step::rows::{ColumnInfo, Row, RowChange, TableDifference, TableInfo};
use crate::step::{Actor, ActorKind, Fault, Http, Reply, Statement, Step, StepBody, TransactionEnd};

const ANN: ActorId = ActorId::FIRST;
const BOB: ActorId = ActorId::new(1);

fn missed(pairs: impl IntoIterator<Item = (StepId, StepId)>) -> Vec<MissedWrite> {
    pairs.into_iter().map(|(read, write)| MissedWrite { read, write }).collect()
}

/// Builds a table keyed by its first column. `*_at` columns are times, `status` is text, others are integers.
fn table(name: &str, columns: &[&str]) -> Rc<TableInfo> {
    let column = |name: &&str| ColumnInfo {
        is_generated: false,
        highest_saved_id: None,
        name: (*name).to_owned(),
        type_oid: match *name {
            "status" => 25,
            _ if name.ends_with("_at") => 1184,
            _ => 23,
        },
        is_sequence: *name == "id",
    };
    Rc::new(TableInfo {
        database: DatabaseId::FIRST,
        oid: name.bytes().map(u32::from).sum(),
        name: name.to_owned(),
        sql: name.to_owned(),
        columns: columns.iter().map(column).collect(),
        key: vec![ColumnId::FIRST],
    })
}

/// Parses a row whose cells are separated by spaces.
fn row(cells: &str) -> Row {
    cells.split(' ').map(|cell| (cell != "NULL").then(|| cell.to_owned())).collect()
}

/// Builds a row change. An empty `old` makes an insert, and an empty `new` a delete.
fn change(table: &Rc<TableInfo>, old: &str, new: &str) -> RowChange {
    let version = |cells: &str| (!cells.is_empty()).then(|| row(cells));
    RowChange { table: table.clone(), old: version(old), new: version(new) }
}

fn difference(table: &Rc<TableInfo>, removed: &[&str], added: &[&str]) -> TableDifference {
    let rows = |all: &[&str]| all.iter().map(|cells| row(cells)).collect();
    TableDifference { table: table.clone(), removed: rows(removed), added: rows(added), is_truncated: false }
}

fn http(target: &str) -> Http {
    Http { method: "POST".into(), target: target.into(), ..Http::default() }
}

#[derive(Default)]
struct Run {
    actors: TiVec<ActorId, Actor>,
    steps: TiVec<StepId, Step>,
    serial_steps: TiVec<StepId, Step>,
    ending: Ending,
    values: Vec<InvariantValue>,
    differences: Vec<TableDifference>,
    serial_differences: Vec<TableDifference>,
    missed: Vec<MissedWrite>,
    meetings: Vec<Meeting>,
    /// The test file line of each actor's steps.
    lines: TiVec<ActorId, LineNumber>,
    attempts: TiVec<ActorId, u32>,
    transactions: TiVec<ActorId, TransactionId>,
}

impl Run {
    /// Starts a run whose first two actors are ann and bob. `found` is the value of the broken invariant.
    fn new(kinds: &[ActorKind], found: &str) -> Self {
        let name =
            |index: usize| ["ann", "bob"].get(index).map_or(format!("actor-{index}"), |name| (*name).into());
        let actor = |(index, kind): (usize, &ActorKind)| Actor {
            name: name(index),
            kind: *kind,
            process: index.into(),
        };
        let invariants = vec![InvariantResult { name: "all is well".into(), returned: "false".into() }];
        Self {
            actors: kinds.iter().enumerate().map(actor).collect(),
            ending: Ending { invariants, ..Ending::default() },
            values: vec![InvariantValue { invariant: "all is well".into(), found: found.into() }],
            lines: ti_vec![LineNumber::FIRST; kinds.len()],
            attempts: ti_vec![1; kinds.len()],
            transactions: TransactionId::up_to(kinds.len()).collect(),
            ..Self::default()
        }
    }

    /// Starts a run in which two clients have sent their requests.
    fn of_clients(found: &str) -> Self {
        let mut run = Self::new(&[ActorKind::Client; 2], found);
        run.request(ANN);
        run.request(BOB);
        run
    }

    fn push(&mut self, actor: ActorId, body: StepBody) -> StepId {
        self.steps.push(Step {
            actor,
            line: self.lines[actor],
            attempt: self.attempts[actor],
            process: ProcessId::FIRST,
            body,
        });
        self.steps.next_key() - 1
    }

    fn request(&mut self, actor: ActorId) -> StepId {
        self.push(actor, StepBody::Request(http("/checkout")))
    }

    fn respond(&mut self, actor: ActorId, status: u16) -> StepId {
        self.push(actor, StepBody::Response(Reply::Answered { status, body: String::new() }))
    }

    fn call(&mut self, actor: ActorId, target: &str) -> StepId {
        self.push(actor, StepBody::Call(http(target)))
    }

    /// Adds a fault step. Unless it is a lease expiry, the actor's next steps belong to a new attempt.
    fn fault(&mut self, actor: ActorId, fault: Fault) -> StepId {
        let is_retried = !matches!(fault, Fault::Expire(_));
        let step = self.push(actor, StepBody::Fault(fault));
        self.attempts[actor] += u32::from(is_retried);
        step
    }

    fn read(&mut self, actor: ActorId, sql: &str, columns: &str, rows: &[&str]) -> StepId {
        let statement = Statement {
            database: DatabaseId::FIRST,
            source: sql.into(),
            parameters: Vec::new(),
            sql: sql.into(),
            role: Role::Data,
            is_implicit: false,
            connection: actor.get().into(),
            transaction: self.transactions[actor],
            has_snapshot: false,
            end: None,
            waits_for: None,
            resumed_after: None,
            is_finished: true,
            columns: columns.split_whitespace().map(str::to_owned).collect(),
            rows: rows.iter().map(|cells| row(cells)).collect(),
            row_count: Some(rows.len() as u64),
            error: None,
            changes: Vec::new(),
        };
        self.push(actor, StepBody::Statement(Box::new(statement)))
    }

    fn statement(&mut self, step: StepId) -> &mut Statement {
        match &mut self.steps[step].body {
            StepBody::Statement(statement) => statement,
            other => panic!("{other:?}"),
        }
    }

    fn write(&mut self, actor: ActorId, sql: &str, change: RowChange) -> StepId {
        let step = self.read(actor, sql, "", &[]);
        self.statement(step).row_count = Some(1);
        self.statement(step).changes.push(change);
        step
    }

    fn fail(&mut self, actor: ActorId, sql: &str, code: &str) -> StepId {
        let step = self.read(actor, sql, "", &[]);
        self.statement(step).error = Some(StepError { code: code.into(), message: "refused".into() });
        self.end(actor, step, TransactionEnd::RolledBack)
    }

    fn commit(&mut self, actor: ActorId) -> StepId {
        let step = self.read(actor, "commit", "", &[]);
        self.statement(step).role = Role::Commit;
        self.statement(step).row_count = None;
        self.end(actor, step, TransactionEnd::Committed)
    }

    fn end(&mut self, actor: ActorId, step: StepId, end: TransactionEnd) -> StepId {
        self.statement(step).end = Some(end);
        self.transactions[actor] = self.transactions[actor] + self.actors.len();
        step
    }

    /// Adds a write and its commit, and returns the write's step index.
    fn save(&mut self, actor: ActorId, sql: &str, change: RowChange) -> StepId {
        self.write(actor, sql, change);
        self.commit(actor) - 1
    }

    fn wait(&mut self, step: StepId, holder: ActorId, until: StepId) {
        self.statement(step).waits_for = Some(vec![holder]);
        self.statement(step).resumed_after = Some(until);
    }

    /// Makes the steps so far the serial run.
    fn end_serial_run(&mut self) {
        self.serial_steps = std::mem::take(&mut self.steps);
    }

    fn evidence(&self) -> Evidence<'_> {
        Evidence {
            actors: &self.actors,
            steps: &self.steps,
            serial_steps: &self.serial_steps,
            ending: &self.ending,
            values: &self.values,
            differences: &self.differences,
            serial_differences: (!self.serial_steps.is_empty() || !self.serial_differences.is_empty())
                .then_some(&self.serial_differences),
            invariants: &[],
            cells: &[],
            conflicts: &[],
            missed: &self.missed,
            meetings: &self.meetings,
            blocker: None,
            is_serial: false,
            has_plain_pause: false,
            output: &[],
            passing_output: &[],
        }
    }

    fn causes(&self) -> Vec<Candidate> {
        super::causes(&self.evidence())
    }
}

/// A lost update of `stock.allocated` as an ORM makes it, among reads and a race on a session's counter.
fn orm_checkout() -> Run {
    let stock = table("stock", &["id", "allocated", "on_hand", "updated_at"]);
    let session = table("session", &["id", "hits", "seen_at"]);
    let select = r#"SELECT "Stock"."id" AS "Stock_id", "Stock"."allocated" AS "Stock_allocated", "Stock"."on_hand" AS
        "Stock_on_hand" FROM "stock" "Stock" WHERE "Stock"."id" = 1 /*file='shop%2Fstock.ts%3A41',route='checkout'*/"#;
    let update = r#"UPDATE "stock" SET "on_hand" = 5, "updated_at" = '2030-01-01 10:00:00', "allocated" = 1 WHERE "id" = 1"#;
    let mut run = Run::of_clients("`allocated` is 1, expected 2");
    let mut reads = Vec::new();
    for actor in [ANN, BOB] {
        for _ in 0..41 {
            run.read(actor, "select id from product", "id", &["1"]);
        }
    }
    for actor in [ANN, BOB] {
        reads.push(run.read(actor, select, "Stock_id Stock_allocated Stock_on_hand", &["1 0 5"]));
        reads.push(run.read(actor, "select * from session where id = 7", "id hits seen_at", &["7 0 t0"]));
    }
    let ann_session =
        run.save(ANN, "update session set hits = 1 where id = 7", change(&session, "7 0 t0", "7 1 t1"));
    let ann = run.save(ANN, update, change(&stock, "1 0 5 t0", "1 1 5 t1"));
    let bob_session =
        run.save(BOB, "update session set hits = 1 where id = 7", change(&session, "7 1 t1", "7 1 t2"));
    let bob = run.save(BOB, update, change(&stock, "1 1 5 t1", "1 1 5 t2"));
    run.respond(ANN, 201);
    run.respond(BOB, 201);
    run.missed = missed([
        (reads[3], ann_session),
        (reads[1], bob_session),
        (reads[0], bob),
        (reads[2], ann),
        (ann, bob),
    ]);
    run.differences = vec![
        difference(&session, &["7 0 t0"], &["7 1 t2"]),
        difference(&stock, &["1 0 5 t0"], &["1 1 5 t2"]),
    ];
    run.serial_differences = vec![
        difference(&session, &["7 0 t0"], &["7 2 t3"]),
        difference(&stock, &["1 0 5 t0"], &["1 2 5 t3"]),
    ];
    run
}
