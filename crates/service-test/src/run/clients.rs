//! Simulates the HTTP clients of a run: sessions, webhook deliveries and `[[after]]` requests.
//!
//! A client sends its requests in order, and retries after a fault or a rejected delivery. Clients record
//! their requests and responses, but never release a held operation.

use std::time::Duration;

use serde_json::json;
use sql_check::Failure;
use tokio::time::Instant;
use typed_index_collections::TiVec;

use super::after::AfterRequest;
use super::{Action, Choice, RunState};
use crate::file::{Service, failure_at};
use crate::limits::{ATTEMPTS_MAX, BODY_BYTES_MAX, waits};
use crate::report::doubt::{Reason, Status};
use crate::run::RequestId;
use crate::step::ids::{ActorId, ProcessId, ServiceId};
use crate::step::{ActorKind, Fault, Http, Reply, StepBody, hash};
use crate::transport::http::{Outgoing, Response, SendError, json_of, shown_body};
use crate::world::{Client, Phase};

/// The maximum number of retries of a request that fails after an injected fault.
const RETRIES_AFTER_FAULT: u32 = 3;
/// HTTP status codes which indicate that a later retry may succeed.
const TRY_LATER: [u16; 4] = [409, 423, 429, 503];

#[derive(Default)]
struct Session {
    /// The index of the request that is running, or that comes next.
    request: usize,
    sent: Option<Outgoing>,
    /// How often the request has been sent before.
    repeats: u32,
    /// The number of successful responses, across all clients, at the time when this request was sent.
    accepted_before: usize,
    /// Whether the service rejected the last attempt to deliver this message.
    is_refused: bool,
    /// The simulated time at which the client got a "try later" status and began to wait.
    waits_since: Option<Duration>,
    /// The real time before which `Retry-After` forbids the next try.
    retries_at: Option<Instant>,
    client: Client,
}

pub(super) struct Clients {
    sessions: TiVec<ActorId, Session>,
    /// The number of successful responses so far, across all clients.
    accepted: usize,
}

/// Returns the response that has arrived for an actor, without consuming it.
pub(crate) fn reply_to(state: &RunState, actor: ActorId) -> Option<Reply> {
    Some(match state.lane(actor).pending.as_ref()?.get()? {
        Ok(response) => Reply::Answered { status: response.status, body: shown_body(&response.body) },
        Err(error) => Reply::Missing(error.to_string()),
    })
}

pub(crate) fn response_choice(state: &RunState, actor: ActorId) -> Option<Choice> {
    let status = state.lane(actor).pending.as_ref()?.get()?.map_or(0, |response| response.status);
    let mut choice = Choice::step(actor, Action::Respond, hash(("response", status)));
    choice.offered.is_forced = true;
    Some(choice)
}

/// Whether the actor is a webhook with `after_call`, and that call has not begun yet.
fn awaits_call(state: &RunState, actor: ActorId) -> bool {
    let file = &state.testbed.file;
    let call =
        file.sessions.get(actor).and_then(|session| file.programs[session.program].after_call.as_ref());
    call.is_some_and(|call| !state.record.has_called(&call.path))
}

impl Clients {
    /// Creates each actor's session state. `clients` holds the initial cookies and variables.
    pub(super) fn new(state: &mut RunState, clients: Vec<Client>) -> Self {
        let sessions = clients.into_iter().map(|client| Session { client, ..Session::default() });
        let mut clients = Self { sessions: sessions.collect(), accepted: 0 };
        for actor in state.actors() {
            state.testbed.gate().set_answered(actor, false);
            clients.go_to(state, actor, 0);
        }
        clients
    }

    /// Advances the client to the request at index `request`, or to the next one that is not skipped.
    fn go_to(&mut self, state: &RunState, actor: ActorId, mut request: usize) {
        while state.record.variation().skipped.contains(&RequestId { actor, position: request }) {
            request += 1;
        }
        self.sessions[actor].request = request;
        self.sessions[actor].repeats = 0;
    }

    fn has_request_left(&self, state: &RunState, actor: ActorId) -> bool {
        let own = &self.sessions[actor];
        // Stop redelivering after two rejections if no request has succeeded in between.
        let is_hopeless = own.repeats > 1 && own.is_refused && own.accepted_before == self.accepted;
        own.request < state.requests(actor).len()
            && !is_hopeless
            && own.waits_since.is_none()
            && !awaits_call(state, actor)
    }

    /// Whether some session is at work, or will send a request.
    pub(crate) fn have_more_to_do(&self, state: &RunState) -> bool {
        let has_request = |actor: ActorId| self.sessions[actor].request < state.requests(actor).len();
        state.testbed.cast.sessions().any(|actor| state.is_under_way(actor) || has_request(actor))
    }

    /// Whether the client may send now. Rejected deliveries wait for other sessions, then take turns.
    fn is_due(&self, state: &RunState, actor: ActorId) -> bool {
        let turn = |of: ActorId| if self.sessions[of].is_refused { self.sessions[of].repeats } else { 0 };
        let lets_it_go = |other: ActorId| {
            if state.is_under_way(other) {
                self.sessions[other].repeats >= turn(actor)
            } else {
                !self.has_request_left(state, other) || turn(other) >= turn(actor)
            }
        };
        turn(actor) == 0 || state.testbed.cast.sessions().all(lets_it_go)
    }

    fn next_process(&self, state: &RunState, actor: ActorId) -> ProcessId {
        let service = state.requests(actor)[self.sessions[actor].request].service;
        if state.record.variation().shares_one_process {
            state.testbed.cast.first_instance(service)
        } else {
            state.testbed.cast.process_for(&state.testbed.file, actor, service)
        }
    }

    pub(crate) fn send_choice(&self, state: &RunState, actor: ActorId) -> Option<Choice> {
        let may_send = !state.is_in_flight(actor)
            && self.has_request_left(state, actor)
            && self.is_due(state, actor)
            && state.router().phase(self.next_process(state, actor)) == Phase::Ready;
        may_send.then(|| Choice::step(actor, Action::Send, hash(("request", self.sessions[actor].request))))
    }

    /// Whether two copies of a session are both unstarted and interchangeable (symmetry reduction).
    pub(super) fn are_alike(&self, state: &RunState, one: ActorId, other: ActorId) -> bool {
        let (file, cast) = (&state.testbed.file, &state.testbed.cast);
        let is_new = |id: ActorId| self.sessions[id].sent.is_none() && self.has_request_left(state, id);
        let is_placed_alike = |(index, service): (ServiceId, &Service)| {
            let has_worked = |id| state.lane(cast.worker_in(cast.process_for(file, id, index))).jobs > 0;
            let is_unshared = service.processes >= file.clients_of(index).count() && !file.is_called(index);
            service.processes == 1 || is_unshared && !has_worked(one) && !has_worked(other)
        };
        let are_placed_alike = file.services.iter_enumerated().all(is_placed_alike);
        file.program(one).is_symmetric && are_placed_alike && is_new(one) && is_new(other)
    }

    /// The request that the actor sends next, and the step of sending it.
    pub(crate) fn next_request(
        &self,
        state: &RunState,
        actor: ActorId,
    ) -> Result<(Outgoing, StepBody), Failure> {
        let Session { request, client, .. } = &self.sessions[actor];
        let outgoing = Outgoing::new(&state.requests(actor)[*request], &client.variables)?;
        let keeps_cookies = match state.record.actors()[actor].kind {
            ActorKind::After => state.testbed.file.keeps_cookies(),
            _ => state.testbed.file.program(actor).keeps_cookies,
        };
        let outgoing = if keeps_cookies { outgoing.with_cookies(&client.cookies) } else { outgoing };
        let service = state.testbed.cast.service_name(self.next_process(state, actor)).map(str::to_owned);
        let step = StepBody::Request(Http { service, ..outgoing.shown() });
        Ok((outgoing, step))
    }

    pub(super) fn send(&mut self, state: &mut RunState, actor: ActorId) -> Result<(), Failure> {
        let (outgoing, step) = self.next_request(state, actor)?;
        state.record.move_actor(actor, self.next_process(state, actor));
        let own = &mut self.sessions[actor];
        own.sent = Some(outgoing.clone());
        own.accepted_before = self.accepted;
        own.is_refused = false;
        state.set_place(actor, None);
        state.set_request(actor, own.request, own.repeats);
        state.begin_work(actor, hash(state.requests(actor)[own.request].number));
        state.testbed.gate().set_answered(actor, false);
        state.record.note_request(RequestId { actor, position: own.request });
        state.add_step(actor, step);
        state.replace_pending(actor, Some(state.testbed.fleet.send(state.process_of(actor), outgoing)));
        Ok(())
    }

    /// Records the client's response, extracts its captures, and decides whether to retry. `struck_at` is the
    /// current simulated time, given only if an earlier, interrupted attempt still holds a lease.
    pub(super) async fn receive(
        &mut self,
        state: &mut RunState<'_>,
        actor: ActorId,
        struck_at: Option<Duration>,
    ) -> Result<(), Failure> {
        let reply = reply_to(state, actor);
        let response = state.replace_pending(actor, None).and_then(|pending| pending.get());
        let Some((reply, response)) = reply.zip(response) else { return Ok(()) };
        let (file, index) = (state.testbed.file.clone(), self.sessions[actor].request);
        let requests =
            if actor < file.sessions.next_key() { &file.program(actor).requests } else { &file.after };
        let (request, name) = (&requests[index], state.record.actors()[actor].name.clone());
        let step = state.add_step(actor, StepBody::Response(reply));
        state.testbed.gate().set_answered(actor, true);
        state.set_last_step_undone(actor, false);
        // Skip the session's remaining requests unless this request's captures succeed.
        let (mut status, mut next) = (Status::default(), usize::MAX);
        match (&response, &mut self.sessions[actor]) {
            (Err(SendError::TooLarge), _) => {
                let (title, limit) = (request.title(), BODY_BYTES_MAX >> 20);
                let cause = format!("the response to {title} is larger than the limit of {limit} MiB");
                return Err(failure_at(request.line, cause));
            }
            (Ok(response), Session { sent: Some(sent), client, .. }) => {
                if actor == state.testbed.cast.after() {
                    state.record.note_after_request(AfterRequest {
                        id: RequestId { actor, position: index },
                        outgoing: sent.clone(),
                        process: state.process_of(actor),
                        row: state.record.responses().len(),
                    });
                }
                let uri = sent.uri();
                status = Status { code: response.status, has_errors: response.is_refusal_in_body() };
                state.record.add_response(json!({
                    "session": name, "method": request.method.as_str(), "path": uri.path(), "query": uri.query(),
                    "status": response.status, "body": json_of(&response.body),
                }));
                client.cookies.store(uri, response);
                state.record.secrets_mut().learn_cookies(response);
                match client.capture(request, response, state.testbed, state.record.secrets_mut()).await? {
                    Ok(()) => next = index + 1,
                    Err(lack) if status.is_accepted() => state.record.note_failed_capture(lack),
                    Err(_) => {}
                }
            }
            _ => {
                // A missing response may mean that the process is crashing, so wait briefly for its exit.
                let process = state.process_of(actor);
                state
                    .testbed
                    .wait_until(waits::EXIT, |testbed| testbed.fleet.exit_of(process).is_some())
                    .await?;
                state.notice_exit();
            }
        }
        let location = response.as_ref().ok().and_then(Response::redirect_path);
        state.record.note_answer(RequestId { actor, position: index }, status, location);
        self.accepted += usize::from(status.is_accepted());

        let (code, kind, has_fault) =
            (status.code, state.record.actors()[actor].kind, state.record.has_fault());
        let is_expected = request.statuses.contains(&code) || file.allowed_statuses.contains(&code);
        let has_failed = (code == 0 || code >= 500) && !is_expected;
        let is_sent_again = self.sessions[actor].plan_retry(kind, code, has_failed && has_fault, struck_at);
        if let Some(pause) =
            response.as_ref().ok().and_then(Response::retry_after).filter(|_| is_sent_again && has_fault)
        {
            self.honour_retry_after(state, actor, pause);
        }
        let own = &self.sessions[actor];
        if is_sent_again && !own.is_refused {
            state.record.note_resent(RequestId { actor, position: index });
        }
        // After a fault a request may fail, but its last retry must not.
        let is_retried = is_sent_again && (self.has_request_left(state, actor) || own.waits_since.is_some());
        if has_failed && !(has_fault && is_retried) {
            let answered = if code == 0 { "got no response" } else { &format!("was answered with {status}") };
            let again = if has_fault && own.repeats > 0 { ", and so was each retry before" } else { "" };
            state.record.note_server_error(format!("{name} {answered} in step {}{again}", step + 1));
        }
        if !is_sent_again {
            self.go_to(state, actor, next);
        }
        state.set_request(actor, index, self.sessions[actor].repeats);
        Ok(())
    }

    /// Delays the next retry as `Retry-After` asks, unless the client already waits in simulated time.
    fn honour_retry_after(&mut self, state: &mut RunState, actor: ActorId, pause: Duration) {
        let (own, limit) = (&mut self.sessions[actor], state.testbed.grace.length.max(waits::GRACE));
        if own.waits_since.is_none() && pause > limit {
            state.record.add_excuses([Reason::RetryAfterTooLong { limit }.at(state.line_of(actor))]);
        } else if own.waits_since.is_none() {
            own.retries_at = Some(Instant::now() + pause);
        }
    }

    pub(crate) fn time_until_retry(&self, actor: ActorId) -> Duration {
        self.sessions[actor].retries_at.map_or(Duration::ZERO, |time| time - Instant::now())
    }

    pub(crate) fn lose_response(&mut self, state: &mut RunState, actor: ActorId) {
        if let Some(reply) = reply_to(state, actor) {
            state.add_step(actor, Fault::LostResponse(reply));
            self.drop_response(state, actor);
        }
    }

    /// Discards the pending response, so that the client retries its request.
    pub(crate) fn drop_response(&mut self, state: &mut RunState, actor: ActorId) {
        if state.replace_pending(actor, None).is_some() {
            let own = &mut self.sessions[actor];
            own.repeats += 1;
            state.set_request(actor, own.request, own.repeats);
            state.record.note_resent(RequestId { actor, position: own.request });
        }
    }

    /// The first client that is waiting to retry, and the simulated time at which its wait began.
    pub(crate) fn first_waiting(&self) -> Option<(ActorId, Duration)> {
        self.sessions.iter_enumerated().find_map(|(actor, session)| Some((actor, session.waits_since?)))
    }

    pub(crate) fn end_wait(&mut self, actor: ActorId) {
        self.sessions[actor].waits_since = None;
    }
}

impl Session {
    /// Schedules a retry if `code` calls for one, and returns whether it did. `may_retry` is true if the
    /// request failed after an injected fault.
    fn plan_retry(
        &mut self,
        kind: ActorKind,
        code: u16,
        may_retry: bool,
        struck_at: Option<Duration>,
    ) -> bool {
        let is_refused_delivery = kind == ActorKind::Delivery && !(200..300).contains(&code);
        if struck_at.is_some() && TRY_LATER.contains(&code) && kind != ActorKind::After {
            self.waits_since = struck_at;
        } else if is_refused_delivery && self.repeats + 1 < ATTEMPTS_MAX {
            self.is_refused = true;
        } else if !may_retry || self.repeats >= RETRIES_AFTER_FAULT {
            return false;
        }
        self.repeats += 1;
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run::fixture::*;

    #[test]
    fn a_failure_is_retried_only_after_a_fault_and_only_a_few_times() {
        let mut session = Session::default();
        assert!(!session.plan_retry(ActorKind::Client, 500, false, None));
        while session.plan_retry(ActorKind::Client, 500, true, None) {}
        assert_eq!(session.repeats, RETRIES_AFTER_FAULT);
    }

    #[test]
    fn a_client_that_meets_its_own_lease_waits() {
        let (mut session, now) = (Session::default(), Some(Duration::from_secs(7)));
        assert!(!session.plan_retry(ActorKind::Client, 409, false, None));
        assert!(session.plan_retry(ActorKind::Client, 409, false, now));
        assert_eq!(session.waits_since, now);
    }

    #[test]
    fn a_request_whose_response_is_lost_is_sent_again() {
        with_run("", job_queue(0), async |run| {
            play(run, &[ANN, ANN]).await;
            assert!(run.clients.send_choice(&run.state, ANN).is_none());
            run.clients.lose_response(&mut run.state, ANN);
            play(run, &[ANN]).await;
            assert_eq!(run.record().steps().last().unwrap().attempt, 2);
            assert!(run.record().answers()[&RequestId { actor: ANN, position: 0 }].was_resent);
        });
    }
}
