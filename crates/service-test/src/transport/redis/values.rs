//! Pairs each value in a Redis command or reply with its key or field, so that reports can mask secrets.

use bytes::Bytes;

use super::request::name_of;
use super::wire::Value;
use crate::limits::PARAMETERS_KEPT;

type Pairs = Vec<(Bytes, Bytes)>;

fn zip<'a>(names: impl IntoIterator<Item = &'a Bytes>, values: impl IntoIterator<Item = &'a Bytes>) -> Pairs {
    names.into_iter().cloned().zip(values.into_iter().cloned()).take(PARAMETERS_KEPT).collect()
}

fn alternating(words: &[Bytes]) -> Pairs {
    zip(words.iter().step_by(2), words.iter().skip(1).step_by(2))
}

pub(crate) fn in_command(words: &[Bytes]) -> Pairs {
    let [_, key, rest @ ..] = words else { return Vec::new() };
    match name_of(words).as_str() {
        "SET" | "SETNX" | "GETSET" | "APPEND" => zip([key], rest),
        "SETEX" | "PSETEX" => zip([key], rest.last()),
        "LPUSH" | "RPUSH" | "SADD" | "SREM" | "SISMEMBER" | "PUBLISH" => zip(std::iter::repeat(key), rest),
        "MSET" | "MSETNX" => alternating(&words[1..]),
        "HSET" | "HMSET" | "HSETNX" => alternating(rest),
        // These commands have no fixed layout, so treat each argument as a possible name for the next.
        "XADD" | "EVAL" | "EVALSHA" | "FCALL" => zip(rest, rest.iter().skip(1)),
        _ => Vec::new(),
    }
}

pub(crate) fn in_reply(words: &[Bytes], reply: &Value) -> Pairs {
    let [_, key, rest @ ..] = words else { return Vec::new() };
    let values = match reply.items() {
        _ if reply.is_error() => return Vec::new(),
        [] => vec![reply.bytes()],
        items => items.iter().take(2 * PARAMETERS_KEPT).map(Value::bytes).collect(),
    };
    match name_of(words).as_str() {
        "GET" | "GETDEL" | "GETEX" | "GETSET" | "LPOP" | "RPOP" | "LINDEX" | "LRANGE" | "SMEMBERS" => {
            zip(std::iter::repeat(key), &values)
        }
        "MGET" => zip(&words[1..], &values),
        "HGET" | "HMGET" => zip(rest, &values),
        "HGETALL" => alternating(&values),
        _ => Vec::new(),
    }
}
