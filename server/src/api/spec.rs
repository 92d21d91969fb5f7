//! Extracts a spec from a request body, or reports all of its errors.

use axum::extract::{FromRequest, Request};
use model::spec::{FieldError, FieldErrors, Spec};

use crate::http::json_body::body;
use crate::http::problem::ApiError;
use crate::state::AppState;
use crate::support::limits::SPEC_BYTES_MAX;
use crate::support::plain_json::plain_json;
use crate::support::strict_json;

/// The maximum size of a spec, in bytes. The longest recorded schedule fits, at about forty bytes a choice.
pub(crate) const BYTES_MAX: usize = SPEC_BYTES_MAX;

/// A validated spec from a request body.
pub(super) struct SpecBody(pub Spec);

impl FromRequest<AppState> for SpecBody {
    type Rejection = ApiError;

    async fn from_request(request: Request, state: &AppState) -> Result<Self, ApiError> {
        let bytes = body(request, BYTES_MAX).await?;
        let text = text::decode(&bytes).map_err(|error| {
            let message = format!("The spec {error}.");
            ApiError::BadSpec(FieldErrors(vec![FieldError { field: String::new(), message }]))
        })?;
        strict_json::spec(&plain_json(&text), &state.lab.catalog()).map(Self).map_err(ApiError::BadSpec)
    }
}
