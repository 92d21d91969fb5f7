//! Adapts the interleaving and the faults of a run so that another strategy can replay them.

use super::fixes::is_own;
use super::{Asked, CROWD_KNOBS};
use crate::journal::hand::{CutMove, NETWORK};
use crate::spec::catalog::{Knob, StrategyCard};
use crate::spec::knobs;
use crate::spec::names::{COMMIT, RELAY};
use crate::spec::schedule::Schedule;
use crate::spec::{EVENT, Hardship, HardshipKind, Selector, Spec};
use crate::story::guarantees::Circumstances;
use crate::story::observations::{OUTSIDER, Seen, role};

/// Parameters for random crashes and pauses. They are drawn by step name, so they would strike another strategy
/// elsewhere.
const DRAWN_KNOBS: [&str; 2] = ["crashes", "pauses"];
/// Those who take messages.
const CONSUMER: &str = "consumer";
/// The step in which a consumer acknowledges.
const ACK: &str = "ack";
/// Steps that some strategies have between a consumer's work and that one.
const LAST_STEPS: [&str; 2] = [COMMIT, "memorise"];
/// What strikes a commit through the database.
const OF_THE_DATABASE: [HardshipKind; 2] = [HardshipKind::CutDatabase, HardshipKind::LostAnswer];
/// The step in which a buyer reads, the one in which it does so while it raises a fence, and the bench's word for that.
const READ: &str = "read";
const FENCE: &str = "fence";
const RAISES_FENCE: &str = "raise_fence";
/// Those who buy, and the parameters for how much they want.
const BUYER: &str = "buyer";
const WANTED_KNOBS: [&str; 2] = ["buyers", "purchases"];

/// Steps that every fix with the same actors has. All other steps belong to particular strategies.
const SHARED_STEPS: [(&str, &[&str]); 9] = [
    (BUYER, &["write"]),
    // A teller that finds too little writes nothing, and that depends on who came before.
    ("teller", &["read"]),
    ("coordinator", &["reserve", "pay", "ship", "conclude", "release", "refund"]),
    ("publisher", &["publish"]),
    (CONSUMER, &["receive", "write", "apply", "charge", "call", "answer", "ship", "ack"]),
    ("warehouse", &["receive", "begin", "remember", "ship", "commit", "ack"]),
    ("customer", &["request", "answer"]),
    ("service", &["accept", "begin", "order", "change", "commit", "respond"]),
    (RELAY, &["publish"]),
];

/// What a run that is offered has in common with the one that was seen.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Same {
    /// The interleaving, and the faults at the same steps.
    Luck,
    /// The interleaving; some faults may be missing or strike elsewhere.
    Order,
    /// The seed, where an address cannot hold the order.
    Seed,
    /// No more than who asks: others do the work, or do it on other rows.
    Askers,
}

impl Same {
    /// What remains the same when some faults are left out.
    pub(super) fn without_trouble(self) -> Self {
        if self == Self::Luck { Self::Order } else { self }
    }
}

impl Asked<'_> {
    /// The same run again, with its interleaving if that fits in an address, and its faults where they struck.
    pub(super) fn again(&self) -> (Spec, Same) {
        let mut spec = self.spec.clone();
        match (&spec.schedule, &self.choices) {
            (Schedule::Recorded { .. }, _) => {}
            (_, Some(choices)) => spec.schedule = Schedule::Recorded { choices: choices.clone() },
            (_, None) => return (spec, Same::Seed),
        }
        let without = spec.clone();
        let struck =
            self.circumstances.seen.faults.struck().iter().filter(|hardship| self.is_to_come(hardship));
        if !struck.chain(self.stand_ins()).all(|hardship| spec.add_hardship(hardship.clone())) {
            return (without, Same::Order);
        }
        // Run time in a live run is another than in a scheduled one: the clock would kill a relay elsewhere.
        for knob in
            DRAWN_KNOBS.into_iter().chain((!self.spec.is_scheduled()).then_some(knobs::RELAY_KILLED_MS))
        {
            spec.workload.entry(knob.to_owned()).and_modify(|percent| *percent = 0);
        }
        let is_whole = !self.circumstances.seen.was_cut_by_hand;
        let same = if is_whole && spec.hardships.iter().all(|hardship| self.is_shared(hardship)) {
            Same::Luck
        } else {
            Same::Order
        };
        (spec, same)
    }

    /// The same question about another spec, whose schedule is settled.
    pub(super) fn about<'s>(&'s self, spec: &'s Spec) -> Asked<'s> {
        Asked { spec, circumstances: Circumstances { spec, ..self.circumstances }, choices: None, ..*self }
    }

    /// Whether the same actors do the work on the same rows under another strategy: an order of steps says nothing of others.
    pub(super) fn has_same_steps(&self, other: &StrategyCard) -> bool {
        self.catalog.strategy(&self.spec.scenario, &self.spec.strategy).is_some_and(|own| {
            own.units_max.is_some() == other.units_max.is_some()
                && CROWD_KNOBS.iter().all(|(knob, _)| is_used(own, knob) == is_used(other, knob))
        })
    }

    /// What remains the same under another strategy. A fault may not affect it, as clock skew does not affect
    /// versions. With partitions, a consumer that was struck may get no messages.
    pub(super) fn under(&self, other: &StrategyCard, same: Same) -> Same {
        let own = self.catalog.strategy(&self.spec.scenario, &self.spec.strategy);
        let is_spread_alike =
            own.is_some_and(|own| is_used(own, knobs::PARTITIONS) == is_used(other, knobs::PARTITIONS));
        let is_consumer = |hardship: &Hardship| role(&hardship.at.actor) == CONSUMER;
        let may_miss = self.spec.knob(knobs::CONSUMERS) > 1 && self.spec.hardships.iter().any(is_consumer);
        let is_spared = self
            .circumstances
            .troubles()
            .any(|knob| !is_used(other, &knob.name) && !is_own(&knob.name, self.spec.knob(&knob.name)));
        // What was chosen for one strategy, such as a retry topic, another one may not have.
        let is_gone = |knob: &Knob| {
            let value = self.spec.knob(&knob.name);
            let is_chosen = !knob.words.is_empty() && value != knob.default && !is_own(&knob.name, value);
            is_chosen && own.is_some_and(|own| is_used(own, &knob.name)) && !is_used(other, &knob.name)
        };
        let is_spared = is_spared || self.scenario.knobs.iter().any(is_gone);
        // Another relay takes other steps, and may not have sent the message that a manual action names.
        let is_relayed = self.spec.schedule.choices().iter().any(|choice| role(&choice.actor) == RELAY);
        let is_spared =
            is_spared || is_relayed && has_tray_moves(self.spec) && other.name != self.spec.strategy;
        // A message that waited in its partition is delivered at other steps without partitions.
        let was_in_order = own.is_some_and(|own| is_used(own, knobs::PARTITIONS));
        let may_miss = may_miss || was_in_order && has_tray_moves(self.spec);
        if is_spared || may_miss && !is_spread_alike { same.without_trouble() } else { same }
    }

    /// Adapts a run to a strategy that lacks a step: choices and faults name the equivalent step.
    pub(super) fn at_its_steps(&self, other: &StrategyCard, offered: &Spec, same: Same) -> (Spec, Same) {
        let mut spec = offered.clone();
        let Some(own) = self.catalog.strategy(&self.spec.scenario, &self.spec.strategy) else {
            return (spec, same);
        };
        // Else its reads would come whenever, and not where they met the writes of others.
        if reads_at_the_fence(own, other)
            && let Schedule::Recorded { choices } = &mut spec.schedule
        {
            for choice in choices.iter_mut().filter(|choice| choice.label == READ) {
                choice.label = FENCE.into();
            }
        }
        for hardship in std::mem::take(&mut spec.hardships) {
            let hardship = moved(&hardship, own, other).unwrap_or(hardship);
            if !spec.hardships.contains(&hardship) {
                spec.hardships.push(hardship);
            }
        }
        // A changed setting may have removed some faults.
        let is_set_alike = |(knob, value): (&String, &u64)| {
            DRAWN_KNOBS.contains(&knob.as_str()) || self.spec.knob(knob) == *value
        };
        let is_luck = same == Same::Order
            && spec.hardships != offered.hardships
            && !self.circumstances.seen.was_cut_by_hand
            && !self.crashes_instead(&spec)
            && spec.workload.iter().all(is_set_alike)
            && spec.hardships.iter().all(|hardship| self.is_shared(hardship));
        (spec, if is_luck { Same::Luck } else { same })
    }

    /// Whether a run that is offered has a crash where this one lost a commit.
    pub(super) fn crashes_instead(&self, offered: &Spec) -> bool {
        let is_replaced = |lost: &Hardship| {
            !offered.hardships.contains(lost) && offered.hardships.contains(&before_the_ack(lost))
        };
        self.spec
            .hardships
            .iter()
            .filter(|hardship| OF_THE_DATABASE.contains(&hardship.kind) && hardship.at.step == COMMIT)
            .any(is_replaced)
    }

    /// The run for a strategy with different steps: seeded, and without faults that name a step.
    pub(super) fn anew(&self) -> Spec {
        let schedule = if self.spec.schedule == Schedule::Live { Schedule::Live } else { Schedule::Seeded };
        let mut spec = Spec { schedule, ..self.spec.clone() };
        spec.hardships.retain(|hardship| hardship.at.step == EVENT);
        spec
    }

    /// The same with the crashes that still apply. In scenarios with messages, only the relays differ.
    pub(super) fn anew_with_crashes(&self) -> Spec {
        let mut spec = self.anew();
        let finds_them = |crash: &&Hardship| {
            crash.kind == HardshipKind::Crash && role(&crash.at.actor) != RELAY && is_done_by_all(crash)
        };
        let faults = &self.circumstances.seen.faults;
        let struck = faults.struck().iter().filter(finds_them);
        // It never strikes in that run, but a comparison started from there needs it.
        let is_its_own = |crash: &&Hardship| {
            !is_done_by_all(crash) && faults.struck_at(crash) && role(&crash.at.actor) != RELAY
        };
        let classic = self.scenario.classic.hardships.iter().filter(is_its_own);
        let crashes = struck
            .chain(classic)
            .chain(self.stand_ins())
            .filter(|_| self.scenario.messages && !self.is_drawn());
        for crash in crashes {
            spec.add_hardship(crash.clone());
        }
        spec
    }

    /// Whether the run has random crashes or pauses.
    pub(super) fn is_drawn(&self) -> bool {
        DRAWN_KNOBS.iter().any(|knob| self.spec.knob(knob) > 0)
    }

    /// The run for all strategies at once: the classic fault strikes whichever actor takes its step.
    pub(super) fn for_all(&self) -> Spec {
        let mut spec = self.spec.clone();
        for hardship in self.stand_ins().filter(|_| !self.spec.hardships.is_empty()) {
            spec.add_hardship(hardship.clone());
        }
        spec
    }

    /// Whether this run had a crash or pause and the suggested run has none.
    pub(super) fn is_spared_in(&self, offered: &Spec) -> bool {
        let is_set = |knob: &str| offered.knob(knob) > 0;
        !self.circumstances.seen.faults.struck().is_empty()
            && offered.hardships.iter().all(|hardship| hardship.at.step == EVENT)
            && !DRAWN_KNOBS.into_iter().chain([knobs::RELAY_KILLED_MS]).any(is_set)
    }

    /// A strategy's title, followed by what the suggested run shares with this one.
    pub(super) fn titled(&self, title: &str, same: Same) -> String {
        format!("{title}, {}", self.words(same))
    }

    /// What is the same, in words.
    pub(super) fn words(&self, same: Same) -> String {
        let knob = |name: &str| self.scenario.knobs.iter().find(|knob| knob.name == name);
        let crowd = CROWD_KNOBS.iter().find_map(|(name, _)| knob(name));
        match (same, crowd) {
            (Same::Luck, _) => "on the same schedule".to_owned(),
            (Same::Order, _) => "with the same interleaving".to_owned(),
            (Same::Askers, Some(crowd)) => format!("with the same {}", crowd.unit),
            (Same::Seed | Same::Askers, _) => "with the same seed".to_owned(),
        }
    }

    /// Whether a fault must be listed to recur, and its actor is still there.
    fn is_to_come(&self, hardship: &Hardship) -> bool {
        let actor = hardship.at.actor.as_str();
        let is_killed =
            role(actor) == RELAY && self.spec.knob(knobs::RELAY_KILLED_MS) > 0 && self.spec.is_scheduled();
        !is_killed && (actor != OUTSIDER || self.spec.knob(knobs::OUTSIDER) > 0)
    }

    /// The classic failure lists faults for every strategy. If one of its steps was struck here, these are its faults
    /// for the actors that take that step under other strategies.
    fn stand_ins(&self) -> impl Iterator<Item = &Hardship> {
        let faults = &self.circumstances.seen.faults;
        let classic = &self.scenario.classic.hardships;
        let is_struck =
            classic.iter().any(|hardship| !is_done_by_all(hardship) && faults.struck_at(hardship));
        classic.iter().filter(move |hardship| is_struck && !faults.takes_part(&hardship.at.actor))
    }

    /// Whether a fault strikes every strategy with the same actors. That is certain only for a step's first
    /// occurrence, since repeats depend on refusals and losses.
    fn is_shared(&self, hardship: &Hardship) -> bool {
        let is_like_it = |classic: &Hardship| {
            classic.kind == hardship.kind
                && role(&classic.at.actor) == role(&hardship.at.actor)
                && classic.at.step == hardship.at.step
        };
        let is_certain =
            hardship.at.step == EVENT || hardship.at.nth == 1 && self.finds_enough(&hardship.at.actor);
        is_certain && (is_done_by_all(hardship) || self.scenario.classic.hardships.iter().any(is_like_it))
    }

    /// Whether a buyer writes under every fix. One that finds the product sold out does not, but the first buyer
    /// always finds the full stock.
    fn finds_enough(&self, actor: &str) -> bool {
        let wanted: u64 = WANTED_KNOBS.iter().map(|knob| self.spec.knob(knob)).product();
        let choices = self.choices.as_deref().unwrap_or_else(|| self.spec.schedule.choices());
        let is_first = choices.first().is_some_and(|choice| choice.actor == actor);
        role(actor) != BUYER || is_first || wanted <= self.spec.knob(knobs::QUANTITY)
    }
}

/// The spec with automatic redrive, if the user redrove every dead letter. Under another strategy a message is
/// dead-lettered at another time, so the manual move would find none.
pub(super) fn with_operator(spec: &Spec, seen: &Seen) -> Spec {
    let mut spec = spec.clone();
    if seen.redriven_by_hand.is_some() && seen.faults.left_letter().is_none() {
        spec.workload.entry(knobs::REDRIVE.to_owned()).and_modify(|is_on| *is_on = 1);
    }
    spec
}

/// Whether its list of moves does something to a message.
pub(super) fn has_tray_moves(spec: &Spec) -> bool {
    spec.schedule.choices().iter().any(|choice| choice.actor == NETWORK && CutMove::of(choice).is_none())
}

/// Whether a fault or a move cuts a node of the lock service off.
pub(super) fn cuts_a_node(spec: &Spec) -> bool {
    let mut moves = spec.schedule.choices().iter().filter_map(CutMove::of);
    moves.any(|made| matches!(made, CutMove::Cut(port) if port.node().is_some()))
        || spec.hardships.iter().any(|hardship| hardship.kind == HardshipKind::CutNode)
}

/// The same fault for a strategy that lacks its step; `None` if it has that step or no equivalent.
fn moved(hardship: &Hardship, own: &StrategyCard, other: &StrategyCard) -> Option<Hardship> {
    let step = hardship.at.step.as_str();
    if !takes(own, step) || takes(other, step) {
        return None;
    }
    match role(&hardship.at.actor) {
        CONSUMER if LAST_STEPS.contains(&step) => Some(before_the_ack(hardship)),
        BUYER if step == READ && reads_at_the_fence(own, other) => {
            Some(Hardship { at: Selector { step: FENCE.into(), ..hardship.at.clone() }, ..hardship.clone() })
        }
        _ => None,
    }
}

/// Whether another strategy raises a fence where this one only reads.
fn reads_at_the_fence(own: &StrategyCard, other: &StrategyCard) -> bool {
    takes(own, READ) && !takes(other, READ) && takes(other, RAISES_FENCE)
}

/// The same at the last moment at which a consumer's work is done and the broker does not know. An acknowledgement asks nothing of
/// the database: there it takes a crash to have the message come again.
fn before_the_ack(hardship: &Hardship) -> Hardship {
    let at = Selector { step: ACK.into(), ..hardship.at.clone() };
    if OF_THE_DATABASE.contains(&hardship.kind) {
        return Hardship { kind: HardshipKind::Crash, at, for_ms: None };
    }
    Hardship { at, ..hardship.clone() }
}

/// Whether a strategy's own code takes a step.
fn takes(card: &StrategyCard, step: &str) -> bool {
    card.source.contains(&format!(".{step}("))
}

fn is_used(card: &StrategyCard, knob: &str) -> bool {
    !card.unused.iter().any(|unused| unused == knob)
}

/// Whether a fault names a message, or a step that every strategy has.
fn is_done_by_all(hardship: &Hardship) -> bool {
    let (actor, step) = (role(&hardship.at.actor), hardship.at.step.as_str());
    step == EVENT || SHARED_STEPS.iter().any(|(known, steps)| *known == actor && steps.contains(&step))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::spec::schedule::Choice;

    #[test]
    fn a_teller_who_is_refused_never_comes_to_its_write() {
        let is_shared = |place: &str| {
            let at = place.parse::<Choice>().expect("a place").into();
            is_done_by_all(&Hardship { kind: HardshipKind::Crash, at, for_ms: None })
        };
        assert!(is_shared("teller-1/read#1") && !is_shared("teller-1/write#1"));
    }
}
