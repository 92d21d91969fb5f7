//! Describes the faults that occurred in a run.

use super::super::observations::{Seen, Sight};
use super::super::phrases::{listed, mishap, operation, step, who};
use super::super::{Counted, Kind, Sentence};
use super::told;
use crate::journal::event::{Entry, Event, Manner};
use crate::spec::names::COMMIT;

/// All trouble of these kinds in one sentence, each kind with its first example.
pub(super) fn sentence(kinds: &[Counted], seen: &Seen, about: &[String], is_met: bool) -> Option<Sentence> {
    let found = kinds.iter().filter_map(|of| Some((*of, seen.sight(*of)?)));
    let mut found: Vec<(Counted, &Sight, String)> =
        found.filter_map(|(of, sight)| Some((of, sight, words(of, &sight.first)?))).collect();
    // As it came.
    found.sort_by_key(|(_, sight, _)| sight.first.last().map(|entry| entry.seq));
    if found.is_empty() {
        return None;
    }
    let parts: Vec<String> = found
        .iter()
        .map(|(of, sight, words)| match sight.times {
            1 => words.clone(),
            times => format!("{words}, the first of {times} {}", came(*of)),
        })
        .collect();
    let parts = if parts.len() > 1 { parts.join("; ") } else { listed(&parts) };
    let is_unnoticed = matches!(found.as_slice(), [(Counted::Outages, ..)]) && !seen.has_failed_step;
    let end = match (is_met, is_unnoticed) {
        (true, _) => "",
        (false, true) => " No step failed by it.",
        (false, false) => " No invariant broke by it.",
    };
    let told = Sentence::new(Kind::Trouble, format!("Trouble came: {parts}.{end}"), about.to_vec());
    let many = found.iter().filter(|(_, sight, _)| sight.times > 1);
    Some(many.fold(told, |told, (of, sight, _)| told.counting(*of, sight.times)))
}

/// What was to change something that nobody had placed yet, or that was lost before its commit.
pub(super) fn too_early(seen: &Seen, about: &[String]) -> Option<Sentence> {
    told(Kind::Trouble, Counted::NotThere, seen.sight(Counted::NotThere)?, about, |entry| {
        let (actor, operation) = (who(entry), operation(entry));
        Some(format!(
            "{operation} was about an order that was not there, and {actor} gave it up [{}]",
            entry.seq
        ))
    })
}

/// Who gave up, and whether anything of it was done by then.
pub(super) fn gave_up(seen: &Seen, about: &[String]) -> Option<Sentence> {
    let sight = seen.sight(Counted::GaveUp)?;
    let told = told(Kind::Trouble, Counted::GaveUp, sight, about, |entry| {
        let (actor, operation) = (who(entry), operation(entry));
        let gave_up = format!("{actor} gave up {operation} when its attempts had run out");
        Some(match sight.first.as_slice() {
            [made, _] => format!(
                "{gave_up} [{}]. What it had committed before that [{}] was not taken back",
                entry.seq, made.seq
            ),
            _ => format!("{gave_up}, and nothing of it was done [{}]", entry.seq),
        })
    })?;
    // The line above the picture says how many, be it one.
    Some(if told.counts.is_empty() { told.counting(Counted::GaveUp, sight.times) } else { told })
}

/// What came several times: of those to whom it happened only the first is named.
fn came(of: Counted) -> &'static str {
    match of {
        Counted::Crashes => "times that somebody crashed",
        Counted::Standstills => "times that somebody stood still",
        Counted::Losses => "times that a message or an answer was lost or too late",
        Counted::Outages => "outages",
        Counted::Rebalances => "times that a partition changed hands",
        _ => "times that such a thing came",
    }
}

fn words(of: Counted, example: &[Entry]) -> Option<String> {
    let entry = example.last()?;
    let (actor, seq) = (who(entry), entry.seq);
    Some(match (of, &entry.event) {
        (Counted::Standstills, _) => format!("{actor} stood still for a while [{seq}]"),
        (Counted::Losses, Event::CutOff(_)) if step(entry) == COMMIT => {
            format!("{actor} never heard whether its commit had gone through [{seq}]")
        }
        (
            Counted::Crashes | Counted::Losses | Counted::Unanswered | Counted::Stuck | Counted::DeadLettered,
            _,
        ) => mishap(entry)?,
        (Counted::AskedAgain, _) => format!("{actor} asked again for {} [{seq}]", operation(entry)),
        (Counted::Doubled, Event::Delivered { message, .. }) => {
            format!("{} was handed to {actor} once more [{seq}]", message.id)
        }
        (Counted::Overtaken, Event::Delivered { message, .. }) => {
            let newer = example.first()?;
            let Event::Delivered { message: first, .. } = &newer.event else { return None };
            format!(
                "{} was handed out [{}] before {}, which is older [{seq}]",
                first.id, newer.seq, message.id
            )
        }
        (Counted::TurnedAway, _) => {
            let [shown, _] = example else { return None };
            format!(
                "the view showed {} [{}], and {actor} left it as it was for {}, which is newer [{seq}]",
                operation(shown),
                shown.seq,
                operation(entry)
            )
        }
        (Counted::Rebalances, Event::Rebalanced(change)) => {
            format!("partition {} went from {} to {} [{seq}]", change.partition, change.from, change.to)
        }
        (Counted::Outages, Event::OutageBegan(outage)) => {
            let how = if outage.manner == Manner::Stall { "stalled" } else { "could not be reached" };
            let the = if outage.port.node().is_some() { "" } else { "the " };
            format!("{the}{} {how} [{seq}]", outage.port.name())
        }
        (Counted::Declined, Event::Stored { row, .. }) => {
            format!("a step of {} was declined [{seq}]", row.key)
        }
        _ => return None,
    })
}
