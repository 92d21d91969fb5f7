//! Notices two statements that each take several locks, in different orders.
//!
//! A statement is one step, so the search never stops it between two of its locks, and cannot find that deadlock. But it
//! sees one of the statements wait for the other, which shows that they want the same locks and that nothing else keeps
//! them apart.

use std::collections::BTreeSet;

use super::observed::{Finished, statement_of};
use crate::failure::Place;
use crate::harness::Harness;
use crate::search::point::equality;
use crate::syntax::statement::Kind;
use crate::syntax::tokens::{Token, tokenize};
use crate::syntax::volatility::is_call;
use crate::{Database, ScriptError, Step};

const ADVISORY_LOCKS: [&str; 3] = ["pg_advisory_lock", "pg_advisory_xact_lock", "get_lock"];

pub(super) fn doubt(harness: &Harness<'_>, run: &Finished) -> Option<ScriptError> {
    // SQLite has one lock.
    if harness.script.database == Database::Sqlite {
        return None;
    }
    run.steps.iter().enumerate().find_map(|(index, waiter)| {
        let blockers = waiter.waits_for.as_ref()?;
        let wanted = Locks::of(harness, waiter)?;
        // MariaDB does not always say who blocks.
        let is_blocker = |name: &&String| blockers.contains(name) || blockers.is_empty() && **name != waiter.session;
        harness.script.sessions.iter().map(|session| &session.name).filter(is_blocker).find_map(|blocker| {
            // The blocker's later statements find the rows locked already.
            let mut held = open_transaction(harness, &run.steps[..index], blocker)
                .into_iter()
                .filter_map(|step| Some((step.line, Locks::of(harness, step)?)));
            let (line, held) = held.find(|(_, held)| held.overlaps(&wanted))?;
            let other = if line == waiter.line { "its copy".to_owned() } else { format!("the one of {blocker}") };
            held.may_cross(&wanted).then(|| {
                Place { line: waiter.line, column: 1 }.error(format!(
                    "this statement and {other} take several locks each, perhaps in different orders, so they can \
                     deadlock; lock in one order, such as ORDER BY id, or take each lock in a statement of its own"
                ))
            })
        })
    })
}

/// The steps of a session since its last transaction ended.
fn open_transaction<'a>(harness: &Harness<'_>, steps: &'a [Step], session: &str) -> Vec<&'a Step> {
    let is_open = |step: &&Step| {
        statement_of(harness.script, step)
            .is_some_and(|one| !matches!(one.kind, Kind::Commit | Kind::Rollback))
    };
    let mut open: Vec<&Step> =
        steps.iter().rev().filter(|step| step.session == session).take_while(is_open).collect();
    open.reverse();
    open
}

#[derive(PartialEq)]
enum Scan {
    /// Its ORDER BY clauses.
    Ordered(Vec<String>),
    /// The columns in its conditions, by which the planner chooses an index and with it the order.
    Planned(BTreeSet<String>),
    /// All of its tokens, because any of its values may decide the order.
    Verbatim(Vec<String>),
    /// It is ordered by a column that the sessions change, so even its copy may take another order.
    Changing,
}

impl Scan {
    fn of(harness: &Harness<'_>, tokens: &[Token], order: Vec<String>, is_self_join: bool) -> Self {
        let has = |word: &str| tokens.iter().any(|token| token.is(word));
        let sorted_by: Vec<&str> = order.iter().flat_map(|clause| clause.split(' ')).collect();
        let is_alias = |name: &&str| tokens.windows(2).any(|pair| pair[0].is("as") && pair[1].text == *name);
        let is_computed = if order.is_empty() {
            is_self_join || has("union") || has("insert") && has("select")
        } else {
            sorted_by.iter().any(|name| is_alias(name) || name.parse::<u8>().is_ok())
        };
        if sorted_by.iter().any(|name| is_updated(harness, name)) {
            Self::Changing
        } else if is_computed {
            Self::Verbatim(tokens.iter().map(|token| token.text.clone()).collect())
        } else if order.is_empty() {
            Self::Planned(condition_names(tokens))
        } else {
            Self::Ordered(order)
        }
    }
}

/// Whether a session assigns to a column of this name.
fn is_updated(harness: &Harness<'_>, column: &str) -> bool {
    let script = harness.script;
    let statements = (0..script.sessions.len()).flat_map(|session| script.program(session).statements());
    let assigns =
        |three: &[Token]| three[0].is_any(&["set", ","]) && three[1].text == column && three[2].is("=");
    statements.filter(|one| one.kind == Kind::Write).any(|one| one.tokens.windows(3).any(assigns))
}

/// What the text of a statement with several locks says about their order.
struct Locks {
    /// The tables that it names.
    tables: Vec<String>,
    /// What decides the order, if it locks several rows of a scan.
    scan: Option<Scan>,
    /// The arguments of its calls that take a named lock.
    keys: Vec<String>,
    /// If it has several parts that lock: the table of each, and the same with its condition.
    parts: [Vec<String>; 2],
    /// The columns of the rows that it lists.
    columns: Vec<Vec<String>>,
}

impl Locks {
    /// None if the step takes one lock at most, or never waits.
    fn of(harness: &Harness<'_>, step: &Step) -> Option<Self> {
        let statement = statement_of(harness.script, step)?;
        if statement.has("nowait") || statement.has_pair("skip", "locked") {
            return None;
        }
        let tokens = tokenize(&step.sql, Place::START, harness.script.database).ok()?;
        let is_table = |token: &Token| {
            token.is_name() && harness.catalog.relations.iter().any(|relation| relation.word == token.text)
        };
        let locks_rows = statement.kind == Kind::Write || statement.has("for") || statement.has("lock");
        let is_lock_call = |index: usize| is_call(&tokens, index) && tokens[index].is_any(&ADVISORY_LOCKS);
        let calls = (0..tokens.len()).filter(|index| is_lock_call(*index));
        let keys: Vec<String> = calls.map(|index| text(group(&tokens[index + 2..]))).collect();
        if !locks_rows && keys.is_empty() {
            return None;
        }
        let order = order_clauses(&tokens);
        let has_several_rows =
            step.row_count > Some(1) || !order.is_empty() && !statement.has_pair("limit", "1");
        let columns = if order.is_empty() { listed_columns(&tokens) } else { Vec::new() };
        let parts = parts(&tokens, is_table);
        let is_self_join = statement.kind != Kind::Write
            && tokens.iter().filter(|token| token.is("select")).count() == 1
            && BTreeSet::from_iter(&parts[0]).len() < parts[0].len();
        let is_scan = (has_several_rows || is_self_join) && columns.is_empty();
        let locks = Self {
            tables: tokens.iter().filter(|token| is_table(token)).map(|token| token.text.clone()).collect(),
            scan: is_scan.then(|| Scan::of(harness, &tokens, order, is_self_join)),
            keys,
            parts,
            columns,
        };
        let has_several = locks.scan.is_some()
            || locks.keys.len() > 1
            || locks.parts[0].len() > 1
            || !locks.columns.is_empty();
        has_several.then_some(locks)
    }

    fn overlaps(&self, other: &Self) -> bool {
        self.tables.iter().any(|table| other.tables.contains(table))
            || !self.keys.is_empty() && !other.keys.is_empty()
    }

    /// Two scans without ORDER BY are taken to follow the same plan if their conditions name the same columns.
    fn may_cross(&self, other: &Self) -> bool {
        let have_other_orders = self
            .scan
            .as_ref()
            .zip(other.scan.as_ref())
            .is_some_and(|(own, its)| own != its || *own == Scan::Changing);
        let lists_differ = match (self.columns.is_empty(), other.columns.is_empty()) {
            // The first column with common values is taken for the key.
            (false, false) => {
                self.columns.iter().zip(&other.columns).find_map(|(own, its)| crosses(own, its))
            }
            (false, true) => other.scan.as_ref().map(|_| !self.lists_in_order()),
            (true, false) => self.scan.as_ref().map(|_| !other.lists_in_order()),
            (true, true) => None,
        };
        let lists =
            [(&self.keys, &other.keys), (&self.parts[0], &other.parts[0]), (&self.parts[1], &other.parts[1])];
        have_other_orders
            || lists_differ == Some(true)
            || lists.into_iter().any(|(own, its)| crosses(own, its) == Some(true))
    }

    /// By length first, so that whole numbers are in order.
    fn lists_in_order(&self) -> bool {
        self.columns.first().is_none_or(|keys| keys.is_sorted_by_key(|key| (key.len(), key)))
    }
}

/// Whether two lists have their common items in different orders; none if they have fewer than two in common.
fn crosses(one: &[String], other: &[String]) -> Option<bool> {
    let firsts = one.iter().enumerate().filter(|(index, item)| !one[..*index].contains(item));
    let places: Vec<usize> =
        firsts.filter_map(|(_, item)| other.iter().position(|its| its == item)).collect();
    (places.len() > 1).then(|| !places.is_sorted())
}

/// The tokens up to the bracket that closes the group in which they start.
fn group(tokens: &[Token]) -> &[Token] {
    let mut depth = 0_i32;
    let is_inside = |token: &&Token| {
        depth += i32::from(token.is_any(&["(", "["])) - i32::from(token.is_any(&[")", "]"]));
        depth >= 0
    };
    &tokens[..tokens.iter().take_while(is_inside).count()]
}

/// What commas separate outside brackets.
fn items(tokens: &[Token]) -> impl Iterator<Item = &[Token]> {
    let mut depth = 0_i32;
    tokens.split(move |token| {
        depth += i32::from(token.is_any(&["(", "["])) - i32::from(token.is_any(&[")", "]"]));
        depth == 0 && token.is(",")
    })
}

/// Tokens as a text, without what does not change an order: ASC, and the table before a column.
fn text(tokens: &[Token]) -> String {
    let is_qualifier = |index: usize| tokens[index..].iter().take(2).any(|token| token.is("."));
    let kept = (0..tokens.len()).filter(|index| !is_qualifier(*index) && !tokens[*index].is("asc"));
    kept.map(|index| tokens[index].text.as_str()).collect::<Vec<_>>().join(" ")
}

/// The clause that starts here, up to one of these words or the end of its group.
fn clause<'a>(tokens: &'a [Token], ends: &[&str]) -> &'a [Token] {
    group(tokens).split(|token| token.is_any(ends)).next().unwrap_or_default()
}

fn order_clauses(tokens: &[Token]) -> Vec<String> {
    const ENDS: [&str; 7] = ["for", "limit", "offset", "fetch", "on", "returning", "lock"];
    let starts =
        (2..tokens.len()).filter(|index| tokens[index - 2].is("order") && tokens[index - 1].is("by"));
    starts.map(|start| text(clause(&tokens[start..], &ENDS))).collect()
}

/// The names that follow a statement's first WHERE, without the words that only join or compare them.
fn condition_names(tokens: &[Token]) -> BTreeSet<String> {
    const OPERATORS: [&str; 9] = ["and", "or", "not", "in", "between", "is", "null", "any", "array"];
    let start = tokens.iter().position(|token| token.is("where")).map_or(tokens.len(), |index| index + 1);
    let condition = clause(&tokens[start..], &["for", "limit", "returning", "lock"]);
    let is_qualifier = |index: usize| condition.get(index + 1).is_some_and(|next| next.is("."));
    let is_kept = |(index, token): &(usize, &Token)| {
        token.is_name() && !token.is_any(&OPERATORS) && !is_qualifier(*index)
    };
    condition.iter().enumerate().filter(is_kept).map(|(_, token)| token.text.clone()).collect()
}

/// The columns of a VALUES with several rows, or the items of an array that is unnested.
fn listed_columns(tokens: &[Token]) -> Vec<Vec<String>> {
    if let Some(start) = tokens.windows(4).position(|four| four[0].is("unnest") && four[2].is("array")) {
        return vec![items(group(&tokens[start + 4..])).map(text).collect()];
    }
    let Some(start) = tokens.iter().position(|token| token.is("values")) else { return Vec::new() };
    let rows = items(group(&tokens[start + 1..]))
        .map_while(|row| row.split_first().filter(|(open, _)| open.is("(")));
    let rows: Vec<Vec<String>> = rows.map(|(_, row)| items(group(row)).map(text).collect()).collect();
    let width = if rows.len() > 1 { rows[0].len() } else { 0 };
    (0..width).map(|column| rows.iter().filter_map(|row| row.get(column).cloned()).collect()).collect()
}

/// The tables that a statement locks, in its order; and the same, each with the condition that picks its rows.
fn parts(tokens: &[Token], is_table: impl Fn(&Token) -> bool) -> [Vec<String>; 2] {
    let (mut tables, mut rows) = (Vec::new(), Vec::new());
    for (index, token) in tokens.iter().enumerate() {
        let part = group(&tokens[index..]);
        let starts_part = index == 0 || tokens[index - 1].is_any(&["(", ")"]);
        let is_write = token.is_any(&["update", "delete", "insert"]);
        let is_lock = token.is("lock") || token.is("select") && part.iter().any(|token| token.is("for"));
        if !starts_part || !(is_write || is_lock) {
            continue;
        }
        let condition =
            part.iter().position(|token| token.is_any(&["where", "values"])).unwrap_or(part.len());
        let named = part[..condition].iter().filter(|token| is_table(token));
        let picked = clause(part.get(condition + 1..).unwrap_or_default(), &["returning", "for"]);
        // A key says which row it is, whatever the other conditions are.
        let keys = BTreeSet::from_iter(picked.split(|token| token.is("and")).filter_map(equality));
        let picked = if keys.is_empty() { text(picked) } else { format!("{keys:?}") };
        for table in named.take(if is_write { 1 } else { usize::MAX }) {
            tables.push(table.text.clone());
            rows.push(format!("{} {picked}", table.text));
        }
    }
    [tables, rows]
}
