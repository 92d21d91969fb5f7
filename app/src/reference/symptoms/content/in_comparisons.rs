//! Lists the symptoms that a question of the dashboard's Compare reproduces.

use super::SqlSymptom;
use super::in_scenes::BLANK;
use super::list::{MISSING_DATA, STUCK_WORK};

/// Symptoms, each with the question that reproduces it.
pub(super) const QUESTIONS: &[(&str, &str)] = &[("retry-storm", "storm"), ("retries-exhausted", "retries")];

/// The symptoms, each with its heading.
pub(super) const SYMPTOMS: &[(&str, SqlSymptom)] = &[
    (
        STUCK_WORK,
        SqlSymptom {
            name: "retry-storm",
            title: "The spike is over, and the service does not recover",
            also: &[
                "retry storm, retry amplification or metastable failure",
                "clients time out and retry, which keeps the server overloaded",
                "throughput is at capacity, but goodput is zero",
                "request queue keeps growing, and every call times out",
                "cascading failure or congestion collapse after a traffic peak",
            ],
            cause: "Requests wait for longer than the clients' timeout, so the clients send them again. The service \
                still works on the abandoned ones, and the retries alone keep it overloaded.",
            fix: "Use a longer timeout and fewer tries, and refuse work early when the queue is long. Idempotency \
                keys prevent the duplicates. They end the storm only if a replay skips the slow work, as it does in \
                the dashboard's shop.",
            recipe: "idempotency-keys",
            ..BLANK
        },
    ),
    (
        MISSING_DATA,
        SqlSymptom {
            name: "retries-exhausted",
            title: "A short outage turned healthy messages into dead letters",
            also: &[
                "all retries are exhausted within milliseconds while a dependency is down",
                "DLQ fills up during a database failover or a downstream outage",
                "transient error reaches the maximum attempts, with no delay between them",
                "Spring Kafka DefaultErrorHandler: Backoff FixedBackOff exhausted",
                "MaxDeliveryCountExceeded",
            ],
            cause: "The tries follow each other so quickly that all of them fall within the outage. The consumer \
                then takes a healthy message for a poison message.",
            fix: "Let the waits between the tries add up to more than the outage, or pause the consumer until the \
                dependency is back. Its partition waits as long. Spring Kafka sleeps without polling by default, so \
                keep each wait below `max.poll.interval.ms`. Then redrive the dead letters, behind an inbox and a \
                version check.",
            ..BLANK
        },
    ),
];
