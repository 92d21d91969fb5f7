//! Fills the parameters into SQL statements and marks their important parts for display.

use lab::event::{Sql, Value};

/// What makes psql listen as a relay does. Its driver sends that on a connection of its own, for a channel that is named after
/// the run's schema, so no entry has it.
pub const LISTEN: &str = "select format('listen %I', current_schema() || '.outbox') \\gexec";

/// How much a piece of a statement matters to what is taught.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Weight {
    /// It decides what happens when two meet: a lock, a condition, a level of isolation. It need not be enough.
    Decides,
    /// What the statement is for.
    Plain,
    /// The lab's bookkeeping, from which the verdict comes.
    Aside,
}

impl Weight {
    /// Its class in the style sheet.
    pub const fn class(self) -> &'static str {
        match self {
            Self::Decides => "decides",
            Self::Plain => "",
            Self::Aside => "aside",
        }
    }
}

/// What ends one assignment.
const SET: &[&str] = &[",", " where ", " returning "];
/// Alone in its step this takes SQLite's lock for the strategy; around a write it only keeps write and sale together.
const LOCKS_AT_ONCE: &str = "begin immediate";
/// The condition of a write that minds versions. Every write counts them up; where none asks, that is bookkeeping.
const ASKS_VERSION: &str = "and version = ";
const COUNTS_VERSION: (&str, &[&str], Weight) = (", version = version + 1", &[""], Weight::Aside);
/// A piece begins with these words, and reaches to the first of those, or to the statement's end; with `""` no further at all.
const PIECES: [(&str, &[&str], Weight); 25] = [
    ("with written as (", &[""], Weight::Aside),
    (" returning ", &[], Weight::Aside),
    ("insert into sales ", &[], Weight::Aside),
    ("insert into postings ", &[], Weight::Aside),
    (", previous_op = ", &[", fence", " where "], Weight::Aside),
    (", previous_version = ", SET, Weight::Aside),
    (", previous_status = ", SET, Weight::Aside),
    (", previous_state = ", SET, Weight::Aside),
    (", previous_next = ", SET, Weight::Aside),
    (", previous_event = ", SET, Weight::Aside),
    ("pragma read_uncommitted", &[], Weight::Decides),
    ("until_us <= ", &[" and ", " order by "], Weight::Decides),
    ("isolation level ", &[], Weight::Decides),
    ("lock_timeout ", &[], Weight::Decides),
    ("for update", &[")"], Weight::Decides),
    ("pg_advisory_xact_lock", &[""], Weight::Decides),
    ("quantity = quantity - ", &[","], Weight::Decides),
    ("and quantity >= ", &[" returning "], Weight::Decides),
    (ASKS_VERSION, &[" returning "], Weight::Decides),
    ("and fence ", &[" returning "], Weight::Decides),
    ("and token = ", &[" returning "], Weight::Decides),
    ("on conflict (id) do nothing", &[""], Weight::Decides),
    ("where leases.", &[" returning "], Weight::Decides),
    ("where order_view.", &[" returning "], Weight::Decides),
    ("where progress.", &[" returning "], Weight::Decides),
];

/// The statements of a step, whole and with their values in them, piece by piece.
pub fn weighed(statements: &[Sql]) -> Vec<(Weight, String)> {
    if matches!(statements, [only] if only.text == LOCKS_AT_ONCE) {
        return vec![(Weight::Decides, LOCKS_AT_ONCE.to_owned())];
    }
    let is_wrapped =
        matches!(statements, [first, _, .., last] if first.text == LOCKS_AT_ONCE && last.text == "commit");
    let mut pieces = Vec::new();
    for (place, Sql { text, values }) in statements.iter().enumerate() {
        let mut rest = text.as_str();
        // Either would look like a protection, and is none.
        let is_wrapper = is_wrapped && (place == 0 || place + 1 == statements.len());
        let counts_in_vain = !text.contains(ASKS_VERSION);
        // Values come last: nothing in one is taken for SQL.
        while !rest.is_empty() {
            let (weight, length) =
                if is_wrapper { (Weight::Aside, rest.len()) } else { first_piece(rest, counts_in_vain) };
            let is_last = length == rest.len() && place + 1 < statements.len();
            pieces.push((weight, fill(&rest[..length], values) + if is_last { "; " } else { "" }));
            rest = &rest[length..];
        }
    }
    pieces
}

/// The same with three dots in place of each stretch of bookkeeping.
pub fn shortened(statements: &[Sql]) -> Vec<(Weight, String)> {
    let mut pieces = weighed(statements);
    pieces.dedup_by(|next, last| {
        let is_same = next.0 == Weight::Aside && last.0 == Weight::Aside;
        if is_same {
            // Whether a statement ends here is said by the later one.
            std::mem::swap(next, last);
        }
        is_same
    });
    for (_, piece) in pieces.iter_mut().filter(|(weight, _)| *weight == Weight::Aside) {
        *piece = if piece.ends_with("; ") { " \u{2026}; " } else { " \u{2026} " }.to_owned();
    }
    pieces
}

/// What a text begins with, and how long that is.
fn first_piece(text: &str, counts_in_vain: bool) -> (Weight, usize) {
    let counting = counts_in_vain.then_some(&COUNTS_VERSION);
    let found = PIECES.iter().chain(counting).filter_map(|piece| Some((text.find(piece.0)?, piece)));
    match found.min_by_key(|(at, _)| *at) {
        Some((0, (begin, ends, weight))) => {
            let end = ends.iter().filter_map(|end| text[begin.len()..].find(end)).min();
            (*weight, end.map_or(text.len(), |end| begin.len() + end))
        }
        later => (Weight::Plain, later.map_or(text.len(), |(at, _)| at)),
    }
}

/// A statement with its values in it.
pub fn filled(sql: &Sql) -> String {
    fill(&sql.text, &sql.values)
}

fn fill(text: &str, values: &[Value]) -> String {
    let mut parts = text.split('$');
    let mut text = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let digits = part.len() - part.trim_start_matches(|letter: char| letter.is_ascii_digit()).len();
        let number = part[..digits].parse::<usize>().ok();
        match number.and_then(|number| values.get(number.checked_sub(1)?)) {
            Some(value) => {
                text += &value.to_string();
                text += &part[digits..];
            }
            None => {
                text.push('$');
                text += part;
            }
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of_weight(statements: &[&str], weight: Weight) -> String {
        let values = vec![Value::Integer(0), Value::Text("x for update".into())];
        let sql: Vec<Sql> =
            statements.iter().map(|text| Sql { text: (*text).into(), values: values.clone() }).collect();
        let pieces = weighed(&sql);
        let whole: String = pieces.iter().map(|(_, piece)| piece.as_str()).collect();
        assert_eq!(whole, sql.iter().map(filled).collect::<Vec<_>>().join("; "), "nothing is left out");
        pieces.into_iter().filter(|(of, _)| *of == weight).map(|(_, piece)| piece).collect()
    }

    #[test]
    fn a_guard_stands_out_and_the_bookkeeping_steps_back() {
        let write = [
            "with written as (update stock set quantity = $1, previous_op = last_op, last_op = $2 where sku = $2 \
                      and version = $1 returning sku), sale as (insert into sales select 1) select 1 from written",
        ];
        assert_eq!(of_weight(&write, Weight::Decides), "and version = 0");
        assert_eq!(
            of_weight(&write, Weight::Plain),
            "update stock set quantity = 0 where sku = 'x for update' "
        );
        let gate = ["update payments set amount = $1, previous_version = $1, version = $1 where id = $2"];
        assert_eq!(of_weight(&gate, Weight::Aside), ", previous_version = 0");
        let lock = ["begin", "select 1 from (select 1 for update skip locked) returning *"];
        assert_eq!(of_weight(&lock, Weight::Decides), "for update skip locked");
        assert_eq!(of_weight(&["update stock set quantity = $1 where sku = $2"], Weight::Decides), "");
    }

    #[test]
    fn an_unprotected_write_does_not_look_as_if_a_transaction_or_a_version_protected_it() {
        let update = "update stock set quantity = $1, version = version + 1 where sku = $1";
        let plain = of_weight(&["begin immediate", update, "commit"], Weight::Plain);
        assert_eq!(plain, "update stock set quantity = 0 where sku = 0; ");
        assert!(of_weight(&[&format!("{update} and version = $1")], Weight::Plain).contains("version + 1"));
    }

    #[test]
    fn values_are_filled_in_as_literals() {
        let sql = Sql {
            text: "update t set a = $1, b = $2, c = $10 where d = $2".into(),
            values: vec![Value::Integer(-7), Value::Text("O'Hara $1".into())],
        };
        assert_eq!(filled(&sql), "update t set a = -7, b = 'O''Hara $1', c = $10 where d = 'O''Hara $1'");
    }
}
