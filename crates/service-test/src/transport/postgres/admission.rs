//! Replaces a statement that would reach beyond the scratch database with one that fails and says why.

use postgres_protocol::escape::escape_literal;
use sql_check::external::Connector;

use super::Proxy;
use super::wire::{ClientMessage, Frame};
use crate::limits::CACHED_MAX;
use crate::step::hash;

const INSUFFICIENT_PRIVILEGE: &str = "42501";
/// The SQLSTATE with which CREATE DATABASE is rejected. Tools read it as "already exists" and continue.
const DUPLICATE_DATABASE: &str = "42P04";

/// Returns `frame` unchanged if its SQL is allowed, or else a statement that raises an explanatory error.
pub(super) async fn admit(frame: Frame, connector: &Connector, proxy: &Proxy) -> Frame {
    let mut fields = frame.fields();
    let name = match frame.request() {
        ClientMessage::Parse => fields.string(),
        ClientMessage::Query => None,
        _ => return frame,
    };
    let Some(sql) = fields.string() else { return frame };
    if proxy.admitted.borrow().contains(&hash(&sql)) {
        return frame;
    }
    let cause = match connector.admit(&sql).await {
        Ok(Some(refusal)) => refusal.message,
        Err(failure) => failure.to_string(),
        Ok(None) => {
            // Cache only after the setup, since new roles and functions can change what a statement does.
            let mut admitted = proxy.admitted.borrow_mut();
            if !proxy.tables.borrow().all().is_empty() && admitted.len() < CACHED_MAX {
                admitted.insert(hash(&sql));
            }
            return frame;
        }
    };
    let words = sql.split_whitespace().take(2).map(str::to_lowercase);
    let (code, cause) = if words.eq(["create", "database"]) {
        (DUPLICATE_DATABASE, format!("the scratch database already exists, and {cause}"))
    } else {
        (INSUFFICIENT_PRIVILEGE, cause)
    };
    let raise = format!("begin raise using message = {}, errcode = '{code}'; end", escape_literal(&cause));
    let failing = format!("do {}", escape_literal(&raise));
    match name {
        Some(name) => ClientMessage::Parse.frame(format!("{name}\0{failing}\0\0\0").as_bytes()),
        None => Frame::query(&failing),
    }
}
