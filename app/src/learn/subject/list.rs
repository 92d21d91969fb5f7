//! Lists the subjects, from which every strip of links is made.

pub const SCENE: &str = "Scene";
pub const SCRIPT: &str = "Script";
pub const LESSON: &str = "Lesson";
pub const EXERCISE: &str = "Exercise";
pub const RECIPE: &str = "Recipe";
pub const LAB: &str = "Lab";

pub fn pages_about(subject: &str) -> String {
    format!("Pages about: {subject}")
}

/// One narrow subject, and the names of its pages.
#[derive(PartialEq, Eq)]
pub struct Subject {
    /// The value of `subject` in an address.
    pub name: &'static str,
    pub title: &'static str,
    pub scene: Option<&'static str>,
    pub lesson: Option<&'static str>,
    /// The place in the lesson, as the end of an address; empty for the whole lesson.
    pub lesson_anchor: &'static str,
    pub exercise: Option<&'static str>,
    pub recipe: Option<&'static str>,
    /// The lab's name, with the query that sets it up.
    pub lab: Option<&'static str>,
}

const fn subject(name: &'static str, title: &'static str) -> Subject {
    Subject {
        name,
        title,
        scene: None,
        lesson: None,
        lesson_anchor: "",
        exercise: None,
        recipe: None,
        lab: None,
    }
}

/// The first subject that names a page is that page's default.
pub static SUBJECTS: &[Subject] = &[
    Subject {
        scene: Some("lost-update"),
        lesson: Some("lost-update"),
        exercise: Some("lost-update"),
        recipe: Some("optimistic-locking"),
        lab: Some("concurrency?strategy=unprotected"),
        ..subject("lost-update", "Lost update")
    },
    Subject {
        scene: Some("lost-update"),
        lesson: Some("versions"),
        exercise: Some("optimistic-retry"),
        recipe: Some("optimistic-locking"),
        lab: Some("concurrency?strategy=optimistic"),
        ..subject("optimistic-locking", "Optimistic locking")
    },
    Subject {
        scene: Some("row-lock"),
        lesson: Some("wait-your-turn"),
        exercise: Some("job-queue"),
        recipe: Some("row-locks"),
        lab: Some("concurrency?strategy=row-lock"),
        ..subject("row-locks", "Row locks")
    },
    Subject {
        scene: Some("mutex"),
        lesson: Some("lost-update"),
        exercise: Some("oversell"),
        recipe: Some("row-locks"),
        lab: Some("concurrency?strategy=row-lock"),
        ..subject("mutex", "Locks across servers")
    },
    Subject {
        lesson: Some("two-rows"),
        exercise: Some("write-skew"),
        recipe: Some("row-locks"),
        lab: Some("concurrency?scenario=transfer&strategy=versions-of-moved"),
        ..subject("write-skew", "Write skew")
    },
    Subject {
        lesson: Some("two-rows"),
        exercise: Some("deadlock"),
        recipe: Some("row-locks"),
        lab: Some("concurrency?scenario=transfer&strategy=locks-request-order"),
        ..subject("deadlock", "Deadlocks")
    },
    Subject {
        lesson: Some("levels"),
        exercise: Some("write-skew"),
        lab: Some("concurrency?scenario=anomalies"),
        ..subject("isolation-levels", "Isolation levels")
    },
    Subject {
        scene: Some("fencing"),
        lesson: Some("leases"),
        exercise: Some("fenced-write"),
        recipe: Some("fenced-lease"),
        lab: Some("concurrency?strategy=distributed-lock&schedule=seeded&pause=buyer-1/write%231"),
        ..subject("fencing", "Fencing tokens")
    },
    Subject {
        scene: Some("compensation"),
        lesson: Some("undo"),
        exercise: Some("late-payment"),
        recipe: Some("saga"),
        lab: Some("concurrency?scenario=checkout"),
        ..subject("compensation", "Compensation")
    },
    Subject {
        scene: Some("late-event"),
        lesson: Some("out-of-order"),
        exercise: Some("out-of-order"),
        recipe: Some("version-check"),
        lab: Some("messages"),
        ..subject("late-events", "Late events")
    },
    Subject {
        scene: Some("gap"),
        lesson: Some("out-of-order"),
        exercise: Some("child-before-parent"),
        recipe: Some("early-events"),
        lab: Some("messages?strategy=version-buffer&deltas=1"),
        ..subject("early-events", "Early events")
    },
    Subject {
        scene: Some("partitioning"),
        lesson: Some("in-line"),
        lab: Some("messages?strategy=partitioned"),
        ..subject("partitioning", "Partitioning")
    },
    Subject {
        scene: Some("hot-key"),
        lesson: Some("in-line"),
        lab: Some("concurrency?strategy=single-writer"),
        ..subject("hot-key", "Hot keys")
    },
    Subject {
        scene: Some("new-partition"),
        lesson: Some("kafka"),
        exercise: Some("out-of-order"),
        recipe: Some("version-check"),
        lab: Some("messages?strategy=partitioned"),
        ..subject("new-partition", "Order in Kafka")
    },
    Subject {
        scene: Some("dead-letter"),
        lesson: Some("dead-letters"),
        exercise: Some("two-formats"),
        lab: Some("messages?strategy=partitioned&deliveries_max=1&redrive=1&poison=publisher/publish%231"),
        ..subject("dead-letters", "Dead letters")
    },
    Subject {
        scene: Some("retried-request"),
        lesson: Some("another-service"),
        exercise: Some("idempotency-key"),
        recipe: Some("idempotency-keys"),
        lab: Some("duplicates?strategy=idempotency-key&effect=1&lost-answer=consumer-1/call%231"),
        ..subject("idempotency-keys", "Idempotency keys")
    },
    Subject {
        scene: Some("second-delivery"),
        lesson: Some("once-more"),
        exercise: Some("inbox"),
        recipe: Some("inbox"),
        lab: Some("duplicates"),
        ..subject("second-delivery", "Duplicate deliveries")
    },
    Subject {
        lesson: Some("once-more"),
        exercise: Some("get-or-create"),
        recipe: Some("inbox"),
        ..subject("get-or-create", "Insert once")
    },
    Subject {
        scene: Some("second-delivery"),
        lesson: Some("ack-timeout"),
        exercise: Some("inbox"),
        recipe: Some("inbox"),
        lab: Some("duplicates"),
        ..subject("ack-timeout", "Ack timeouts")
    },
    Subject {
        lesson: Some("wait-your-turn"),
        exercise: Some("join-two-events"),
        recipe: Some("row-locks"),
        ..subject("joining-events", "Joining events")
    },
    Subject {
        lesson: Some("wait-your-turn"),
        exercise: Some("fan-in"),
        recipe: Some("row-locks"),
        ..subject("fan-in", "Fan-in")
    },
    Subject {
        scene: Some("dual-write"),
        lesson: Some("two-systems"),
        exercise: Some("outbox"),
        recipe: Some("outbox"),
        lab: Some("outbox"),
        ..subject("dual-write", "Dual write")
    },
    Subject {
        scene: Some("broker-outage"),
        lesson: Some("relay"),
        exercise: Some("outbox"),
        recipe: Some("outbox"),
        lab: Some("outbox?strategy=outbox-polling&orders=2&outage_at_ms=1&outage_ms=60"),
        ..subject("broker-outage", "Outbox relays")
    },
    Subject {
        scene: Some("relay-crash"),
        lesson: Some("relay"),
        exercise: Some("inbox"),
        recipe: Some("inbox"),
        lab: Some("outbox?strategy=outbox-polling&keeps_inbox=0&crash=relay/mark%231"),
        ..subject("relay-crash", "Published twice")
    },
    Subject {
        scene: Some("read-your-write"),
        lesson: Some("relay"),
        lesson_anchor: "#note-read-your-write",
        ..subject("read-your-write", "Read your write")
    },
    Subject {
        scene: Some("replay"),
        lesson: Some("once-more"),
        lesson_anchor: "#note-replay",
        exercise: Some("inbox"),
        recipe: Some("inbox"),
        ..subject("replay", "Replaying events")
    },
    Subject {
        lesson: Some("two-systems"),
        recipe: Some("cache-invalidation"),
        ..subject("stale-cache", "Stale caches")
    },
    Subject { lesson: Some("whole-way"), lab: Some("whole"), ..subject("end-to-end", "End to end") },
];
