//! Signs a message as Stripe or a sender of Standard Webhooks does.

use std::time::{SystemTime, UNIX_EPOCH};

use base64::Engine;
use bytes::Bytes;
use hmac::{Hmac, KeyInit, Mac};
use hyper::header::HeaderValue;
use sha2::Sha256;

use crate::file::{Scheme, Sign};

/// Adds webhook signature headers. The default `webhook-id` comes from `number`, so redeliveries share it.
pub(super) fn add(request: &mut hyper::Request<Bytes>, sign: &Sign, number: usize) {
    let time = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs();
    let digest = |prefix: String| {
        let mac = Hmac::<Sha256>::new_from_slice(&sign.key)
            .map(|mac| mac.chain_update(prefix).chain_update(request.body()));
        // The error case cannot occur, because HMAC accepts a key of any length.
        mac.map(|mac| mac.finalize().into_bytes().to_vec()).unwrap_or_default()
    };
    let headers = match sign.scheme {
        Scheme::Stripe => {
            let hex: String = digest(format!("{time}.")).iter().map(|byte| format!("{byte:02x}")).collect();
            vec![("stripe-signature", format!("t={time},v1={hex}"))]
        }
        Scheme::StandardWebhooks => {
            let given = request.headers().get("webhook-id").and_then(|id| id.to_str().ok());
            let id = given.map_or_else(|| format!("msg_{number}"), str::to_owned);
            let signature = base64::engine::general_purpose::STANDARD.encode(digest(format!("{id}.{time}.")));
            vec![
                ("webhook-id", id),
                ("webhook-timestamp", time.to_string()),
                ("webhook-signature", format!("v1,{signature}")),
            ]
        }
    };
    for (name, value) in headers {
        if let Ok(value) = HeaderValue::try_from(value) {
            request.headers_mut().insert(name, value);
        }
    }
}
