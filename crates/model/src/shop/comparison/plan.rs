//! Turns a caller's request into a comparison's complete settings, or says which value is wrong.

use std::ops::RangeInclusive;

use serde::{Deserialize, Serialize};

use super::{CONTENDED, Load, QUESTIONS, Question, SPREAD};
use crate::journal::event::Value;
use crate::shop::{
    Ordering, Patch, Protection, Protections, ProtectionsPatch, Setting, Stock, Traffic, TrafficPatch,
    stock_name, switch_name,
};
use crate::spec::FieldError;

/// The number of values in one comparison.
pub const VALUES: RangeInclusive<usize> = 2..=5;
/// The most background orders a second in a comparison.
pub const ORDERS_PER_S_MAX: u64 = 200;
/// The value null in an address.
const NULL: &str = "null";

/// A protection or a setting.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemKey"))]
#[serde(untagged)]
pub enum Key {
    /// A key of `protections`.
    Protection(Protection),
    /// A key of `traffic`.
    Setting(Setting),
}

impl Key {
    /// Every key.
    pub fn all() -> impl Iterator<Item = Self> {
        let protections = Protection::ALL.iter().copied().map(Self::Protection);
        protections.chain(Setting::ALL.iter().copied().map(Self::Setting))
    }

    /// The key with this name.
    ///
    /// # Errors
    /// With the names that there are.
    pub fn named(name: &str) -> Result<Self, String> {
        Self::all().find(|key| key.name() == name).ok_or_else(|| one_of(Self::all().map(Self::name)))
    }

    /// The name in JSON and in addresses.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Protection(protection) => protection.name(),
            Self::Setting(setting) => setting.name(),
        }
    }

    /// The name on the screen.
    pub const fn label(self) -> &'static str {
        match self {
            Self::Protection(protection) => switch_name(protection),
            Self::Setting(setting) => setting.label(),
        }
    }

    /// Reads a value as an address writes it. [`Self::patch`] checks it.
    pub fn parse(text: &str) -> Value {
        match text.parse() {
            Ok(number) => Value::Integer(number),
            Err(_) if text == NULL => Value::Null,
            Err(_) => Value::Text(text.into()),
        }
    }

    /// Writes a value for an address.
    pub fn format(value: &Value) -> String {
        if let Value::Text(text) = value { text.to_string() } else { value.to_string() }
    }

    /// A valid value on the screen.
    pub fn describe(self, value: &Value) -> String {
        let text = Self::format(value);
        match self {
            Self::Setting(setting) => setting.describe(setting.parse(&text)),
            Self::Protection(Protection::Stock) => Stock::named(&text).map_or("", stock_name).to_owned(),
            Self::Protection(it) if text == Protections::OFF.value(it) => "off".to_owned(),
            Self::Protection(it) if text == Protections::ON.value(it) => "on".to_owned(),
            Self::Protection(_) => text,
        }
    }

    /// The positions of a protection; none for a setting.
    pub fn positions(self) -> Vec<&'static str> {
        match self {
            Self::Protection(Protection::Stock) => Stock::ALL.iter().map(|it| it.name()).collect(),
            Self::Protection(Protection::Ordering) => Ordering::ALL.iter().map(|it| it.name()).collect(),
            Self::Protection(it) => vec![Protections::OFF.value(it), Protections::ON.value(it)],
            Self::Setting(_) => Vec::new(),
        }
    }

    /// The patch that gives the key this value.
    ///
    /// # Errors
    /// With the values that it takes.
    pub fn patch(self, value: &Value) -> Result<Patch, String> {
        let text = Self::format(value);
        let setting = match self {
            Self::Setting(setting) => setting,
            Self::Protection(it) => {
                return ProtectionsPatch::of(it, &text)
                    .map(Patch::from)
                    .ok_or_else(|| one_of(self.positions()));
            }
        };
        let patch = |number| Ok(TrafficPatch::default().and(setting, number).into());
        match (setting, setting.parse(&text)) {
            (Setting::OrdersPerS, number) if number.is_none_or(|rate| rate > ORDERS_PER_S_MAX) => {
                Err(format!("a whole number from 0 to {ORDERS_PER_S_MAX}"))
            }
            (_, Some(number)) => patch(Some(number)),
            _ if !setting.is_nullable() => Err(setting.expected()),
            _ if *value == Value::Null => patch(None),
            _ => Err(format!("{NULL}, or {}", setting.expected())),
        }
    }
}

fn one_of<'a>(names: impl IntoIterator<Item = &'a str>) -> String {
    format!("one of {}", Vec::from_iter(names).join(", "))
}

/// The body that starts a comparison. What it leaves out is taken from the question.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemComparisonRequest"))]
#[serde(default, deny_unknown_fields)]
pub struct Request {
    /// `locks`, which is the default, `backoff`, `polling`, `consumers`, `retries`, `retention`, `timeout` or `storm`.
    pub question: Option<String>,
    /// The key of `protections` or `traffic` to vary. Another than the question's needs `values`.
    pub vary: Option<String>,
    /// Two to five values of that key.
    pub values: Option<Vec<Value>>,
    /// The switches to pin.
    pub protections: ProtectionsPatch,
    /// The settings to pin. `orders_per_s` may be 200 at most, and random faults stay off.
    pub traffic: TrafficPatch,
}

/// All settings of a comparison.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemComparisonPlan"))]
pub struct Plan {
    /// The question's name.
    pub question: String,
    /// The key that is varied.
    pub vary: Key,
    /// Its values.
    pub values: Vec<Value>,
    /// The switches of each row's shop, before its value is set.
    pub protections: Protections,
    /// Its settings.
    pub traffic: Traffic,
}

impl Default for Plan {
    fn default() -> Self {
        QUESTIONS[0].plan()
    }
}

impl Question {
    /// The question with this name.
    ///
    /// # Errors
    /// With the names that there are.
    pub fn named(name: &str) -> Result<&'static Self, String> {
        QUESTIONS.iter().find(|it| it.name == name).ok_or_else(|| one_of(QUESTIONS.iter().map(|it| it.name)))
    }

    /// The question's own settings.
    pub fn plan(&self) -> Plan {
        let values = self.values.iter().map(|text| Key::parse(text)).collect();
        let (protections, traffic) = (Protections::ON, Traffic::DEFAULT);
        let plan = Plan { question: self.name.into(), vary: self.vary, values, protections, traffic };
        self.pinned.iter().fold(plan, |plan, (key, text)| plan.with(*key, &Key::parse(text)))
    }
}

impl Plan {
    /// Completes a request.
    ///
    /// # Errors
    /// When a name or a value is not allowed.
    pub fn of(request: Request) -> Result<Self, FieldError> {
        let wrong = |field: &str, found: &str, expected: String| FieldError {
            field: field.to_owned(),
            message: format!("{field} is {}; it must be {expected}.", text::clip(found)),
        };
        let name = request.question.as_deref().unwrap_or(QUESTIONS[0].name);
        let mut plan = Question::named(name).map_err(|expected| wrong("question", name, expected))?.plan();
        if let Some(name) = request.vary.filter(|name| name != plan.vary.name()) {
            plan.vary = Key::named(&name).map_err(|expected| wrong("vary", &name, expected))?;
            plan.values.clear();
        }
        plan.values = request.values.unwrap_or(plan.values);
        if !VALUES.contains(&plan.values.len()) {
            let expected = format!("a list of {} to {} values", VALUES.start(), VALUES.end());
            return Err(wrong("values", &format!("a list of {}", plan.values.len()), expected));
        }
        for value in &mut plan.values {
            let (key, text) = (plan.vary, Key::format(value));
            *value = Key::parse(&text);
            let found = format!("a list with {text}");
            key.patch(value)
                .map_err(|expected| wrong("values", &found, format!("a list in which each is {expected}")))?;
        }
        plan.protections = plan.protections.with(request.protections);
        plan.traffic = plan.traffic.with(TrafficPatch { automatic: Some(false), ..request.traffic });
        if plan.traffic.random_faults {
            return Err(wrong(
                "traffic.random_faults",
                "true",
                "false, so that all rows have the same load".into(),
            ));
        }
        for key in Key::all() {
            let (field, value) = (format!("traffic.{}", key.name()), plan.get(key));
            key.patch(&value).map_err(|expected| wrong(&field, &value.to_string(), expected))?;
        }
        Ok(plan)
    }

    /// The request that leads to this plan.
    pub fn request(&self) -> Request {
        Request {
            question: Some(self.question.clone()),
            vary: Some(self.vary.name().into()),
            values: Some(self.values.clone()),
            protections: self.protections.into(),
            traffic: self.traffic.into(),
        }
    }

    /// The question that the plan answers.
    pub fn asks(&self) -> &'static Question {
        Question::named(&self.question).unwrap_or(&QUESTIONS[0])
    }

    /// The value to which a key is pinned.
    pub fn get(&self, key: Key) -> Value {
        match key {
            Key::Protection(protection) => Value::Text(self.protections.value(protection).into()),
            Key::Setting(it) => {
                self.traffic.get(it).map_or(Value::Null, |number| Key::parse(&it.format(number)))
            }
        }
    }

    /// This plan with a key pinned to a value. An invalid value changes nothing.
    pub fn with(self, key: Key, value: &Value) -> Self {
        let Patch { protections, traffic } = key.patch(value).unwrap_or_default();
        Self { protections: self.protections.with(protections), traffic: self.traffic.with(traffic), ..self }
    }

    /// The settings of one value's shop.
    pub fn of_row(&self, value: &Value) -> Self {
        self.clone().with(self.vary, value)
    }

    /// The value and the number of products of each row, in the order in which they are measured.
    pub fn rows(&self) -> Vec<(Value, u64)> {
        let products = |value| match self.asks().load {
            Load::Traffic { .. } if self.of_row(value).traffic.hot_share < 100 => SPREAD,
            _ => CONTENDED,
        };
        let spread = self.values.iter().filter(|_| matches!(self.asks().load, Load::Clients { .. }));
        let spread = spread.map(|value| (value.clone(), SPREAD));
        spread.chain(self.values.iter().map(|value| (value.clone(), products(value)))).collect()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn each_question_is_a_valid_request_that_pins_what_it_lists() {
        for question in &QUESTIONS {
            let plan = question.plan();
            assert_eq!(Plan::of(plan.request()).as_ref(), Ok(&plan));
            assert!(question.pinned.iter().all(|(key, text)| plan.get(*key) == Key::parse(text)), "{plan:?}");
        }
    }

    #[test]
    fn a_wrong_name_or_value_is_refused_with_what_is_allowed() {
        for (body, field, allowed) in [
            (json!({ "question": "pole" }), "question", "polling"),
            (json!({ "vary": "colour" }), "vary", "relay_poll_ms"),
            (json!({ "vary": "consumers" }), "values", "2 to 5"),
            (
                json!({ "question": "polling", "values": [null, 5] }),
                "values",
                "null, or a whole number from 10",
            ),
            (json!({ "question": "consumers", "values": [null, 5] }), "values", "1 to 6"),
            (json!({ "values": ["row-lock", "hope"] }), "values", "optimistic"),
            (json!({ "traffic": { "orders_per_s": 201 } }), "traffic.orders_per_s", "0 to 200"),
        ] {
            let error = Plan::of(serde_json::from_value(body).expect("a request")).expect_err("a refusal");
            assert!(error.field == field && error.message.contains(allowed), "{error:?}");
        }
    }
}
