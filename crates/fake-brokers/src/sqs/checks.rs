//! The requests and entries that SQS refuses, and its errors for them.

use std::collections::BTreeSet;
use std::time::Duration;

use serde_json::Value as Json;

use super::{entries, seconds};
use crate::model::{Order, Queues, Receipt, Settings};

const BATCH_ENTRIES_MAX: usize = 10;
/// Of one message, and of a batch.
const BODY_BYTES_MAX: usize = 1024 * 1024;
const DELAY_MAX: Duration = Duration::from_secs(15 * 60);
const VISIBILITY_MAX: Duration = Duration::from_secs(12 * 60 * 60);
const INVALID: &str = "InvalidParameterValue";

#[derive(Clone)]
pub(super) struct Error {
    pub kind: &'static str,
    pub message: &'static str,
}

impl Error {
    pub(crate) const NO_QUEUE: Self =
        Self { kind: "QueueDoesNotExist", message: "The specified queue does not exist." };

    /// Its name in the older query protocol, which the SDKs still show.
    pub(super) fn code(&self) -> String {
        match self.kind {
            "QueueDoesNotExist" => "AWS.SimpleQueueService.NonExistentQueue".into(),
            INVALID | "MissingParameter" | "ReceiptHandleIsInvalid" => self.kind.into(),
            kind => format!("AWS.SimpleQueueService.{kind}"),
        }
    }
}

fn ensure(holds: bool, kind: &'static str, message: &'static str) -> Result<(), Error> {
    if holds { Ok(()) } else { Err(Error { kind, message }) }
}

fn body_bytes(entry: &Json) -> usize {
    entry["MessageBody"].as_str().map_or(0, str::len)
}

/// What fails a batch as a whole.
pub(super) fn batch(request: &Json) -> Result<(), Error> {
    let entries = entries(request);
    let ids = BTreeSet::from_iter(entries.iter().map(|entry| entry["Id"].as_str()));
    let bytes: usize = entries.iter().map(body_bytes).sum();
    let is_batch = request["Entries"].is_array();
    ensure(!entries.is_empty(), "EmptyBatchRequest", "The batch has no entries.")?;
    ensure(
        entries.len() <= BATCH_ENTRIES_MAX,
        "TooManyEntriesInBatchRequest",
        "The batch has more than 10 entries.",
    )?;
    ensure(
        ids.len() == entries.len(),
        "BatchEntryIdsNotDistinct",
        "Two entries of the batch have the same Id.",
    )?;
    ensure(!is_batch || bytes <= BODY_BYTES_MAX, "BatchRequestTooLong", "The batch is larger than 1 MiB.")
}

pub(super) fn message(entry: &Json, queue: &Settings) -> Result<(), Error> {
    let delay = seconds(&entry["DelaySeconds"]).unwrap_or_default();
    ensure(body_bytes(entry) > 0, "MissingParameter", "The message has no MessageBody.")?;
    ensure(body_bytes(entry) <= BODY_BYTES_MAX, INVALID, "The message is larger than 1 MiB.")?;
    ensure(delay <= DELAY_MAX, INVALID, "DelaySeconds is more than 900.")?;
    if queue.order != Order::Groups {
        return Ok(());
    }
    // A queue that was created elsewhere is taken to deduplicate by content.
    let is_by_content = queue.declared.as_ref().is_none_or(|attributes| {
        attributes.get("ContentBasedDeduplication").is_some_and(|flag| flag == "true")
    });
    ensure(delay.is_zero(), INVALID, "A message of a FIFO queue cannot have DelaySeconds.")?;
    ensure(entry["MessageGroupId"].is_string(), "MissingParameter", "The message has no MessageGroupId.")?;
    ensure(
        is_by_content || entry["MessageDeduplicationId"].is_string(),
        INVALID,
        "The message has no MessageDeduplicationId, and its queue no ContentBasedDeduplication.",
    )
}

/// The receipt of a delete, or of a change of visibility.
pub(super) fn receipt(entry: &Json, queues: &Queues) -> Result<Receipt, Error> {
    let receipt = entry["ReceiptHandle"].as_str().and_then(|handle| handle.parse().ok());
    let receipt = receipt
        .ok_or(Error { kind: "ReceiptHandleIsInvalid", message: "The receipt handle is not valid." })?;
    if let Some(timeout) = seconds(&entry["VisibilityTimeout"]) {
        ensure(timeout <= VISIBILITY_MAX, INVALID, "VisibilityTimeout is more than 43200.")?;
        // To give a message back is a step, which must not depend on when it was asked for.
        let is_extensible = timeout.is_zero() || !queues.has_expired(receipt);
        ensure(is_extensible, "MessageNotInflight", "The message is not in flight.")?;
    }
    Ok(receipt)
}
