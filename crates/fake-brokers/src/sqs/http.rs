//! Frames the requests and responses of SQS in HTTP/1.1. Signatures are not checked.

use bytes::{Buf, Bytes, BytesMut};
use serde_json::{Value as Json, json};

use super::checks::Error;
use crate::connection::Refusal;
use crate::limits::{HTTP_HEADERS_MAX, REQUEST_BYTES_MAX};

const TARGET_START: &str = "AmazonSQS.";

/// Takes the next request from the input if it is whole, and returns its operation and its body.
pub(super) fn request(input: &mut BytesMut) -> Result<Option<(String, Json)>, Refusal> {
    let mut headers = [httparse::EMPTY_HEADER; HTTP_HEADERS_MAX];
    let mut head = httparse::Request::new(&mut headers);
    let parsed = head
        .parse(input)
        .map_err(|error| format!("a client of {{{{sqs_url}}}} did not speak HTTP/1.1: {error}"))?;
    let httparse::Status::Complete(head_bytes) = parsed else { return Ok(None) };
    let header = |name: &str| {
        let header = head.headers.iter().find(|header| header.name.eq_ignore_ascii_case(name))?;
        str::from_utf8(header.value).ok()
    };
    let Some(operation) = header("x-amz-target").and_then(|target| target.strip_prefix(TARGET_START)) else {
        return Err("a request to {{sqs_url}} is not in the JSON protocol of SQS; use an AWS SDK of 2024 or later, and \
                    point other AWS services at {{outside}}"
            .into());
    };
    let operation = operation.to_owned();
    let length = header("content-length").and_then(|length| length.parse::<usize>().ok());
    let Some(length) = length.filter(|length| *length <= REQUEST_BYTES_MAX) else {
        return Err(format!(
            "a request of SQS needs a Content-Length within the limit of {} MiB",
            REQUEST_BYTES_MAX >> 20
        ));
    };
    if input.len() < head_bytes + length {
        return Ok(None);
    }
    input.advance(head_bytes);
    let body = serde_json::from_slice(&input.split_to(length));
    let body =
        body.map_err(|error| format!("the body of the SQS operation {operation} is not JSON: {error}"))?;
    Ok(Some((operation, body)))
}

pub(super) fn response(body: &Json) -> Bytes {
    framed("200 OK", "", body)
}

pub(super) fn error(error: &Error) -> Bytes {
    let header = format!("x-amzn-query-error: {};Sender\r\n", error.code());
    let body = json!({ "__type": format!("com.amazonaws.sqs#{}", error.kind), "message": error.message });
    framed("400 Bad Request", &header, &body)
}

pub(crate) fn unavailable() -> Bytes {
    server_error("503 Service Unavailable")
}

/// Fails one send at once. Most SDKs retry 500 and 502 to 504, so the status is another server error.
pub(super) fn outage() -> Bytes {
    server_error("507 Insufficient Storage")
}

fn server_error(status: &str) -> Bytes {
    let body = json!({ "__type": "com.amazonaws.sqs#ServiceUnavailable", "message": "The test simulates an outage." });
    framed(status, "x-amzn-query-error: ServiceUnavailable;Receiver\r\n", &body)
}

fn framed(status: &str, headers: &str, body: &Json) -> Bytes {
    let body = body.to_string();
    let usual = "content-type: application/x-amz-json-1.0\r\nx-amzn-requestid: interleave";
    format!("HTTP/1.1 {status}\r\n{headers}{usual}\r\ncontent-length: {}\r\n\r\n{body}", body.len()).into()
}
