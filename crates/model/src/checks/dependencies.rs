//! Builds the dependency graph of transactions from the stamps and versions that the database returned.
//!
//! These are Adya's dependencies (Weak Consistency, 1999), which define the anomalies. An edge says which
//! transaction must come first in any serial order, and a cycle shows that no such order exists. Only
//! committed transactions have edges.

mod commits;

use std::collections::{BTreeMap, VecDeque};

use hashbrown::{HashMap, HashSet};

use super::Finding;
use super::history::History;
use crate::journal::event::{CounterRow, Entry, Event, RowRef, Text};
use crate::journal::verdict::Evidence;
use crate::spec::names::TEST;

/// The transactions on the anomaly table, in the order of their first statements.
#[derive(Debug, Default)]
pub struct Dependencies {
    transactions: Vec<Transaction>,
    places: HashMap<Text, usize>,
}

#[derive(Debug, Default)]
struct Transaction {
    name: Text,
    accesses: Vec<Access>,
    /// The entry that ended it, and whether that was a commit.
    end: Option<(u64, bool)>,
}

#[derive(Debug)]
struct Access {
    seq: u64,
    kind: AccessKind,
}

#[derive(Debug)]
enum AccessKind {
    Read(RowVersion),
    /// A predicate read: its filter (amounts that are a multiple of this, or all rows), and the rows that it returned.
    Found(Option<i64>, Vec<RowVersion>),
    Wrote(RowVersion),
}

/// One version of a row.
#[derive(Debug, Clone)]
struct RowVersion {
    row: RowRef,
    version: i64,
    amount: i64,
    /// The transaction that wrote it.
    by: Text,
}

/// The reason why one transaction must come before another.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum EdgeKind {
    /// Write-write: the second replaced what the first wrote.
    Replaced,
    /// Write-read: the second read what the first wrote.
    Read,
    /// Read-write: the first read a row before the second wrote it.
    ReadBefore,
    /// Predicate read-write: the first queried before the second wrote a row that changes the result.
    LookedBefore,
}

impl EdgeKind {
    /// Whether it is an anti-dependency: the first did not see what the second did.
    pub(super) fn is_anti(self) -> bool {
        matches!(self, Self::ReadBefore | Self::LookedBefore)
    }
}

/// One dependency, with the two entries that prove it.
#[derive(Debug, Clone)]
pub(super) struct Edge {
    from: usize,
    to: usize,
    pub kind: EdgeKind,
    pub row: RowRef,
    proof: [Evidence; 2],
}

impl Dependencies {
    /// Observes the next entry.
    pub fn see(&mut self, entry: &Entry) {
        let kind = match &entry.event {
            Event::Read { row, found: Some(counter), .. } if row.table == TEST => {
                AccessKind::Read(row_version(row, counter))
            }
            Event::Wrote { row, now, .. } if row.table == TEST => AccessKind::Wrote(row_version(row, now)),
            Event::Found { rows, multiple_of } => {
                let of = |row: &CounterRow| row_version(&row.row, &row.counter);
                AccessKind::Found(*multiple_of, rows.iter().map(of).collect())
            }
            Event::Committed => return self.end(entry, true),
            Event::RolledBack | Event::EngineRefused { .. } | Event::Crashed | Event::CutOff(_) => {
                return self.end(entry, false);
            }
            _ => return,
        };
        let name = entry.operation.clone().unwrap_or_default();
        let place = *self.places.entry(name.clone()).or_insert(self.transactions.len());
        if place == self.transactions.len() {
            self.transactions.push(Transaction { name, ..Transaction::default() });
        }
        self.transactions[place].accesses.push(Access { seq: entry.seq, kind });
    }

    fn end(&mut self, entry: &Entry, committed: bool) {
        let place = entry.operation.as_ref().and_then(|operation| self.places.get(operation));
        if let Some(transaction) = place.and_then(|&place| self.transactions.get_mut(place)) {
            transaction.end.get_or_insert((entry.seq, committed));
        }
    }

    /// Finds a cycle with one edge that matches `first`, and otherwise only edges that match `others`.
    pub(super) fn cycle(
        &self,
        first: impl Fn(&Edge) -> bool,
        others: impl Fn(&Edge) -> bool,
    ) -> Option<Vec<Edge>> {
        let edges = self.edges();
        edges.iter().filter(|edge| first(edge)).find_map(|edge| {
            let mut route = path(&edges, edge.to, edge.from, &others)?;
            route.insert(0, edge.clone());
            Some(route)
        })
    }

    /// Finds a cycle with two edges that match `such`, from different transactions and on different rows, and otherwise
    /// only edges that match `others`. It visits no transaction twice.
    pub(super) fn cycle_of_two(
        &self,
        such: impl Fn(&Edge) -> bool,
        others: impl Fn(&Edge) -> bool,
    ) -> Option<Vec<Edge>> {
        let edges = self.edges();
        let such: Vec<&Edge> = edges.iter().filter(|edge| such(edge)).collect();
        such.iter().find_map(|first| {
            let differs = |second: &&&Edge| second.from != first.from && second.row != first.row;
            such.iter().filter(differs).find_map(|second| {
                let there = path(&edges, first.to, second.from, &others)?;
                let back = path(&edges, second.to, first.from, &others)?;
                let route = [vec![(*first).clone()], there, vec![(*second).clone()], back].concat();
                let mut met = HashSet::new();
                route.iter().all(|edge| met.insert(edge.from)).then_some(route)
            })
        })
    }

    /// Finds a committed transaction's read of a write that was rolled back.
    pub(super) fn aborted_read(&self) -> Option<Vec<Evidence>> {
        self.reads().find_map(|(reader, seq, seen)| {
            let writer = self.transactions.iter().find(|other| other.name == seen.by)?;
            let (end, _) = writer.end.filter(|(_, committed)| !committed)?;
            let wrote = writer.wrote(&seen.row, seen.version)?;
            Some(vec![
                piece(wrote, format!("{} writes {}.", writer.name, describe(seen))),
                piece(seq, format!("{} reads {}.", reader.name, describe(seen))),
                piece(end, format!("{} rolls back.", writer.name)),
            ])
        })
    }

    /// Finds a committed transaction's read of a version that its writer later replaced.
    pub(super) fn intermediate_read(&self) -> Option<Vec<Evidence>> {
        self.reads().find_map(|(reader, seq, seen)| {
            let writer =
                self.transactions.iter().find(|other| other.name == seen.by && other.name != reader.name)?;
            let (last_seq, last) = writer
                .writes()
                .filter(|(_, other)| other.row == seen.row)
                .last()
                .filter(|_| writer.is_committed())?;
            (last.version > seen.version).then(|| {
                vec![
                    piece(
                        writer.wrote(&seen.row, seen.version).unwrap_or(last_seq),
                        format!("{} writes {}.", writer.name, describe(seen)),
                    ),
                    piece(seq, format!("{} reads {}.", reader.name, describe(seen))),
                    piece(last_seq, format!("{} later writes {}.", writer.name, describe(last))),
                ]
            })
        })
    }

    /// Finds a committed transaction that saw one write of another, and then missed another write of it.
    pub(super) fn vanished(&self) -> Option<Vec<Evidence>> {
        for reader in self.committed() {
            let reads: Vec<(u64, &RowVersion)> = reader.reads().collect();
            for (place, (first_seq, first)) in reads.iter().enumerate() {
                let Some(writer) = self.committed().find(|other| other.name == first.by) else { continue };
                // A version that the same writer later replaces is an intermediate read, not a vanished transaction.
                for (later_seq, later) in
                    reads[place + 1..].iter().filter(|(_, later)| later.by != writer.name)
                {
                    let missed = writer
                        .writes()
                        .find(|(_, wrote)| wrote.row == later.row && wrote.version > later.version);
                    if let Some((seq, wrote)) = missed.filter(|_| later_seq > first_seq) {
                        return Some(vec![
                            piece(seq, format!("{} writes {}.", writer.name, describe(wrote))),
                            piece(
                                *first_seq,
                                format!("{} sees that write: {}.", reader.name, describe(first)),
                            ),
                            piece(*later_seq, format!("{} then sees {}.", reader.name, describe(later))),
                        ]);
                    }
                }
            }
        }
        None
    }

    fn committed(&self) -> impl Iterator<Item = &Transaction> {
        self.transactions.iter().filter(|transaction| transaction.is_committed())
    }

    fn reads(&self) -> impl Iterator<Item = (&Transaction, u64, &RowVersion)> {
        self.committed().flat_map(|reader| reader.reads().map(move |(seq, seen)| (reader, seq, seen)))
    }

    fn edges(&self) -> Vec<Edge> {
        let mut edges = Vec::new();
        for (from, first) in self.transactions.iter().enumerate() {
            for (to, second) in self.transactions.iter().enumerate() {
                if from != to && first.is_committed() && second.is_committed() {
                    between(first, second, |kind, row, proof| {
                        edges.push(Edge { from, to, kind, row: row.clone(), proof });
                    });
                }
            }
        }
        edges
    }
}

impl Transaction {
    fn is_committed(&self) -> bool {
        self.end.is_some_and(|(_, committed)| committed)
    }

    fn writes(&self) -> impl Iterator<Item = (u64, &RowVersion)> {
        self.accesses.iter().filter_map(|access| match &access.kind {
            AccessKind::Wrote(seen) => Some((access.seq, seen)),
            _ => None,
        })
    }

    /// Returns every row version that the transaction read, with the entry of the read.
    fn reads(&self) -> impl Iterator<Item = (u64, &RowVersion)> {
        self.accesses.iter().flat_map(|access| {
            let rows = match &access.kind {
                AccessKind::Read(seen) => std::slice::from_ref(seen),
                AccessKind::Found(_, rows) => rows.as_slice(),
                AccessKind::Wrote(_) => &[],
            };
            rows.iter().map(|seen| (access.seq, seen))
        })
    }

    fn wrote(&self, row: &RowRef, version: i64) -> Option<u64> {
        self.writes().find(|(_, seen)| seen.row == *row && seen.version == version).map(|(seq, _)| seq)
    }
}

/// Calls `add` for every dependency that orders `first` before `second`.
fn between(first: &Transaction, second: &Transaction, mut add: impl FnMut(EdgeKind, &RowRef, [Evidence; 2])) {
    for (wrote_seq, wrote) in first.writes() {
        let say = |seq: u64, verb: &str, seen: &RowVersion| {
            [
                piece(wrote_seq, format!("{} writes {}.", first.name, describe(wrote))),
                piece(seq, format!("{} {verb} {}.", second.name, describe(seen))),
            ]
        };
        let replaced =
            second.writes().find(|(_, other)| other.row == wrote.row && other.version > wrote.version);
        if let Some((seq, other)) = replaced {
            add(EdgeKind::Replaced, &wrote.row, say(seq, "overwrites it, writing", other));
        }
        let read = second.reads().find(|(_, seen)| {
            seen.row == wrote.row && seen.by == first.name && seen.version == wrote.version
        });
        if let Some((seq, seen)) = read {
            add(EdgeKind::Read, &wrote.row, say(seq, "reads", seen));
        }
    }
    for access in &first.accesses {
        for (seq, wrote) in second.writes() {
            let kind = match &access.kind {
                AccessKind::Read(seen) if seen.row == wrote.row && seen.version < wrote.version => {
                    EdgeKind::ReadBefore
                }
                AccessKind::Found(multiple_of, rows) => match missed(*multiple_of, rows, wrote) {
                    Some(kind) => kind,
                    None => continue,
                },
                _ => continue,
            };
            let saw = match (&access.kind, kind) {
                (AccessKind::Read(seen), _) => format!("{} reads {}.", first.name, describe(seen)),
                (_, EdgeKind::ReadBefore) => {
                    format!("{} queries and sees the old value of {}.", first.name, wrote.row)
                }
                _ => format!("{} queries and does not see {}.", first.name, describe(wrote)),
            };
            let wrote_it = format!("{} writes {}.", second.name, describe(wrote));
            add(kind, &wrote.row, [piece(access.seq, saw), piece(seq, wrote_it)]);
        }
    }
}

/// Classifies a later write that a predicate read missed: the row entered or left the result, or only its value
/// changed.
fn missed(multiple_of: Option<i64>, rows: &[RowVersion], wrote: &RowVersion) -> Option<EdgeKind> {
    let is_found = multiple_of.is_none_or(|number| wrote.amount % number == 0);
    match rows.iter().find(|seen| seen.row == wrote.row) {
        Some(seen) if seen.version >= wrote.version => None,
        Some(_) if is_found => Some(EdgeKind::ReadBefore),
        Some(_) => Some(EdgeKind::LookedBefore),
        None => is_found.then_some(EdgeKind::LookedBefore),
    }
}

/// Finds the shortest path between two transactions over the allowed edges.
fn path(edges: &[Edge], from: usize, to: usize, allowed: &impl Fn(&Edge) -> bool) -> Option<Vec<Edge>> {
    let mut routes: BTreeMap<usize, Vec<Edge>> = BTreeMap::from([(from, Vec::new())]);
    let mut next = VecDeque::from([from]);
    while let Some(place) = next.pop_front() {
        if place == to {
            return routes.remove(&to);
        }
        for edge in edges.iter().filter(|edge| edge.from == place && allowed(edge)) {
            if !routes.contains_key(&edge.to) {
                let route = routes[&place].iter().chain([edge]).cloned().collect();
                routes.insert(edge.to, route);
                next.push_back(edge.to);
            }
        }
    }
    None
}

/// Builds the finding on an anomaly; `meaning` describes it if it occurred.
pub(super) fn finding(
    history: &History,
    anomaly: &str,
    meaning: &str,
    shown: Option<Vec<Evidence>>,
) -> Finding {
    Finding {
        expected: format!("no {anomaly}"),
        found: if shown.is_some() { meaning.to_owned() } else { format!("no {anomaly}") },
        count: u64::from(shown.is_some()),
        evidence: shown.map(|pieces| with_commits_and_final_rows(history, pieces)).unwrap_or_default(),
    }
}

/// Returns the evidence of a cycle's edges.
pub(super) fn cycle_evidence(cycle: Vec<Edge>) -> Vec<Evidence> {
    cycle.into_iter().flat_map(|edge| edge.proof).collect()
}

fn with_commits_and_final_rows(history: &History, mut pieces: Vec<Evidence>) -> Vec<Evidence> {
    pieces.extend(history.dependencies.commits_among(&pieces));
    let mut rows: Vec<_> = history.final_rows.iter().collect();
    rows.sort_by_key(|(row, _)| *row);
    let held: Vec<String> =
        rows.iter().map(|(row, (_, counter))| format!("{row} holds {}", counter.amount)).collect();
    if history.final_seq.is_some() {
        pieces.push(piece(history.final_seq(), format!("At the end {}.", held.join(", "))));
    }
    pieces
}

fn row_version(row: &RowRef, counter: &crate::journal::event::Counter) -> RowVersion {
    let (version, amount, by) = (counter.version, counter.amount, counter.last_op.clone());
    RowVersion { row: row.clone(), version, amount, by }
}

fn describe(seen: &RowVersion) -> String {
    format!("{} as {}", seen.row, seen.amount)
}

fn piece(seq: u64, sentence: String) -> Evidence {
    Evidence { seq, sentence }
}
