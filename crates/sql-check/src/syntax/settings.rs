//! Recognises settings that affect only their own session, and neither its snapshot nor the names that it sees.

use super::tokens::{Class, Token};

const LOCAL: [&str; 22] = [
    "application_name",
    "client_encoding",
    "client_min_messages",
    "datestyle",
    "extra_float_digits",
    "idle_in_transaction_session_timeout",
    "innodb_lock_wait_timeout",
    "intervalstyle",
    "jit",
    "lock_timeout",
    "lock_wait_timeout",
    "max_execution_time",
    "max_statement_time",
    "names",
    "statement_timeout",
    "synchronous_commit",
    "time",
    "time_zone",
    "timezone",
    "transaction_timeout",
    "wait_timeout",
    "work_mem",
];

/// Whether these tokens are a SET of one such setting to a constant. A name with a dot is the application's own.
pub(crate) fn is_local_set(tokens: &[Token]) -> bool {
    let Some((_, rest)) = tokens.split_first().filter(|(first, _)| first.is("set")) else { return false };
    let rest =
        if rest.first().is_some_and(|scope| scope.is_any(&["local", "session"])) { &rest[1..] } else { rest };
    let [name, next, ..] = rest else { return false };
    let is_custom =
        next.is(".") && !name.text.starts_with('@') && !name.is_any(&["global", "session", "local"]);
    name.is_name()
        && (LOCAL.contains(&name.text.as_str()) || is_custom)
        && !rest.iter().any(|token| token.is_any(&["(", ",", ";"]) || token.text.starts_with('@'))
}

/// Whether the token at `index` calls `set_config` for one such setting.
pub(crate) fn is_local_call(tokens: &[Token], index: usize) -> bool {
    matches!(&tokens[index..], [function, open, name, comma, ..]
        if function.is("set_config") && open.is("(") && name.class == Class::String && comma.is(",")
            && (name.text.contains('.') || LOCAL.contains(&name.text.to_lowercase().as_str())))
}
