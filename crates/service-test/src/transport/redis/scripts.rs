//! Scans a Lua script's source for Redis commands that read TTLs or are nondeterministic.

use super::request::{LIFETIME_READS, UNFORESEEABLE};

/// The result of scanning a Lua script's source for commands that need special handling.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Script {
    /// Whether the script may read its keys' TTLs, so that the real TTLs must be restored first.
    pub reads_lifetimes: bool,
    pub doubt: Option<String>,
}

impl Script {
    pub(super) fn read(source: &[u8]) -> Self {
        let source = String::from_utf8_lossy(source).to_ascii_uppercase().replace('\'', "\"");
        // Returns the argument text of each call of the Redis command `name` in the script.
        let calls = |name: &str| {
            let quoted = format!("\"{name}\"");
            let rests =
                source.match_indices(&quoted).map(|(at, _)| (&source[..at], &source[at + quoted.len()..]));
            let calls = rests.filter(|(before, _)| before.trim_end().ends_with('('));
            calls.map(|(_, rest)| rest.split(')').next().unwrap_or_default()).collect::<Vec<_>>()
        };
        let reads: Vec<_> = LIFETIME_READS.into_iter().flat_map(calls).collect();
        let is_undeclared = |key: &&str| key.contains("ARGV") || key.contains('"') || key.contains("..");
        let doubt = match UNFORESEEABLE.into_iter().find(|name| !calls(name).is_empty()) {
            Some(name) => {
                Some(format!("`{name}` in a script is not scheduled: its result depends on chance or on the clock"))
            }
            None => reads.iter().any(is_undeclared).then(|| {
                "a script reads the time to live of a key that is not in KEYS, and got a wrong one; pass it in KEYS".into()
            }),
        };
        let compares =
            source.contains("EXPIRE") && ["\"GT\"", "\"LT\""].iter().any(|option| source.contains(option));
        let moves = ["RENAME", "RENAMENX", "COPY"].into_iter().any(|name| !calls(name).is_empty());
        Self { reads_lifetimes: !reads.is_empty() || compares || moves, doubt }
    }
}

#[cfg(test)]
mod tests {
    use super::Script;

    #[test]
    fn only_commands_and_their_options_count() {
        for (source, reads_lifetimes, has_doubt) in [
            ("local throttle = opts['ttl']; return redis.call('get', KEYS[1])", false, false),
            ("return redis.call( 'pttl', KEYS[1])", true, false),
            ("return redis.call(\"EXPIRE\", KEYS[1], 9, \"gt\")", true, false),
            ("return redis.call('ttl', 'lock:' .. ARGV[1])", true, true),
            ("return redis.call('spop', KEYS[1])", false, true),
        ] {
            let script = Script::read(source.as_bytes());
            assert_eq!(
                (script.reads_lifetimes, script.doubt.is_some()),
                (reads_lifetimes, has_doubt),
                "{source}"
            );
        }
    }
}
