//! Turns the rows of a run into values, and hashes them whatever the names of generated values and the order of rows.
//!
//! The hash is that of colour refinement: a generated value is known by the rows and positions in which it occurs, and a
//! row by its values, until nothing more is told apart.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::hash::{DefaultHasher, Hash, Hasher};

use typed_index_collections::TiVec;

use super::generated::{self, Generated, Identity, NewIds, Place, Rule, Source, Value};
use super::times::{self, Clock, Notation, Times};
use super::tokens::{self, Kind, Token};
use super::{Ended, column_name};
use crate::limits::REFERENCE_DEPTH_MAX;
use crate::step::ids::ColumnId;
use crate::step::rows::{Row, TableDifference};

pub(super) struct RenamedRow<'a> {
    pub difference: &'a TableDifference,
    pub text: &'a Row,
    pub cells: TiVec<ColumnId, Option<Vec<Value>>>,
}

impl<'a> RenamedRow<'a> {
    /// The row's values before the run, if the run updated it.
    pub(super) fn saved(&self) -> Option<&'a Row> {
        let TableDifference { table, removed, added, .. } = self.difference;
        if table.key.is_empty() {
            return removed.first().filter(|_| removed.len() == 1 && added.len() == 1);
        }
        removed.iter().find(|saved| table.key.iter().all(|index| saved[*index] == self.text[*index]))
    }

    pub(crate) fn is_renamed(&self, column: ColumnId) -> bool {
        self.cells[column].iter().flatten().any(|value| !matches!(value, Value::Literal(_)))
    }

    fn identities(&self) -> impl Iterator<Item = &Identity> {
        self.cells.iter().flatten().flatten().filter_map(|value| match value {
            Value::Renamed(identity) => Some(identity),
            _ => None,
        })
    }
}

/// The rows that a run inserted or updated, with generated values replaced by placeholders.
pub(super) struct Renamed<'a> {
    pub ended: &'a Ended,
    pub rows: Vec<RenamedRow<'a>>,
    colours: HashMap<Identity, u64>,
}

impl<'a> Renamed<'a> {
    pub(super) fn new(ended: &'a Ended, generated: &Generated, times: &mut Times) -> Self {
        let clock = Clock::of(ended);
        let removed = ended.differences.iter().flat_map(|difference| &difference.removed);
        let saved = removed.flatten().flatten().flat_map(|cell| tokens::split(cell, clock.started));
        let saved = saved.map(|token| token.text).collect();
        let mut ids = generated::new_ids(ended);
        ids.retain(|column, _| !generated.explicit_ids.contains(column));
        let mut reader = CellReader { generated, times, clock, saved, ids };
        let mut rows = Vec::new();
        for difference in &ended.differences {
            for text in &difference.added {
                let cell = |index| reader.cell(&column_name(&difference.table, index), text, index);
                rows.push(RenamedRow { difference, text, cells: text.keys().map(cell).collect() });
            }
        }
        Self { ended, rows, colours: HashMap::new() }
    }

    pub(super) fn hash(mut self) -> u64 {
        let mut classes = 0;
        for _ in 0..REFERENCE_DEPTH_MAX {
            let refined = self.refine();
            if refined == classes {
                break;
            }
            classes = refined;
        }
        let mut added: Vec<_> = self.rows.iter().map(|row| self.row_colour(row)).collect();
        let mut removed: Vec<_> = self
            .ended
            .differences
            .iter()
            .flat_map(|difference| {
                difference.removed.iter().map(|row| hash_of((&difference.table.name, row)))
            })
            .collect();
        added.sort_unstable();
        removed.sort_unstable();
        hash_of((added, removed))
    }

    /// Rehashes each generated id from the rows that use it (colour refinement). Counts the distinct hashes.
    pub(crate) fn refine(&mut self) -> usize {
        let mut uses: HashMap<Identity, Vec<(u64, usize)>> = HashMap::new();
        for row in &self.rows {
            let colour = self.row_colour(row);
            for (position, identity) in row.identities().enumerate() {
                uses.entry(identity.clone()).or_default().push((colour, position));
            }
        }
        for uses in uses.values_mut() {
            uses.sort_unstable();
        }
        self.colours = uses.into_iter().map(|(identity, uses)| (identity, hash_of(uses))).collect();
        self.colours.values().collect::<HashSet<&u64>>().len()
    }

    /// A hash of each cell, in which a new id counts only by how it is used.
    pub(crate) fn cell_colours(&self, row: &RenamedRow) -> Vec<u64> {
        let colour = |value: &Value| match value {
            Value::Renamed(identity) => hash_of(self.colours.get(identity)),
            other => hash_of(other),
        };
        let cell = |cell: &Option<Vec<Value>>| {
            hash_of(cell.as_ref().map(|cell| cell.iter().map(colour).collect::<Vec<_>>()))
        };
        row.cells.iter().map(cell).collect()
    }

    fn row_colour(&self, row: &RenamedRow) -> u64 {
        // Hash where ids repeat too: colours cannot tell a self-reference from a reference to a similar row.
        let mut firsts = HashMap::new();
        let first_use = |(position, identity)| *firsts.entry(identity).or_insert(position);
        let repeats: Vec<_> = row.identities().enumerate().map(first_use).collect();
        hash_of((&row.difference.table.name, self.cell_colours(row), repeats))
    }
}

fn hash_of(value: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

/// Converts the cells of one run to normalised [`Value`]s.
struct CellReader<'a> {
    generated: &'a Generated,
    times: &'a mut Times,
    clock: Clock,
    /// The tokens of the saved rows that the run updated or deleted.
    saved: HashSet<&'a str>,
    ids: NewIds,
}

impl CellReader<'_> {
    fn cell(&mut self, column: &str, row: &Row, index: ColumnId) -> Option<Vec<Value>> {
        let text = row[index].as_deref()?;
        if let Some(ids) = self.ids.get(column) {
            let id = text.parse().ok().filter(|id| ids.contains(id));
            let renamed = id.map(|id| Value::Renamed(Identity::Id(column.to_owned(), id)));
            return Some(vec![renamed.unwrap_or_else(|| Value::Literal(text.to_owned()))]);
        }
        let text = tokens::with_ordered_members(text);
        let tokens = tokens::split(&text, self.clock.started);
        Some(tokens.iter().flat_map(|token| self.token(token, &Place::new(column, token), row)).collect())
    }

    fn token(&mut self, token: &Token, place: &Place, row: &Row) -> Vec<Value> {
        let no_rule = Rule::default();
        let rule = self.generated.rules.get(place).unwrap_or(&no_rule);
        let text = token.text;
        let is_saved = self.saved.contains(text);
        let is_constant = is_saved || self.generated.constants.contains(text);
        // A much shorter word is not random: a settings column may hold both tokens and counts.
        let is_random = !is_constant && rule.random_length.is_some_and(|length| 2 * text.len() >= length);
        let value = match token.kind {
            Kind::Time(moment) if is_saved && times::has_fraction(moment) => Value::Literal(text.to_owned()),
            Kind::Time(_) if rule.has_random_times => Value::Noise,
            Kind::Time(moment) => {
                Value::Time(self.times.class(&place.column, moment, Notation::Calendar, self.clock))
            }
            Kind::Word | Kind::Uuid if is_random => Value::Renamed(Identity::Random(text.to_owned())),
            Kind::Separator | Kind::Uuid => Value::Literal(text.to_owned()),
            Kind::Word => {
                let part = |(position, part): (usize, &str)| {
                    let generated = match (rule.numbers.get(&position), part.parse()) {
                        (Some(Source::References(columns)), Ok(id)) => {
                            self.reference(id, columns, place, row)
                        }
                        (Some(Source::Sequence), Ok(id)) if !is_constant => {
                            Some(Value::Renamed(Identity::Id(place.column.clone(), id)))
                        }
                        (Some(Source::Noise), Ok(_)) => Some(Value::Noise),
                        _ => self.number_as_time(part, place),
                    };
                    generated.unwrap_or_else(|| Value::Literal(part.to_owned()))
                };
                return tokens::parts(text).into_iter().enumerate().map(part).collect();
            }
        };
        vec![value]
    }

    fn number_as_time(&mut self, number: &str, place: &Place) -> Option<Value> {
        let moment = times::parse_number(number, self.clock)?;
        let is_saved = self.saved.contains(number) && times::has_fraction(moment);
        (!is_saved)
            .then(|| Value::Time(self.times.class(&place.column, moment, Notation::Number, self.clock)))
    }

    /// Normalises a reference to a new id in one of `columns`. None if the row existed before the run.
    fn reference(&self, id: u64, columns: &BTreeSet<String>, place: &Place, row: &Row) -> Option<Value> {
        let is_new = |column: &String| {
            self.ids.get(column).is_some_and(|ids| ids.contains(&id))
                || self.generated.first_ids.get(column).is_some_and(|first| id >= *first)
        };
        match referenced(columns, place, row) {
            Some(column) => is_new(column).then(|| Value::Renamed(Identity::Id(column.clone(), id))),
            None => columns.iter().any(is_new).then_some(Value::UnknownReference),
        }
    }
}

/// Guesses which of the id `columns` a value refers to: the only one, the one whose table is named nearby
/// (`order_id` suggests `orders`), or the only one in another table.
fn referenced<'a>(columns: &'a BTreeSet<String>, place: &Place, row: &Row) -> Option<&'a String> {
    let only = |is_meant: &dyn Fn(&str) -> bool| {
        let mut meant = columns.iter().filter(|column| is_meant(table_and_name(column).0));
        meant.next().filter(|_| meant.next().is_none())
    };
    let (own_table, own_name) = table_and_name(&place.column);
    let keys = place.context.rsplit(' ');
    let mut hints = keys.chain([own_name]).chain(row.iter().flatten().map(String::as_str));
    only(&|_| true)
        .or_else(|| hints.find_map(|hint| only(&|table| names_table(hint, table))))
        .or_else(|| only(&|table| table != own_table))
}

fn table_and_name(column: &str) -> (&str, &str) {
    column.rsplit_once('.').unwrap_or(("", column))
}

/// Whether a name such as `order_id`, `orderId` or `Order` stands for a table such as `orders` or
/// `shop_order`.
fn names_table(name: &str, table: &str) -> bool {
    let letters = |text: &str| text.to_lowercase().replace(|sign: char| !sign.is_alphanumeric(), "");
    let name = letters(name);
    let name = name.strip_suffix("id").unwrap_or(&name);
    let without_prefix = table.split_once(['_', '.']).map_or(table, |(_, rest)| rest);
    let forms = [
        name.to_owned(),
        format!("{name}s"),
        format!("{name}es"),
        format!("{}ies", name.trim_end_matches('y')),
    ];
    !name.is_empty() && [table, without_prefix].into_iter().any(|table| forms.contains(&letters(table)))
}
