//! Describes the questions of the dashboard's Compare to search.

use model::shop::comparison::{QUESTIONS, Question};

use super::index::Document;
use crate::reference::symptoms::question_address;

/// The kind of a hit that is a question.
pub(super) const KIND: &str = "Compare";

/// The field's terms for the subject of each question.
const TERMS: [(&str, &[&str]); 8] = [
    (
        "locks",
        &["optimistic versus pessimistic locking", "lock throughput under contention", "locking benchmark"],
    ),
    (
        "backoff",
        &[
            "exponential backoff with jitter",
            "retry policy for conflicts of concurrent writers",
            "thundering herd",
        ],
    ),
    (
        "polling",
        &[
            "outbox polling interval",
            "outbox latency",
            "slow or delayed events with an outbox",
            "polling or notification",
        ],
    ),
    (
        "consumers",
        &[
            "number of consumers",
            "consumers and partitions",
            "consumer concurrency",
            "add consumers to reduce the lag",
        ],
    ),
    (
        "retries",
        &["retry delay", "number of retries before the dead-letter queue", "maximum delivery attempts"],
    ),
    ("retention", &["deduplication window", "inbox retention", "expiry and cleanup of deduplication ids"]),
    ("timeout", &["client timeout", "request timeout", "deadline of a call"]),
    ("storm", &["retry storm", "retry amplification", "metastable failure", "overload and load shedding"]),
];

/// One document for each question.
pub(super) fn documents() -> impl Iterator<Item = Document> {
    QUESTIONS.iter().map(|question| {
        // Alone, a label such as "Locks" would outrank every other page about its subject.
        let label = format!("{KIND}: {}", question.label);
        let terms = terms(question).iter().map(|term| (*term).to_owned());
        let Question { vary, measure, cost, .. } = question;
        Document {
            kind: KIND.to_owned(),
            title: question.title.to_owned(),
            summary: question.advice.to_owned(),
            address: question_address(question.name),
            names: terms.chain([label]).collect(),
            body: [vary.name(), vary.label(), measure.name, cost.name].join("\n"),
        }
    })
}

fn terms(question: &Question) -> &'static [&'static str] {
    TERMS.iter().find(|(name, _)| *name == question.name).map_or(&[], |(_, terms)| terms)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn terms_belong_to_questions() {
        assert!(TERMS.iter().all(|(name, _)| Question::named(name).is_ok()));
    }
}
