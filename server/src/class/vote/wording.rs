//! The question and the answers of a vote: a lesson's, or else its scenario's yes-or-no question.

use app::labs::predict::Guess;

use crate::class::ballot::Question;

/// A scenario's vote. Unlike the scenario's card, it mentions neither the failure's cause nor its fix.
pub(super) struct Wording {
    scenario: &'static str,
    /// What happens in the run.
    pub situation: &'static str,
    /// Covers all of the scenario's invariants: the answer is yes if they hold, and no if any is violated.
    pub question: &'static str,
}

const SCENARIOS: [Wording; 8] = [
    Wording {
        scenario: "stock",
        situation: "Buyers order from the same stock at the same time.",
        question: "Will every buyer get the right answer, with no update lost and nothing oversold?",
    },
    Wording {
        scenario: "transfer",
        situation: "Tellers transfer money at the same time. A customer with two accounts may overdraw one if the \
                    other covers it.",
        question: "Will every transfer get the right answer, with no money lost or created and no overdraft that \
                   is not covered?",
    },
    Wording {
        scenario: "anomalies",
        situation: "Concurrent transactions read and write the same table.",
        question: "Will these transactions finish without an isolation anomaly?",
    },
    Wording {
        scenario: "order-status",
        situation: "A shop publishes an event for each status of an order. Consumers apply the events to the \
                    view that the customer sees.",
        question: "Will the view only move forward and end at the latest status, with no event lost or applied \
                   twice?",
    },
    Wording {
        scenario: "payments",
        situation: "A shop sends each payment as a message. A consumer receives it and charges the customer.",
        question: "Will every payment be charged, and none of them twice?",
    },
    Wording {
        scenario: "order-placed",
        situation: "A service saves orders in its database and notifies the warehouse through a broker.",
        question: "Will the warehouse handle exactly the changes that were saved, once each and in order?",
    },
    Wording {
        scenario: "shop",
        situation: "A customer places an order and retries if there is no response. A service saves the order \
                    and notifies the warehouse through a broker.",
        question: "Will each order be saved only once, and will the warehouse handle exactly the saved changes, \
                   once each and in order?",
    },
    Wording {
        scenario: "checkout",
        situation: "A coordinator reserves goods, takes a payment and ships a parcel, each through a different \
                    service.",
        question: "Will every order end either paid and shipped, or completely undone?",
    },
];

/// The wording for a scenario that has none of its own.
const GENERAL: Wording = Wording { scenario: "", situation: "", question: "Will every invariant hold?" };

/// The wording of a scenario's vote.
pub(super) fn of(scenario: &str) -> Wording {
    SCENARIOS.into_iter().find(|wording| wording.scenario == scenario).unwrap_or(GENERAL)
}

/// The text of a question. Backticks mark code.
pub(in crate::class) fn question(question: &Question) -> String {
    match &question.lesson {
        Some(lesson) => without_terms(&lesson.part.question),
        None => of(&question.spec.scenario).question.to_owned(),
    }
}

/// Each answer's value in the form, and its text.
pub(super) fn answers(question: &Question) -> Vec<(String, String)> {
    let Some(lesson) = &question.lesson else {
        return Guess::ALL.map(|(guess, name, _)| (name.to_owned(), answer(guess).to_owned())).into();
    };
    let answers = lesson.part.answers.iter().zip(1_usize..);
    answers.map(|(answer, number)| (number.to_string(), without_terms(&answer.text))).collect()
}

/// The texts of the [`answers`].
pub(in crate::class) fn answer_texts(question: &Question) -> Vec<String> {
    answers(question).into_iter().map(|(_, text)| text).collect()
}

/// The [`answers`] with their indexes, in the order in which they are shown.
pub(super) fn shown_answers(question: &Question) -> Vec<(usize, (String, String))> {
    let mut answers = Vec::from_iter(answers(question).into_iter().enumerate());
    if let Some(lesson) = &question.lesson {
        let order = app::learn::lesson::answer_order(&lesson.part);
        answers.sort_by_key(|(choice, _)| order.iter().position(|shown| shown == choice));
    }
    answers
}

/// Removes the asterisks with which a lesson marks its terms, and keeps those in code.
pub(super) fn without_terms(text: &str) -> String {
    let plain = |(index, part): (usize, &str)| {
        if index.is_multiple_of(2) { part.replace('*', "") } else { part.to_owned() }
    };
    text.split('`').enumerate().map(plain).collect::<Vec<_>>().join("`")
}

/// The label of an answer to a yes-or-no question.
fn answer(guess: Guess) -> &'static str {
    match guess {
        Guess::Holds => "Yes",
        Guess::Breaks => "No",
        Guess::Unknown => "Not sure",
    }
}
