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

/// Knobs by which the seed lets processes die and stand still. It draws by the names of the steps, and another strategy has
/// others: its processes would die elsewhere.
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
/// Those who buy, and the knobs for how much they want.
const BUYER: &str = "buyer";
const WANTED_KNOBS: [&str; 2] = ["buyers", "purchases"];

/// Steps in which actors do what is asked of them, or take it back. They come to these under every strategy that cures and
/// leaves the work to them; all other steps belong to some strategies alone.
const SHARED_STEPS: [(&str, &[&str]); 9] = [
    (BUYER, &["write"]),
    // Whoever finds less than it wants writes nothing, and that depends on who came before.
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
    /// The order of steps, and the trouble at the same steps.
    Luck,
    /// The order of steps; some of the trouble may be missing, or strike elsewhere.
    Order,
    /// The seed, where an address cannot hold the order.
    Seed,
    /// No more than who asks: others do the work, or do it on other rows.
    Askers,
}

impl Same {
    /// What is left of it where some of the trouble is left out.
    pub(super) fn without_trouble(self) -> Self {
        if self == Self::Luck { Self::Order } else { self }
    }
}

impl Asked<'_> {
    /// The run once more: in the order that it had, as far as an address can hold it, and with the trouble where it struck.
    pub(super) fn again(&self) -> (Spec, Same) {
        let mut spec = self.spec.clone();
        match (&spec.schedule, &self.choices) {
            (Schedule::Recorded { .. }, _) => {}
            (_, Some(choices)) => spec.schedule = Schedule::Recorded { choices: choices.clone() },
            (_, None) => return (spec, Same::Seed),
        }
        let without = spec.clone();
        let struck =
            self.circumstances.seen.mishaps.struck().iter().filter(|hardship| self.is_to_come(hardship));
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

    /// What is the same under another strategy. What brought the trouble may be nothing to it: whoever goes by versions reads no
    /// clock that could be wrong. And where messages are spread by key, a consumer that was struck may have nothing to do:
    /// another one has its partition.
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
        // Another relay takes other steps, and may not have sent the message that a hand meant.
        let is_relayed = self.spec.schedule.choices().iter().any(|choice| role(&choice.actor) == RELAY);
        let is_spared =
            is_spared || is_relayed && has_tray_moves(self.spec) && other.name != self.spec.strategy;
        // Where the order of a partition held a card back, without one it is handed out at other moves.
        let was_in_order = own.is_some_and(|own| is_used(own, knobs::PARTITIONS));
        let may_miss = may_miss || was_in_order && has_tray_moves(self.spec);
        if is_spared || may_miss && !is_spread_alike { same.without_trouble() } else { same }
    }

    /// The run for a strategy that lacks a step: order and trouble name the one that stands for it.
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
        // Where a setting was changed, some of the trouble may be gone with it.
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

    /// The run for those who do the work in other steps: the seed decides their order, and no trouble that names a step finds
    /// them.
    pub(super) fn anew(&self) -> Spec {
        let schedule = if self.spec.schedule == Schedule::Live { Schedule::Live } else { Schedule::Seeded };
        let mut spec = Spec { schedule, ..self.spec.clone() };
        spec.hardships.retain(|hardship| hardship.at.step == EVENT);
        spec
    }

    /// The same with the crashes that find them all the same. Where messages are handed on, only the relays are others.
    pub(super) fn anew_with_crashes(&self) -> Spec {
        let mut spec = self.anew();
        let finds_them = |crash: &&Hardship| {
            crash.kind == HardshipKind::Crash && role(&crash.at.actor) != RELAY && is_done_by_all(crash)
        };
        let mishaps = &self.circumstances.seen.mishaps;
        let struck = mishaps.struck().iter().filter(finds_them);
        // It strikes nobody there, but whoever goes on from there to a comparison needs it.
        let is_its_own = |crash: &&Hardship| {
            !is_done_by_all(crash) && mishaps.struck_at(crash) && role(&crash.at.actor) != RELAY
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

    /// Whether the seed lets anybody die or stand still.
    pub(super) fn is_drawn(&self) -> bool {
        DRAWN_KNOBS.iter().any(|knob| self.spec.knob(knob) > 0)
    }

    /// The run for all strategies at once: the classic bad luck strikes whoever comes to its step.
    pub(super) fn for_all(&self) -> Spec {
        let mut spec = self.spec.clone();
        for hardship in self.stand_ins().filter(|_| !self.spec.hardships.is_empty()) {
            spec.add_hardship(hardship.clone());
        }
        spec
    }

    /// Whether somebody died or stood still here, and nobody will in a run that is offered.
    pub(super) fn is_spared_in(&self, offered: &Spec) -> bool {
        let is_set = |knob: &str| offered.knob(knob) > 0;
        !self.circumstances.seen.mishaps.struck().is_empty()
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

    /// Whether what struck somebody does not come by itself, and finds him there.
    fn is_to_come(&self, hardship: &Hardship) -> bool {
        let actor = hardship.at.actor.as_str();
        let is_killed =
            role(actor) == RELAY && self.spec.knob(knobs::RELAY_KILLED_MS) > 0 && self.spec.is_scheduled();
        !is_killed && (actor != OUTSIDER || self.spec.knob(knobs::OUTSIDER) > 0)
    }

    /// The classic bad luck is written for every strategy: where one of its steps was struck, its trouble for those who took
    /// no part here strikes whoever takes that step elsewhere.
    fn stand_ins(&self) -> impl Iterator<Item = &Hardship> {
        let mishaps = &self.circumstances.seen.mishaps;
        let classic = &self.scenario.classic.hardships;
        let is_struck =
            classic.iter().any(|hardship| !is_done_by_all(hardship) && mishaps.struck_at(hardship));
        classic.iter().filter(move |hardship| is_struck && !mishaps.takes_part(&hardship.at.actor))
    }

    /// Whether a hardship strikes every strategy that leaves the work to the same actors. How often they come to a step again
    /// depends on what was refused and lost, so nobody can say that of any time but the first.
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

    /// Whether a buyer writes under every strategy that cures: one who is told that all is sold has nothing to write. Whoever
    /// moves first finds all that there is.
    fn finds_enough(&self, actor: &str) -> bool {
        let wanted: u64 = WANTED_KNOBS.iter().map(|knob| self.spec.knob(knob)).product();
        let choices = self.choices.as_deref().unwrap_or_else(|| self.spec.schedule.choices());
        let is_first = choices.first().is_some_and(|choice| choice.actor == actor);
        role(actor) != BUYER || is_first || wanted <= self.spec.knob(knobs::QUANTITY)
    }
}

/// The spec with an operator, where a hand has sent every dead letter again. Under another strategy a letter dies at another
/// moment: the hand's move would find none, and the run would hold because nothing came back.
pub(super) fn with_operator(spec: &Spec, seen: &Seen) -> Spec {
    let mut spec = spec.clone();
    if seen.redriven_by_hand.is_some() && seen.mishaps.left_letter().is_none() {
        spec.workload.entry(knobs::REDRIVE.to_owned()).and_modify(|is_on| *is_on = 1);
    }
    spec
}

/// Whether its list of moves does something to a message.
pub(super) fn has_tray_moves(spec: &Spec) -> bool {
    spec.schedule.choices().iter().any(|choice| choice.actor == NETWORK && CutMove::of(choice).is_none())
}

/// Whether a hardship or a move cuts a node of the lock service off.
pub(super) fn cuts_a_node(spec: &Spec) -> bool {
    let mut moves = spec.schedule.choices().iter().filter_map(CutMove::of);
    moves.any(|made| matches!(made, CutMove::Cut(port) if port.node().is_some()))
        || spec.hardships.iter().any(|hardship| hardship.kind == HardshipKind::CutNode)
}

/// The same hardship for a strategy that lacks its step; nothing if it has that step, or none that stands for it.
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

/// Whether a hardship names a message, or a step that no strategy leaves out.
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
