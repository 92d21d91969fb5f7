//! Tries other orders of arrival for a run that broke the test without a race or a fault.

use std::collections::HashSet;

use super::evaluator::RunEvaluator;
use crate::run::record::Record;
use crate::run::{Action, Choice, Halt, Reading};

/// The most requests, messages and polls that are postponed. Each takes one run.
const POSTPONED_MAX: usize = 4;

/// The result of running a finding's requests and jobs one after another in other orders.
pub(super) enum OtherOrders {
    /// Some order was not tried, or its run stalled.
    Unknown,
    AllBreak,
    OnePasses(Box<Record>),
}

fn is_arrival(choice: &Choice) -> bool {
    matches!(
        choice.action,
        Action::Send
            | Action::Poll(_)
            | Action::Deliver(_)
            | Action::DeliverBatch(..)
            | Action::DeliverWithNext(_)
    )
}

/// Postpones each arrival of `record` for as long as possible, and then tries all of them in reverse.
pub(crate) async fn try_other_orders(
    evaluator: &mut RunEvaluator<'_>,
    record: &Record,
) -> Result<OtherOrders, Halt> {
    let file = evaluator.world().file.clone();
    // The copies of a session, a message or a worker share an identity, and are postponed together.
    let identity =
        |choice: &Choice| (file.sessions.get(choice.actor()).map(|own| own.program), choice.offered.shape);
    let mut arrivals: Vec<_> = record.moves().iter().filter(|choice| is_arrival(choice)).collect();
    let last = arrivals.pop().map(Choice::actor);
    if arrivals.iter().all(|choice| choice.action == Action::Send && Some(choice.actor()) == last) {
        return Ok(OtherOrders::AllBreak);
    }
    arrivals.dedup_by_key(|choice| identity(choice));
    let mut is_complete = arrivals.len() <= POSTPONED_MAX;
    let postponements = arrivals.iter().take(POSTPONED_MAX).map(|choice| Some(identity(choice)));
    for postponed in postponements.chain([None]).collect::<Vec<_>>() {
        let mut alternatives = 0;
        let mut choose = |choices: &[Choice]| {
            let is_batch = |choice: &Choice| {
                matches!(choice.action, Action::DeliverBatch(..) | Action::DeliverWithNext(_))
            };
            let steps =
                choices.iter().enumerate().filter(|(_, choice)| !choice.is_fault() && !is_batch(choice));
            let next = steps.min_by_key(|&(index, choice)| {
                let is_reversed = postponed.is_none() && is_arrival(choice);
                let place = if is_reversed { choices.len() - index } else { index };
                (!choice.offered.is_forced, is_arrival(choice), postponed == Some(identity(choice)), place)
            });
            if next.is_some_and(|(_, choice)| is_arrival(choice)) {
                let offered: HashSet<_> =
                    choices.iter().filter(|choice| is_arrival(choice)).map(identity).collect();
                alternatives += offered.len() - 1;
            }
            next.map(|(index, _)| index)
        };
        evaluator.warm_up().await?;
        let mut run = evaluator.runner.begin(record.variation()).await?;
        run.follow(|choices, _| choose(choices)).await?;
        let other = run.finish(Reading::Changes).await?;
        // These runs cover every order only if there is a single choice between two arrivals.
        is_complete &= alternatives <= 1;
        if other.stall().is_some() {
            is_complete = false;
        } else if !other.breaks_an_invariant() {
            return Ok(OtherOrders::OnePasses(Box::new(other)));
        }
    }
    Ok(if is_complete { OtherOrders::AllBreak } else { OtherOrders::Unknown })
}
