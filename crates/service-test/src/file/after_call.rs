//! Reads or infers a webhook's `after_call`: the call without which its sender would not send it.

use serde_json::Value as Json;
use sql_check::ScriptError;

use super::bases::{self, Top};
use super::table::Table;
use super::{Body, Parts, Request, Stub, template};
use crate::step::only_reads;

pub(super) const KEY: &str = "after_call";
/// The sections that only check the result, so that no session or worker learns an id from them.
const CHECKING_SECTIONS: [&str; 2] = ["invariant", "after"];

/// The call that must have begun before a webhook is sent.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct AfterCall {
    /// The call's path, without a query.
    pub path: String,
    /// Whether the order comes from an id that the webhook shares with a `[[stub]]`, and not from the key.
    pub is_inferred: bool,
}

/// Sets `after_call` for each webhook. `tables` are the webhooks' `[[message]]` tables, in the order of the file.
pub(super) fn assign(top: &Top<'_>, tables: &[Table<'_>], file: &mut Parts) -> Result<(), ScriptError> {
    let other_text = text_outside_webhooks_and_stubs(top, file)?;
    let webhooks = file.programs.iter_mut().filter(|program| program.is_message);
    for (webhook, table) in webhooks.zip(tables) {
        webhook.after_call = match table.get(KEY) {
            None => infer(&webhook.requests[0], &file.stubs, &other_text),
            Some(value) if value.is_false() => None,
            Some(value) => {
                let is_plain_path = |path: &&str| path.starts_with('/') && !path.contains('?');
                let Some(path) = value.string().ok().filter(is_plain_path) else {
                    return Err(value
                        .expected("the path of a call without its query, such as \"/refunds\", or false"));
                };
                template::check(&value, &[])?;
                Some(AfterCall { path: path.to_owned(), is_inferred: false })
            }
        };
    }
    Ok(())
}

/// Finds the stub that issues one of the webhook's ids. If nothing else in the test knows that id, then the
/// call creates the thing that the webhook is about.
fn infer(webhook: &Request, stubs: &[Stub], other_text: &str) -> Option<AfterCall> {
    let Body::Json(event) = &webhook.body else { return None };
    ids_in(event).into_iter().find_map(|id| {
        let knows_id = |stub: &&Stub| stub.path.contains(id) || stub.body.contains(id);
        let knowing: Vec<_> = stubs.iter().filter(knows_id).collect();
        let [stub] = knowing[..] else { return None };
        let answer: Json = serde_json::from_str(&stub.body).ok()?;
        let is_lookup = stub.path.contains(id) || stub.method.as_deref().is_some_and(only_reads);
        let issues_id = ids_in(&answer).contains(&id) && !is_lookup && !other_text.contains(id);
        issues_id.then(|| AfterCall { path: stub.path.clone(), is_inferred: true })
    })
}

/// The strings in all fields that are called `id`, at any depth. Stripe puts the refund's id into `data.object`.
fn ids_in(json: &Json) -> Vec<&str> {
    match json {
        Json::Object(fields) => {
            let own = fields.get("id").and_then(Json::as_str).filter(|id| !id.is_empty());
            own.into_iter().chain(fields.values().flat_map(ids_in)).collect()
        }
        Json::Array(items) => items.iter().flat_map(ids_in).collect(),
        _ => Vec::new(),
    }
}

/// All other text from which the service could learn an id: the setup, the requests, the variables and the
/// messages for a broker.
fn text_outside_webhooks_and_stubs(top: &Top<'_>, file: &Parts) -> Result<String, ScriptError> {
    let mut texts = Vec::new();
    for key in bases::keys().filter(|key| *key != "stub" && !CHECKING_SECTIONS.contains(key)) {
        let Some(value) = top.get(key) else { continue };
        let mut json = value.json()?;
        if let ("message", Json::Array(messages)) = (key, &mut json) {
            messages.retain(|message| message.get("path").is_none());
        }
        texts.push(json.to_string());
    }
    texts.extend(file.setups().filter_map(|(_, setup)| setup.sql_file.clone()).map(|(_, sql)| sql));
    Ok(texts.join("\n"))
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::file::TestFile;

    const REFUND: &str = r#"
[service]
command = "shop"
[setup]
sql = "create table refund (id text)"
[[stub]]
path = "/refunds"
json = { id = "re_1" }
[[invariant]]
sql = "select count(*) = 1 from refund where id = 're_1'"
[[message]]
path = "/webhook"
json = { id = "evt_1", data = { object = { id = "re_1" } } }
"#;

    fn after_call(text: &str) -> Result<Option<AfterCall>, ScriptError> {
        let file = TestFile::parse(text, Path::new(""), |_| Ok("insert into refund values ('re_1')".into()))?;
        Ok(file.0.programs[0].after_call.clone())
    }

    #[test]
    fn a_webhook_follows_the_stub_that_issues_its_id() {
        let inferred = AfterCall { path: "/refunds".into(), is_inferred: true };
        assert_eq!(after_call(REFUND).unwrap(), Some(inferred));
    }

    #[test]
    fn no_order_is_inferred_from_an_id_that_exists_before_the_call() {
        for (old, new) in [
            ("(id text)", "(id text default 're_1')"),
            ("[setup]", "[setup]\nsql_file = 'rows.sql'"),
            ("[setup]", "env = { REFUND = 're_1' }\n[setup]"),
            ("\"/refunds\"", "\"/refunds/re_1\""),
            ("[[stub]]", "[[stub]]\nmethod = 'get'"),
            ("[[stub]]", "[[stub]]\npath = '/other'\njson = { id = 're_1' }\n[[stub]]"),
            ("[[message]]", "[[message]]\ntopic = 'refunds'\nkey = 're_1'\n[[message]]"),
        ] {
            assert_eq!(after_call(&REFUND.replace(old, new)).unwrap(), None, "{new}");
        }
    }

    #[test]
    fn the_key_overrides_the_inferred_order() {
        let given = AfterCall { path: "/payouts".into(), is_inferred: false };
        assert_eq!(after_call(&format!("{REFUND}after_call = '/payouts'")).unwrap(), Some(given));
        assert_eq!(after_call(&format!("{REFUND}after_call = false")).unwrap(), None);
    }

    #[test]
    fn the_key_must_be_a_path() {
        for value in ["true", "'refunds'", "'/refunds?all=1'", "['/refunds']"] {
            let error = after_call(&format!("{REFUND}after_call = {value}")).unwrap_err();
            assert!(error.message.contains("the path of a call"), "{}", error.message);
            assert_eq!(error.line, 14);
        }
    }
}
