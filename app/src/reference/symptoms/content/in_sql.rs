//! Lists the symptoms that the playground reproduces, because no lab has their fault.

use super::SqlSymptom;
use super::errors::{FIX, REPRODUCE};
use super::list::{OLD_DATA, STUCK_WORK, WRONG_NUMBERS};

/// The symptoms under their headings.
pub(super) const GROUPS: &[(&str, &[SqlSymptom])] =
    &[(WRONG_NUMBERS, NUMBERS), (OLD_DATA, ORDER), (STUCK_WORK, STUCK)];

const NUMBERS: &[SqlSymptom] = &[SqlSymptom {
    name: "distributed-lock-before-commit",
    title: "We hold a lock, and still read the old value",
    source: "",
    also: &[
        "lock released before the transaction commits",
        "synchronized or Redisson lock inside @Transactional does not work",
        "lost update despite a distributed lock",
    ],
    cause: "The code released its lock inside the transaction. The next holder read the row before that \
        transaction committed.",
    fix: "Take the lock before the transaction begins, and release it after the commit. A row lock always lasts \
        until the commit.",
    examples: &[("early-unlock", REPRODUCE), ("early-unlock-around-transaction", FIX)],
    recipe: "row-locks",
}];

const ORDER: &[SqlSymptom] = &[
    SqlSymptom {
        name: "missing-tombstone",
        title: "A deleted record came back",
        source: "",
        also: &[
            "deleted document reappears in the index or the read model",
            "update arrives after the delete",
        ],
        cause: "The delete removed the row together with its version. A late update found nothing newer, and \
        inserted the row again.",
        fix: "Keep a tombstone: the ID, a mark and the version of the delete. Remove it only after the last possible \
        redelivery.",
        examples: &[("deleted-row-returns", REPRODUCE), ("deleted-row-returns-tombstone", FIX)],
        recipe: "version-check",
    },
    SqlSymptom {
        name: "skipped-delta",
        title: "A total misses the change that arrived late",
        source: "",
        also: &["version check drops a delta", "version 3 arrives before version 2"],
        cause: "The events carry changes, such as \"add 5\". The consumer applied a higher version first, and then \
            skipped the late one as old.",
        fix: "Apply only the next version, and park early events in a table until they are due.",
        examples: &[("scene-gap", REPRODUCE), ("scene-gap-fixed", FIX)],
        recipe: "early-events",
    },
    SqlSymptom {
        name: "stale-cache",
        title: "The cache has the old value, although we cleared it",
        source: "",
        also: &[
            "stale cache after invalidation",
            "slow reader refills the cache",
            "@CacheEvict before the commit",
        ],
        cause: "A reader read the old row before the writer committed, and filled the cache after the writer had \
            cleared it.",
        fix: "Invalidate after the commit, and make a late fill harmless, with a lease or a generation in the key.",
        examples: &[("stale-cache", REPRODUCE), ("stale-cache-generation", FIX)],
        recipe: "cache-invalidation",
    },
];

const STUCK: &[SqlSymptom] = &[
    SqlSymptom {
        name: "blocked-outbox",
        title: "The outbox grows, and nothing is published",
        source: "",
        also: &[
            "one bad event blocks the outbox",
            "outbox messages are stuck in pending",
            "relay or dispatcher retries the same batch forever",
            "RecordTooLargeException",
            "outbox payload cannot be deserialized",
        ],
        cause: "The broker rejects the oldest event, for example for its size. Every poll starts with that row, \
            and fails again.",
        fix: "Park a row that can never be sent, and hold back only the later events of its key. Keep retrying \
            during an outage. Alert on parked rows, and on the age of the oldest row.",
        examples: &[("blocked-outbox", REPRODUCE), ("blocked-outbox-park-key", FIX)],
        recipe: "outbox",
    },
    SqlSymptom {
        name: "idempotency-key-in-progress",
        title: "An idempotency key stays in progress, and every retry is refused",
        source: "",
        also: &[
            "IdempotencyAlreadyInProgressError",
            "idempotency_key_in_use",
            "409 Conflict forever after a crash, an exception or a timeout",
            "request is stuck as still processing",
        ],
        cause: "The first attempt claimed the key, and died before it stored a response. Nothing ends its claim.",
        fix: "Let the claim expire, so that a retry takes it over. The first attempt may have charged, so call \
            the provider with the same key. Once the provider may have forgotten that key, leave the claim to a person.",
        examples: &[("abandoned-idempotency-key", REPRODUCE), ("abandoned-idempotency-key-take-over", FIX)],
        recipe: "idempotency-keys",
    },
    SqlSymptom {
        name: "failed-compensation",
        title: "A compensation failed, and the order is only half undone",
        source: "",
        also: &[
            "rollback step of a saga fails",
            "refund or release of the reservation fails and is never retried",
            "saga is stuck in compensating",
        ],
        cause: "The refund failed while its service was down. The coordinator ended the saga anyway, so nothing \
            tried again.",
        fix: "Keep the saga open until each compensation has succeeded, and retry on a timer with the same key. \
            If a service refuses for good, or may have forgotten the key, alert an operator.",
        examples: &[("failed-compensation", REPRODUCE), ("failed-compensation-stay-open", FIX)],
        recipe: "saga",
    },
];
