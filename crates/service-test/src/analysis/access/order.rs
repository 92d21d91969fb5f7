//! Finds the pairs of steps that conflict only because a query can observe their order: by the positions of their rows, by
//! what they drew from a sequence or a clock, or by the numbers of their calls.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::rc::Rc;

use typed_index_collections::TiVec;

use super::conflicts::Pairs;
use super::effects::Event;
use super::filter::{Cell, Filter, Kind};
use super::query::Scan;
use super::run::{Run, Write};
use super::statement::{Access, Part};
use crate::step::ids::{ActorId, ColumnId, StepId, TableId};
use crate::step::{Step, StepBody};

/// The writes of one row, in their order.
type RowHistory<'a> = Vec<&'a Write>;

/// A query or an invariant that may see the order of writes, with a row filter for each table that it scans.
#[derive(Clone, Copy)]
struct Observer<'a> {
    access: &'a Access,
    filters: &'a [Filter],
    /// The actor that sent the statement; none for an invariant.
    actor: Option<ActorId>,
}

/// The groups of steps whose relative order can affect the result of one query.
#[derive(Default)]
struct ObservedOrder {
    /// The INSERT steps, by table, whose order the query can see through the physical order of rows.
    positions: HashMap<TableId, BTreeSet<StepId>>,
    /// The steps, by sequence oid, whose order the query can see through the ids that they generated.
    draws: HashMap<u32, BTreeSet<StepId>>,
    /// The steps whose order the query can see through the timestamps that they wrote.
    times: BTreeSet<StepId>,
    compares_time: bool,
}

struct Finder<'a> {
    run: &'a Run<'a>,
    /// The write history of each row.
    histories: TiVec<TableId, Vec<RowHistory<'a>>>,
    /// Maps a generated id to each (sequence oid, step) that generated it.
    draws: HashMap<u64, Vec<(u32, StepId)>>,
    /// Maps a sequence oid to the steps that may have called `nextval` on it, even if they inserted no row.
    drawers: HashMap<u32, BTreeSet<StepId>>,
    /// The integers that queries returned to each actor.
    returned_integers: HashSet<(ActorId, u64)>,
    /// The actors that have handled an HTTP request.
    clients: HashSet<ActorId>,
    /// Groups of steps in which every two conflict.
    groups: HashSet<BTreeSet<StepId>>,
    /// The `nextval` calls, as (sequence oid, step), whose exact value matters to a reader. Each conflicts
    /// with every other call on its sequence.
    exposed: BTreeSet<(u32, StepId)>,
}

/// Adds the pairs of steps whose order a query can see through row order, generated ids or timestamps.
pub(super) fn find(run: &Run, invariants: &[Rc<Access>], pairs: &mut Pairs) {
    let mut finder = Finder::new(run);
    let bind = |access: &Access, parameters: &[Option<String>]| -> Vec<Filter> {
        access
            .scans
            .iter()
            .map(|scan| scan.condition.bind(&run.schema.tables[scan.table], parameters))
            .collect()
    };
    for access in invariants {
        finder.observe(Observer { access, filters: &bind(access, &[]), actor: None });
    }
    let mut observed = HashSet::new();
    for (step, facts) in run.steps.iter().zip(&run.facts) {
        for part in &facts.parts {
            if part.access.scans.iter().all(|scan| run.writes[scan.table].is_empty()) {
                continue;
            }
            let filters = bind(&part.access, &part.parameters);
            if observed.insert((Rc::as_ptr(&part.access), filters.clone(), step.actor)) {
                finder.observe(Observer { access: &part.access, filters: &filters, actor: Some(step.actor) });
            }
        }
    }
    let is_opaque = invariants.iter().any(|access| access.effects.is_opaque);
    if is_opaque || run.facts.iter().any(|facts| facts.is_opaque) {
        finder.observe_everything();
    }
    for read in run.reads.iter().filter(|read| read.key.is_some()) {
        finder.look_up(read.table, &read.filter, Some(run.steps[read.step].actor));
    }
    finder.add_named_sequences(invariants);
    finder.add_ids_that_leave();
    if is_opaque || invariants.iter().any(|access| tells_order_of_calls(access)) {
        let is_call = |step: StepId| run.steps[step].body.is_outgoing();
        finder.groups.insert(run.steps_where(is_call).into_iter().collect());
    }
    for group in finder.groups {
        let group: Vec<_> = group.into_iter().collect();
        for (index, step) in group.iter().enumerate() {
            pairs.add_each(&[*step], &group[index + 1..]);
        }
    }
    for (sequence, step) in finder.exposed {
        for other in finder.drawers.get(&sequence).into_iter().flatten() {
            pairs.add(step, *other);
        }
    }
}

fn tells_order_of_calls(invariant: &Access) -> bool {
    let may_order = invariant.names.contains("number")
        || invariant.ordering.depends_on_position
        || invariant.ordering.uses_whole_rows;
    (invariant.names.contains("calls") || invariant.names.contains("published")) && may_order
}

impl<'a> Finder<'a> {
    fn new(run: &'a Run<'a>) -> Self {
        let mut finder = Self {
            run,
            histories: run.writes.iter().map(|writes| histories(writes)).collect(),
            draws: HashMap::new(),
            drawers: HashMap::new(),
            returned_integers: HashSet::new(),
            clients: run
                .steps
                .iter()
                .filter(|step| matches!(step.body, StepBody::Request(_) | StepBody::ServiceCall(_)))
                .map(|step| step.actor)
                .collect(),
            groups: HashSet::new(),
            exposed: BTreeSet::new(),
        };
        let sequences = |table: TableId| {
            let columns = run.schema.tables[table].columns.iter_enumerated();
            columns.filter_map(|(index, column)| Some((index, column.sequence?)))
        };
        for write in run.writes.iter().flatten().filter(|write| write.written.old.is_none()) {
            let table = write.written.table;
            let insertions = run.facts[write.step].parts.iter().flat_map(|part| &part.access.insertions);
            let rows: Vec<_> =
                insertions.filter(|own| own.table == table).flat_map(|own| &own.rows).collect();
            for (column, sequence) in sequences(table) {
                finder.drawers.entry(sequence).or_default().insert(write.step);
                let is_given =
                    !rows.is_empty() && rows.iter().all(|row| row.iter().any(|(own, _)| *own == column));
                if let Some(Cell::Known(value)) =
                    write.written.new.as_ref().map(|row| row[column]).filter(|_| !is_given)
                {
                    finder.draws.entry(value).or_default().push((sequence, write.step));
                }
            }
        }
        for (index, step) in run.steps.iter_enumerated() {
            let writes = run.facts[index].parts.iter().flat_map(|part| &part.access.effects.writes);
            for (table, _) in writes.filter(|(_, event)| *event == Event::Insert) {
                for (_, sequence) in sequences(*table) {
                    finder.drawers.entry(sequence).or_default().insert(index);
                }
            }
            let rows =
                step.statement().filter(|_| !finder.draws.is_empty()).into_iter().flat_map(|own| &own.rows);
            for cell in rows.flatten() {
                if let Cell::Known(value) = Cell::new(Kind::Integer, cell.as_deref()) {
                    finder.returned_integers.insert((step.actor, value));
                }
            }
        }
        finder
    }

    fn observe(&mut self, observer: Observer) {
        let mut seen = ObservedOrder::default();
        for (scan, filter) in observer.access.scans.iter().zip(observer.filters) {
            self.look_up(scan.table, filter, observer.actor);
            self.observe_scan(observer, scan, filter, &mut seen);
        }
        let groups = seen.positions.into_values().chain(seen.draws.into_values());
        self.groups.extend(groups.filter(|group| group.len() > 1));
        self.add_clock_readings(&seen.times, observer.actor.filter(|_| seen.compares_time));
    }

    fn observe_scan(&mut self, observer: Observer, scan: &Scan, filter: &Filter, seen: &mut ObservedOrder) {
        let run = self.run;
        let ordering = &observer.access.ordering;
        let is_invariant = observer.actor.is_none();
        // Code that was not parsed may do anything with the rows.
        let is_listed = ordering.depends_on_position
            || ordering.returns_rows && !is_invariant
            || observer.access.effects.reads.contains(&scan.table);
        // A request may have read the clock on arrival. A poll or an invariant reads it after every time that
        // it sees, so its comparisons with the clock reveal nothing about their order.
        let is_client = observer.actor.is_some_and(|actor| self.clients.contains(&actor));
        let mut ranked = Vec::new();
        for (index, column) in run.schema.tables[scan.table].columns.iter_enumerated() {
            let is_compared = ordering.compared.contains(&column.name)
                || is_client && ordering.timed.contains(&column.name)
                || is_invariant && ordering.equated.contains(&column.name);
            let is_ranked = is_compared
                || ordering.sorted.contains(&column.name)
                || is_listed
                    && observer.access.uses(scan, &column.name)
                    && !ordering.timed.contains(&column.name);
            let has_readings =
                || run.writes[scan.table].iter().any(|write| write.written.readings.contains(&index));
            if is_ranked && (matches!(column.kind, Kind::Integer | Kind::Time) || has_readings()) {
                ranked.push((index, column.kind, is_compared));
            }
        }
        if !is_listed && ranked.is_empty() {
            return;
        }
        let is_matched = |history: &&RowHistory| history.iter().any(|write| write.written.may_match(filter));
        let writes: Vec<&Write> =
            self.histories[scan.table].iter().filter(is_matched).flatten().copied().collect();
        if is_listed && !scan.is_in_key_order {
            let inserts = writes.iter().filter(|write| write.written.old.is_none());
            seen.positions.entry(scan.table).or_default().extend(inserts.map(|write| write.step));
        }
        for (column, kind, is_compared) in ranked {
            let sequence = self.sequence_of(scan.table, column);
            let mut copies: HashMap<u32, BTreeSet<StepId>> = HashMap::new();
            for write in writes.iter().filter(|write| write.written.changed.contains(&column)) {
                let cell = write.written.new.as_ref().map(|row| row[column]);
                let is_set = write.written.is_unknown() || cell.is_some_and(|cell| cell != Cell::Null);
                if kind == Kind::Time && is_set || write.written.readings.contains(&column) {
                    seen.times.insert(write.step);
                    seen.compares_time |= is_compared;
                }
                if let Some(sequence) = sequence.filter(|_| write.written.is_unknown()) {
                    self.exposed.insert((sequence, write.step));
                }
                let Some(Cell::Known(value)) = cell else { continue };
                for (drawn_from, step) in self.draws.get(&value).into_iter().flatten().copied() {
                    if sequence == Some(drawn_from) && is_compared {
                        self.exposed.insert((drawn_from, step));
                    } else if sequence == Some(drawn_from) {
                        seen.draws.entry(drawn_from).or_default().insert(step);
                    } else if sequence.is_none() && self.may_copy(write.step, step, value) {
                        // The column may hold a copy of an id, without a foreign key that says so.
                        copies.entry(drawn_from).or_default().insert(step);
                    }
                }
            }
            self.groups.extend(copies.into_values().filter(|group| group.len() > 1));
        }
    }

    /// Whether the `value` that step `writer` wrote may be a copy of the id that step `drawer` generated.
    fn may_copy(&self, writer: StepId, drawer: StepId, value: u64) -> bool {
        let passes_it_on = |part: &Part| {
            let access = &part.access;
            let is_value =
                |text: &Option<String>| Cell::new(Kind::Integer, text.as_deref()) == Cell::Known(value);
            part.parameters.iter().any(is_value)
                || access.integers.contains(&value)
                || !access.effects.calls.is_empty()
                || ["select", "from", "currval", "lastval"].iter().any(|word| access.names.contains(*word))
        };
        let is_own = self.run.steps[drawer].actor == self.run.steps[writer].actor;
        drawer == writer || drawer < writer && is_own && self.run.facts[writer].parts.iter().any(passes_it_on)
    }

    /// The oid of the sequence that fills the column, or the column that its foreign key references.
    fn sequence_of(&self, table: TableId, column: ColumnId) -> Option<u32> {
        let schema = self.run.schema;
        schema.tables[table].columns[column].sequence.or_else(|| {
            schema.foreign_keys.iter().filter(|key| key.child == table).find_map(|key| {
                let position = key.child_columns.iter().position(|own| *own == column)?;
                schema.tables[key.parent].columns[key.parent_columns[position]].sequence
            })
        })
    }

    /// Marks generated ids that an actor looks up without having received them from the database. In another
    /// interleaving, such an id may belong to a different row.
    fn look_up(&mut self, table: TableId, filter: &Filter, actor: Option<ActorId>) {
        filter.each_value(&mut |column, value| {
            let Some(draws) = self.draws.get(&value) else { return };
            let sequence = self.sequence_of(table, column);
            for (drawn_from, step) in draws.iter().filter(|(drawn_from, _)| Some(*drawn_from) == sequence) {
                let drawer = self.run.steps[*step].actor;
                let is_cut = self.run.steps[*step].statement().is_some_and(|statement| {
                    !statement.rows.is_empty() && statement.row_count > Some(statement.rows.len() as u64)
                });
                if actor != Some(drawer) || !(is_cut || self.returned_integers.contains(&(drawer, value))) {
                    self.exposed.insert((*drawn_from, *step));
                }
            }
        });
    }

    /// Makes inserts conflict if their ids may be sent in a message or call, where they may be compared.
    fn add_ids_that_leave(&mut self) {
        let steps = &self.run.steps;
        let leaves = |step: &Step| {
            matches!(step.body, StepBody::ServiceCall(_))
                || step.broker().is_some() && step.body.is_outgoing()
        };
        let mut by_sequence: HashMap<u32, BTreeSet<StepId>> = HashMap::new();
        for (value, draws) in &self.draws {
            for (sequence, step) in draws {
                let actor = steps[*step].actor;
                let is_sent = steps[*step..].iter().any(|later| later.actor == actor && leaves(later));
                if is_sent && self.returned_integers.contains(&(actor, *value)) {
                    by_sequence.entry(*sequence).or_default().insert(*step);
                }
            }
        }
        self.groups.extend(by_sequence.into_values().filter(|group| group.len() > 1));
    }

    fn observe_everything(&mut self) {
        let run = self.run;
        self.groups.extend(self.drawers.values().cloned());
        let mut times = BTreeSet::new();
        for (table, writes) in run.schema.tables.iter().zip(&run.writes) {
            self.groups.insert(
                writes.iter().filter(|write| write.written.old.is_none()).map(|write| write.step).collect(),
            );
            let writes_time = |write: &&Write| {
                let is_time = |column: &ColumnId| {
                    table.columns[*column].kind == Kind::Time || write.written.readings.contains(column)
                };
                write.written.changed.iter().any(is_time)
            };
            times.extend(writes.iter().filter(writes_time).map(|write| write.step));
        }
        self.add_clock_readings(&times, None);
    }

    /// Marks as conflicting the steps at which the timestamps in `writes` may have been taken: each write,
    /// its transaction's start, the step before either, and the request. `reader` is an actor that compares
    /// those timestamps with its own clock.
    fn add_clock_readings(&mut self, writes: &BTreeSet<StepId>, reader: Option<ActorId>) {
        let run = self.run;
        let writers: BTreeSet<ActorId> = writes.iter().map(|step| run.steps[*step].actor).collect();
        let actors: BTreeSet<ActorId> = writers.iter().copied().chain(reader).collect();
        if actors.len() < 2 {
            return;
        }
        let is_request =
            |step: StepId| matches!(run.steps[step].body, StepBody::Request(_) | StepBody::ServiceCall(_));
        let requests = run.steps_where(|step| is_request(step) && actors.contains(&run.steps[step].actor));
        self.groups.insert(requests.into_iter().collect());
        let starts =
            writes.iter().filter_map(|step| run.transaction(*step)).map(|transaction| transaction.steps[0]);
        let mut readings: BTreeSet<StepId> = writes.iter().copied().chain(starts).collect();
        let previous = |step: &StepId| {
            step.earlier().rfind(|earlier| run.steps[*earlier].actor == run.steps[*step].actor)
        };
        let before: Vec<StepId> = readings.iter().filter_map(previous).collect();
        readings.extend(before.into_iter().filter(|step| {
            matches!(
                run.steps[*step].body,
                StepBody::Statement(_)
                    | StepBody::Command(_)
                    | StepBody::Broker(_)
                    | StepBody::Call(_)
                    | StepBody::ServiceCall(_)
                    | StepBody::ServiceAnswer(..)
                    | StepBody::Notification { .. }
            )
        }));
        self.groups.insert(readings);
    }

    /// Makes `nextval`, `setval` and reads of a sequence conflict with every other use of that sequence.
    fn add_named_sequences(&mut self, invariants: &[Rc<Access>]) {
        /// A fake oid under which the uses of an unknown sequence are recorded.
        const ANY: u32 = 0;
        let mut uses = Vec::new();
        for (step, facts) in self.run.facts.iter_enumerated() {
            for sequence in facts.parts.iter().flat_map(|part| &part.access.effects.sequences) {
                self.drawers.entry(sequence.unwrap_or(ANY)).or_default().insert(step);
                uses.push((*sequence, step));
            }
        }
        for (sequence, step) in uses {
            match sequence {
                Some(sequence) => self.exposed.extend([(sequence, step)]),
                None => self.exposed.extend(self.drawers.keys().map(|sequence| (*sequence, step))),
            }
        }
        if invariants.iter().any(|access| !access.effects.sequences.is_empty()) {
            self.groups.extend(self.drawers.values().cloned());
        }
    }
}

/// Groups a table's writes by row: an update continues the write whose new row is its old one.
fn histories<'a>(writes: &'a [Write]) -> Vec<RowHistory<'a>> {
    let mut histories: Vec<RowHistory> = Vec::new();
    let mut by_row: HashMap<Vec<Cell>, Vec<usize>> = HashMap::new();
    for write in writes {
        let identity = |row: &Rc<TiVec<ColumnId, Cell>>| {
            write.written.identity.iter().map(|column| row[*column]).collect::<Vec<_>>()
        };
        let earlier = write.written.old.as_ref().and_then(|old| by_row.get(&identity(old)));
        let mut continued = earlier.cloned().unwrap_or_default();
        if continued.is_empty() {
            continued.push(histories.len());
            histories.push(Vec::new());
        }
        for index in continued.iter() {
            histories[*index].push(write);
        }
        if let Some(new) = &write.written.new {
            let known = by_row.entry(identity(new)).or_default();
            continued.retain(|index| !known.contains(index));
            known.extend(continued);
        }
    }
    histories
}
