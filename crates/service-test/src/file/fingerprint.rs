//! Hashes a test file's parsed contents, to match saved runs and cached setups to the file.

use serde_json::Value as Json;
use sha2::{Digest, Sha256};
use sql_check::ScriptError;

use super::bases::{self, Top};
use super::messages::DESTINATION_KEYS;
use super::{Body, Content, Parts, Request};

/// How many bytes of the SHA-256 digest to keep. Fingerprints detect edits and are not a security measure.
const BYTES_KEPT: usize = 16;

/// Hashes all settings that affect how a run executes.
///
/// `faults = []` only narrows the search, and `settle_ms` only sets its waits, so both are left out.
pub(crate) fn of_runs(top: &Top<'_>, file: &Parts) -> Result<String, ScriptError> {
    let keys = keys_of_runs().filter(|key| match *key {
        "faults" => file.has_faults(),
        "settle_ms" => false,
        _ => true,
    });
    hash(top, keys, file, file.requests())
}

/// Hashes the same settings, and those two as well, as the saved runs of earlier releases have them.
pub(crate) fn of_earlier_runs(top: &Top<'_>, file: &Parts) -> Result<String, ScriptError> {
    hash(top, keys_of_runs(), file, file.requests())
}

fn keys_of_runs() -> impl Iterator<Item = &'static str> {
    bases::keys().filter(|key| !["extends", "invariant", "preemptions"].contains(key))
}

/// Hashes all settings that affect the state after setup.
pub(crate) fn of_setup(top: &Top<'_>, file: &Parts) -> Result<String, ScriptError> {
    hash(
        top,
        ["service", "worker", "setup", "stub", "database", "cdc"].into_iter(),
        file,
        file.setup.requests.iter(),
    )
}

fn hash<'a>(
    top: &Top<'_>,
    keys: impl Iterator<Item = &'static str>,
    file: &Parts,
    requests: impl Iterator<Item = &'a Request>,
) -> Result<String, ScriptError> {
    let mut hasher = Sha256::new();
    let mut add = |bytes: &[u8]| {
        hasher.update((bytes.len() as u64).to_be_bytes());
        hasher.update(bytes);
    };
    for value in keys.filter_map(|key| top.get(key)) {
        let mut json = value.json()?;
        if value.key == "message" {
            remove_deliveries_for_brokers(&mut json);
        }
        json.sort_all_objects();
        add(value.key.as_bytes());
        // Normalize line endings, which Git may convert on checkout.
        add(json.to_string().replace(r"\r\n", r"\n").as_bytes());
    }
    for (_, sql) in file.setups().filter_map(|(_, setup)| setup.sql_file.as_ref()) {
        add(sql.replace("\r\n", "\n").as_bytes());
    }
    for request in requests {
        let Body::Multipart(parts) = &request.body else { continue };
        for part in parts {
            if let Content::Bytes(bytes) = &part.content {
                add(bytes);
            }
        }
    }
    Ok(hasher.finalize()[..BYTES_KEPT].iter().map(|byte| format!("{byte:02x}")).collect())
}

/// In a message for a broker, `deliveries = 1` only narrows the search, so a saved run stays valid with it.
fn remove_deliveries_for_brokers(messages: &mut Json) {
    for message in messages.as_array_mut().into_iter().flatten().filter_map(Json::as_object_mut) {
        if DESTINATION_KEYS.iter().any(|key| message.contains_key(*key)) {
            message.remove("deliveries");
        }
    }
}
