//! Lets a script that runs under the login of `--engine` act only on its scratch database and its own session.
//!
//! No privilege stops that login, so a statement must be of a kind that is listed here. The same goes for each statement
//! in the body of a routine, a trigger or a block.

use crate::failure::{Place, clip};
use crate::syntax::dumped_database::executed_tokens;
use crate::syntax::statement::Statement;
use crate::syntax::tokens::{Token, tokenize};
use crate::{Database, ScriptError};

/// The first words of statements that act on tables or on the session, and contain no other statement.
const PLAIN: &str = "( select with values table insert update delete replace truncate call do handler commit rollback \
    savepoint release work lock unlock show explain describe desc analyze check checksum optimize repair \
    end until leave iterate open fetch close return signal resignal get";
/// What may stand between CREATE, ALTER or DROP and the kind of object, besides a definer.
const MODIFIERS: &str = "or replace temporary unique fulltext spatial vector online ignore aggregate algorithm = \
    undefined merge temptable sql security definer invoker";
const OBJECTS: [&str; 8] =
    ["table", "tables", "index", "view", "sequence", "trigger", "procedure", "function"];
/// What may stand between a procedure's parameters and its body, besides a comment.
const CHARACTERISTICS: &str =
    "language sql not deterministic contains no reads modifies data security definer invoker";
/// The first words of a function's body, which must contain a RETURN.
const FUNCTION_BODIES: [&str; 8] = ["return", "begin", "if", "case", "loop", "while", "repeat", "for"];
/// The first words of an assignment that outlasts the session.
const SERVER_SETTINGS: [&str; 6] = ["global", "persist", "persist_only", "password", "default", "resource"];

/// What the start of a statement says about it.
enum Scope<'a> {
    Allowed,
    Refused,
    /// It is allowed if the statement inside it is.
    Around(&'a [Token]),
}

/// Fails unless the statement acts only on objects of a database, or on its session.
pub(super) fn check(statement: &Statement) -> Result<(), ScriptError> {
    // The script's own tokens hide the semicolons that stand under another DELIMITER.
    let tokens = tokenize(&statement.sql, Place::START, Database::Mysql)?;
    let Some(sent) = Statement::new(&statement.sql, &tokens) else { return Ok(()) };
    let tokens = executed_tokens(&sent);
    let Some(refused) = tokens.split(|token| token.is(";")).find_map(refused_part) else { return Ok(()) };
    let words: Vec<String> = refused.iter().take(2).map(|token| clip(&token.text)).collect();
    Err(statement.place.error(format!(
        "`{} ...` could change the server outside the scratch database, because it would run under the login of \
         --engine. Remove the statement. If the script needs it, give that login CREATE USER and GRANT OPTION, so \
         that the script gets a login without privileges",
        words.join(" ")
    )))
}

/// The innermost statement, if it is refused. `tokens` has no semicolon.
fn refused_part(mut tokens: &[Token]) -> Option<&[Token]> {
    loop {
        match scope(tokens) {
            Scope::Allowed => return None,
            Scope::Refused => return Some(tokens),
            Scope::Around(inner) => tokens = inner,
        }
    }
}

fn scope(tokens: &[Token]) -> Scope<'_> {
    match tokens {
        [] => Scope::Allowed,
        [label, colon, rest @ ..] if label.is_name() && colon.is(":") => Scope::Around(rest),
        [begin, not, atomic, rest @ ..] if begin.is("begin") && not.is("not") && atomic.is("atomic") => {
            Scope::Around(rest)
        }
        [first, rest @ ..] if first.is_any(&["begin", "loop", "repeat", "else"]) => Scope::Around(rest),
        [first, rest @ ..] if first.is_any(&["if", "elseif", "case", "when"]) => behind(rest, "then"),
        [first, rest @ ..] if first.is_any(&["while", "for"]) => behind(rest, "do"),
        [declare, _, handler, for_, rest @ ..]
            if declare.is("declare") && handler.is("handler") && for_.is("for") =>
        {
            Scope::Around(behind_conditions(rest))
        }
        [first, ..] if first.is("declare") => Scope::Allowed,
        [set, statement, rest @ ..] if set.is("set") && statement.is("statement") => behind(rest, "for"),
        [first, rest @ ..] if first.is("set") => allowed_if(!sets_server(rest)),
        [first, second, ..] if first.is("start") => allowed_if(second.is("transaction")),
        [first, second, ..] if first.is("rename") => allowed_if(second.is_any(&["table", "tables"])),
        // The caller refuses the name of another database.
        [first, second, ..] if first.is("alter") && second.is_any(&["database", "schema"]) => Scope::Allowed,
        [first, rest @ ..] if first.is_any(&["create", "alter", "drop"]) => definition(first, rest),
        [first, ..] => allowed_if(is_in(PLAIN, first) && !writes_file(tokens)),
    }
}

fn allowed_if<'a>(is_allowed: bool) -> Scope<'a> {
    if is_allowed { Scope::Allowed } else { Scope::Refused }
}

fn is_in(words: &str, token: &Token) -> bool {
    words.split_whitespace().any(|word| token.is(word))
}

/// The index of each token that is outside all parentheses and CASE expressions. A closing parenthesis is outside.
fn outermost(tokens: &[Token]) -> impl Iterator<Item = usize> {
    let mut parentheses = 0_usize;
    let mut cases = 0_usize;
    (0..tokens.len()).filter(move |index| {
        match &tokens[*index] {
            token if token.is("(") => parentheses += 1,
            token if token.is(")") => parentheses = parentheses.saturating_sub(1),
            token if token.is("case") => cases += 1,
            token if token.is("end") => cases = cases.saturating_sub(1),
            _ => {}
        }
        parentheses == 0 && cases == 0
    })
}

/// The tokens behind the first outermost `word`.
fn after<'a>(tokens: &'a [Token], word: &str) -> Option<&'a [Token]> {
    outermost(tokens).find(|index| tokens[*index].is(word)).map(|index| &tokens[index + 1..])
}

fn behind<'a>(tokens: &'a [Token], word: &str) -> Scope<'a> {
    after(tokens, word).map_or(Scope::Refused, Scope::Around)
}

/// The statement of a handler, which follows a list such as `NOT FOUND, SQLSTATE '23000', 1062`.
fn behind_conditions(mut tokens: &[Token]) -> &[Token] {
    loop {
        match tokens {
            [word, rest @ ..] if word.is_any(&["not", "sqlstate", "value"]) => tokens = rest,
            [_, comma, rest @ ..] if comma.is(",") => tokens = rest,
            _ => return tokens.get(1..).unwrap_or_default(),
        }
    }
}

fn sets_server(assignments: &[Token]) -> bool {
    let commas = outermost(assignments).filter(|index| assignments[*index].is(","));
    let starts = [0].into_iter().chain(commas.map(|comma| comma + 1));
    starts.filter_map(|start| assignments.get(start)).any(|first| {
        let word = first.text.strip_prefix("@@").unwrap_or(&first.text);
        SERVER_SETTINGS.contains(&word)
    })
}

fn writes_file(tokens: &[Token]) -> bool {
    tokens.windows(2).any(|pair| pair[0].is("into") && pair[1].is_any(&["outfile", "dumpfile"]))
}

/// `tokens` follow the verb, which is CREATE, ALTER or DROP.
fn definition<'a>(verb: &Token, tokens: &'a [Token]) -> Scope<'a> {
    let Some(index) = tokens.iter().position(|token| token.is_any(&OBJECTS)) else { return Scope::Refused };
    // A definer is a name, an @ and a host, in several spellings.
    let definer = tokens[..index].windows(2).position(|pair| pair[0].is("definer") && pair[1].is("="));
    let names_event = tokens[..index].iter().any(|token| token.is_any(&["event", "package"]));
    if names_event || !tokens[..definer.unwrap_or(index)].iter().all(|token| is_in(MODIFIERS, token)) {
        return Scope::Refused;
    }
    let rest = &tokens[index + 1..];
    match tokens[index].text.as_str() {
        "table" => allowed_if(!stores_rows_elsewhere(rest)),
        _ if !verb.is("create") => Scope::Allowed,
        "trigger" => match after(rest, "each") {
            Some([_row, order, _, body @ ..]) if order.is_any(&["follows", "precedes"]) => {
                Scope::Around(body)
            }
            Some([_row, body @ ..]) => Scope::Around(body),
            _ => Scope::Refused,
        },
        "procedure" => {
            after(rest, ")").map_or(Scope::Refused, |rest| Scope::Around(behind_characteristics(rest)))
        }
        // A function without parameters and a body loads a library into the server.
        "function" => {
            let rest = after(rest, ")").unwrap_or_default();
            let body = rest.iter().position(|token| token.is_any(&FUNCTION_BODIES));
            body.map_or(Scope::Refused, |start| Scope::Around(&rest[start..]))
        }
        _ => Scope::Allowed,
    }
}

fn behind_characteristics(mut tokens: &[Token]) -> &[Token] {
    loop {
        match tokens {
            [comment, _, rest @ ..] if comment.is("comment") => tokens = rest,
            [word, rest @ ..] if is_in(CHARACTERISTICS, word) => tokens = rest,
            _ => return tokens,
        }
    }
}

/// Whether a table's options put its rows into a folder of the server, or on another server.
fn stores_rows_elsewhere(tokens: &[Token]) -> bool {
    outermost(tokens).any(|index| match &tokens[index..] {
        [kind, directory, ..] if kind.is("data") && directory.is("directory") => true,
        [connection, equals, ..] => connection.is("connection") && equals.is("="),
        _ => false,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_allowed(sql: &str) -> bool {
        let tokens = tokenize(sql, Place::START, Database::Mysql).unwrap();
        check(&Statement::new(sql, &tokens).unwrap()).is_ok()
    }

    #[test]
    fn statements_on_own_objects_and_the_session_are_allowed() {
        for sql in [
            "create table user (password text, global int, event int, connection int check (connection = 1))",
            "update user set password = 'x', global = 1",
            "create unique index i on t (n)",
            "drop temporary table if exists t",
            "rename table t to u",
            "set @global = @@global.max_connections, session sql_mode = ''",
            "set session transaction isolation level read committed",
            "start transaction with consistent snapshot",
            "begin work",
            "lock tables t write",
            "/*M!999999\\- enable the sandbox mode */ /*!40101 SET NAMES utf8mb4 */",
            "/*!50001 CREATE ALGORITHM=UNDEFINED */ /*!50013 SQL SECURITY DEFINER */ /*!50001 VIEW v AS select 1 */",
            "create definer = `a`@`%` trigger g before insert on t for each row follows f set new.password = ''",
            "create function f(a int) returns decimal(9, 2) deterministic return if(a, 1, 2)",
            "create procedure p(in a decimal(9, 2)) comment 'x' modifies sql data main: begin
                declare done int default 0;
                declare exit handler for not found, sqlstate value '23000', 1062 begin rollback; resignal; end;
                if case when a then 1 else 0 end then leave main; elseif a then set done = 1; else do 1; end if;
                while a do repeat set a = a - 1; until a end repeat; end while;
                case a when 1 then select 1; when 2 then select 2; end case;
            end main",
        ] {
            assert!(is_allowed(sql), "{sql}");
        }
    }

    #[test]
    fn all_other_statements_are_refused_wherever_they_stand() {
        for sql in [
            "drop user if exists 'app'@'%'",
            "create or replace user app",
            "rename user a to b",
            "create role reader",
            "grant select on table t to app",
            "set global max_connections = 77",
            "set @a = (1), @@GLOBAL.max_connections = 77",
            "set persist max_connections = 77",
            "set password = password('x')",
            "set default role reader",
            "prepare s from 'select 1'",
            "execute immediate 'select 1'",
            "flush tables",
            "kill 7",
            "start slave",
            "install soname 'x'",
            "create function f returns string soname 'f.so'",
            "create event e on schedule every 1 day do drop table t",
            "create definer = a@b event e on schedule every 1 day do drop table t",
            "create table t (n int) data directory = '/srv'",
            "select 1 into outfile '/srv/x'",
        ] {
            for around in [
                "{}",
                "/*!50000 {} */",
                "select 1; {}",
                "set statement sql_mode = '' for {}",
                "begin not atomic {}; end",
                "create procedure p() sql security invoker {}",
                "create procedure p() l: begin if 1 then do 1; else {}; end if; end",
                "create procedure p() begin declare continue handler for 1062, not found {}; end",
                "create function f() returns int begin while 1 do {}; end while; return 1; end",
                "create trigger g after insert on t for each row {}",
            ] {
                let sql = around.replace("{}", sql);
                assert!(!is_allowed(&sql), "{sql}");
            }
        }
    }
}
