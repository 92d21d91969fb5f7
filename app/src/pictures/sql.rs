//! Fills the parameters into SQL statements and marks their important parts for display.

use model::journal::event::{Sql, Value};

/// The command that makes psql listen like a relay. No entry has it, because the relay's driver sends it on a separate
/// connection. The channel is named after the run's schema.
pub(crate) const LISTEN: &str = "select format('listen %I', current_schema() || '.outbox') \\gexec";

/// The importance of a fragment of SQL for the lesson.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Weight {
    /// The fragment affects concurrency: a lock, a condition or an isolation level. It may not be enough protection.
    Decides,
    /// The statement's actual work.
    Plain,
    /// The lab's bookkeeping, from which the verdict comes.
    Aside,
}

impl Weight {
    /// Returns the CSS class.
    pub const fn class(self) -> &'static str {
        match self {
            Self::Decides => "decides",
            Self::Plain => "",
            Self::Aside => "aside",
        }
    }
}

/// The texts that can end an assignment in a SET clause.
const ASSIGNMENT_ENDS: &[&str] = &[",", " where ", " returning "];
/// Alone in its step, this takes SQLite's write lock for the strategy. Around a write, it only makes the write and the
/// sale atomic.
const BEGIN_IMMEDIATE: &str = "begin immediate";
/// The condition of a write that checks the version. Every write increments the version; without this check, that is
/// bookkeeping.
const VERSION_CHECK: &str = "and version = ";
const VERSION_INCREMENT: (&str, &[&str], Weight) = (", version = version + 1", &[""], Weight::Aside);
/// The starts of the statements that record a change of stock or of money.
const SALE: &str = "insert into sales ";
const POSTING: &str = "insert into postings ";
/// The fragments to mark, as (start, ends, weight). A fragment runs to the first of its ends, or to the end of the
/// statement. The end `""` limits it to its start.
const FRAGMENTS: [(&str, &[&str], Weight); 25] = [
    ("with written as (", &[""], Weight::Aside),
    (" returning ", &[], Weight::Aside),
    (SALE, &[], Weight::Aside),
    (POSTING, &[], Weight::Aside),
    (", previous_op = ", &[", fence", " where "], Weight::Aside),
    (", previous_version = ", ASSIGNMENT_ENDS, Weight::Aside),
    (", previous_status = ", ASSIGNMENT_ENDS, Weight::Aside),
    (", previous_state = ", ASSIGNMENT_ENDS, Weight::Aside),
    (", previous_next = ", ASSIGNMENT_ENDS, Weight::Aside),
    (", previous_event = ", ASSIGNMENT_ENDS, Weight::Aside),
    ("pragma read_uncommitted", &[], Weight::Decides),
    ("until_us <= ", &[" and ", " order by "], Weight::Decides),
    ("isolation level ", &[], Weight::Decides),
    ("lock_timeout ", &[], Weight::Decides),
    ("for update", &[")"], Weight::Decides),
    ("pg_advisory_xact_lock", &[""], Weight::Decides),
    ("quantity = quantity - ", &[","], Weight::Decides),
    ("and quantity >= ", &[" returning "], Weight::Decides),
    (VERSION_CHECK, &[" returning "], Weight::Decides),
    ("and fence ", &[" returning "], Weight::Decides),
    ("and token = ", &[" returning "], Weight::Decides),
    ("on conflict (id) do nothing", &[""], Weight::Decides),
    ("where leases.", &[" returning "], Weight::Decides),
    ("where order_view.", &[" returning "], Weight::Decides),
    ("where progress.", &[" returning "], Weight::Decides),
];

/// Splits a step's statements into weighted fragments, with their values filled in.
pub(crate) fn weighted_fragments(statements: &[Sql]) -> Vec<(Weight, String)> {
    if matches!(statements, [only] if only.text == BEGIN_IMMEDIATE) {
        return vec![(Weight::Decides, BEGIN_IMMEDIATE.to_owned())];
    }
    let is_wrapped =
        matches!(statements, [first, _, .., last] if first.text == BEGIN_IMMEDIATE && last.text == "commit");
    let mut fragments = Vec::new();
    for (index, Sql { text, values }) in statements.iter().enumerate() {
        let mut rest = text.as_str();
        // The wrapping transaction and an unchecked version would both look like protections, but are not.
        let is_wrapper = is_wrapped && (index == 0 || index + 1 == statements.len());
        let is_version_unchecked = !text.contains(VERSION_CHECK);
        // Values are filled in last, so that their text is never read as SQL.
        while !rest.is_empty() {
            let (weight, length) = if is_wrapper {
                (Weight::Aside, rest.len())
            } else {
                first_fragment(rest, is_version_unchecked)
            };
            let is_last = length == rest.len() && index + 1 < statements.len();
            fragments.push((weight, fill(&rest[..length], values) + if is_last { "; " } else { "" }));
            rest = &rest[length..];
        }
    }
    fragments
}

/// Like `weighted_fragments`, but replaces each stretch of bookkeeping with an ellipsis.
pub fn shortened(statements: &[Sql]) -> Vec<(Weight, String)> {
    let mut fragments = weighted_fragments(statements);
    fragments.dedup_by(|next, last| {
        let is_same = next.0 == Weight::Aside && last.0 == Weight::Aside;
        if is_same {
            // Keep the later fragment, which shows whether a statement ends here.
            std::mem::swap(next, last);
        }
        is_same
    });
    for (_, fragment) in fragments.iter_mut().filter(|(weight, _)| *weight == Weight::Aside) {
        *fragment = if fragment.ends_with("; ") { " \u{2026}; " } else { " \u{2026} " }.to_owned();
    }
    fragments
}

/// Returns each of a step's statements without its bookkeeping. Statements that are only bookkeeping are left out.
pub(crate) fn essential(statements: &[Sql]) -> Vec<Vec<(Weight, String)>> {
    without_bookkeeping(weighted_fragments(statements))
}

/// Like [`essential`], for a page that shows the rows too: keeps what adds a sale or a posting, or raises a version.
pub(crate) fn explaining_rows(statements: &[Sql]) -> Vec<Vec<(Weight, String)>> {
    let mut fragments = weighted_fragments(statements);
    for (weight, fragment) in &mut fragments {
        if [SALE, POSTING, VERSION_INCREMENT.0].iter().any(|start| fragment.starts_with(start)) {
            *weight = Weight::Plain;
        }
    }
    without_bookkeeping(fragments)
}

fn without_bookkeeping(fragments: Vec<(Weight, String)>) -> Vec<Vec<(Weight, String)>> {
    let mut all = vec![Vec::new()];
    for (weight, fragment) in fragments {
        let ended = fragment.strip_suffix("; ");
        if let Some(statement) = all.last_mut().filter(|_| weight != Weight::Aside) {
            statement.push((weight, ended.unwrap_or(&fragment).to_owned()));
        }
        all.extend(ended.map(|_| Vec::new()));
    }
    all.retain(|statement| !statement.is_empty());
    all
}

/// Returns the weight and the length of a text's first fragment.
fn first_fragment(text: &str, is_version_unchecked: bool) -> (Weight, usize) {
    let counting = is_version_unchecked.then_some(&VERSION_INCREMENT);
    let found =
        FRAGMENTS.iter().chain(counting).filter_map(|fragment| Some((text.find(fragment.0)?, fragment)));
    match found.min_by_key(|(at, _)| *at) {
        Some((0, (begin, ends, weight))) => {
            let end = ends.iter().filter_map(|end| text[begin.len()..].find(end)).min();
            (*weight, end.map_or(text.len(), |end| begin.len() + end))
        }
        later => (Weight::Plain, later.map_or(text.len(), |(at, _)| at)),
    }
}

/// Returns a statement with its values filled in.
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
        let fragments = weighted_fragments(&sql);
        let whole: String = fragments.iter().map(|(_, fragment)| fragment.as_str()).collect();
        assert_eq!(whole, sql.iter().map(filled).collect::<Vec<_>>().join("; "), "nothing is left out");
        fragments.into_iter().filter(|(of, _)| *of == weight).map(|(_, fragment)| fragment).collect()
    }

    #[test]
    fn guards_and_bookkeeping_are_marked() {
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
    fn unprotected_write_shows_no_protection() {
        let update = "update stock set quantity = $1, version = version + 1 where sku = $1";
        let plain = of_weight(&["begin immediate", update, "commit"], Weight::Plain);
        assert_eq!(plain, "update stock set quantity = 0 where sku = 0; ");
        assert!(of_weight(&[&format!("{update} and version = $1")], Weight::Plain).contains("version + 1"));
    }

    #[test]
    fn essential_statements_are_whole() {
        let texts = |statements: &[&str]| -> Vec<String> {
            let sql: Vec<Sql> =
                statements.iter().map(|text| Sql { text: (*text).into(), values: Vec::new() }).collect();
            let joined = |pieces: Vec<(Weight, String)>| pieces.into_iter().map(|(_, text)| text).collect();
            essential(&sql).into_iter().map(joined).collect()
        };
        let update =
            "update stock set quantity = 0, previous_op = last_op, last_op = 'a' where sku = 'b' returning *";
        let short = "update stock set quantity = 0 where sku = 'b'";
        assert_eq!(texts(&["begin immediate", update, "insert into sales values (1)", "commit"]), [short]);
        assert_eq!(texts(&[&format!("with written as ({update}) select 1 from written")]), [short]);
        assert_eq!(texts(&["begin", "select 1"]), ["begin", "select 1"]);
    }

    #[test]
    fn sale_and_version_are_explained() {
        let update = "update stock set quantity = 0, version = version + 1 where sku = 'b'";
        let sale = "insert into sales values (1)";
        let sql = ["begin immediate", update, sale, "commit"]
            .map(|text| Sql { text: text.into(), values: Vec::new() });
        let joined =
            |pieces: Vec<(Weight, String)>| String::from_iter(pieces.into_iter().map(|(_, text)| text));
        assert_eq!(Vec::from_iter(explaining_rows(&sql).into_iter().map(joined)), [update, sale]);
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
