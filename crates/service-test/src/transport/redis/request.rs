//! Parses a Redis command, and classifies it as scheduled, blocking, forwarded at once or unsupported.

use std::io;
use std::time::Duration;

use bytes::Bytes;
use text::{clip_to, one_line};

use super::keyspace::CENTURY;
use super::wire::{Value, Words, number, shown};
use super::{Server, values};
use crate::limits::TEXT_CHARACTERS_MAX;
use crate::step::commands::{Command, Key, Reach};
use crate::step::hash;
use crate::step::ids::ChannelId;
use crate::transport::is_steady;

const NAME_CHARACTERS_MAX: usize = 40;
/// Characters of a script's digest that a transcript shows.
const DIGEST_CHARACTERS: usize = 8;
pub(crate) const LIFETIME_READS: [&str; 4] = ["TTL", "PTTL", "EXPIRETIME", "PEXPIRETIME"];
/// Commands whose result depends on chance or on the clock.
pub(crate) const UNFORESEEABLE: [&str; 13] = [
    "SPOP",
    "SRANDMEMBER",
    "HRANDFIELD",
    "ZRANDMEMBER",
    "RANDOMKEY",
    "XCLAIM",
    "XAUTOCLAIM",
    "HEXPIRE",
    "HPEXPIRE",
    "HEXPIREAT",
    "HPEXPIREAT",
    "HSETEX",
    "HGETEX",
];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Class {
    /// A command that touches no key, such as PING, and is forwarded without scheduling.
    Passes,
    Step,
    /// A command that subscribes to pub/sub channels or unsubscribes from them.
    Subscription,
    /// A blocking pop such as BLPOP, which waits until one of its keys exists.
    Pop,
    /// A blocking command whose wake-up we cannot predict, such as XREAD BLOCK. The client gets no reply.
    Wait,
    /// A command that is unknown, random or time-dependent, such as SPOP, so runs with it may not replay.
    Unforeseeable,
    /// A command that the proxy rejects because it would break scheduling or resets, such as CONFIG SET.
    Refused,
}

#[derive(Clone)]
pub(super) struct Request {
    pub words: Words,
    pub class: Class,
    /// The command as a step for the transcript, without its reply.
    pub command: Command,
    pub shape: u64,
    /// Whether the command may read its keys' TTLs, so that the real TTLs must be restored first.
    pub reads_lifetimes: bool,
    /// A message for the user if the command's Lua script does something that cannot be scheduled.
    pub doubt: Option<String>,
    /// Whether the command is an EXEC that follows a WATCH.
    pub is_watching: bool,
    /// The commands queued since MULTI, if this is an EXEC.
    queued: Vec<Words>,
}

fn capitals(word: Option<&Bytes>) -> String {
    let word = word.map(|word| String::from_utf8_lossy(word).to_ascii_uppercase()).unwrap_or_default();
    clip_to(&one_line(&word), NAME_CHARACTERS_MAX)
}

/// A command's name in upper case, including any subcommand, as in `SCRIPT LOAD`.
pub(super) fn name_of(words: &[Bytes]) -> String {
    let name = capitals(words.first());
    match name.as_str() {
        "ACL" | "CLIENT" | "CLUSTER" | "CONFIG" | "FUNCTION" | "SCRIPT" => {
            format!("{name} {}", capitals(words.get(1)))
        }
        _ => name,
    }
}

/// Classifies the commands that we know by name. `None` leaves the decision to the flags of COMMAND INFO.
fn class_by_name(name: &str, words: &[Bytes]) -> Option<Class> {
    let has_option = |option: &str| words.iter().any(|word| word.eq_ignore_ascii_case(option.as_bytes()));
    Some(match name {
        "AUTH" | "HELLO" | "PING" | "ECHO" | "SELECT" | "INFO" | "TIME" | "COMMAND" | "ROLE" | "QUIT"
        | "WAIT" | "MULTI" | "DISCARD" | "UNWATCH" | "READONLY" | "READWRITE" | "CONFIG GET"
        | "ACL WHOAMI" | "SCRIPT LOAD" | "SCRIPT EXISTS" | "SCRIPT FLUSH" | "FUNCTION LOAD"
        | "FUNCTION LIST" | "CLUSTER INFO" | "CLUSTER SLOTS" => Class::Passes,
        "CLIENT TRACKING" | "CLIENT REPLY" | "CLIENT PAUSE" | "CLIENT KILL" | "CLIENT UNBLOCK" => {
            Class::Refused
        }
        _ if name.starts_with("CLIENT ") => Class::Passes,
        _ if name.starts_with("CONFIG ") || name.starts_with("ACL ") => Class::Refused,
        "MIGRATE" | "MOVE" | "SWAPDB" | "RESET" | "WAITAOF" | "SCRIPT DEBUG" => Class::Refused,
        "COPY" if has_option("DB") => Class::Refused,
        "SUBSCRIBE" | "PSUBSCRIBE" | "SSUBSCRIBE" | "UNSUBSCRIBE" | "PUNSUBSCRIBE" | "SUNSUBSCRIBE" => {
            Class::Subscription
        }
        "BLPOP" | "BRPOP" | "BRPOPLPUSH" | "BLMOVE" | "BLMPOP" | "BZPOPMIN" | "BZPOPMAX" | "BZMPOP" => {
            Class::Pop
        }
        "XREAD" | "XREADGROUP" if has_option("BLOCK") => Class::Wait,
        "XREAD" | "XREADGROUP" => Class::Step,
        "XPENDING" if has_option("IDLE") => Class::Unforeseeable,
        _ if UNFORESEEABLE.contains(&name) => Class::Unforeseeable,
        _ => return None,
    })
}

impl Request {
    pub(super) fn read(
        words: Words,
        database: u32,
        connection: ChannelId,
        server: &Server,
    ) -> io::Result<Self> {
        let name = name_of(&words);
        let flags = server.flags(&words[0])?;
        let has_flag = |flag: &str| flags.iter().flatten().any(|known| known == flag);
        let class = class_by_name(&name, &words).unwrap_or_else(|| match flags {
            None => Class::Unforeseeable,
            Some(_) if has_flag("admin") => Class::Refused,
            Some(_) if has_flag("blocking") => Class::Wait,
            Some(_) => Class::Step,
        });
        let names = if class == Class::Passes { Vec::new() } else { server.keys_of(&words)? };
        let keys: Vec<_> = names.into_iter().map(|name| Key { database, name }).collect();
        let names_all_keys = !keys.is_empty() && !matches!(name.as_str(), "SORT" | "SORT_RO");
        let command = Command {
            text: text(&name, words.iter().skip(1 + usize::from(name.contains(' ')))),
            connection: Some(connection),
            reach: if names_all_keys { Reach::NamedKeys } else { Reach::Everything },
            keys,
            may_write: !has_flag("readonly") && name != "WATCH",
            values: values::in_command(&words),
            reply: None,
            changes: Vec::new(),
            name,
        };
        let is_comparison =
            |word: &Bytes| word.eq_ignore_ascii_case(b"GT") || word.eq_ignore_ascii_case(b"LT");
        let reads_lifetimes = match command.name.as_str() {
            "EXPIRE" | "PEXPIRE" | "EXPIREAT" | "PEXPIREAT" => words.iter().skip(3).any(is_comparison),
            // RENAME and COPY carry a TTL to another key. The proxy answers TTL and PTTL itself.
            name => matches!(name, "EXPIRETIME" | "PEXPIRETIME" | "RENAME" | "RENAMENX" | "COPY"),
        };
        let mut request = Self {
            shape: hash(&command.name),
            words,
            class,
            command,
            reads_lifetimes,
            doubt: None,
            is_watching: false,
            queued: Vec::new(),
        };
        request.read_script(server)?;
        Ok(request)
    }

    /// Analyses a script call. EVAL and EVALSHA become the same step, since clients switch between them.
    fn read_script(&mut self, server: &Server) -> io::Result<()> {
        let Some(script) = self.words.get(1) else { return Ok(()) };
        let digest = match self.command.name.as_str() {
            "EVAL" | "EVAL_RO" => server.load_script(script)?,
            "EVALSHA" | "EVALSHA_RO" => script.to_ascii_lowercase().into(),
            "FCALL" | "FCALL_RO" => {
                self.command.reach = Reach::Everything;
                self.shape = hash(("FCALL", script));
                self.reads_lifetimes = true;
                return Ok(());
            }
            _ => return Ok(()),
        };
        match server.script(&digest) {
            Some(script) => (self.reads_lifetimes, self.doubt) = (script.reads_lifetimes, script.doubt),
            // Nothing will run: Redis answers with NOSCRIPT or a compile error.
            None => self.class = Class::Passes,
        }
        let short = digest.slice(..digest.len().min(DIGEST_CHARACTERS));
        self.command.name = "EVAL".into();
        self.command.text = text("EVAL", [&short].into_iter().chain(self.words.iter().skip(2)));
        self.command.reach = Reach::Everything;
        self.shape = hash(("EVAL", digest));
        Ok(())
    }

    /// Merges a transaction's queued commands and watched keys into its EXEC, which is scheduled as one step.
    pub(crate) fn absorb(&mut self, queued: &[Self], watched: Vec<Key>) {
        self.is_watching = !watched.is_empty();
        self.queued = queued.iter().map(|request| request.words.clone()).collect();
        let queued: Vec<_> = queued.iter().filter(|request| request.class != Class::Passes).collect();
        let commands = || queued.iter().map(|request| &request.command);
        let texts = commands().map(|command| command.text.as_str());
        let text = ["MULTI"].into_iter().chain(texts).chain(["EXEC"]).collect::<Vec<_>>().join("; ");
        self.command.text = clip_to(&text, TEXT_CHARACTERS_MAX);
        self.command.keys = commands().flat_map(|command| command.keys.clone()).chain(watched).collect();
        self.command.values = commands().flat_map(|command| command.values.clone()).collect();
        self.command.may_write = commands().any(|command| command.may_write);
        if commands().all(|command| command.reach == Reach::NamedKeys) {
            self.command.reach = Reach::NamedKeys;
        }
        self.reads_lifetimes = queued.iter().any(|request| request.reads_lifetimes);
        self.shape = hash(queued.iter().map(|request| request.shape).collect::<Vec<_>>());
    }

    /// Replaces our artificially extended TTLs with the real ones in the TTL and PTTL results of an EXEC.
    pub(crate) fn correct_lifetimes(
        &self,
        reply: &mut Value,
        time_to_live: impl Fn(&Bytes) -> Option<Duration>,
    ) {
        let Value::List(_, replies) = reply else { return };
        for (words, reply) in self.queued.iter().zip(replies) {
            let unit = match name_of(words).as_str() {
                "TTL" => 1_000,
                "PTTL" => 1,
                _ => continue,
            };
            let is_frozen =
                number::<u128>(&reply.bytes()).is_some_and(|left| left * unit >= CENTURY.as_millis() / 2);
            if let Some(left) = words.get(1).and_then(&time_to_live).filter(|_| is_frozen) {
                *reply = Value::integer((left.as_millis() + unit / 2) / unit);
            }
        }
    }

    /// Pairs each value in `reply` with its key or hash field, so that reports can mask secrets.
    pub(crate) fn values_in(&self, reply: &Value) -> Vec<(Bytes, Bytes)> {
        let commands = self.queued.iter().zip(reply.items()).chain([(&self.words, reply)]);
        commands.flat_map(|(words, reply)| values::in_reply(words, reply)).collect()
    }

    /// Hashes the command and its key names without their id-like parts, to recognize it when it repeats.
    pub(super) fn key(&self) -> u64 {
        let parts = self.command.keys.iter().flat_map(|key| key.name.split(|byte| *byte == b':'));
        let steady = parts.filter(|part| str::from_utf8(part).is_ok_and(is_steady));
        hash((self.shape, steady.collect::<Vec<_>>()))
    }

    /// The keys from which a pop takes, and the key to which it moves what it took.
    pub(crate) fn sources_and_target(&self) -> (&[Key], Option<&Key>) {
        match (self.command.name.as_str(), &self.command.keys[..]) {
            ("BRPOPLPUSH" | "BLMOVE", keys @ [_, target]) => (&keys[..1], Some(target)),
            (_, keys) => (keys, None),
        }
    }

    /// The timeout argument of a blocking pop. `None` if the pop waits forever.
    pub(super) fn timeout(&self) -> Option<Duration> {
        let is_first = matches!(self.command.name.as_str(), "BLMPOP" | "BZMPOP");
        let seconds = number(if is_first { self.words.get(1)? } else { self.words.last()? })?;
        Duration::try_from_secs_f64(seconds).ok().filter(|timeout| !timeout.is_zero())
    }
}

fn text<'a>(name: &str, arguments: impl Iterator<Item = &'a Bytes>) -> String {
    let words: Vec<_> = [name.to_owned()].into_iter().chain(arguments.map(|word| shown(word))).collect();
    clip_to(&one_line(&words.join(" ")), TEXT_CHARACTERS_MAX)
}
