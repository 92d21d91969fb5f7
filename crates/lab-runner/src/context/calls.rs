//! Steps that charge a payment, in the database or by a call to the payment provider.
//!
//! A call is two steps. The first sends the request; in a scheduled run, the provider has served it when the step
//! ends. The second receives the answer. A crash between them breaks the connection, and the charge stands.

use std::time::Duration;

use model::journal::event::{
    Effect, Event, Fields, Message, NoAnswer, Record, Refusal, Request, RowRef, Text, Value, is_retryable,
};
use model::spec::FaultKind;
use model::spec::names::{LEDGER, PAYMENTS};

use super::records::fields;
use super::{Delivery, Halt, Tools};
use crate::Error;
use crate::backends::provider::{CHARGES_PATH, Call, CallConditions, Execution, ProviderResponse};
use crate::backends::store::OnExisting;
use crate::backends::store::table::Overwrite;
use crate::schedule::message::LockEffect;

/// The setting for the percentage of calls whose response is lost.
pub(super) const LOST_SETTING: &str = "lost_answers";
/// The setting for the percentage of calls whose response is late.
const LATE_SETTING: &str = "late_answers";
/// From this delivery on, the seed injects no fault into a call, so that every run ends.
pub(super) const LOSSES_MAX: u64 = 4;
/// The setting for the percentage of calls that fail with a retryable status.
const ERRORS_SETTING: &str = "provider_errors";
/// The statuses of such calls, which alternate.
const ERRORS: [u16; 2] = [429, 503];
/// How long a slow call executes, in microseconds of run time: longer than the default ack timeout, so that another
/// consumer has the message by then.
const LATE_US: u64 = 600_000;
/// How long a consumer waits for a response, in microseconds of run time.
const RESPONSE_TIMEOUT_US: u64 = 2_000_000;

impl Tools {
    /// Charges a payment regardless of earlier charges: inserts a ledger row, or calls the provider.
    ///
    /// # Errors
    /// When the database refuses, the connection is lost, no response comes, or the process crashes.
    pub async fn charge(&mut self, delivery: &Delivery) -> Result<(), Halt> {
        if self.calls_provider() {
            return self.call_provider(delivery, None).await.map(drop);
        }
        let payment = &delivery.message;
        let fields = fields([
            ("payment", Value::Text(payment.key.clone())),
            ("request", Value::Text(payment.id.clone())),
            ("amount", Value::Integer(payment.number("adds"))),
        ]);
        // Each delivery that charges has its own row, so the ledger does not prevent a second charge.
        let key = attempt_of(delivery);
        self.put("charge", LEDGER, &key, fields, OnExisting::Refuse).await.map(drop)
    }

    /// Sets a payment's total charge regardless of earlier charges: upserts the payment's single row, or the provider's
    /// single charge for it.
    ///
    /// # Errors
    /// As [`Tools::charge`].
    pub(crate) async fn set_charge(&mut self, delivery: &Delivery) -> Result<(), Halt> {
        let payment = &delivery.message;
        if self.calls_provider() {
            let body = fields([
                ("request", Value::Text(payment.id.clone())),
                ("amount", Value::Integer(payment.number("amount"))),
            ]);
            let path = format!("{CHARGES_PATH}/{}", payment.key);
            let request = Request { method: "PUT".into(), path, key: None, body };
            return is_accepted(self.ask_provider(request, delivery).await?.status).map(drop);
        }
        let fields = self.payment_row(payment, payment.number("amount"), payment.version);
        let keep = &[("version", "previous_version")];
        let how = OnExisting::Overwrite(Overwrite { keep, ..Overwrite::default() });
        self.put("charge", PAYMENTS, &payment.key, fields, how).await.map(drop)
    }

    /// Charges a payment if its row has this version, and increments the version; 0 means that there is no row yet.
    /// Returns false, and writes nothing, if the row has another version.
    ///
    /// # Errors
    /// As [`Tools::charge`].
    pub(crate) async fn charge_if_version(
        &mut self,
        payment: &Message,
        amount: i64,
        version: u64,
    ) -> Result<bool, Halt> {
        let fields = self.payment_row(payment, amount, version + 1);
        let how = match i64::try_from(version).unwrap_or(i64::MAX) {
            0 => OnExisting::Leave,
            version => OnExisting::ChangeIf("version", Value::Integer(version)),
        };
        Ok(self.put("charge", PAYMENTS, &payment.key, fields, how).await? != Effect::Unchanged)
    }

    /// Returns the amount charged for a payment and the version of its row, or zeros if there is no row.
    ///
    /// # Errors
    /// As [`Tools::charge`].
    pub(crate) async fn charged_so_far(&mut self, payment: &Message) -> Result<(i64, u64), Halt> {
        let row = RowRef { table: PAYMENTS.into(), key: payment.key.clone() };
        let found = self.look_up(row).await?;
        let number = |column| found.as_ref().map_or(0, |record: &Record| record.number(column));
        Ok((number("amount"), u64::try_from(number("version")).unwrap_or_default()))
    }

    /// Asks the provider to charge a payment, with an optional idempotency key. Returns false if the provider refuses
    /// because the key belongs to another request.
    ///
    /// # Errors
    /// As [`Tools::charge`], and when the provider asks for a retry.
    pub(crate) async fn call_provider(
        &mut self,
        delivery: &Delivery,
        key: Option<&str>,
    ) -> Result<bool, Halt> {
        is_accepted(self.post_charge(delivery, key).await?)
    }

    /// Like [`Tools::call_provider`], but returns the HTTP status of any response.
    ///
    /// # Errors
    /// As [`Tools::charge`].
    pub(crate) async fn post_charge(&mut self, delivery: &Delivery, key: Option<&str>) -> Result<u16, Halt> {
        let payment = &delivery.message;
        let body = fields([
            ("payment", Value::Text(payment.key.clone())),
            ("request", Value::Text(payment.id.clone())),
            ("amount", Value::Integer(payment.number("adds"))),
        ]);
        let (method, path, key) = ("POST".into(), CHARGES_PATH.into(), key.map(Text::from));
        let answered = self.ask_provider(Request { method, path, key, body }, delivery).await?;
        Ok(answered.status)
    }

    /// Records a note for the reader in the journal.
    ///
    /// # Errors
    /// When the run is over.
    pub async fn note(&mut self, text: String) -> Result<(), Halt> {
        Ok(self.turn.note(self.draft(Event::Note { text })).await.map(drop)?)
    }

    fn calls_provider(&self) -> bool {
        crate::backends::provider::is_used_by(&self.spec)
    }

    fn payment_row(&self, payment: &Message, amount: i64, version: u64) -> Fields {
        fields([
            ("payment", Value::Text(payment.key.clone())),
            ("request", Value::Text(payment.id.clone())),
            ("amount", Value::Integer(amount)),
            ("version", Value::Integer(i64::try_from(version).unwrap_or(i64::MAX))),
            ("previous_version", Value::Integer(0)),
        ])
    }

    /// Calls the provider in two steps: one sends the request, and one receives the response.
    async fn ask_provider(
        &mut self,
        request: Request,
        delivery: &Delivery,
    ) -> Result<ProviderResponse, Halt> {
        let mut draft = self.start_step("call", None).await?;
        let step = draft.step.clone().unwrap_or_default();
        let fails_with = self.error_status(&step, delivery);
        let is_late = fails_with.is_none() && self.is_late(&step, delivery);
        let late_us = if is_late { LATE_US * self.turn.stretch() } else { 0 };
        let is_virtual = self.turn.is_scheduled();
        let is_lost = fails_with.is_none() && self.is_answer_lost(&step, delivery);
        let circumstances =
            CallConditions { at_us: self.now_us, is_lost, late_us: if is_virtual { 0 } else { late_us } };
        let account = self.account.clone();
        let account = account.ok_or_else(|| Halt::Broken(Error::new("this run has no payment provider")))?;
        let mut call =
            account.call_with(&request, circumstances, Execution { takes_us: late_us, fails_with });
        let timeout = Duration::from_micros(RESPONSE_TIMEOUT_US * self.turn.stretch());
        // In virtual time, the request is served before any other actor moves.
        let early = if is_virtual { Some(call.answer(timeout).await) } else { None };
        draft.event = Event::Called { request, to: None };
        self.turn.answered(draft, LockEffect::Same).await?;
        if is_virtual && late_us > 0 {
            self.sleep_with_heartbeat(delivery, late_us).await?;
        }
        self.take_answer(delivery, call, early, timeout, is_lost).await
    }

    async fn take_answer(
        &mut self,
        delivery: &Delivery,
        mut call: Call,
        early: Option<Result<ProviderResponse, crate::backends::provider::NoAnswer>>,
        timeout: Duration,
        is_lost: bool,
    ) -> Result<ProviderResponse, Halt> {
        // A crash here drops the call and its connection.
        let mut draft = self.start_step("answer", None).await?;
        let answer = match early {
            Some(answer) => answer,
            None => self.answer_with_heartbeat(delivery, &mut call, timeout).await?,
        };
        draft.event = match &answer {
            Ok(ProviderResponse { status, replayed, body }) => {
                Event::CallAnswered { status: *status, replayed: *replayed, body: body.clone() }
            }
            // A response is lost only after the provider has charged.
            Err(no_answer) => Event::NoAnswer(NoAnswer { reason: no_answer.to_string(), answered: is_lost }),
        };
        self.turn.answered(draft, LockEffect::Same).await?;
        // Without an answer the outcome is unknown, so the message is not acknowledged and is redelivered.
        answer.map_err(|_| Halt::Refused(Refusal::TimedOut))
    }

    /// Returns the status with which the seed makes this call fail, unless the spec names the call for another fault.
    fn error_status(&self, step: &str, delivery: &Delivery) -> Option<u16> {
        let is_named =
            [FaultKind::LostAnswer, FaultKind::LateAnswer].iter().any(|kind| self.has_fault_at(step, *kind));
        let fails = !is_named
            && delivery.number < LOSSES_MAX
            && self.is_drawn("provider-error", delivery, ERRORS_SETTING);
        fails.then(|| ERRORS[usize::from(delivery.number.is_multiple_of(2))])
    }

    fn is_answer_lost(&self, step: &str, delivery: &Delivery) -> bool {
        let asked = self.has_fault_at(step, FaultKind::LostAnswer);
        asked || delivery.number < LOSSES_MAX && self.is_drawn("lost-answer", delivery, LOST_SETTING)
    }

    fn is_late(&self, step: &str, delivery: &Delivery) -> bool {
        let asked = self.has_fault_at(step, FaultKind::LateAnswer);
        asked || delivery.number < LOSSES_MAX && self.is_drawn("late-answer", delivery, LATE_SETTING)
    }

    fn is_drawn(&self, what: &str, delivery: &Delivery, setting: &str) -> bool {
        self.dice.below(&[what, &attempt_of(delivery)], 100) < self.spec.setting(setting)
    }
}

/// Whether the provider charged. A retryable status is an error, so that the message is not acknowledged.
fn is_accepted(status: u16) -> Result<bool, Halt> {
    if is_retryable(status) { Err(Halt::Refused(Refusal::Busy)) } else { Ok(status < 400) }
}

/// Returns a unique name for one delivery of one copy of a message.
pub(crate) fn attempt_of(delivery: &Delivery) -> String {
    format!("{}-{}-{}", delivery.message.id, delivery.place.offset + 1, delivery.number)
}
