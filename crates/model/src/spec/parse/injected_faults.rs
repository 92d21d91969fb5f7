//! Parses the kind, place and duration of each injected fault.

use std::collections::BTreeMap;

use serde_json::{Map, Value};
use text::clip;

use super::{Reader, echo, field_of, join};
use crate::spec::catalog::ScenarioCard;
use crate::spec::names::request_of;
use crate::spec::schedule::Choice;
use crate::spec::{
    DURATION_MS_MAX, DURATION_SEPARATOR, EVENT, FaultKind, INJECTED_FAULTS_MAX, InjectedFault,
    OPERATIONS_MAX, Selector,
};

impl Reader<'_> {
    pub(super) fn faults(
        &mut self,
        value: Option<&Value>,
        card: &ScenarioCard,
        workload: &BTreeMap<String, u64>,
    ) -> Vec<InjectedFault> {
        let Some(value) = value else { return Vec::new() };
        let Some(list) = value.as_array().filter(|list| list.len() <= INJECTED_FAULTS_MAX) else {
            let message =
                format!("hardships is {}; it must be a list of at most {INJECTED_FAULTS_MAX}.", echo(value));
            self.error("hardships", message);
            return Vec::new();
        };
        if card.faults.is_empty() && !list.is_empty() {
            let message =
                format!("hardships is {}; this scenario supports no faults, so it must be [].", echo(value));
            self.error("hardships", message);
            return Vec::new();
        }
        let read = |(place, value)| {
            let fault = self.fault(place, value, card)?;
            let field = format!("hardships[{place}].at");
            let is_valid = self.names_a_message(&field, &fault.at, card, workload)
                && self.names_an_actor(&field, &fault.at, workload);
            is_valid.then_some(fault)
        };
        list.iter().enumerate().filter_map(read).collect()
    }

    fn fault(&mut self, place: usize, value: &Value, card: &ScenarioCard) -> Option<InjectedFault> {
        let path = format!("hardships[{place}]");
        let kind = field_of(value, "kind").and_then(Value::as_str);
        let kind = kind.and_then(|name| FaultKind::named(&name.to_ascii_lowercase()));
        let lasts = kind.is_some_and(FaultKind::lasts);
        let known: &[&str] = if lasts { &["kind", "at", "for_ms"] } else { &["kind", "at"] };
        let map = &*self.object(value, &path, known)?;
        let kinds: Vec<&str> = card.faults.iter().map(String::as_str).collect();
        let name = self.name(map, &path, "kind", &kinds)?;
        let kind = FaultKind::named(&name)?;
        let at = self.fault_at(map, &path, kind)?;
        if let (Some(_), Some(again)) = (&at.1, map.get("for_ms")) {
            let field = join(&path, "for_ms");
            let message = format!("{field} is {}, but `at` already has a duration after its @.", echo(again));
            self.error(&field, message);
        }
        let for_ms = at.1.or_else(|| map.get("for_ms").cloned());
        let lasts = for_ms.map(|for_ms| Map::from_iter([("for_ms".to_owned(), for_ms)]));
        let for_ms = lasts.map(|map| self.integer(&map, &path, "for_ms", 1..=DURATION_MS_MAX, 1));
        Some(InjectedFault { kind, at: at.0, for_ms })
    }

    /// The place of a fault, and its duration if `at` includes one.
    fn fault_at(
        &mut self,
        map: &Map<String, Value>,
        path: &str,
        kind: FaultKind,
    ) -> Option<(Selector, Option<Value>)> {
        let at = join(path, "at");
        // The short form is written like a choice.
        if let Some(text) = map.get("at").and_then(Value::as_str) {
            let (text, duration) = match text.split_once(DURATION_SEPARATOR).filter(|_| kind.lasts()) {
                Some((text, duration)) => {
                    (text, Some(duration.parse::<u64>().map_or_else(|_| duration.into(), Value::from)))
                }
                None => (text, None),
            };
            let selector = text.to_ascii_lowercase().parse::<Choice>().ok().map(Selector::from);
            match &selector {
                None => self.error(&at, format!("{at} is {}; {}", echo(&map["at"]), syntax_hint(kind))),
                Some(Selector { nth, .. }) if *nth > OPERATIONS_MAX => {
                    let shown = echo(&map["at"]);
                    let message = format!("{at} is {shown}; its number must be from 1 to {OPERATIONS_MAX}.");
                    self.error(&at, message);
                }
                Some(_) => {}
            }
            return selector.filter(|found| self.applies_to(&at, &found.step, kind)).map(|at| (at, duration));
        }
        let Some(place) = map.get("at") else {
            self.error(&at, format!("{at} is missing; it needs an actor, a step and nth."));
            return None;
        };
        let place = &*self.object(place, &at, &["actor", "step", "nth"])?;
        let mut word = |key: &str| match place.get(key) {
            Some(Value::String(word)) if !word.is_empty() => Some(word.to_ascii_lowercase()),
            other => {
                let shown = other.map_or_else(|| "missing".to_owned(), echo);
                self.error(&join(&at, key), format!("{} is {shown}; it must be a name.", join(&at, key)));
                None
            }
        };
        let (actor, step) = (word("actor"), word("step"));
        let nth = self.integer(place, &at, "nth", 1..=OPERATIONS_MAX, 1);
        let step = step.filter(|step| self.applies_to(&join(&at, "step"), step, kind));
        Some((Selector { actor: actor?, step: step?, nth }, None))
    }

    /// Whether the actor exists: `buyer-3` needs `buyers` to be at least 3.
    fn names_an_actor(&mut self, field: &str, at: &Selector, workload: &BTreeMap<String, u64>) -> bool {
        let Some((name, number)) = at.actor.rsplit_once('-').filter(|_| at.step != EVENT) else {
            return true;
        };
        let setting = format!("{name}s");
        let (Ok(number), Some(&count)) = (number.parse::<u64>(), workload.get(&setting)) else { return true };
        let setting = join("workload", &setting);
        // A wrong count has already been reported.
        if (1..=count).contains(&number) || self.errors.iter().any(|error| error.field == setting) {
            return true;
        }
        let message =
            format!("{field} names {}, which is not in this run: {setting} is {count}.", clip(&at.actor));
        self.error(field, message);
        false
    }

    /// Whether the run has messages about this subject. The scenario's examples give the kind of subject, and the
    /// setting of that name gives their number.
    fn names_a_message(
        &mut self,
        field: &str,
        at: &Selector,
        card: &ScenarioCard,
        workload: &BTreeMap<String, u64>,
    ) -> bool {
        let example = card.strikes.values().filter_map(|example| example.split_once('/'));
        let example = example.filter(|(_, rest)| rest.starts_with(EVENT)).map(|(subject, _)| subject).next();
        let Some((kind, _)) =
            example.and_then(|subject| subject.rsplit_once('-')).filter(|_| at.step == EVENT)
        else {
            return true;
        };
        // The setting counts per customer or per service.
        let of = |setting: &str| workload.get(setting).copied();
        let each = of("customers").or_else(|| of("services")).unwrap_or(1);
        let count = of(&format!("{kind}s")).map_or(u64::MAX, |count| count.saturating_mul(each));
        // A redelivered request has the request's name and a suffix.
        let is_there = request_of(&at.actor).rsplit_once('-').is_some_and(|(name, number)| {
            name == kind && number.parse::<u64>().is_ok_and(|number| (1..=count).contains(&number))
        });
        if !is_there {
            let last = if count > 1 { format!(" to {kind}-{count}") } else { String::new() };
            let shown = clip(&at.actor);
            self.error(
                field,
                format!("{field} names {shown}, but the messages of this run are about {kind}-1{last}."),
            );
        }
        is_there
    }

    /// Whether this kind of fault applies to the named step or message.
    fn applies_to(&mut self, field: &str, step: &str, kind: FaultKind) -> bool {
        let names_message = step == EVENT && (kind.strikes_message() || kind.strikes_publication());
        if names_message || !kind.strikes_message() {
            return names_message || self.is_step(field, step);
        }
        self.error(field, format!("{field} names the step {}; {}", clip(step), syntax_hint(kind)));
        false
    }
}

/// Explains how to write the place of this kind of fault.
fn syntax_hint(kind: FaultKind) -> &'static str {
    if kind.strikes_message() {
        "a message is written subject/event#number, such as \"order-1/event#2\" for the second event of order-1."
    } else {
        "a place is written actor/step#occurrence, such as \"consumer-1/ack#1\"."
    }
}
