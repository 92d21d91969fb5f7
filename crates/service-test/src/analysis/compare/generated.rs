//! Learns at which places of the rows values are generated, and by what.

use std::collections::{BTreeMap, BTreeSet};

use super::times::{self, Clock, Moment, Notation, Times};
use super::tokens::{self, Kind, Token, surplus};
use super::{Ended, column_name};
use crate::step::ids::ColumnId;
use crate::step::rows::{Row, TableInfo};

/// The fewest digits of a number that is treated as a random id. Shorter ones are often equal by chance.
const RANDOM_DIGITS_MIN: usize = 4;
/// The minimum offset by which sequences are advanced in the second of two runs, to reveal generated ids.
const SEQUENCE_OFFSET_MIN: u64 = 100;

/// A token of a cell, normalised for comparison between runs.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) enum Value {
    Literal(String),
    /// A timestamp, represented by its equivalence class.
    Time(Moment),
    /// A generated id or token. Only where else it occurs is compared, not its value.
    Renamed(Identity),
    /// A value that varies between runs and is not compared, such as a measured duration.
    Noise,
    /// A reference to a new row whose table could not be determined.
    UnknownReference,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) enum Identity {
    /// An id from a sequence: the `table.column` that the sequence fills, and the number.
    Id(String, u64),
    Random(String),
}

impl Value {
    /// Whether a cell is one random value.
    pub(crate) fn is_only_random(cell: &[Self]) -> bool {
        matches!(cell, [Self::Noise | Self::Renamed(Identity::Random(_))])
    }
}

/// A token's position in the data: its column, and the JSON keys or words that precede it.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Place {
    pub column: String,
    pub context: String,
}

impl Place {
    pub(super) fn new(column: &str, token: &Token) -> Self {
        Self { column: column.to_owned(), context: token.context.join(" ") }
    }
}

/// The origin of a number that differs between two runs of the same serial order.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Source {
    /// The number is the id of a newly inserted row, from one of these id columns.
    References(BTreeSet<String>),
    /// The number comes from a sequence that fills no id column of the new rows.
    Sequence,
    Noise,
}

/// Describes which parts of the values at one [`Place`] are generated.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Rule {
    /// The length of the shortest random word seen at the place; none if no word was random.
    pub random_length: Option<usize>,
    /// Where each generated number in a word such as `order-17` comes from, by its position in the word.
    pub numbers: BTreeMap<usize, Source>,
    pub has_random_times: bool,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Generated {
    pub rules: BTreeMap<Place, Rule>,
    /// Words that were the same in both runs at a place with generated values. They are compared literally.
    pub constants: BTreeSet<String>,
    /// The lowest new id of each column that a sequence fills.
    pub first_ids: BTreeMap<String, u64>,
    /// The columns that have a sequence, but got their values from the service.
    pub explicit_ids: BTreeSet<String>,
    time_columns: BTreeSet<String>,
}

/// The words and timestamps that one run wrote at one [`Place`].
#[derive(Default)]
struct Sample {
    words: Vec<String>,
    moments: Vec<Moment>,
    classes: Vec<Moment>,
}

/// The ids of new rows, by column.
pub(super) type NewIds = BTreeMap<String, BTreeSet<u64>>;

impl Generated {
    pub(super) fn columns(&self) -> Vec<String> {
        let columns = self.rules.keys().map(|place| &place.column).chain(self.first_ids.keys());
        columns.chain(&self.time_columns).collect::<BTreeSet<_>>().into_iter().cloned().collect()
    }

    /// Learns generated values from two runs of one serial order. Returns whether the renaming rules changed.
    pub(crate) fn learn(&mut self, first: &Ended, second: &Ended, times: &mut Times) -> bool {
        let mut before = self.clone();
        let first_ids = new_ids(first);
        let mut second_ids = new_ids(second);
        for (column, ids) in &first_ids {
            if second_ids.get(column) == Some(ids) && !self.first_ids.contains_key(column) {
                self.explicit_ids.insert(column.clone());
                second_ids.remove(column);
            } else if let Some(lowest) = ids.first() {
                self.explicit_ids.remove(column);
                let known = self.first_ids.entry(column.clone()).or_insert(*lowest);
                *known = (*known).min(*lowest);
            }
        }
        let first_samples = samples(first, times);
        for (place, other) in samples(second, times) {
            let Some(one) = first_samples.get(&place) else { continue };
            let mut rule = self.rules.get(&place).cloned().unwrap_or_default();
            rule.learn_words(
                &one.words,
                &other.words,
                &second_ids,
                Clock::of(second),
                one.classes != other.classes,
            );
            if one.moments != other.moments && one.moments.len() == other.moments.len() {
                self.time_columns.insert(place.column.clone());
                rule.has_random_times |= one.classes != other.classes;
            }
            if rule != Rule::default() {
                let others: BTreeSet<_> = other.words.iter().collect();
                self.constants.extend(one.words.iter().filter(|word| others.contains(word)).cloned());
                self.rules.insert(place, rule);
            }
        }
        // `time_columns` is only used in reports, so a change to it does not count.
        before.time_columns.clone_from(&self.time_columns);
        *self != before
    }
}

impl Rule {
    fn learn_words(
        &mut self,
        first: &[String],
        second: &[String],
        ids: &NewIds,
        clock: Clock,
        times_differ: bool,
    ) {
        let old: Vec<_> = surplus(first, second).map(String::as_str).collect();
        let new: Vec<_> = surplus(second, first).map(String::as_str).collect();
        if old.is_empty() || new.is_empty() {
            return;
        }
        let only_numbers_differ = patterns(&old) == patterns(&new);
        let mut is_random = !only_numbers_differ;
        let old_numbers = numbers(&old);
        for (position, after) in numbers(&new).into_iter().filter(|_| only_numbers_differ) {
            let before = old_numbers.get(&position).map(Vec::as_slice).unwrap_or_default();
            let from: Vec<_> = surplus(before, &after).copied().collect();
            let to: Vec<_> = surplus(&after, before).copied().collect();
            let are_times = from.iter().chain(&to).all(|number| times::parse_number(number, clock).is_some());
            if to.is_empty() || are_times && !times_differ {
                continue;
            }
            match source(&from, &to, ids) {
                Some(source) => self.add_source(position, source),
                None => is_random = true,
            }
        }
        if is_random {
            self.random_length =
                old.iter().chain(&new).map(|word| word.len()).chain(self.random_length).min();
        }
    }

    fn add_source(&mut self, position: usize, source: Source) {
        let known = self.numbers.entry(position).or_insert(source.clone());
        match (known, source) {
            (Source::References(known), Source::References(columns)) if known.is_disjoint(&columns) => {
                known.extend(columns);
            }
            (Source::References(known), Source::References(columns)) => {
                known.retain(|one| columns.contains(one))
            }
            (known @ Source::Sequence, source) => *known = source,
            _ => {}
        }
    }
}

/// Infers why the numbers `from` of the first run became `to` in the second. None if they are random.
fn source(from: &[&str], to: &[&str], ids: &NewIds) -> Option<Source> {
    let parse = |numbers: &[&str]| {
        numbers.iter().map(|number| number.parse().ok()).collect::<Option<BTreeSet<u64>>>()
    };
    let old = parse(from)?;
    let new = parse(to)?;
    let owners = |has: &dyn Fn(&BTreeSet<u64>) -> bool| {
        ids.iter().filter(|(_, ids)| has(ids)).map(|(column, _)| column.clone()).collect::<BTreeSet<_>>()
    };
    let of_all = owners(&|ids| new.is_subset(ids));
    let of_some = owners(&|ids| !new.is_disjoint(ids));
    let has_advanced = old.iter().zip(&new).all(|(old, new)| new.saturating_sub(*old) >= SEQUENCE_OFFSET_MIN);
    if !of_some.is_empty() {
        Some(Source::References(if of_all.is_empty() { of_some } else { of_all }))
    } else if from.iter().all(|number| number.len() >= RANDOM_DIGITS_MIN) {
        None
    } else if has_advanced {
        Some(Source::Sequence)
    } else {
        Some(Source::Noise)
    }
}

/// The distinct words once their numbers are blanked out, so that `order-1` and `order-2` count as one.
fn patterns<'a>(words: &[&'a str]) -> BTreeSet<Vec<&'a str>> {
    let blank = |part: &'a str| if tokens::is_number(part) { "" } else { part };
    words.iter().map(|word| tokens::parts(word).into_iter().map(blank).collect()).collect()
}

/// Groups the numbers inside words such as `order-17` by their position within the word.
fn numbers<'a>(words: &[&'a str]) -> BTreeMap<usize, Vec<&'a str>> {
    let mut numbers: BTreeMap<usize, Vec<&str>> = BTreeMap::new();
    for (position, part) in words.iter().flat_map(|word| tokens::parts(word).into_iter().enumerate()) {
        if tokens::is_number(part) {
            numbers.entry(position).or_default().push(part);
        }
    }
    numbers
}

pub(crate) fn new_ids(run: &Ended) -> NewIds {
    let mut ids = NewIds::new();
    for difference in &run.differences {
        for index in sequence_columns(&difference.table) {
            let id = |row: &Row| row[index].as_ref()?.parse::<u64>().ok();
            let saved: BTreeSet<_> = difference.removed.iter().filter_map(id).collect();
            let new: BTreeSet<_> =
                difference.added.iter().filter_map(id).filter(|id| !saved.contains(id)).collect();
            if !new.is_empty() {
                ids.insert(column_name(&difference.table, index), new);
            }
        }
    }
    ids
}

fn sequence_columns(table: &TableInfo) -> impl Iterator<Item = ColumnId> {
    table.columns.keys().filter(|index| table.columns[*index].is_sequence)
}

fn samples(run: &Ended, times: &mut Times) -> BTreeMap<Place, Sample> {
    let clock = Clock::of(run);
    let mut samples: BTreeMap<Place, Sample> = BTreeMap::new();
    for difference in &run.differences {
        for (index, cell) in difference.added.iter().flat_map(|row| row.iter_enumerated()) {
            let Some(cell) = cell.as_deref().map(tokens::with_ordered_members) else { continue };
            let column = column_name(&difference.table, index);
            for token in
                tokens::split(&cell, clock.started).iter().filter(|token| token.kind != Kind::Separator)
            {
                let sample = samples.entry(Place::new(&column, token)).or_default();
                let mut add_time = |moment, notation| {
                    sample.moments.push(moment);
                    sample.classes.push(times.class(&column, moment, notation, clock));
                };
                if let Kind::Time(moment) = token.kind {
                    add_time(moment, Notation::Calendar);
                    continue;
                }
                let parts = tokens::parts(token.text).into_iter().filter(|_| token.kind == Kind::Word);
                for at in parts.filter_map(|part| times::parse_number(part, clock)) {
                    add_time(at, Notation::Number);
                }
                sample.words.push(token.text.to_owned());
            }
        }
    }
    for sample in samples.values_mut() {
        sample.moments.sort_unstable();
        sample.classes.sort_unstable();
    }
    samples
}
