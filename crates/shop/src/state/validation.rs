//! Checks the settings and orders that callers send.

use std::ops::RangeInclusive;

use model::shop::scenes::SceneSpec;
use model::shop::{
    CUSTOMER_CHARS_MAX, Engines, IDEMPOTENCY_KEY_BYTES_MAX, KAFKA, OrderRequest, RABBITMQ, SceneRequest,
    Setting, Settings, Traffic, TrafficPatch,
};
use model::spec::{FieldError, LEASE_TABLE, RAFT, ZOOKEEPER};

use crate::state::error::ShopError;

/// An error repeats at most this many characters of a caller's text.
const ECHO_CHARS_MAX: usize = 40;

pub(crate) fn settings(settings: &Settings) -> Result<(), ShopError> {
    traffic(settings.traffic)?;
    one_of("engine.store", &settings.engine.store, &["sqlite", "postgres"])?;
    one_of("engine.broker", &settings.engine.broker, &["embedded", "nats", KAFKA, RABBITMQ])?;
    one_of("engine.locks", &settings.engine.locks, &[LEASE_TABLE, RAFT, ZOOKEEPER])
}

/// Refuses the settings that a preview would ignore. A preview always has the default engines, and the traffic `own`.
pub(crate) fn preview(settings: &Settings, own: Traffic) -> Result<(), ShopError> {
    let asked = own.with(settings.traffic);
    let engines = Engines::default();
    let others = [
        ("traffic.automatic", settings.traffic.automatic == Some(false)),
        ("traffic.random_faults", asked.random_faults != own.random_faults),
        ("engine.store", settings.engine.store != engines.store),
        ("engine.broker", settings.engine.broker != engines.broker),
        ("engine.locks", settings.engine.locks != engines.locks),
    ];
    let numbers = asked.differences(own).map(|setting| format!("traffic.{}", setting.name()));
    let others = others.into_iter().filter(|(_, differs)| *differs).map(|(field, _)| field.to_owned());
    let Some(field) = numbers.chain(others).next() else { return Ok(()) };
    let message = format!(
        "{field} cannot be set for a preview, which has the default engines and traffic with random faults. Leave it \
         out, or start the system without preview=1."
    );
    Err(invalid(&field, message))
}

pub(crate) fn traffic(traffic: TrafficPatch) -> Result<(), ShopError> {
    for setting in Setting::ALL.iter() {
        let field = format!("traffic.{}", setting.name());
        within(&field, traffic.number(*setting), setting.range())?;
    }
    Ok(())
}

pub(crate) fn order(request: &OrderRequest, key: Option<&str>) -> Result<(), ShopError> {
    let customer = request.customer.as_deref().unwrap_or_default();
    let length = customer.chars().count();
    if length > CUSTOMER_CHARS_MAX {
        let message = format!("customer has {length} characters; it may have at most {CUSTOMER_CHARS_MAX}.");
        return Err(invalid("customer", message));
    }
    if customer.contains(char::is_control) {
        return Err(invalid("customer", "customer must not contain control characters.".into()));
    }
    let is_bad =
        |key: &str| key.is_empty() || key.len() > IDEMPOTENCY_KEY_BYTES_MAX || key.contains(char::is_control);
    if key.is_some_and(is_bad) {
        let message = format!(
            "Idempotency-Key must be 1 to {IDEMPOTENCY_KEY_BYTES_MAX} bytes without control characters."
        );
        return Err(invalid("Idempotency-Key", message));
    }
    Ok(())
}

/// The scene and the side that a request names.
pub(crate) fn scene(request: &SceneRequest) -> Result<(&'static SceneSpec, usize), ShopError> {
    let scene = SceneSpec::named(&request.scene).ok_or_else(|| unknown_scene(&request.scene))?;
    let side = request.side.unwrap_or(scene.first_side());
    within("side", Some(side as u64), 0..=scene.sides.len() as u64 - 1)?;
    Ok((scene, side))
}

/// The error for a name that no scene has. It suggests the most similar name.
fn unknown_scene(name: &str) -> ShopError {
    let given = echo(name);
    let names = SceneSpec::all().map(|scene| scene.name);
    let likeness = |name: &str| strsim::sorensen_dice(&given.to_lowercase(), name);
    let nearest = names.clone().max_by(|a, b| likeness(a).total_cmp(&likeness(b))).unwrap_or_default();
    let all = names.collect::<Vec<_>>().join(", ");
    invalid("scene", format!("scene is {given}; the nearest name is {nearest}. The scenes are {all}."))
}

/// A caller's text, shortened and quoted for an error.
pub(crate) fn echo(text: &str) -> String {
    format!("{:?}", text.chars().take(ECHO_CHARS_MAX).collect::<String>())
}

pub(crate) fn invalid(field: &str, message: String) -> ShopError {
    ShopError::Invalid(FieldError { field: field.into(), message })
}

/// Refuses a number outside its range. A number that the caller has left out passes.
pub(crate) fn within(field: &str, value: Option<u64>, range: RangeInclusive<u64>) -> Result<(), ShopError> {
    let Some(value) = value else { return Ok(()) };
    if range.contains(&value) {
        return Ok(());
    }
    let (min, max) = range.into_inner();
    Err(invalid(field, format!("{field} is {value}; it must be a whole number from {min} to {max}.")))
}

fn one_of(field: &str, value: &str, names: &[&str]) -> Result<(), ShopError> {
    if names.contains(&value) {
        return Ok(());
    }
    Err(invalid(field, format!("{field} is {}; it must be one of {}.", echo(value), names.join(", "))))
}
