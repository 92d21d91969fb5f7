//! Masks random-looking tokens by where they came from, whatever their names.
//!
//! A token that a process sends to `{{outside}}` or prints is a secret, unless the test file, a row or a response supplied it.

use std::collections::BTreeSet;
use std::ops::Range;
use std::rc::Rc;

use fake_brokers::Act;

use super::{ELLIPSIS, Mask, Secrets};
use crate::file::{Body, Content, Parts};
use crate::limits::SECRETS_LEARNED_MAX;
use crate::process::OUTPUT_HEADING;
use crate::step::{Fault, Http, Reply, StepBody};
use crate::transport::outside::tokens::{SentTokens, is_random, long_tokens, random_pieces, unescaped};

/// Knows the sources of random pieces of text.
#[derive(Debug, Clone, Default)]
pub(super) struct Origins {
    sent: Rc<SentTokens>,
    in_file: Rc<BTreeSet<String>>,
    /// The pieces that processes have received in the steps that were learned.
    received: BTreeSet<String>,
}

impl Origins {
    pub(super) fn of(file: &Parts, sent: Rc<SentTokens>) -> Self {
        let in_file = texts_of(file).iter().flat_map(|text| random_pieces(text)).collect();
        Self { sent, in_file: Rc::new(in_file), received: BTreeSet::new() }
    }

    fn is_supplied(&self, piece: &str) -> bool {
        self.in_file.contains(piece) || self.received.contains(piece)
    }

    fn receive(&mut self, text: &str) {
        if self.received.len() < SECRETS_LEARNED_MAX {
            self.received.extend(random_pieces(text));
        }
    }

    /// The ranges of `text` with a token that was sent in any run, and that nothing is known to have supplied.
    pub(super) fn find_sent(&self, text: &str) -> Vec<Range<usize>> {
        if self.sent.is_empty() {
            return Vec::new();
        }
        let is_secret = |piece: &str| self.sent.has_piece(piece) && !self.is_supplied(piece);
        let mut spans = long_tokens(text);
        spans.retain(|span| is_random(&text[span.clone()], is_secret));
        spans
    }
}

impl Secrets {
    /// Masks what a process has printed. A process may log a key from its configuration without ever sending it.
    pub(crate) fn mask_output(&self, output: &mut String) {
        self.mask(output);
        for span in long_tokens(output).into_iter().rev() {
            if is_random(&output[span.clone()], |piece| !self.origins.is_supplied(piece)) {
                output.replace_range(span, &Mask::Plain.text());
            }
        }
    }

    /// Masks one of our messages, which may end with a quote of a process's output.
    pub(crate) fn mask_message(&self, message: &mut String) {
        let start = message.find(OUTPUT_HEADING).unwrap_or(message.len());
        let mut output = message.split_off(start);
        self.mask(message);
        self.mask_output(&mut output);
        message.push_str(&output);
    }

    /// Learns what a step gives to a process, or what a call sends. The steps must come in their order, so that a key
    /// stays secret if a process stores it after the call, and reads it again.
    pub(super) fn learn_origins(&mut self, step: &StepBody) {
        match step {
            StepBody::Call(call) | StepBody::Fault(Fault::LostCall(call)) => self.learn_call(call),
            StepBody::Request(request) => {
                self.origins.receive(&request.target);
                self.origins.receive(&request.body);
            }
            StepBody::ServiceAnswer(_, Reply::Answered { body, .. })
            | StepBody::Notification { payload: body, .. } => self.origins.receive(body),
            StepBody::Statement(statement) => {
                for cell in statement.rows.iter().flatten().flatten() {
                    self.origins.receive(cell);
                }
            }
            StepBody::Command(command) => self.origins.receive(command.reply.as_deref().unwrap_or_default()),
            StepBody::Broker(step) if matches!(step.act, Act::Receive | Act::ReceiveWithAutoAck) => {
                for bytes in step.body.iter().chain(&step.key) {
                    self.origins.receive(&String::from_utf8_lossy(bytes));
                }
            }
            _ => {}
        }
    }

    fn learn_call(&mut self, call: &Http) {
        for text in [&call.target, &call.body].into_iter().chain(&call.idempotency_key) {
            let text = text.trim_end_matches(ELLIPSIS);
            for token in long_tokens(text).into_iter().map(|span| &text[span]) {
                if is_random(token, |piece| !self.origins.is_supplied(piece)) {
                    self.learn_token(token);
                }
            }
        }
    }

    /// Gives a token one numbered mask, whether it is escaped or not.
    fn learn_token(&mut self, written: &str) {
        let plain = unescaped(written);
        self.learn_value(&plain);
        if let Some(mask) = self.known.get(&plain).cloned() {
            self.known.entry(written.to_owned()).or_insert(mask);
        }
    }
}

/// The texts with which a test file gives data to the processes.
fn texts_of(file: &Parts) -> Vec<String> {
    let mut texts = Vec::new();
    for request in file.requests() {
        texts.push(request.path.clone());
        texts.extend(request.headers.iter().map(|(_, value)| value.clone()));
        texts.extend(texts_of_body(&request.body));
    }
    for message in &file.messages {
        texts.extend(message.key.clone());
        texts.extend(message.headers.iter().map(|(_, value)| value.clone()));
        texts.extend(texts_of_body(&message.body));
    }
    for (_, setup) in file.setups() {
        texts.extend(setup.sql.iter().map(|sql| sql.text.clone()));
        texts.extend(setup.sql_file.iter().map(|(_, sql)| sql.clone()));
    }
    for stub in &file.stubs {
        texts.extend([stub.path.clone(), stub.body.clone()]);
    }
    texts.extend(file.invariants.iter().map(|invariant| invariant.sql.text.clone()));
    texts
}

fn texts_of_body(body: &Body) -> Vec<String> {
    match body {
        Body::None => Vec::new(),
        Body::Json(json) => vec![json.to_string()],
        Body::Form(fields) => fields.iter().map(|(_, value)| value.clone()).collect(),
        Body::Multipart(parts) => {
            let texts = parts.iter().filter_map(|part| match &part.content {
                Content::Text(text) => Some(text.clone()),
                Content::Bytes(_) => None,
            });
            texts.collect()
        }
        Body::Text(text) => vec![text.clone()],
    }
}
