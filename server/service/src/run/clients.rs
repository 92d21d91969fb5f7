//! Sessions, messages and `[[after]]`: when each sends a request, and what it makes of the response.

use std::time::Duration;

use script::Failure;
use serde_json::json;

use super::leases::Holder;
use super::{Action, Choice, Halt, Run};
use crate::file::{Request, Service, failure_at};
use crate::limits::{ATTEMPTS_MAX, BODY_BYTES_MAX};
use crate::report::doubt::Status;
use crate::step::{ActorId, ActorKind, Http, Reply, StepBody, hash};
use crate::transport::http::{Outgoing, Response, SendError, json_of, shown_body};
use crate::world::{Client, Pending, Phase};

/// How often a client sends a request again that fails after a fault.
const RETRIES_AFTER_FAULT: u32 = 3;
/// With these a service says that the same request may succeed later.
const TRY_LATER: [u16; 4] = [409, 423, 429, 503];

#[derive(Default)]
pub struct ClientState {
    /// The index of the request that is running, or that comes next.
    request: usize,
    /// The request that was sent last. Work after its response belongs to it.
    sent: Option<(usize, hyper::Uri)>,
    /// Present until the response has been taken.
    pub pending: Option<Pending>,
    /// How often the request has been sent before.
    pub repeats: u32,
    /// A delivery was refused. This is [`Run::accepted`] from when it was sent.
    refused_at: Option<usize>,
    accepted_before: usize,
    /// Its retry was told to come back later, at this time of the run.
    pub waits_since: Option<Duration>,
    /// Its request goes on only after a worker has moved.
    pub waits_for_worker: bool,
    client: Client,
}

pub fn reply_of(response: &Result<Response, SendError>) -> Reply {
    match response {
        Ok(response) => Reply::Answered { status: response.status, body: shown_body(&response.body) },
        Err(error) => Reply::Missing(error.to_string()),
    }
}

impl Run<'_> {
    pub(super) fn prepare_clients(&mut self, clients: Vec<Client>) {
        for (actor, client) in clients.into_iter().enumerate() {
            self.actors[actor].client.client = client;
            self.rig.gate().set_answered(actor, false);
            self.pass_skipped(actor);
        }
    }

    fn requests(&self, actor: ActorId) -> &[Request] {
        match self.actor(actor).kind {
            ActorKind::Client | ActorKind::Delivery => &self.rig.file.program(actor).requests,
            ActorKind::After => &self.rig.file.after,
            ActorKind::Worker => &[],
        }
    }

    fn pass_skipped(&mut self, actor: ActorId) {
        while self.variation.skipped.contains(&(actor, self.actors[actor].client.request)) {
            self.actors[actor].client.request += 1;
        }
    }

    /// The request that the actor's present work belongs to, or else its next one. A worker has none.
    pub(super) fn request_of(&self, actor: ActorId) -> Option<(usize, &Request)> {
        let (state, requests) = (&self.actors[actor].client, self.requests(actor));
        let index = state
            .sent
            .as_ref()
            .map_or(state.request, |(index, _)| *index)
            .min(requests.len().checked_sub(1)?);
        Some((index, &requests[index]))
    }

    pub(super) fn is_in_flight(&self, actor: ActorId) -> bool {
        self.actors[actor].client.pending.is_some()
    }

    pub(super) fn has_response(&self, actor: ActorId) -> bool {
        self.actors[actor].client.pending.as_ref().is_some_and(Pending::has_come)
    }

    /// The response that has come and was not taken yet.
    pub fn reply(&self, actor: ActorId) -> Option<Reply> {
        self.actors[actor].client.pending.as_ref()?.get().map(|response| reply_of(&response))
    }

    pub(super) fn response_choice(&self, actor: ActorId) -> Option<Choice> {
        let status = match self.actors[actor].client.pending.as_ref()?.get()? {
            Ok(response) => response.status,
            Err(_) => 0,
        };
        let mut choice = Choice::step(actor, Action::Respond, hash(("response", status)));
        choice.offered.is_forced = true;
        Some(choice)
    }

    fn has_request_left(&self, actor: ActorId) -> bool {
        let state = &self.actors[actor].client;
        // A delivery that is refused twice with nothing accepted in between will be refused for ever.
        let is_hopeless = state.repeats > 1 && state.refused_at == Some(self.accepted);
        state.request < self.requests(actor).len() && !is_hopeless && state.waits_since.is_none()
    }

    /// Whether a session is at work, or will send a request.
    pub(super) fn has_more_to_do(&self, actor: ActorId) -> bool {
        self.is_under_way(actor) || self.actors[actor].client.request < self.requests(actor).len()
    }

    /// A refused delivery comes again when the other sessions have ended, and in turn with other refused ones.
    fn is_due(&self, actor: ActorId) -> bool {
        let turn = |actor: ActorId| {
            self.actors[actor].client.refused_at.map_or(0, |_| self.actors[actor].client.repeats)
        };
        let lets_it_go = |other: ActorId| match self.is_under_way(other) {
            true => self.actors[other].client.repeats >= turn(actor),
            false => !self.has_request_left(other) || turn(other) >= turn(actor),
        };
        turn(actor) == 0 || (0..self.rig.cast.sessions).all(lets_it_go)
    }

    /// The process that gets the actor's next request.
    fn next_process(&self, actor: ActorId) -> usize {
        let service = self.requests(actor)[self.actors[actor].client.request].service;
        match self.variation.shares_one_process {
            true => self.rig.cast.processes_of(service).start,
            false => self.rig.cast.process_for(&self.rig.file, actor, service),
        }
    }

    /// The step of sending the actor's next request.
    pub fn request_step(&self, actor: ActorId, request: &Outgoing) -> StepBody {
        let service = self.rig.cast.service_name(self.next_process(actor)).map(str::to_owned);
        StepBody::Request(Http { service, ..request.shown() })
    }

    pub(super) fn send_choice(&self, actor: ActorId) -> Option<Choice> {
        let may_send = !self.is_in_flight(actor)
            && self.has_request_left(actor)
            && self.is_due(actor)
            && self.rig.router().phase(self.next_process(actor)) == Phase::Ready;
        may_send
            .then(|| Choice::step(actor, Action::Send, hash(("request", self.actors[actor].client.request))))
    }

    /// Whether neither has begun, and it makes no difference which does.
    pub(super) fn are_clients_alike(&self, one: ActorId, other: ActorId) -> bool {
        let (file, cast) = (&self.rig.file, &self.rig.cast);
        let is_new =
            |actor: ActorId| self.actors[actor].client.sent.is_none() && self.has_request_left(actor);
        let is_placed_alike = |(index, service): (usize, &Service)| {
            let has_worked =
                |actor| self.actors[cast.worker_in(cast.process_for(file, actor, index))].worker.jobs > 0;
            let has_own_process =
                service.processes >= file.clients_of(index).count() && !file.is_called(index);
            service.processes == 1 || has_own_process && !has_worked(one) && !has_worked(other)
        };
        let are_placed_alike = file.services.iter().enumerate().all(is_placed_alike);
        file.program(one).is_symmetric && are_placed_alike && is_new(one) && is_new(other)
    }

    /// The request that the actor sends next.
    pub fn next_request(&self, actor: ActorId) -> Result<Outgoing, Failure> {
        let state = &self.actors[actor].client;
        let outgoing = Outgoing::new(&self.requests(actor)[state.request], &state.client.variables)?;
        let keeps_cookies = match self.actor(actor).kind {
            ActorKind::After => self.rig.file.keeps_cookies(),
            _ => self.rig.file.program(actor).keeps_cookies,
        };
        Ok(if keeps_cookies { outgoing.with_cookies(&state.client.cookies) } else { outgoing })
    }

    pub(super) async fn send(&mut self, actor: ActorId) -> Result<(), Halt> {
        self.send_request(actor)?;
        self.release(actor);
        self.await_actor(actor).await
    }

    pub(super) fn send_request(&mut self, actor: ActorId) -> Result<(), Failure> {
        let outgoing = self.next_request(actor)?;
        let index = self.actors[actor].client.request;
        self.record.actors[actor].process = self.next_process(actor);
        self.actors[actor].place = None;
        self.leases.begin_request(actor);
        self.begin_work(actor, hash(self.requests(actor)[index].number));
        let state = &mut self.actors[actor].client;
        state.sent = Some((index, outgoing.uri().clone()));
        state.accepted_before = self.accepted;
        state.refused_at = None;
        self.rig.gate().set_answered(actor, false);
        self.record.answers.entry((actor, index)).or_default();
        self.add_step(actor, self.request_step(actor, &outgoing));
        self.actors[actor].client.pending = Some(self.rig.fleet.send(self.process_of(actor), outgoing));
        Ok(())
    }

    /// Takes the response that has arrived.
    pub(super) async fn respond(&mut self, actor: ActorId) -> Result<(), Halt> {
        let Some(response) = self.actors[actor].client.pending.take().and_then(|pending| pending.get())
        else {
            return Ok(());
        };
        let (file, index) = (self.rig.file.clone(), self.actors[actor].client.request);
        let request = if actor < file.sessions.len() {
            &file.program(actor).requests[index]
        } else {
            &file.after[index]
        };
        if matches!(response, Err(SendError::TooLarge)) {
            let cause = format!(
                "the response to {} is larger than the limit of {} MiB",
                request.title(),
                BODY_BYTES_MAX >> 20
            );
            return Err(failure_at(request.line, cause).into());
        }
        let step = self.add_step(actor, StepBody::Response(reply_of(&response)));
        self.rig.gate().set_answered(actor, true);
        self.note_end_of_work(actor);
        self.actors[actor].is_last_step_undone = false;
        self.actors[actor].client.waits_for_worker = false;
        let (status, can_go_on) = match &response {
            Ok(response) => {
                let status = Status { code: response.status, has_errors: response.is_refusal_in_body() };
                (status, self.read_response(actor, request, response, status).await?)
            }
            Err(_) => {
                self.await_exit(actor).await?;
                (Status::default(), false)
            }
        };
        let answer = self.record.answers.entry((actor, index)).or_default();
        answer.status = status;
        answer.location = response.as_ref().ok().and_then(Response::redirect_path);
        self.accepted += usize::from(status.is_accepted());
        let is_expected =
            request.statuses.contains(&status.code) || file.allowed_statuses.contains(&status.code);
        let has_failed = (status.code == 0 || status.code >= 500) && !is_expected;
        let is_sent_again = self.plan_retry(actor, status, has_failed);
        // After a fault, a request may fail. Its retries must not.
        let is_retried = is_sent_again
            && (self.has_request_left(actor) || self.actors[actor].client.waits_since.is_some());
        if has_failed && !(self.record.has_fault && is_retried) {
            let answered = if status.code == 0 {
                "got no response".into()
            } else {
                format!("was answered with {status}")
            };
            let again = if self.record.has_fault && self.actors[actor].client.repeats > 0 {
                ", and so was each retry before"
            } else {
                ""
            };
            let found = format!("{} {answered} in step {}{again}", self.actor(actor).name, step + 1);
            self.record.server_error.get_or_insert(found);
        }
        if !is_sent_again {
            let state = &mut self.actors[actor].client;
            state.request = if can_go_on { index + 1 } else { usize::MAX };
            state.repeats = 0;
            self.pass_skipped(actor);
        }
        Ok(())
    }

    /// Tells whether the later requests have their captures. After a refusal, a client would not send them either.
    async fn read_response(
        &mut self,
        actor: ActorId,
        request: &Request,
        response: &Response,
        status: Status,
    ) -> Result<bool, Failure> {
        let name = self.actor(actor).name.clone();
        let ClientState { sent: Some((_, uri)), client, .. } = &mut self.actors[actor].client else {
            return Ok(false);
        };
        self.record.responses.push(json!({
            "session": name, "method": request.method.as_str(), "path": uri.path(), "query": uri.query(),
            "status": response.status, "body": json_of(&response.body),
        }));
        client.cookies.store(uri, response);
        self.record.secrets.learn_cookies(response);
        let Err(failure) = client.capture(request, response, self.rig, &mut self.record.secrets).await?
        else {
            return Ok(true);
        };
        if status.is_accepted() {
            self.record.failed_capture.get_or_insert(failure);
        }
        Ok(false)
    }

    /// Tells whether the client will send its request again.
    fn plan_retry(&mut self, actor: ActorId, status: Status, has_failed: bool) -> bool {
        let kind = self.actor(actor).kind;
        let was_struck = self.leases.was_left_by(actor) || self.has_keys(Holder::Struck(actor));
        let state = &mut self.actors[actor].client;
        let is_refused_delivery = kind == ActorKind::Delivery && !(200..300).contains(&status.code);
        if was_struck && TRY_LATER.contains(&status.code) && kind != ActorKind::After {
            state.waits_since = Some(self.clock.now());
        } else if is_refused_delivery && state.repeats + 1 < ATTEMPTS_MAX {
            state.refused_at = Some(state.accepted_before);
            state.repeats += 1;
            return true;
        } else if !(has_failed && self.record.has_fault && state.repeats < RETRIES_AFTER_FAULT) {
            return false;
        }
        self.note_resend(actor);
        true
    }

    /// The client gets no response, and sends its request again.
    pub(super) fn drop_response(&mut self, actor: ActorId) {
        if self.actors[actor].client.pending.take().is_some() {
            self.actors[actor].client.waits_for_worker = false;
            self.note_resend(actor);
        }
    }

    fn note_resend(&mut self, actor: ActorId) {
        let state = &mut self.actors[actor].client;
        state.repeats += 1;
        self.record.answers.entry((actor, state.request)).or_default().was_resent = true;
    }
}
