//! Adapts the interleaving and the faults of a run so that another strategy can replay them.

use super::fixes::is_protective;
use super::{CONCURRENCY_SETTINGS, Suggester};
use crate::explanation::guarantees::Circumstances;
use crate::explanation::observations::{OUTSIDER, Observations, role};
use crate::journal::manual::{NETWORK, OutageMove};
use crate::spec::catalog::{Setting, StrategyCard};
use crate::spec::names::{COMMIT, RELAY, RETURN};
use crate::spec::schedule::Schedule;
use crate::spec::settings;
use crate::spec::{EVENT, FaultKind, InjectedFault, Selector, Spec};

/// Parameters for random crashes and pauses. They are drawn by step name, so they would strike another strategy
/// elsewhere.
const RANDOM_FAULT_SETTINGS: [&str; 2] = ["crashes", "pauses"];
/// The role of the actors that receive messages.
const CONSUMER: &str = "consumer";
/// The step in which a consumer acknowledges.
const ACK: &str = "ack";
/// Steps that some strategies have between a consumer's work and its acknowledgement.
const LAST_STEPS: [&str; 2] = [COMMIT, "memorise"];
/// The faults that strike a commit at the database.
const DATABASE_FAULTS: [FaultKind; 2] = [FaultKind::CutDatabase, FaultKind::LostAnswer];
/// A buyer's read step, its step that reads and raises a fence, and the bench method for that step.
const READ: &str = "read";
const FENCE: &str = "fence";
const RAISES_FENCE: &str = "raise_fence";
/// The buyers' role, and the parameters whose product is their demand.
const BUYER: &str = "buyer";
const DEMAND_SETTINGS: [&str; 2] = ["buyers", "purchases"];

/// Steps that every fix with the same actors has. All other steps belong to particular strategies.
const SHARED_STEPS: [(&str, &[&str]); 9] = [
    (BUYER, &["write"]),
    // A teller that finds too little writes nothing, and that depends on the interleaving.
    ("teller", &["read"]),
    ("coordinator", &["reserve", "pay", "ship", "conclude", "release", "refund"]),
    ("publisher", &["publish"]),
    (CONSUMER, &["receive", "write", "apply", "charge", "call", "answer", "ship", "ack"]),
    ("warehouse", &["receive", "begin", "remember", "ship", "commit", "ack"]),
    ("customer", &["request", "answer"]),
    ("service", &["accept", "begin", "order", "change", "commit", "respond", RETURN]),
    (RELAY, &["publish"]),
];

/// The part that a suggested run has in common with the original.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Similarity {
    /// The interleaving, and the faults at the same steps.
    Schedule,
    /// The interleaving; some faults may be missing or strike elsewhere.
    Interleaving,
    /// Only the seed, because the interleaving does not fit in an address.
    Seed,
    /// Only the clients: other actors do the work, or do it on other rows.
    Clients,
}

impl Similarity {
    /// Returns what remains the same when some faults are left out.
    pub(super) fn without_faults(self) -> Self {
        if self == Self::Schedule { Self::Interleaving } else { self }
    }
}

impl Suggester<'_> {
    /// Returns a spec that replays the run: its interleaving if that fits in an address, and its faults where they
    /// struck.
    pub(super) fn again(&self) -> (Spec, Similarity) {
        let mut spec = self.spec.clone();
        match (&spec.schedule, &self.choices) {
            (Schedule::Recorded { .. }, _) => {}
            (_, Some(choices)) => spec.schedule = Schedule::Recorded { choices: choices.clone() },
            (_, None) => return (spec, Similarity::Seed),
        }
        let without = spec.clone();
        let struck =
            self.circumstances.seen.faults.struck().iter().filter(|fault| self.must_be_listed(fault));
        if !struck.chain(self.stand_ins()).all(|fault| spec.add_fault(fault.clone())) {
            return (without, Similarity::Interleaving);
        }
        // Live and scheduled runs have different clocks, so a timed kill would strike the relay at another step.
        for setting in RANDOM_FAULT_SETTINGS
            .into_iter()
            .chain((!self.spec.is_scheduled()).then_some(settings::RELAY_KILLED_MS))
        {
            spec.workload.entry(setting.to_owned()).and_modify(|percent| *percent = 0);
        }
        let is_replayable = !self.circumstances.seen.had_manual_outage;
        let same = if is_replayable && spec.faults.iter().all(|fault| self.is_shared(fault)) {
            Similarity::Schedule
        } else {
            Similarity::Interleaving
        };
        (spec, same)
    }

    /// Returns a suggester for another spec, whose schedule is already fixed.
    pub(super) fn about<'s>(&'s self, spec: &'s Spec) -> Suggester<'s> {
        Suggester {
            spec,
            circumstances: Circumstances { spec, ..self.circumstances },
            choices: None,
            ..*self
        }
    }

    /// Whether the same actors work on the same rows under another strategy. Otherwise the interleaving does not carry
    /// over.
    pub(super) fn has_same_steps(&self, other: &StrategyCard) -> bool {
        self.catalog.strategy(&self.spec.scenario, &self.spec.strategy).is_some_and(|own| {
            own.units_max.is_some() == other.units_max.is_some()
                && CONCURRENCY_SETTINGS
                    .iter()
                    .all(|(setting, _)| is_used(own, setting) == is_used(other, setting))
        })
    }

    /// Returns what remains the same under another strategy. A fault may not affect it, as clock skew does not affect
    /// versions. With partitions, a consumer that was struck may get no messages.
    pub(super) fn similarity_under(&self, other: &StrategyCard, same: Similarity) -> Similarity {
        let own = self.catalog.strategy(&self.spec.scenario, &self.spec.strategy);
        let is_spread_alike =
            own.is_some_and(|own| is_used(own, settings::PARTITIONS) == is_used(other, settings::PARTITIONS));
        let is_consumer = |fault: &InjectedFault| role(&fault.at.actor) == CONSUMER;
        let may_miss = self.spec.setting(settings::CONSUMERS) > 1 && self.spec.faults.iter().any(is_consumer);
        let is_spared = self.circumstances.fault_settings().any(|setting| {
            !is_used(other, &setting.name) && !is_protective(&setting.name, self.spec.setting(&setting.name))
        });
        // The other strategy may lack an option that was chosen for this one, such as a retry topic.
        let is_gone = |setting: &Setting| {
            let value = self.spec.setting(&setting.name);
            let is_chosen =
                !setting.words.is_empty() && value != setting.default && !is_protective(&setting.name, value);
            is_chosen && own.is_some_and(|own| is_used(own, &setting.name)) && !is_used(other, &setting.name)
        };
        let is_spared = is_spared || self.scenario.settings.iter().any(is_gone);
        // Another relay takes other steps, and may not have sent the message that a manual action names.
        let is_relayed = self.spec.schedule.choices().iter().any(|choice| role(&choice.actor) == RELAY);
        let is_spared =
            is_spared || is_relayed && has_message_moves(self.spec) && other.name != self.spec.strategy;
        // A message that waited in its partition is delivered at other steps without partitions.
        let was_in_order = own.is_some_and(|own| is_used(own, settings::PARTITIONS));
        let may_miss = may_miss || was_in_order && has_message_moves(self.spec);
        if is_spared || may_miss && !is_spread_alike { same.without_faults() } else { same }
    }

    /// Adapts a run to a strategy that lacks a step: choices and faults name the equivalent step.
    pub(super) fn at_its_steps(
        &self,
        other: &StrategyCard,
        offered: &Spec,
        same: Similarity,
    ) -> (Spec, Similarity) {
        let mut spec = offered.clone();
        let Some(own) = self.catalog.strategy(&self.spec.scenario, &self.spec.strategy) else {
            return (spec, same);
        };
        // Otherwise its reads would be unordered, and could miss the race with the other writes.
        if reads_at_the_fence(own, other)
            && let Schedule::Recorded { choices } = &mut spec.schedule
        {
            for choice in choices.iter_mut().filter(|choice| choice.label == READ) {
                choice.label = FENCE.into();
            }
        }
        for fault in std::mem::take(&mut spec.faults) {
            let fault = moved(&fault, own, other).unwrap_or(fault);
            if !spec.faults.contains(&fault) {
                spec.faults.push(fault);
            }
        }
        // A changed setting may have removed some faults.
        let is_set_alike = |(setting, value): (&String, &u64)| {
            RANDOM_FAULT_SETTINGS.contains(&setting.as_str()) || self.spec.setting(setting) == *value
        };
        let is_same_schedule = same == Similarity::Interleaving
            && spec.faults != offered.faults
            && !self.circumstances.seen.had_manual_outage
            && !self.crashes_instead(&spec)
            && spec.workload.iter().all(is_set_alike)
            && spec.faults.iter().all(|fault| self.is_shared(fault));
        (spec, if is_same_schedule { Similarity::Schedule } else { same })
    }

    /// Whether a suggested run has a crash where this one lost a commit.
    pub(super) fn crashes_instead(&self, offered: &Spec) -> bool {
        let is_replaced = |lost: &InjectedFault| {
            !offered.faults.contains(lost) && offered.faults.contains(&before_the_ack(lost))
        };
        self.spec
            .faults
            .iter()
            .filter(|fault| DATABASE_FAULTS.contains(&fault.kind) && fault.at.step == COMMIT)
            .any(is_replaced)
    }

    /// Returns the run for a strategy with different steps: seeded, and without faults that name a step.
    pub(super) fn reseeded(&self) -> Spec {
        let schedule = if self.spec.schedule == Schedule::Live { Schedule::Live } else { Schedule::Seeded };
        let mut spec = Spec { schedule, ..self.spec.clone() };
        spec.faults.retain(|fault| fault.at.step == EVENT);
        spec
    }

    /// Like `reseeded`, with the crashes that still apply. In scenarios with messages, only the relays differ.
    pub(super) fn reseeded_with_crashes(&self) -> Spec {
        let mut spec = self.reseeded();
        let still_applies = |crash: &&InjectedFault| {
            crash.kind == FaultKind::Crash && role(&crash.at.actor) != RELAY && is_common_step(crash)
        };
        // It never strikes in that run, but a comparison started from there needs it.
        let is_its_own = |crash: &InjectedFault| {
            let mut example = self.scenario.example.faults.iter();
            example.any(|example| is_alike(example, crash)) && role(&crash.at.actor) != RELAY
        };
        let struck = self.circumstances.seen.faults.struck().iter();
        let crashes = struck
            .filter(|crash| still_applies(crash) || is_its_own(crash))
            .chain(self.stand_ins())
            .filter(|_| self.scenario.messages && !self.is_drawn());
        for crash in crashes {
            spec.add_fault(crash.clone());
        }
        spec
    }

    /// Whether the run has random crashes or pauses.
    pub(super) fn is_drawn(&self) -> bool {
        RANDOM_FAULT_SETTINGS.iter().any(|setting| self.spec.setting(setting) > 0)
    }

    /// Returns the run for comparing all strategies: a service crashes after its commit under each of them.
    pub(super) fn for_all(&self) -> Spec {
        let mut spec = self.spec.clone();
        for fault in self.stand_ins().filter(|_| !self.spec.faults.is_empty()) {
            spec.add_fault(fault.clone());
        }
        spec
    }

    /// Whether this run had a crash or pause and the suggested run has none.
    pub(super) fn is_spared_in(&self, offered: &Spec) -> bool {
        let is_set = |setting: &str| offered.setting(setting) > 0;
        !self.circumstances.seen.faults.struck().is_empty()
            && offered.faults.iter().all(|fault| fault.at.step == EVENT)
            && !RANDOM_FAULT_SETTINGS.into_iter().chain([settings::RELAY_KILLED_MS]).any(is_set)
    }

    /// A strategy's title, followed by what the suggested run shares with this one.
    pub(super) fn titled(&self, title: &str, same: Similarity) -> String {
        format!("{title}, {}", self.words(same))
    }

    /// Describes what a suggested run shares with this one.
    pub(super) fn words(&self, same: Similarity) -> String {
        let setting = |name: &str| self.scenario.settings.iter().find(|setting| setting.name == name);
        let crowd = CONCURRENCY_SETTINGS.iter().find_map(|(name, _)| setting(name));
        match (same, crowd) {
            (Similarity::Schedule, _) => "on the same schedule".to_owned(),
            (Similarity::Interleaving, _) => "with the same interleaving".to_owned(),
            (Similarity::Clients, Some(crowd)) => format!("with the same {}", crowd.unit),
            (Similarity::Seed | Similarity::Clients, _) => "with the same seed".to_owned(),
        }
    }

    /// Whether a fault must be listed to recur, and its actor is still there.
    fn must_be_listed(&self, fault: &InjectedFault) -> bool {
        let actor = fault.at.actor.as_str();
        let is_killed = role(actor) == RELAY
            && self.spec.setting(settings::RELAY_KILLED_MS) > 0
            && self.spec.is_scheduled();
        !is_killed && (actor != OUTSIDER || self.spec.setting(settings::OUTSIDER) > 0)
    }

    /// A service with an outbox does not publish. These crashes strike it after the same commits.
    fn stand_ins(&self) -> impl Iterator<Item = &InjectedFault> {
        self.circumstances.seen.faults.stand_ins().iter()
    }

    /// Whether a fault strikes every strategy with the same actors. That is certain only for a step's first
    /// occurrence, since repeats depend on refusals and losses.
    fn is_shared(&self, fault: &InjectedFault) -> bool {
        let is_similar = |example: &InjectedFault| is_alike(example, fault);
        let is_certain = fault.at.step == EVENT || fault.at.nth == 1 && self.finds_enough(&fault.at.actor);
        is_certain && (is_common_step(fault) || self.scenario.example.faults.iter().any(is_similar))
    }

    /// Whether a buyer writes under every fix. One that finds the product sold out does not, but the first buyer
    /// always finds the full stock.
    fn finds_enough(&self, actor: &str) -> bool {
        let wanted: u64 = DEMAND_SETTINGS.iter().map(|setting| self.spec.setting(setting)).product();
        let choices = self.choices.as_deref().unwrap_or_else(|| self.spec.schedule.choices());
        let is_first = choices.first().is_some_and(|choice| choice.actor == actor);
        role(actor) != BUYER || is_first || wanted <= self.spec.setting(settings::QUANTITY)
    }
}

/// The spec with automatic redrive, if the user redrove every dead letter. Under another strategy a message is
/// dead-lettered at another time, so the manual move would find none.
pub(super) fn with_auto_redrive(spec: &Spec, seen: &Observations) -> Spec {
    let mut spec = spec.clone();
    if seen.manual_redrive.is_some() && seen.faults.first_dead_letter().is_none() {
        spec.workload.entry(settings::REDRIVE.to_owned()).and_modify(|is_on| *is_on = 1);
    }
    spec
}

/// Whether the spec's recorded choices act on an in-flight message.
pub(super) fn has_message_moves(spec: &Spec) -> bool {
    spec.schedule.choices().iter().any(|choice| choice.actor == NETWORK && OutageMove::of(choice).is_none())
}

/// Whether a fault or a move cuts a node of the lock service off.
pub(super) fn cuts_a_node(spec: &Spec) -> bool {
    let mut moves = spec.schedule.choices().iter().filter_map(OutageMove::of);
    moves.any(|made| matches!(made, OutageMove::Cut(port) if port.node().is_some()))
        || spec.faults.iter().any(|fault| fault.kind == FaultKind::CutNode)
}

/// Moves a fault to the equivalent step of a strategy that lacks its step; `None` if it has that step or no equivalent.
fn moved(fault: &InjectedFault, own: &StrategyCard, other: &StrategyCard) -> Option<InjectedFault> {
    let step = fault.at.step.as_str();
    if !takes(own, step) || takes(other, step) {
        return None;
    }
    match role(&fault.at.actor) {
        CONSUMER if LAST_STEPS.contains(&step) => Some(before_the_ack(fault)),
        BUYER if step == READ && reads_at_the_fence(own, other) => {
            Some(InjectedFault { at: Selector { step: FENCE.into(), ..fault.at.clone() }, ..fault.clone() })
        }
        _ => None,
    }
}

/// Whether another strategy raises a fence where this one only reads.
fn reads_at_the_fence(own: &StrategyCard, other: &StrategyCard) -> bool {
    takes(own, READ) && !takes(other, READ) && takes(other, RAISES_FENCE)
}

/// Moves a fault to just before the acknowledgement, when the work is done and the broker does not know it. An
/// acknowledgement does not use the database, so a database fault becomes a crash, which also causes a redelivery.
fn before_the_ack(fault: &InjectedFault) -> InjectedFault {
    let at = Selector { step: ACK.into(), ..fault.at.clone() };
    if DATABASE_FAULTS.contains(&fault.kind) {
        return InjectedFault { kind: FaultKind::Crash, at, for_ms: None };
    }
    InjectedFault { at, ..fault.clone() }
}

/// Whether a strategy's own code takes a step.
fn takes(card: &StrategyCard, step: &str) -> bool {
    card.source.contains(&format!(".{step}("))
}

fn is_used(card: &StrategyCard, setting: &str) -> bool {
    !card.unused.iter().any(|unused| unused == setting)
}

/// Whether two faults are of one kind, and strike the same step of actors with the same role.
fn is_alike(one: &InjectedFault, other: &InjectedFault) -> bool {
    one.kind == other.kind && role(&one.at.actor) == role(&other.at.actor) && one.at.step == other.at.step
}

/// Whether a fault names a message, or a step that every strategy has.
fn is_common_step(fault: &InjectedFault) -> bool {
    let (actor, step) = (role(&fault.at.actor), fault.at.step.as_str());
    step == EVENT || SHARED_STEPS.iter().any(|(known, steps)| *known == actor && steps.contains(&step))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::spec::schedule::Choice;

    #[test]
    fn refused_teller_may_skip_its_write() {
        let is_shared = |place: &str| {
            let at = place.parse::<Choice>().expect("a place").into();
            is_common_step(&InjectedFault { kind: FaultKind::Crash, at, for_ms: None })
        };
        assert!(is_shared("teller-1/read#1") && !is_shared("teller-1/write#1"));
    }
}
