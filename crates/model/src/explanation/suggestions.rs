//! Suggests what to try next: a fix on the same schedule, a harder setting or a violated assumption.

mod attempts;
mod clients;
mod fixes;
mod isolation;
mod same_schedule;
mod stages;

pub(super) use fixes::is_protective;

use super::guarantees::Circumstances;
use super::leases::NO_OWNER_CHECK;
use super::observations::{OUTSIDER, Observations};
use super::{Counted, SUGGESTIONS_MAX, Sentence, SentenceKind, Suggestion};
use crate::journal::verdict::{Ruling, Verdict};
use crate::spec::catalog::{Catalog, ScenarioCard, Setting};
use crate::spec::query;
use crate::spec::schedule::{Choice, Schedule};
use crate::spec::settings;
use crate::spec::{FaultKind, InjectedFault, Spec};

/// The strategy that prevents deadlocks by lock ordering.
const KEY_ORDER: &str = "locks-on-all-read";
/// The lease strategy whose release checks the owner, and the step in which it does.
const OWNER_CHECKED: &str = "distributed-lock";
const RELEASE: &str = "release";
/// Servers, including ours, refuse longer addresses.
const ADDRESS_MAX: usize = 8_000;
/// Parameters for the number of concurrent actors, each with a value worth trying.
const CONCURRENCY_SETTINGS: [(&str, u64); 7] = [
    ("buyers", 4),
    ("tellers", 4),
    ("customers", 3),
    ("consumers", 4),
    ("coordinators", 3),
    ("services", 3),
    ("relays", 2),
];
/// Fault rates in per cent, each with a value worth trying.
const FAULT_RATE_SETTINGS: [(&str, u64); 7] = [
    ("crashes", 20),
    ("duplicates", 40),
    ("held_back", 40),
    ("lost_acks", 30),
    ("lost_answers", 40),
    ("lost_confirms", 30),
    ("declined", 50),
];

/// Whether a parameter sets the degree of concurrency.
pub(super) fn is_concurrency(setting: &str) -> bool {
    setting == "partitions" || CONCURRENCY_SETTINGS.iter().any(|(name, _)| *name == setting)
}

/// Builds the suggestions for one run.
struct Suggester<'a> {
    spec: &'a Spec,
    catalog: &'a Catalog,
    scenario: &'a ScenarioCard,
    circumstances: Circumstances<'a>,
    /// The run's choices, if they fit in an address.
    choices: Option<Vec<Choice>>,
}

/// Returns the suggestions for what to try next.
pub(super) fn steps(
    spec: &Spec,
    verdict: &Verdict,
    catalog: &Catalog,
    seen: &Observations,
    choices: Option<Vec<Choice>>,
    why: &[Sentence],
) -> Vec<Suggestion> {
    let Some(scenario) = catalog.scenario(&spec.lab, &spec.scenario) else { return Vec::new() };
    let card = catalog.strategy(&spec.scenario, &spec.strategy);
    let spec = &same_schedule::with_auto_redrive(spec, seen);
    let circumstances = Circumstances { spec, seen, scenario: Some(scenario), card };
    let suggester = Suggester { spec, catalog, scenario, circumstances, choices };
    let broken: Vec<&str> = verdict
        .judgements
        .iter()
        .filter(|judgement| judgement.ruling == Ruling::Broken)
        .map(|judgement| judgement.invariant.as_str())
        .collect();
    let is_untested = why.iter().any(|sentence| sentence.kind == SentenceKind::Untested);
    let mut steps =
        if broken.is_empty() { suggester.harder(is_untested) } else { suggester.remedies(&broken) };
    if why
        .iter()
        .any(|sentence| sentence.kind == SentenceKind::Cause && sentence.text.contains(NO_OWNER_CHECK))
    {
        steps.splice(0..0, suggester.owner_check());
    }
    steps.truncate(SUGGESTIONS_MAX - 1);
    steps.push(suggester.compare(verdict.is_broken()));
    // A recorded order may have more choices than an address can hold.
    steps.retain(|step| step.address.len() <= ADDRESS_MAX);
    steps
}

impl Suggester<'_> {
    /// Suggests runs that preserve the broken invariants.
    fn remedies(&self, broken: &[&str]) -> Vec<Suggestion> {
        // A fault that never struck had no part in it. Under another strategy it might strike, and rule that one out.
        let mut effective = self.spec.clone();
        effective.faults.retain(|fault| self.circumstances.struck(fault.name()));
        let suggester = Suggester { choices: self.choices.clone(), ..self.about(&effective) };
        if effective.setting(settings::OUTSIDER) > 0 {
            // An unprotected writer breaks the other strategies too, even if it did no harm in this run.
            return suggester.without_outsider(broken);
        }
        let mut steps: Vec<Suggestion> = suggester
            .more_attempts(broken)
            .into_iter()
            .chain(suggester.other_choice(broken))
            .chain(suggester.fixes(broken))
            .collect();
        if let Some(fix) = self.example_fix() {
            steps.retain(|step| step.text != fix.text);
            steps.insert(0, fix);
        }
        // The other strategies would hold only because their broker redelivers what is not acknowledged.
        if let Some(seek) = suggester.seek_back(broken) {
            steps = vec![seek];
        }
        // A setting treats the symptom, so it follows the best strategy.
        if let Some(setting) =
            suggester.one_in_flight(broken).or_else(|| suggester.longer_ack_timeout(broken))
        {
            steps.insert(steps.len().min(1), setting);
        }
        if let Some(level) = suggester.weakest_level(broken) {
            steps.retain(|step| step.title != level.title);
            steps.insert(0, level);
        }
        steps
    }

    /// The fix for the scenario's classic failure. That spec lists faults for both strategies where their steps
    /// differ.
    fn example_fix(&self) -> Option<Suggestion> {
        let example = &self.scenario.example;
        let mut requested = Spec { pace: example.pace, seed: example.seed, ..self.spec.clone() };
        // A failure that a crash causes occurs in any interleaving.
        if !example.faults.is_empty() {
            requested.schedule = example.schedule.clone();
        }
        let card = self.catalog.strategy(&self.spec.scenario, &self.scenario.fix)?;
        (requested == *example && card.name != example.strategy).then(|| {
            // The steps of a manual run are only in its journal.
            let (again, same) = if self.spec.schedule.is_manual() {
                self.again()
            } else {
                (self.spec.clone(), same_schedule::Similarity::Schedule)
            };
            let spec = Spec { strategy: card.name.clone(), ..again };
            self.step(self.titled(&card.title, same), card.idea.clone(), &spec).fixing_by(&card.title)
        })
    }

    /// After a deadlock: the strategy that locks rows in key order, if the scenario has one.
    fn lock_ordering(&self) -> Option<Suggestion> {
        let card = self.catalog.strategy(&self.spec.scenario, KEY_ORDER)?;
        (self.circumstances.seen.any(&[Counted::Deadlocks]) && card.name != self.spec.strategy).then(|| {
            let spec = Spec { strategy: card.name.clone(), ..self.again().0 };
            let text = "Transactions that take their locks in the same order cannot deadlock each other.";
            self.step("Lock the rows in key order".to_owned(), text.to_owned(), &spec)
        })
    }

    /// After a release that ended another holder's lease: the same run with an owner check. It guarantees no
    /// invariant, so it is not among the fixes.
    fn owner_check(&self) -> Option<Suggestion> {
        let card = self.catalog.strategy(&self.spec.scenario, OWNER_CHECKED)?;
        let (again, same) = self.again();
        let text = "A release that matches only the holder's own token cannot end another holder's lease. It does \
                    not stop a late write, which needs a fencing token.";
        let spec = Spec { strategy: card.name.clone(), ..again };
        let step = self.step(self.titled("Check the owner on release", same), text.to_owned(), &spec);
        // A button has no room for the warning.
        Some(Suggestion { spec: None, ..step })
    }

    /// Runs that test the strategy harder than this one did.
    fn harder(&self, is_untested: bool) -> Vec<Suggestion> {
        let card = self.catalog.strategy(&self.spec.scenario, &self.spec.strategy);
        let mut steps: Vec<Suggestion> = self.lock_ordering().into_iter().collect();
        if let Some((guarantee, witness)) = card.and_then(|card| card.shown_breach(self.spec)) {
            let title = super::guarantees::title(self.catalog, &guarantee.invariant);
            // The button names the new condition. Otherwise the same strategy would seem to both hold and break.
            let premise = guarantee.premises.split([':', ';']).next().filter(|premise| premise.contains(' '));
            let (witness, elsewhere) = self.on_these_engines(witness);
            steps.push(self.step(
                premise.map_or_else(
                    || format!("See it break \u{201c}{title}\u{201d}"),
                    |premise| format!("See it break: {premise}"),
                ),
                format!(
                    "A recorded run in which this strategy breaks \u{201c}{title}\u{201d}{}.{elsewhere}",
                    super::guarantees::conditions(guarantee)
                ),
                &witness,
            ));
        }
        if is_untested {
            steps.extend(self.example());
            steps.extend(self.more_actors());
        }
        steps.extend(self.outsider());
        steps.extend(self.more_faults());
        steps.extend(self.more_actors().filter(|_| !is_untested));
        steps
    }

    /// A counterexample that uses this run's lock service if a pause is all it needs, and a note if its engines
    /// differ. Long think time expires a lease in a table, but not a session.
    fn on_these_engines(&self, witness: &Spec) -> (Spec, String) {
        let mut witness = witness.clone();
        // A late release does harm only in the lease table.
        let needs_only_a_pause =
            |fault: &InjectedFault| fault.kind == FaultKind::Pause && fault.at.step != RELEASE;
        if witness.faults.iter().any(needs_only_a_pause) {
            witness.engine.locks.clone_from(&self.spec.engine.locks);
        }
        let (own, other) = (&self.spec.engine, &witness.engine);
        let has_leases = self.circumstances.card.is_some_and(|card| card.leases);
        let used = [
            self.scenario.messages.then_some((&own.broker, &other.broker)),
            has_leases.then_some((&own.locks, &other.locks)),
        ];
        let name = used.into_iter().flatten().find(|(own, other)| own != other).map(|(_, other)| other);
        let card = self.catalog.engines.iter().find(|engine| Some(&engine.name) == name);
        let note = card.map(|card| format!(" It uses a different engine: {}.", card.title));
        (witness, note.unwrap_or_default())
    }

    /// Suggests the interleaving of the scenario's classic failure, with this strategy.
    fn example(&self) -> Option<Suggestion> {
        let example = &self.scenario.example;
        let mut spec = Spec {
            strategy: self.spec.strategy.clone(),
            engine: self.spec.engine.clone(),
            pace: self.spec.pace,
            ..example.clone()
        };
        // The parameters that its guarantees distinguish define the variant of the strategy.
        for (setting, _) in
            self.circumstances.card?.guarantees.iter().flat_map(|guarantee| guarantee.settings.iter())
        {
            spec.workload.insert(setting.clone(), self.spec.setting(setting));
        }
        let other = self.catalog.strategy(&self.spec.scenario, &example.strategy)?;
        (example.strategy != self.spec.strategy && *self.spec != spec).then(|| {
            self.step(
                "Replay the classic failure".to_owned(),
                format!(
                    "Run this strategy with the interleaving and faults that break \u{201c}{}\u{201d}.",
                    other.title
                ),
                &spec,
            )
        })
    }

    /// Suggests more concurrent actors.
    fn more_actors(&self) -> Option<Suggestion> {
        let (setting, count) = self.raisable_setting(&CONCURRENCY_SETTINGS)?;
        let spec = self.with(&setting.name, count);
        let order = if spec.is_scheduled() { "in a seeded interleaving" } else { "in a live run" };
        Some(self.step(
            format!("More concurrency: {count} {}", setting.unit),
            format!("The same workload with more concurrent actors, {order}."),
            &spec,
        ))
    }

    /// Suggests the same run with an unprotected writer.
    fn outsider(&self) -> Option<Suggestion> {
        let has = self.scenario.settings.iter().any(|setting| setting.name == settings::OUTSIDER);
        (has && self.spec.setting(settings::OUTSIDER) == 0
            && !self.circumstances.is_unused(settings::OUTSIDER))
        .then(|| {
            let mut spec = self.with(settings::OUTSIDER, 1);
            // It replaces one consumer, so at least one other must remain.
            if let Some(consumers) =
                spec.workload.get_mut(settings::CONSUMERS).filter(|_| self.scenario.messages)
            {
                *consumers = (*consumers).max(2);
            }
            self.step(
                "Add an unprotected writer".to_owned(),
                "One writer bypasses the strategy. Most strategies work only if every writer follows them."
                    .to_owned(),
                &spec,
            )
        })
    }

    /// Suggests the same run without the unprotected writer; with other strategies if this one would still break.
    fn without_outsider(&self, broken: &[&str]) -> Vec<Suggestion> {
        let mut spec = Spec { schedule: self.again().0.schedule, ..self.spec.clone() };
        spec.workload.insert(settings::OUTSIDER.to_owned(), 0);
        spec.faults.retain(|fault| fault.at.actor != OUTSIDER);
        if let Schedule::Recorded { choices } = &mut spec.schedule {
            choices.retain(|choice| choice.actor != OUTSIDER);
        }
        let alone = self.about(&spec);
        // If the unprotected writer did nothing, the others broke it, and may do so again unless that is guaranteed.
        let is_innocent = self.circumstances.seen.outsider.is_none();
        let own = self.catalog.strategy(&spec.scenario, &spec.strategy);
        let may_break = |own| {
            let is_never_kept = || alone.settings(own, broken).is_none_or(|settings| !settings.is_empty());
            !alone.keeps(own, broken) || alone.lacks_remedies(own, broken) || is_never_kept()
        };
        if is_innocent || own.is_some_and(may_break) {
            let mut fixes = alone.fixes(broken);
            for fix in &mut fixes {
                fix.title = format!("Without the unprotected writer: {}", fix.title);
                fix.fix =
                    fix.fix.take().map(|text| format!("{text} The unprotected writer must follow it too."));
            }
            return fixes;
        }
        let title = "Remove the unprotected writer";
        let text =
            "Every writer must follow the strategy. One that bypasses it breaks most other strategies too.";
        vec![self.step(title.to_owned(), text.to_owned(), &alone.again().0).fixing_by(title)]
    }

    /// Suggests the same run with a higher fault rate.
    fn more_faults(&self) -> Option<Suggestion> {
        let (setting, count) = self.raisable_setting(&FAULT_RATE_SETTINGS)?;
        let text = setting.help.clone();
        Some(self.step(
            format!("Inject more faults: {} at {count} {}", setting.label, setting.unit),
            text,
            &self.with(&setting.name, count),
        ))
    }

    /// Returns the first of these parameters that the scenario has and that is below its suggested value.
    fn raisable_setting(&self, settings: &[(&str, u64)]) -> Option<(&Setting, u64)> {
        let card = self.catalog.strategy(&self.spec.scenario, &self.spec.strategy);
        let is_unused = |name: &str| card.is_some_and(|card| card.unused.iter().any(|unused| unused == name));
        settings.iter().filter(|(name, _)| !is_unused(name)).find_map(|(name, value)| {
            let setting = self.scenario.settings.iter().find(|setting| setting.name == *name)?;
            let value = (*value).min(setting.max);
            (self.spec.setting(name) < value).then_some((setting, value))
        })
    }

    /// Returns the spec with one parameter changed, and seeded: recorded choices do not cover new actors.
    fn with(&self, setting: &str, value: u64) -> Spec {
        let mut spec = self.spec.clone();
        spec.workload.insert(setting.to_owned(), value);
        if spec.schedule != Schedule::Live {
            spec.schedule = Schedule::Seeded;
        }
        spec
    }

    fn compare(&self, is_broken: bool) -> Suggestion {
        let strategies = [&self.spec.strategy, &self.scenario.example.strategy, &self.scenario.fix];
        let mut names: Vec<&str> = Vec::new();
        for name in strategies {
            let card = self.catalog.strategy(&self.spec.scenario, name);
            if !names.contains(&name.as_str())
                && !card.is_some_and(|card| card.is_missing_on(&self.spec.engine.store))
            {
                names.push(name);
            }
        }
        // Manual moves are not in the spec, and a seed may miss the interleaving of a live run, so both are replayed.
        // Random faults strike each strategy at its own steps, and stay as they are.
        let seen = self.circumstances.seen;
        let is_notable = is_broken || seen.had_manual_outage || !seen.faults.struck().is_empty();
        let is_replayed =
            self.spec.schedule.is_manual() || !self.spec.is_scheduled() && !self.is_drawn() && is_notable;
        let again =
            is_replayed.then(|| self.again()).filter(|(_, same)| *same != same_schedule::Similarity::Seed);
        let is_unlisted =
            |struck: &InjectedFault| !self.spec.faults.iter().any(|known| known.at == struck.at);
        let may_miss =
            again.is_none() && !self.spec.is_scheduled() && seen.faults.struck().iter().any(is_unlisted);
        let spec = again.map_or_else(|| self.for_all(), |(spec, _)| spec);
        let address = query::compare_address(&spec, &names, self.catalog);
        let text = if may_miss || seen.had_manual_outage || seen.had_manual_message_move {
            "Run each strategy with the same data and seed. Manually injected faults may not recur."
        } else {
            "Run each strategy with the same data, seed and faults."
        };
        Suggestion {
            title: "Compare strategies side by side".to_owned(),
            text: text.to_owned(),
            address,
            spec: None,
            fix: None,
        }
    }

    fn step(&self, title: String, text: String, spec: &Spec) -> Suggestion {
        Suggestion {
            title,
            text,
            address: query::workbench_address(spec, self.catalog),
            spec: Some(spec.clone()),
            fix: None,
        }
    }
}
