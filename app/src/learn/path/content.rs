//! Holds the texts that lead along the learning path.

pub(crate) mod predictions;
pub(crate) mod summary;

pub const SCENE: &str = "Scene";

pub const FULL: &str = "The full path";
pub const ESSENTIALS: &str = "The essentials";

/// A chapter of the essentials, with the names of its steps.
pub struct Chapter {
    pub title: &'static str,
    pub aim: &'static str,
    pub scene: &'static str,
    pub exercise: &'static str,
    pub extra_scene: &'static str,
    /// The name of the chapter's row in the summary.
    pub failure: &'static str,
}

pub const CHAPTERS: &[Chapter] = &[
    Chapter {
        title: "Concurrent writes",
        aim: "Two requests change the same row, and one change is lost.",
        scene: "lost-update",
        exercise: "lost-update",
        extra_scene: "compensation",
        failure: "Lost update",
    },
    Chapter {
        title: "The order of events",
        aim: "An old event arrives last, and overwrites newer state.",
        scene: "late-event",
        exercise: "out-of-order",
        extra_scene: "dead-letter",
        failure: "Late event",
    },
    Chapter {
        title: "Duplicates",
        aim: "An event is delivered twice, and its order ships twice.",
        scene: "second-delivery",
        exercise: "inbox",
        extra_scene: "retried-request",
        failure: "Second delivery",
    },
    Chapter {
        title: "The outbox",
        aim: "A service commits, and crashes before it publishes the event.",
        scene: "dual-write",
        exercise: "outbox",
        extra_scene: "relay-crash",
        failure: "Lost or phantom event",
    },
];

/// The scenes of the essentials, each with its introduction, which is marked up like a lesson's paragraph.
/// The introductions name every cause that an incident can have.
pub const ESSENTIAL_SCENES: [(&str, &str); 8] = [
    (
        "lost-update",
        "Code that reads a value and writes it back can overwrite another write: a *lost update*. Check a \
         *version* in the write, or let one UPDATE do the arithmetic. Stock also goes wrong if a \
         cancelled order never returns its unit: that needs a *compensation*.",
    ),
    (
        "compensation",
        "A rollback cannot undo what an earlier transaction has committed. A *compensation* undoes it \
         with a new write. Without one, the stock stays too low.",
    ),
    (
        "late-event",
        "A *broker* delivers each event to a *consumer*, which updates the *view* that customers see. \
         Events can overtake each other, so write only a higher *version*. An event that fails every time \
         is set aside as a *dead letter*, until you redrive it.",
    ),
    (
        "dead-letter",
        "An event that fails every time would block its queue, so it becomes a *dead letter*. Fix the \
         consumer, and then *redrive* the event: publish it again.",
    ),
    (
        "second-delivery",
        "A broker that gets no *ack* delivers the event again. An *inbox* stores each event's id in the \
         transaction of its effect, and skips a known id. Clients repeat requests too: that makes a \
         second order, unless you check an *idempotency key*.",
    ),
    (
        "retried-request",
        "A retry places a second order with its own events, so an *inbox* cannot help. The client sends \
         the same *idempotency key* each time, and the service stores it with the order.",
    ),
    (
        "dual-write",
        "The database and the broker share no transaction, so a crash between the commit and the publish \
         loses the event. With an *outbox*, the event is a row that commits with the order. A *relay* \
         publishes it afterwards, at least once.",
    ),
    (
        "relay-crash",
        "A *relay* publishes a row, and then marks it as sent. After a crash in between, it publishes the \
         row again. So the consumer of an *outbox* must handle duplicates.",
    ),
];

/// The scenes on the full path, with their introductions.
pub const SCENES: [(&str, &str); 2] = [
    (
        "read-your-write",
        "A view is written after the commit, so for a moment it lacks the newest order. This is *eventual \
         consistency*: nothing is lost, and the view catches up. To *read your own writes*, wait for their \
         version, answer from the write, or read the source.",
    ),
    (
        "replay",
        "A fix stops new damage, but wrong rows stay wrong. If you have kept the events, a *replay* can \
         rebuild a view from them. Take care where you send them: these consumers also ship parcels, and \
         their *inbox* has seen every event.",
    ),
];

/// A quiet link to a later step.
pub fn skip_to(title: &str) -> String {
    format!("Skip to: {title}")
}
