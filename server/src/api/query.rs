//! Parses query strings key by key, so that each error names its key.

use std::ops::RangeInclusive;

use axum::extract::{FromRequestParts, Query, Request};
use axum::http::request::Parts;
use axum::middleware::Next;
use axum::response::Response;
use model::spec::{FieldError, FieldErrors};
use text::clip;

use crate::http::problem::ApiError;

/// The parameters of a query that were not read yet, and the errors found so far.
pub(super) struct Pairs {
    pairs: Vec<(String, String)>,
    faults: Vec<FieldError>,
}

impl<S: Send + Sync> FromRequestParts<S> for Pairs {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, ApiError> {
        match Query::from_request_parts(parts, state).await {
            Ok(Query(pairs)) => Ok(Self { pairs, faults: Vec::new() }),
            Err(_) => {
                let message = "The query is not made of key=value pairs.".into();
                Err(ApiError::BadQuery(FieldErrors(vec![FieldError { field: String::new(), message }])))
            }
        }
    }
}

impl Pairs {
    /// Removes a parameter and returns its text. A repeated key is an error.
    pub(super) fn text(&mut self, key: &str) -> Option<String> {
        let (mut found, rest): (Vec<_>, Vec<_>) =
            std::mem::take(&mut self.pairs).into_iter().partition(|(name, _)| name == key);
        self.pairs = rest;
        if found.len() > 1 {
            self.fault(key, format!("{key} is given {} times; it must be given once.", found.len()));
        }
        found.pop().map(|(_, value)| value)
    }

    /// Removes a parameter that holds a run's id.
    pub(crate) fn run_id(&mut self, key: &str) -> Option<String> {
        let text = self.text(key)?;
        let id = uuid::Uuid::parse_str(&text);
        if id.is_err() {
            self.fault(key, format!("{key} is {:?}; it must be the id of a run.", clip(&text)));
        }
        // Return the canonical form, whichever form was sent.
        id.ok().map(|id| id.hyphenated().to_string())
    }

    /// Removes a parameter that holds a whole number in `range`.
    pub(super) fn number(&mut self, key: &str, range: RangeInclusive<u64>, default: u64) -> u64 {
        let Some(text) = self.text(key) else {
            return default;
        };
        if let Some(number) = text.parse().ok().filter(|number| range.contains(number)) {
            return number;
        }
        let (low, high) = (range.start(), range.end());
        self.fault(
            key,
            format!("{key} is {:?}; it must be a whole number from {low} to {high}.", clip(&text)),
        );
        default
    }

    /// Removes an optional parameter that holds a whole number in `range`.
    pub(crate) fn number_if_there(&mut self, key: &str, range: RangeInclusive<u64>) -> Option<u64> {
        let is_there = self.pairs.iter().any(|(name, _)| name == key);
        is_there.then(|| self.number(key, range, 0))
    }

    /// Removes a comma-separated list of whole numbers. A missing key gives an empty list.
    pub(super) fn numbers(&mut self, key: &str, at_most: usize) -> Vec<u64> {
        let text = self.text(key).unwrap_or_default();
        let parts = text.split(',').filter(|part| !part.is_empty());
        let numbers: Result<Vec<u64>, _> = parts.map(str::parse).collect();
        numbers.ok().filter(|numbers| numbers.len() <= at_most).unwrap_or_else(|| {
            let message = format!(
                "{key} is {:?}; it must be at most {at_most} whole numbers with commas.",
                clip(&text)
            );
            self.fault(key, message);
            Vec::new()
        })
    }

    /// Removes a parameter that holds one of the `known` names. The first is the default.
    pub(super) fn name(&mut self, key: &str, known: &[&'static str]) -> &'static str {
        let default = known.first().copied().unwrap_or_default();
        let Some(text) = self.text(key) else {
            return default;
        };
        known.iter().copied().find(|name| *name == text).unwrap_or_else(|| {
            self.fault(key, format!("{key} is {:?}; it must be one of {}.", clip(&text), known.join(", ")));
            default
        })
    }

    /// Finishes parsing. Any parameter that is left is unknown.
    ///
    /// # Errors
    /// If any parameter was invalid or unknown.
    pub(super) fn end(mut self) -> Result<(), ApiError> {
        for (key, _) in std::mem::take(&mut self.pairs) {
            let key = clip(&key);
            self.fault(&key, format!("{key} is not a known key of this query."));
        }
        if self.faults.is_empty() { Ok(()) } else { Err(ApiError::BadQuery(FieldErrors(self.faults))) }
    }

    /// Records an invalid value.
    pub(super) fn fault(&mut self, field: &str, message: String) {
        self.faults.push(FieldError { field: field.to_owned(), message });
    }
}

/// Rejects any query on a call that has no parameters, so that a typo is reported.
///
/// # Errors
/// If the query has any parameter.
pub(crate) async fn takes_none(query: Pairs, request: Request, next: Next) -> Result<Response, ApiError> {
    query.end()?;
    Ok(next.run(request).await)
}
