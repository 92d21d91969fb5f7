//! Reads a request's JSON body, up to a limit.

use axum::body::{Body, Bytes};
use axum::extract::Request;
use axum::http::header;
use futures::StreamExt;
use text::clip;

use super::problem::ApiError;

/// Reads a JSON body of at most `bytes_max` bytes.
pub(crate) async fn body(request: Request, bytes_max: usize) -> Result<Bytes, ApiError> {
    check_content_type(&request)?;
    read(request.into_body(), bytes_max).await
}

pub(crate) fn check_content_type(request: &Request) -> Result<(), ApiError> {
    let value = request.headers().get(header::CONTENT_TYPE);
    let Some(value) = value else {
        return Err(ApiError::NotJson("of no declared type".into()));
    };
    let value = String::from_utf8_lossy(value.as_bytes());
    let coding = request
        .headers()
        .get(header::CONTENT_ENCODING)
        .map(|coding| String::from_utf8_lossy(coding.as_bytes()));
    if let Some(coding) = coding.filter(|coding| !coding.eq_ignore_ascii_case("identity")) {
        let coding = clip(&coding);
        return Err(ApiError::NotJson(format!("encoded as {coding} (content-encoding)")));
    }
    let essence = value.split(';').next().unwrap_or_default().trim();
    if essence.eq_ignore_ascii_case("application/json") {
        return Ok(());
    }
    Err(ApiError::NotJson(clip(essence)))
}

pub(crate) async fn read(body: Body, bytes_max: usize) -> Result<Bytes, ApiError> {
    let mut chunks = body.into_data_stream();
    let mut read = Vec::new();
    while let Some(chunk) = chunks.next().await {
        let chunk = chunk.map_err(|error| ApiError::BrokenBody(error.to_string()))?;
        if read.len() + chunk.len() > bytes_max {
            return Err(ApiError::TooLarge { max: bytes_max });
        }
        read.extend_from_slice(&chunk);
    }
    Ok(read.into())
}
