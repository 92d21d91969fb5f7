//! Lists each recipe's handlers in Java and Go, with the traps of Spring that apply to it.

/// A recipe in Java and Go.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Ports {
    recipe: &'static str,
    /// `Handler.java`.
    pub java: &'static str,
    /// `handler.go`.
    pub go: &'static str,
    /// Mistakes that break this recipe under Spring's `@Transactional`.
    pub spring_traps: &'static [&'static str],
}

impl Ports {
    /// The ports of the recipe with this name.
    pub(crate) fn of(recipe: &str) -> Option<&'static Self> {
        PORTS.iter().find(|ports| ports.recipe == recipe)
    }

    /// Names the libraries that the Java handler needs.
    pub(crate) fn java_dependencies(&self) -> &'static str {
        if self.java.lines().any(|line| line.starts_with("import com.google.gson.")) {
            "Dependencies: `org.postgresql:postgresql` and `com.google.code.gson:gson`."
        } else {
            "Dependency: `org.postgresql:postgresql`."
        }
    }
}

macro_rules! ports {
    ($name:literal, $traps:expr) => {
        Ports {
            recipe: $name,
            java: include_str!(concat!("../../../../recipes/", $name, "/Handler.java")),
            go: include_str!(concat!("../../../../recipes/", $name, "/handler.go")),
            spring_traps: &$traps,
        }
    };
}

const SELF_CALL: &str = "A call from the same class bypasses Spring's proxy, and begins no transaction. Call the \
    method from another bean, or use a `TransactionTemplate`.";
const CHECKED_EXCEPTION: &str = "By default, a checked exception commits the work so far. Set \
    `rollbackFor = Exception.class`.";
const EARLY_ACK: &str = "Spring commits after the method returns, so even its last line runs before the commit. \
    Acknowledge in the caller, or leave it to the listener container.";
const SKIPPED_RECORD: &str = "By default, Spring's Kafka container tries a record ten times without a pause, and then logs and skips it. A \
    short outage of the database loses messages. Give it a `DefaultErrorHandler` with a back-off that outlasts \
    an outage, and a `DeadLetterPublishingRecoverer`. Keep each wait below `max.poll.interval.ms`, because the \
    consumer sleeps without polling.";

const PORTS: &[Ports] = &[
    ports!(
        "optimistic-locking",
        [
            "Keep the retry loop outside the transaction. JPA checks `@Version` when it flushes, often after your \
            method has returned, and a conflict rolls the whole transaction back.",
            SELF_CALL,
            CHECKED_EXCEPTION,
        ]
    ),
    ports!(
        "row-locks",
        [
            "`@Transactional` alone does not lock what you read. Adding `synchronized` to the method does not help, \
            because it is released before the commit.",
            SELF_CALL,
            CHECKED_EXCEPTION,
        ]
    ),
    ports!(
        "fenced-lease",
        [
            "Do not put `rewrite` or its caller into a transaction. The lease's row would stay locked, so other \
            workers would wait for a paused holder even after the expiry. `Propagation.NEVER` enforces this.",
        ]
    ),
    ports!(
        "idempotency-keys",
        [
            "Do not put all of `pay` into one transaction. A rollback after the charge would remove the claim with \
            its provider key, and the retry would charge again.",
            "`REQUIRES_NEW` commits the claim, but takes a second connection while the first is held. Under load, \
            that can use up the pool.",
            SELF_CALL,
        ]
    ),
    ports!(
        "inbox",
        [
            EARLY_ACK,
            SKIPPED_RECORD,
            "Do not catch `DuplicateKeyException` and go on: PostgreSQL has aborted the transaction. Keep \
            `on conflict do nothing`.",
            SELF_CALL,
            CHECKED_EXCEPTION,
        ]
    ),
    ports!(
        "version-check",
        [
            EARLY_ACK,
            SKIPPED_RECORD,
            "`@Transactional` around `findById`, a comparison and `save` does not keep another consumer from writing \
            in between. Keep the single upsert.",
        ]
    ),
    ports!("early-events", [EARLY_ACK, SKIPPED_RECORD, SELF_CALL, CHECKED_EXCEPTION]),
    ports!(
        "outbox",
        [
            "Publishing from a `@TransactionalEventListener` is no outbox. By default it runs after the commit, and a \
            crash in between loses the event.",
            "Insert the event with `Propagation.MANDATORY`. With `REQUIRES_NEW` or `@Async`, it commits even if the \
            order rolls back.",
            "`KafkaTemplate.send` returns before the broker confirms, so wait with `get`. Its exceptions are checked, \
            and would commit the relay's delete: set `rollbackFor = Exception.class`.",
            SELF_CALL,
        ]
    ),
    ports!(
        "saga",
        [
            "Do not put `run` or its caller into a transaction. A rollback would erase the stored steps, but not what \
            the services did. `Propagation.NEVER` enforces this.",
        ]
    ),
    ports!(
        "cache-invalidation",
        [
            "`@CacheEvict` inside a transaction evicts before the commit. A transaction-aware cache manager waits for \
            the commit, but a slow `@Cacheable` reader can still store the old value afterwards.",
            "Spring commits after the outermost transactional method returns. Invalidate in that method's caller.",
            SELF_CALL,
        ]
    ),
];

#[cfg(test)]
mod tests {
    use super::Ports;
    use crate::reference::recipes::content::RECIPES;

    #[test]
    fn every_recipe_has_its_ports() {
        for recipe in RECIPES {
            assert!(Ports::of(recipe.name).is_some(), "{}", recipe.name);
        }
    }
}
