//! Collects the secrets that are known before a test starts: those of its file, of `.env*` files and of our environment.

use std::rc::Rc;

use serde_json::Value as Json;

use super::origins::Origins;
use super::{Secrets, UNNAMED_BYTES_MIN, names};
use crate::file::template::{self, Variables};
use crate::file::{Body, Content, Parts, Request};
use crate::process::environment::dotenv::{self, Origin, Setting};
use crate::step::ids::ClientId;
use crate::transport::outside::tokens::{SentTokens, is_random, long_tokens};

/// The minimum length at which a segment of a URL may be a random token.
const TOKEN_BYTES_MIN: usize = 16;

/// The segments of a URL that look like random tokens. In a webhook URL, they are the credential.
fn tokens_in_url(value: &str) -> impl Iterator<Item = &str> {
    let rest = value.strip_prefix("https://").or_else(|| value.strip_prefix("http://")).unwrap_or_default();
    rest.split(['/', '?', '&', '=', '#']).skip(1).filter(|part| {
        let has = |is_of_class: fn(&u8) -> bool| part.as_bytes().iter().any(is_of_class);
        part.len() >= TOKEN_BYTES_MIN && (has(u8::is_ascii_digit) || has(u8::is_ascii_uppercase))
    })
}

/// The random-looking parts of a variable's value. A path of this machine has none, so that errors can name files.
fn random_parts(value: &str) -> Vec<&str> {
    if value.starts_with('/') && std::env::split_paths(value).any(|path| path.exists()) {
        return Vec::new();
    }
    let mut parts: Vec<_> = long_tokens(value).into_iter().map(|span| &value[span]).collect();
    // A generated password may have any punctuation.
    if !value.contains(char::is_whitespace) && !value.contains("://") {
        parts.push(value);
    }
    parts.retain(|part| is_random(part, |_| true));
    parts
}

impl Secrets {
    /// Collects the secrets of the test file, the inherited environment and the project's `.env*` files.
    /// `sent` grows during the test, and every clone of the result sees that.
    pub(crate) fn of(file: &Parts, sent: Rc<SentTokens>) -> Self {
        let folders = file.launches().map(|launch| &launch.folder).chain([&file.folder, &file.setup.folder]);
        let folders: Vec<_> = folders.map(AsRef::as_ref).collect();
        let own_env: Vec<_> = file.launches().flat_map(|launch| launch.env.clone()).collect();
        let mut secrets = Self { origins: Origins::of(file, sent), ..Self::default() };
        let settings = dotenv::settings(&folders, &own_env, dotenv::inherited());
        for setting in settings.iter() {
            secrets.add_setting(setting);
        }
        for command in file.launches().map(|launch| &launch.command).chain(&file.setup.command) {
            secrets.add_shapes(&command.text);
        }
        for stub in &file.stubs {
            secrets.add_shapes(&stub.body);
        }
        for request in file.requests() {
            let client_ids = if request.uses_client_id { file.sessions.len().max(1) } else { 1 };
            for client_id in ClientId::up_to(client_ids) {
                secrets.add_request(request, client_id);
            }
        }
        for setting in settings.iter() {
            secrets.learn_name_in_variable(&setting.name, &setting.value);
        }
        secrets.learn_names_of_file(file);
        secrets
    }

    fn add_setting(&mut self, Setting { name, value, written, origin }: &Setting) {
        let is_long = value.len() >= UNNAMED_BYTES_MIN;
        let is_secret = match origin {
            Origin::TestFile => is_long || names::is_suspect(name),
            // A short plain word, as in `SESSION_DRIVER=database`, is a setting.
            Origin::File(_) => is_long || names::is_suspect(name) && !value.chars().all(char::is_lowercase),
            Origin::Environment => is_long && names::is_suspect(name),
        };
        // Mask both the expanded and the raw value, since not every dotenv library expands `$NAME`.
        for value in [value, written] {
            if is_secret || names::is_secret_variable(name, value) {
                self.add_literal(value);
            }
            self.add_shapes(value);
            // A part may appear alone: of `KEY=abc#prod`, some dotenv libraries read only `abc`.
            let is_from_outside = *origin != Origin::TestFile;
            let parts = if is_from_outside { random_parts(value) } else { Vec::new() };
            for token in tokens_in_url(value).chain(parts) {
                self.add_literal(token);
            }
        }
    }

    fn add_request(&mut self, request: &Request, client_id: ClientId) {
        // Captures have no value yet, and stay as they are written.
        let fill = |text: &str| {
            let kept = template::names(text)
                .into_iter()
                .map(|name| (name.clone(), format!("{{{{{name}}}}}").into()));
            let mut variables: Variables = kept.collect();
            variables.insert("client_id".into(), client_id.to_string().into());
            template::fill(text, &variables)
        };
        if let Some(sign) = &request.sign {
            self.add(&sign.secret);
        }
        self.add_shapes(&fill(&request.path));
        for (_, value) in request.headers.iter().filter(|(name, _)| names::is_suspect(name.as_str())) {
            let value = fill(value);
            // The part after `Bearer ` or `name=` may appear alone.
            let parts = value.split(';').filter_map(|part| part.trim().split_once([' ', '=']));
            for (_, part) in parts {
                self.add_literal(part);
            }
            self.add_literal(&value);
        }
        match &request.body {
            Body::None => {}
            Body::Json(json) => self.add_json("", json, &fill),
            Body::Form(fields) => {
                for (name, value) in fields.iter() {
                    self.add_field(name, &fill(value));
                }
            }
            Body::Multipart(parts) => {
                for part in parts {
                    if let Content::Text(text) = &part.content {
                        self.add_field(&part.name, &fill(text));
                    }
                }
            }
            Body::Text(text) => match serde_json::from_str(text) {
                Ok(json) => self.add_json("", &json, &fill),
                Err(_) => self.add_shapes(&fill(text)),
            },
        }
    }

    /// Registers the secret fields of a JSON value. The JSON and TOML parsers limit the recursion's depth.
    fn add_json(&mut self, name: &str, json: &Json, fill: &impl Fn(&str) -> String) {
        match json {
            Json::Object(fields) => {
                for (name, value) in fields.iter() {
                    self.add_json(name, value, fill);
                }
            }
            Json::Array(items) => {
                for item in items.iter() {
                    self.add_json(name, item, fill);
                }
            }
            value => self.add_field(name, &fill(&template::text_of(value))),
        }
    }

    fn add_field(&mut self, name: &str, value: &str) {
        if names::is_secret(name, value) {
            self.add_literal(value);
        }
        self.add_shapes(value);
    }

    fn add_shapes(&mut self, text: &str) {
        for value in super::values_by_shape(text) {
            self.add_literal(&value);
        }
    }

    fn add_literal(&mut self, value: &str) {
        if !value.contains(template::COOKIE_START) && template::names(value).is_empty() {
            self.add(value);
        }
    }
}
