//! The properties that the parsers must have for any input. The property tests and the fuzz targets share them.

use std::sync::LazyLock;

use model::spec::catalog::Catalog;
use model::spec::query;
use model::spec::schedule::Choice;
use model::spec::{FieldErrors, Spec};

/// An error stays readable, however long the input is.
const MESSAGE_BYTES_MAX: usize = 2_000;

/// A part of a real catalog, without its texts.
pub(crate) static CATALOG: LazyLock<Catalog> =
    LazyLock::new(|| serde_json::from_str(include_str!("catalog.json")).expect("the catalog is valid"));

/// A text is refused with short errors, or gives a spec that reads back unchanged. Returns whether it is accepted.
pub(crate) fn spec(text: &str) -> bool {
    let spec = match Spec::parse(text, &CATALOG) {
        Ok(spec) => spec,
        Err(errors) => return refused(&errors),
    };
    let written = serde_json::to_string(&spec).expect("a spec is JSON");
    assert_eq!(Spec::parse(&written, &CATALOG), Ok(spec), "{text}");
    true
}

/// The same for `LAB?key=value&...`, without percent-encoding.
pub(crate) fn address(text: &str) -> bool {
    let (lab, pairs) = text.split_once('?').unwrap_or((text, ""));
    let pairs = pairs.split('&').filter_map(|pair| pair.split_once('='));
    let pairs: Vec<_> = pairs.map(|(key, value)| (key.to_owned(), value.to_owned())).collect();
    let mut spec = match query::read(lab, &pairs, &[], &CATALOG) {
        Ok(spec) => spec,
        Err(errors) => return refused(&errors),
    };
    // An address lists faults by kind.
    spec.faults.sort_by_key(|fault| fault.kind as usize);
    assert_eq!(query::read(&spec.lab, &query::pairs(&spec, &CATALOG), &[], &CATALOG), Ok(spec), "{text}");
    true
}

/// A choice that is accepted is safe to print, and reads back unchanged.
pub(crate) fn choice(text: &str) -> bool {
    let Ok(choice) = text.parse::<Choice>() else { return false };
    let written = choice.to_string();
    assert!(written.bytes().all(|byte| byte.is_ascii_graphic()), "{written:?}");
    assert_eq!(written.parse(), Ok(choice));
    true
}

fn refused(errors: &FieldErrors) -> bool {
    assert!(!errors.0.is_empty(), "a refusal has a reason");
    for error in &errors.0 {
        assert!((1..=MESSAGE_BYTES_MAX).contains(&error.message.len()), "{error:?}");
    }
    false
}
