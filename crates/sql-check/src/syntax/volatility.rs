//! Finds the SQL that yields another value each time: clocks, random functions and sequences.

use super::tokens::{Class, Token};

const CLOCK_KEYWORDS: [&str; 8] = [
    "current_timestamp",
    "current_time",
    "current_date",
    "localtime",
    "localtimestamp",
    "utc_timestamp",
    "utc_date",
    "utc_time",
];
const CLOCK_FUNCTIONS: [&str; 8] = [
    "now",
    "clock_timestamp",
    "statement_timestamp",
    "transaction_timestamp",
    "timeofday",
    "sysdate",
    "curtime",
    "curdate",
];
/// These read the clock if they have no argument.
const CLOCKS_BY_DEFAULT: [&str; 6] = ["unix_timestamp", "unixepoch", "julianday", "datetime", "date", "time"];
const RANDOM_NUMBERS: [&str; 3] = ["random", "rand", "random_normal"];
const RANDOM_IDS: [&str; 8] = [
    "uuid",
    "uuid_short",
    "sys_guid",
    "gen_random_uuid",
    "gen_random_bytes",
    "gen_salt",
    "randomblob",
    "random_bytes",
];

/// Whether the token at `index` is the name in a call.
pub(crate) fn is_call(tokens: &[Token], index: usize) -> bool {
    tokens[index].is_name() && tokens.get(index + 1).is_some_and(|next| next.is("("))
}

/// Whether one of these functions is called.
pub(crate) fn calls(tokens: &[Token], names: &[&str]) -> bool {
    (0..tokens.len()).any(|index| is_call(tokens, index) && names.contains(&tokens[index].text.as_str()))
}

/// Whether the token at `index` reads the clock.
pub(crate) fn is_clock(tokens: &[Token], index: usize) -> bool {
    let (token, name) = (&tokens[index], tokens[index].text.as_str());
    let has_no_argument = || tokens.get(index + 2).is_some_and(|next| next.is(")"));
    // SQLite's strftime has a format, and reads the clock if no time follows it.
    let has_only_format = || name == "strftime" && tokens.get(index + 3).is_some_and(|next| next.is(")"));
    match token.class {
        Class::String => ["now", "today", "subsec"].iter().any(|word| name.trim().eq_ignore_ascii_case(word)),
        Class::Word if CLOCK_KEYWORDS.contains(&name) => true,
        _ => {
            is_call(tokens, index)
                && (CLOCK_FUNCTIONS.contains(&name)
                    || CLOCKS_BY_DEFAULT.contains(&name) && has_no_argument()
                    || has_only_format())
        }
    }
}

pub(crate) fn reads_clock(tokens: &[Token]) -> bool {
    (0..tokens.len()).any(|index| is_clock(tokens, index))
}

/// Whether the token at `index` draws a random number. Two of them may be equal, unlike two random ids.
pub(crate) fn is_random_number(tokens: &[Token], index: usize) -> bool {
    is_call(tokens, index) && RANDOM_NUMBERS.contains(&tokens[index].text.as_str())
}

/// Whether a function makes random numbers or ids.
pub(crate) fn is_random_function(name: &str) -> bool {
    RANDOM_NUMBERS.contains(&name)
        || RANDOM_IDS.contains(&name)
        || name.starts_with("uuid_generate_v")
        || name.starts_with("uuidv")
}

pub(crate) fn is_random(tokens: &[Token]) -> bool {
    (0..tokens.len()).any(|index| is_call(tokens, index) && is_random_function(&tokens[index].text))
}

pub(crate) fn is_volatile(tokens: &[Token]) -> bool {
    let has_sequence = calls(tokens, &["nextval"])
        || tokens.windows(2).any(|pair| pair[0].is("next") && pair[1].is("value"));
    reads_clock(tokens) || is_random(tokens) || has_sequence
}
