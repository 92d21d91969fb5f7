//! Reads a statement's tokens: what it names and assigns, where it came from, and how it reads without its long lists.

use std::ops::Range;

use percent_encoding::percent_decode_str;
use sqlparser::dialect::PostgreSqlDialect;
use sqlparser::tokenizer::{Token as RawToken, Tokenizer, Whitespace};

/// The most bytes of a statement that are tokenized.
const SQL_BYTES_MAX: usize = 64 * 1024;
/// A statement of at most this many characters is shown in full.
const SHORT_STATEMENT: usize = 60;
/// A list of at most this many characters is shown in full, rather than as an ellipsis.
const SHORT_LIST: usize = 30;
/// The most assignments of a long SET clause that are shown.
const ASSIGNMENTS_MAX: usize = 3;
/// The keys under which sqlcommenter, Rails and Marginalia name a place in the source.
const ORIGIN_KEYS: [&str; 4] = ["file", "source_location", "source", "line"];
const CLAUSES: [&str; 12] = [
    "from",
    "where",
    "group",
    "having",
    "order",
    "limit",
    "for",
    "returning",
    "union",
    "except",
    "intersect",
    ";",
];
const JOINS: [&str; 6] = ["join", "left", "right", "inner", "full", "cross"];
const AGGREGATES: [&str; 8] = ["count", "sum", "min", "max", "avg", "exists", "bool_and", "bool_or"];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Class {
    Word,
    QuotedName,
    Other,
}

#[derive(Debug, Clone)]
struct Token {
    class: Class,
    /// The token's source text, without the quotes of an identifier.
    text: String,
    follows_space: bool,
    /// The number of parentheses that enclose the token.
    depth: usize,
}

impl Token {
    fn is(&self, word: &str) -> bool {
        self.class != Class::QuotedName && self.text.eq_ignore_ascii_case(word)
    }

    fn is_any(&self, words: &[&str]) -> bool {
        words.iter().any(|word| self.is(word))
    }

    fn is_name(&self, name: &str) -> bool {
        self.class != Class::Other && self.text.eq_ignore_ascii_case(name)
    }
}

#[derive(Debug, Clone, Default)]
pub(super) struct Sql {
    tokens: Vec<Token>,
    comments: Vec<String>,
}

impl Sql {
    /// Tokenizes a statement. An unreadable rest, such as a truncated string, becomes an ellipsis.
    pub(super) fn new(text: &str) -> Self {
        let start = &text[..text.floor_char_boundary(SQL_BYTES_MAX)];
        let mut raw = Vec::new();
        let result = Tokenizer::new(&PostgreSqlDialect {}, start)
            .with_unescape(false)
            .tokenize_with_location_into_buf(&mut raw);
        let mut sql = Self::default();
        let mut follows_space = false;
        let mut depth = 0_usize;
        for token in raw.into_iter().map(|located| located.token) {
            depth = depth.saturating_sub(usize::from(token == RawToken::RParen));
            let opens = token == RawToken::LParen;
            let (class, text) = match token {
                RawToken::Whitespace(space) => {
                    if let Whitespace::MultiLineComment(comment) = space {
                        sql.comments.push(comment);
                    }
                    follows_space = true;
                    continue;
                }
                RawToken::Word(word) if word.quote_style.is_some() => (Class::QuotedName, word.value),
                RawToken::Word(word) => (Class::Word, word.value),
                other => (Class::Other, other.to_string()),
            };
            sql.tokens.push(Token { class, text, follows_space, depth });
            follows_space = false;
            depth += usize::from(opens);
        }
        if result.is_err() || start.len() < text.len() {
            sql.tokens.push(Token { class: Class::Other, text: "…".into(), follows_space, depth });
        }
        sql
    }

    /// The statement's keywords and identifiers, without values, so that repeats of it compare equal.
    pub(crate) fn shape(&self) -> String {
        let is_word =
            |token: &&Token| token.class != Class::Other && !token.is_any(&["null", "true", "false"]);
        self.tokens.iter().filter(is_word).map(|token| token.text.as_str()).collect::<Vec<_>>().join(" ")
    }

    pub(super) fn has(&self, keyword: &str) -> bool {
        self.tokens.iter().any(|token| token.is(keyword))
    }

    /// Whether the statement mentions this column or table. A schema prefix in `name` is ignored.
    pub(super) fn names(&self, name: &str) -> bool {
        let name = name.rsplit('.').next().unwrap_or_default();
        self.tokens.iter().any(|token| token.is_name(name))
    }

    /// Whether the statement mentions the column after a WHERE.
    pub(crate) fn filters_by(&self, column: &str) -> bool {
        self.tokens.iter().skip_while(|token| !token.is("where")).any(|token| token.is_name(column))
    }

    /// Whether the WHERE clause has a lower bound on the column, as in `id > $1`.
    pub(crate) fn bounds_below(&self, column: &str) -> bool {
        let condition: Vec<_> = self.tokens.iter().skip_while(|token| !token.is("where")).collect();
        // `(created_at, id) > ($1, $2)` compares its first column first.
        let is_bounded = |index: usize| {
            let is_row = index > 0
                && condition[index - 1].is("(")
                && condition.get(index + 1).is_some_and(|next| next.is(","));
            let mut rest = condition[index + 1..]
                .iter()
                .skip_while(|token| is_row && token.depth >= condition[index].depth);
            rest.nth(usize::from(is_row)).is_some_and(|next| next.is_any(&[">", ">="]))
        };
        (0..condition.len()).any(|index| condition[index].is_name(column) && is_bounded(index))
    }

    pub(super) fn aggregates(&self) -> bool {
        self.tokens.windows(2).any(|pair| pair[0].is_any(&AGGREGATES) && pair[1].is("("))
    }

    /// The kind of write: `insert`, `update`, `delete` or `merge`; none for a query.
    pub(super) fn verb(&self) -> Option<&'static str> {
        let verb_at = |index: usize| {
            let is_lock = index > 0 && self.tokens[index - 1].is_any(&["for", "key"]);
            ["insert", "update", "delete", "merge"]
                .into_iter()
                .find(|verb| self.tokens[index].is(verb) && !is_lock)
        };
        (0..self.tokens.len()).find_map(verb_at)
    }

    /// Whether the statement has a locking clause, such as FOR UPDATE or FOR SHARE.
    pub(crate) fn locks_rows(&self) -> bool {
        self.tokens
            .windows(2)
            .any(|pair| pair[0].is("for") && pair[1].is_any(&["update", "share", "no", "key"]))
    }

    /// Whether the statement has FOR UPDATE or FOR NO KEY UPDATE.
    pub(crate) fn locks_rows_exclusively(&self) -> bool {
        self.tokens.windows(2).any(|pair| pair[0].is("for") && pair[1].is_any(&["update", "no"]))
    }

    /// The table name after the statement's first UPDATE, INTO or FROM.
    pub(super) fn table(&self) -> Option<&str> {
        let keyword = self.tokens.iter().position(|token| token.is_any(&["update", "into", "from"]))?;
        let is_qualified = self.tokens.get(keyword + 2).is_some_and(|token| token.is("."));
        let name = self.tokens.get(keyword + if is_qualified { 3 } else { 1 })?;
        (name.class != Class::Other).then_some(&name.text)
    }

    /// Whether the statement overwrites the column without using its stored value, unlike `n = n + 1`.
    pub(super) fn replaces(&self, column: &str) -> bool {
        let sets = (0..self.tokens.len()).filter(|index| self.tokens[*index].is("set"));
        sets.flat_map(|set| self.items(self.clause(set))).any(|assignment| {
            let Some((target, value)) = self.tokens[assignment].split_first() else { return false };
            let is_stored = |index: usize| {
                value[index].is_name(column) && !(index >= 2 && value[index - 2].is_name("excluded"))
            };
            target.is_name(column) && !(0..value.len()).any(is_stored)
        })
    }

    /// The source file and line that sent the statement, from a comment such as sqlcommenter adds.
    pub(super) fn origin(&self) -> Option<String> {
        let pairs = self.comments.iter().flat_map(|comment| comment.split(','));
        let pairs: Vec<(&str, String)> = pairs
            .filter_map(|pair| pair.trim().split_once(['=', ':']))
            .map(|(key, value)| {
                (key, percent_decode_str(value.trim_matches('\'')).decode_utf8_lossy().into_owned())
            })
            .collect();
        let value_of =
            |wanted: &str| pairs.iter().find(|(key, _)| *key == wanted).map(|(_, value)| value.as_str());
        let place = ORIGIN_KEYS.into_iter().filter_map(value_of).find(|place| place.contains('.'))?;
        // Ruby adds the method: `order.rb:12:in 'total'`.
        let place = place.split(":in ").next().unwrap_or(place);
        Some(match value_of("line").filter(|line| line.parse::<u32>().is_ok()) {
            Some(line) => format!("{place}:{line}"),
            None => place.to_owned(),
        })
    }

    /// The statement without comments, quotes around names, and long lists. An update keeps the assignments
    /// to `columns`, of which the first matter most.
    pub(super) fn folded(&self, columns: &[&str]) -> String {
        let all = 0..self.tokens.len();
        if self.length(all.clone()) <= SHORT_STATEMENT {
            return self.text(&[], &[]);
        }
        let mut folds: Vec<Range<usize>> = Vec::new();
        let mut dropped: Vec<Range<usize>> = Vec::new();
        for (index, token) in self.tokens.iter().enumerate() {
            // A query without a table only calls functions, such as one that takes a lock.
            if token.is("returning") || token.is("select") && (index > 0 || self.has("from")) {
                folds.extend(self.if_long(self.clause(index)));
            } else if token.is("set") {
                folds.extend(self.other_assignments(index, columns));
            } else if token.is_any(&["values", "in"])
                && self.tokens.get(index + 1).is_some_and(|next| next.is("("))
            {
                folds.extend(self.lists_around(index));
            } else if token.is("from") {
                let clause = self.clause(index);
                let is_join =
                    |at: &usize| self.tokens[*at].depth == token.depth && self.tokens[*at].is("join");
                folds
                    .extend(clause.clone().find(is_join).and_then(|join| self.if_long(join + 1..clause.end)));
            } else if token.is(".")
                && index > 0
                && self.tokens[index - 1].class != Class::Other
                && self.has_one_table()
            {
                dropped.push(index - 1..index + 1);
            }
        }
        self.text(&folds, &dropped)
    }

    fn has_one_table(&self) -> bool {
        // An upsert has two rows with the same columns: the stored one and the proposed one.
        if self.names("excluded") {
            return false;
        }
        let is_source = |token: &&Token| token.is("from") || token.is_any(&JOINS) || token.is("conflict");
        let sources = self.tokens.iter().filter(is_source).take(2).count();
        sources + usize::from(self.verb() == Some("update")) <= 1
    }

    /// The token ranges to elide at an IN or VALUES: a long list of values, and an INSERT's long column list.
    fn lists_around(&self, keyword: usize) -> Vec<Range<usize>> {
        let depth = self.tokens[keyword].depth;
        let is_outside = |index: &usize| self.tokens[*index].depth <= depth;
        let mut end = (keyword + 2..self.tokens.len()).find(is_outside).unwrap_or(self.tokens.len());
        let mut lists = Vec::new();
        if self.tokens[keyword].is("values") {
            let is_next_clause = |index: &usize| {
                let token = &self.tokens[*index];
                token.depth < depth || token.depth == depth && !token.is_any(&["(", ")", ","])
            };
            end = (end..self.tokens.len()).find(is_next_clause).unwrap_or(self.tokens.len()) - 1;
            if keyword > 0 && self.tokens[keyword - 1].is(")") {
                lists.extend((0..keyword - 1).rfind(is_outside).map(|open| open + 1..keyword - 1));
            }
        }
        if self.tokens.get(keyword + 2).is_some_and(|first| !first.is("select")) {
            lists.push(keyword + 2..end);
        }
        lists.into_iter().filter_map(|list| self.if_long(list)).collect()
    }

    fn other_assignments(&self, set: usize, columns: &[&str]) -> Vec<Range<usize>> {
        let Some(clause) = self.if_long(self.clause(set)) else { return Vec::new() };
        let assignments = self.items(clause);
        let position =
            |column: &&str| assignments.iter().position(|item| self.tokens[item.start].is_name(column));
        let mut kept: Vec<usize> = columns.iter().filter_map(position).take(ASSIGNMENTS_MAX).collect();
        if kept.is_empty() {
            kept.extend(0..ASSIGNMENTS_MAX);
        }
        let mut folds: Vec<Range<usize>> = Vec::new();
        for (_, item) in assignments.into_iter().enumerate().filter(|(index, _)| !kept.contains(index)) {
            match folds.last_mut().filter(|last| last.end + 1 == item.start) {
                Some(last) => last.end = item.end,
                None => folds.push(item),
            }
        }
        folds
    }

    /// The tokens between a keyword and the next clause.
    fn clause(&self, keyword: usize) -> Range<usize> {
        let depth = self.tokens[keyword].depth;
        let is_end = |index: &usize| {
            let (token, next) = (&self.tokens[*index], self.tokens.get(index + 1));
            let is_upsert = token.is("on") && next.is_some_and(|next| next.is("conflict"));
            token.depth < depth || token.depth == depth && (is_upsert || token.is_any(&CLAUSES))
        };
        keyword + 1..(keyword + 1..self.tokens.len()).find(is_end).unwrap_or(self.tokens.len())
    }

    /// Splits a list at its commas. No item is empty.
    fn items(&self, list: Range<usize>) -> Vec<Range<usize>> {
        let is_comma = |index: &usize| {
            self.tokens[*index].is(",") && self.tokens[*index].depth == self.tokens[list.start].depth
        };
        let ends = list.clone().filter(is_comma).chain([list.end]);
        let items = ends.scan(list.start, |start, end| Some(std::mem::replace(start, end + 1)..end));
        items.filter(|item| !item.is_empty()).collect()
    }

    fn if_long(&self, list: Range<usize>) -> Option<Range<usize>> {
        (self.length(list.clone()) > SHORT_LIST).then_some(list)
    }

    fn length(&self, range: Range<usize>) -> usize {
        let tokens = self.tokens.get(range).unwrap_or_default().iter();
        tokens.map(|token| token.text.chars().count() + usize::from(token.follows_space)).sum()
    }

    /// Renders the tokens, with an ellipsis for each range in `folds`, and without the ranges in `dropped`.
    fn text(&self, folds: &[Range<usize>], dropped: &[Range<usize>]) -> String {
        let mut text = String::new();
        let mut index = 0;
        while let Some(token) = self.tokens.get(index) {
            if token.follows_space && !text.is_empty() {
                text.push(' ');
            }
            let end_of = |ranges: &[Range<usize>]| {
                ranges.iter().find(|range| range.start == index).map(|range| range.end)
            };
            index = match (end_of(folds), end_of(dropped)) {
                (Some(end), _) => {
                    text.push('…');
                    end
                }
                (None, Some(end)) => end,
                (None, None) => {
                    text.push_str(&token.text);
                    index + 1
                }
            };
        }
        text
    }
}
