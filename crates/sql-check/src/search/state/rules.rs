//! Decides once for a script what its states consist of, and whether they can be told apart at all.

use std::collections::BTreeSet;

use crate::conflicts::ORDER_WORDS;
use crate::database::catalog::Relation;
use crate::database::{Hints, Keep};
use crate::failure::Place;
use crate::harness::Harness;
use crate::search::point::{Action, Keys};
use crate::syntax::program::{Operation, Program};
use crate::syntax::statement::{Kind, Statement};
use crate::syntax::tokens::{Class, Token, tokenize};
use crate::syntax::volatility::{calls, is_random, reads_clock};
use crate::{Database, Failure};

/// With more rows in the written tables, reading a state costs more than it saves.
const ROWS_MAX: usize = 500;

/// Functions that depend on the state of a connection or on the time, besides the clocks.
const HIDDEN_FUNCTIONS: &str = "age last_insert_rowid last_insert_id changes total_changes row_count found_rows \
    lastval currval setval get_lock release_lock current_setting sleep";
/// Keywords that give a transaction or a table more state than its statements show.
const HIDDEN_KEYWORDS: &str = "savepoint chain snapshot virtual temporary temp";
/// With one of these a statement may end otherwise than by getting its lock, or a commit may wait.
const IMPATIENT_WORDS: &str = "nowait skip wait deferred deferrable lock_timeout statement_timeout \
    innodb_lock_wait_timeout max_statement_time";

/// What is known of a script's states. The default knows nothing.
#[derive(Default)]
pub(crate) struct States {
    pub(super) are_known: bool,
    pub(super) database: Database,
    /// They read what the sessions may have committed, and the sequences.
    pub(super) queries: Vec<String>,
    pub(super) has_sequences: bool,
    pub(super) keys: Keys,
    /// The names that the script may use as variables.
    pub(super) variables: BTreeSet<String>,
    /// A statement may notice the physical order of rows: in its result, or in the order in which it locks them.
    pub(super) order_matters: bool,
    /// A write works on the latest version of a row, and fixes no snapshot for later statements.
    pub(super) writes_see_latest: bool,
    /// Rows are neither deleted nor renamed, and a statement that waits for one always gets it.
    pub(super) waits_are_pure: bool,
    /// The tables in which a sequence fills a column.
    numbered: Vec<String>,
}

impl States {
    /// Call it before the first run.
    pub(crate) async fn new(harness: &mut Harness<'_>) -> Result<Self, Failure> {
        let (script, tables) = (harness.script, written_tables(harness));
        if !harness.options.reduce || has_hidden_state(harness, &tables) {
            return Ok(Self::default());
        }
        let mut states =
            Self { database: script.database, variables: variables(&script.text), ..Self::default() };
        let Some(sizes) = states.add_tables(harness, &tables).await? else { return Ok(Self::default()) };
        if script.database == Database::Sqlite {
            // Rowids are part of the state, and they decide every order.
            let sequences = "select * from sqlite_sequence";
            states.queries.extend(rows(harness, sequences).await?.map(|_| sequences.to_owned()));
            return Ok(Self { are_known: true, ..states });
        }
        if !states.add_sequences(harness, &tables).await? {
            return Ok(Self::default());
        }
        states.keys = Keys::read(harness, &sizes).await?;
        let mentions = |words: &str| script.statements().any(|statement| has_any(&statement.tokens, words));
        let has_deletes = mentions("delete");
        // InnoDB keeps deleted rows for a while, and a cascade deletes in physical order.
        let deletes_matter = script.database == Database::Mysql || !harness.catalog.links.is_empty();
        let views = script.setup.iter().filter(|statement| statement.has("view"));
        let mut statements = script
            .statements()
            .chain(script.invariants.iter().map(|invariant| &invariant.query))
            .chain(views);
        states.order_matters =
            has_deletes && deletes_matter || statements.any(|one| states.may_notice_order(one));
        states.writes_see_latest = !harness.catalog.has_unusual_isolation
            && !mentions(
                "serializable uncommitted transaction_isolation default_transaction_isolation tx_isolation",
            )
            && if script.database == Database::Postgres {
                !mentions("repeatable")
                    && has_value(harness, "show transaction_isolation", "read committed").await?
            } else {
                !states.order_matters
                    && !mentions("innodb_snapshot_isolation")
                    && !has_value(harness, "show variables like 'innodb_snapshot_isolation'", "ON").await?
            };
        let is_impatient = mentions(IMPATIENT_WORDS) || script.setup.iter().any(|one| one.has("deferred"));
        states.waits_are_pure =
            states.writes_see_latest && !states.order_matters && !has_deletes && !is_impatient;
        Ok(Self { are_known: true, ..states })
    }

    /// Returns each table with its number of rows; none if they cannot be read cheaply.
    async fn add_tables(
        &mut self,
        harness: &mut Harness<'_>,
        tables: &[usize],
    ) -> Result<Option<Vec<(usize, usize)>>, Failure> {
        let mut sizes = Vec::new();
        for &index in tables {
            let table = harness.catalog.relations[index].sql.clone();
            let mut query = format!("select _rowid_, * from {table}");
            if self.database != Database::Sqlite
                || rows(harness, &format!("{query} limit 0")).await?.is_none()
            {
                query = format!("select * from {table}");
            }
            let count = rows(harness, &format!("select count(*) from {table}")).await?;
            let Some(count) = count.and_then(|count| count.concat().concat().parse().ok()) else {
                return Ok(None);
            };
            sizes.push((index, count));
            self.queries.push(query);
        }
        Ok((sizes.iter().map(|(_, count)| count).sum::<usize>() <= ROWS_MAX).then_some(sizes))
    }

    /// Tells whether the sequences' state can be read.
    async fn add_sequences(&mut self, harness: &mut Harness<'_>, tables: &[usize]) -> Result<bool, Failure> {
        let script = harness.script;
        let is_numbered = |relation: &&Relation| has_any(&expressions(relation, self.database), "nextval");
        let numbered: Vec<&Relation> =
            tables.iter().map(|index| &harness.catalog.relations[*index]).filter(is_numbered).collect();
        self.numbered = numbered.iter().map(|relation| relation.word.clone()).collect();
        let calls_nextval =
            script.statements().any(|one| one.has("nextval") || one.has_pair("next", "value"));
        self.has_sequences = calls_nextval
            || !numbered.is_empty() && script.statements().any(|one| has_any(&one.tokens, "into default"));
        if !self.has_sequences {
            return Ok(true);
        }
        if self.database == Database::Mysql {
            self.queries
                .extend(numbered.iter().map(|relation| format!("show create table {}", relation.sql)));
            // MariaDB's sequences are no part of a table.
            return Ok(!calls_nextval && !script.setup.iter().any(|one| one.has("sequence")));
        }
        self.queries
            .push("select seqrelid, pg_sequence_last_value(seqrelid) from pg_sequence order by 1".into());
        // Each connection keeps cached numbers of its own.
        has_value(harness, "select count(*) from pg_sequence where seqcache > 1", "0").await
    }

    fn may_notice_order(&self, statement: &Statement) -> bool {
        let is_mysql = self.database == Database::Mysql;
        let is_single = match self.keys.point(&statement.tokens) {
            Some(point) => !is_mysql || point.action != Action::Delete,
            None => statement.starts_with(&["insert"]) && !has_any(&statement.tokens, "select table update"),
        };
        has_any(&statement.tokens, ORDER_WORDS)
            || statement.has_pair("distinct", "on")
            || is_mysql && statement.has("group")
            || locks_rows(statement) && !is_single
    }

    /// Whether an insert's rows, and so its locks, follow from its text.
    pub(super) fn is_literal_insert(&self, statement: &Statement) -> bool {
        statement.starts_with(&["insert", "into"])
            && !has_any(&statement.tokens, "select table on nextval")
            && !statement.tokens.iter().any(|token| self.numbered.contains(&token.text))
    }
}

pub(super) fn locks_rows(statement: &Statement) -> bool {
    statement.kind == Kind::Write
        || statement.kind == Kind::Read && (statement.has("for") || statement.has("lock"))
}

/// Indexes of the relations whose rows the sessions may change.
fn written_tables(harness: &Harness<'_>) -> Vec<usize> {
    let (script, relations) = (harness.script, &harness.catalog.relations);
    if script.database != Database::Sqlite {
        return harness.conflicts.written.clone();
    }
    let acts = |statement: &&Statement| {
        statement.has("trigger") || statement.has_pair("on", "delete") || statement.has_pair("on", "update")
    };
    let statements =
        script.statements().filter(|one| one.kind == Kind::Write).chain(script.setup.iter().filter(acts));
    let names: BTreeSet<String> =
        statements.flat_map(|one| &one.tokens).map(|token| token.text.to_lowercase()).collect();
    (0..relations.len())
        .filter(|index| relations[*index].has_rows && names.contains(&relations[*index].word))
        .collect()
}

/// Whether the sessions may depend on something that a key does not cover.
fn has_hidden_state(harness: &Harness<'_>, tables: &[usize]) -> bool {
    let (script, catalog) = (harness.script, &harness.catalog);
    let is_sqlite = script.database == Database::Sqlite;
    let is_hidden = |tokens: &[Token]| {
        let names = tokens.windows(2).filter(|pair| pair[1].is("(")).map(|pair| &pair[0]);
        names.into_iter().any(|name| {
            is_in(HIDDEN_FUNCTIONS, name)
                || name.text.starts_with("pg_")
                || catalog.functions.contains(&name.text)
        }) || has_any(tokens, HIDDEN_KEYWORDS)
            || reads_clock(tokens)
            || is_random(tokens)
            || script.database == Database::Mysql
                && tokens.iter().any(|token| token.class != Class::String && token.text.starts_with('@'))
    };
    // Which settings are in force must follow from the session's position.
    let has_varying_settings = |program: &Program| {
        let is_straight = program.retries == 0
            && program.operations.iter().all(|one| matches!(one, Operation::Statement(_)));
        let is_in_branch = |(one, is_tied): (&Operation, &bool)| {
            matches!(one, Operation::Statement(statement) if statement.kind == Kind::Setting
                && (!statement.uses.is_empty() || !is_straight && (*is_tied || !statement.starts_with(&["set", "transaction"]))))
        };
        let has_varying_call = program
            .statements()
            .any(|one| calls(&one.tokens, &["set_config"]) && (!is_straight || !one.uses.is_empty()));
        has_varying_call || program.operations.iter().zip(&program.is_tied).any(is_in_branch)
    };
    let fills_defaults = script.database == Database::Mysql
        || script.statements().any(|one| has_any(&one.tokens, "into default"));
    let is_code =
        |one: &&Statement| is_sqlite && has_any(&one.tokens, "trigger view virtual check generated");
    let has_hidden_code = |index: &usize| {
        let relation = &catalog.relations[*index];
        !is_sqlite && !relation.is_plain
            || fills_defaults && is_hidden(&expressions(relation, script.database))
    };
    harness.conflicts.opaque.is_some()
        || script.statements().any(|one| one.kind == Kind::Other || is_hidden(&one.tokens))
        || script.programs.iter().any(has_varying_settings)
        || script.setup.iter().filter(is_code).any(|one| is_hidden(&one.tokens))
        || tables.iter().any(has_hidden_code)
}

fn expressions(relation: &Relation, database: Database) -> Vec<Token> {
    // What cannot be read counts as a clock.
    let read = |text: &str| tokenize(text, Place::START, database);
    read(&relation.expressions).or_else(|_| read("now()")).unwrap_or_default()
}

/// Every name that follows a single colon, also in strings and comments. Those that no session sets do no harm.
fn variables(text: &str) -> BTreeSet<String> {
    let pieces = text.split("::").flat_map(|piece| piece.split(':').skip(1));
    let names = pieces.filter_map(|piece| {
        piece
            .trim_start_matches(['\'', '"'])
            .split(|letter: char| !letter.is_alphanumeric() && !"_$".contains(letter))
            .next()
    });
    names.filter(|name| !name.is_empty() && name.parse::<u64>().is_err()).map(str::to_lowercase).collect()
}

fn is_in(words: &str, token: &Token) -> bool {
    token.class == Class::Word && words.split_whitespace().any(|word| word == token.text)
}

fn has_any(tokens: &[Token], words: &str) -> bool {
    tokens.iter().any(|token| is_in(words, token))
}

/// The rows of a query; none if it fails.
async fn rows(harness: &mut Harness<'_>, sql: &str) -> Result<Option<Vec<Vec<String>>>, Failure> {
    let answer = harness.execute(sql, Hints::own(Kind::Read, Keep::Table)).await?;
    let rows = answer.rows.iter().map(|row| row.iter().map(|cell| cell.lossy()).collect());
    Ok(answer.error.is_none().then(|| rows.collect()))
}

async fn has_value(harness: &mut Harness<'_>, sql: &str, value: &str) -> Result<bool, Failure> {
    Ok(rows(harness, sql).await?.is_some_and(|rows| rows.iter().flatten().any(|cell| cell == value)))
}
