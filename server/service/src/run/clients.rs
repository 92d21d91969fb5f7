//! Simulates the HTTP clients of a run: sessions, webhook deliveries and `[[after]]` requests.
//!
//! A client sends its requests in order, and retries after a fault or a rejected delivery. Clients record
//! their requests and responses, but never release a held operation.

use std::time::Duration;

use script::Failure;
use serde_json::json;
use tokio::time::Instant;

use super::after::AfterRequest;
use super::{Action, Choice, Scene};
use crate::file::{Service, failure_at};
use crate::limits::{ATTEMPTS_MAX, BODY_BYTES_MAX, waits};
use crate::report::doubt::{Reason, Status};
use crate::step::{ActorId, ActorKind, Fault, Http, Reply, StepBody, hash};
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
    /// The request that was sent last.
    sent: Option<Outgoing>,
    /// How often the request has been sent before.
    repeats: u32,
    /// The value of [`Clients::accepted`] when the request was sent.
    accepted_before: usize,
    /// Whether the service rejected the last attempt to deliver this message.
    is_refused: bool,
    /// The simulated time at which the client got a "try later" status and began to wait.
    waits_since: Option<Duration>,
    /// The real time before which `Retry-After` forbids the next try.
    retries_at: Option<Instant>,
    client: Client,
}

pub struct Clients {
    /// The state of each session, indexed by actor.
    sessions: Vec<Session>,
    /// The number of successful responses so far, across all clients.
    accepted: usize,
}

/// Returns the response that has arrived for an actor, without consuming it.
pub fn reply_to(scene: &Scene, actor: ActorId) -> Option<Reply> {
    Some(match scene.lane(actor).pending.as_ref()?.get()? {
        Ok(response) => Reply::Answered { status: response.status, body: shown_body(&response.body) },
        Err(error) => Reply::Missing(error.to_string()),
    })
}

pub fn response_choice(scene: &Scene, actor: ActorId) -> Option<Choice> {
    let status = scene.lane(actor).pending.as_ref()?.get()?.map_or(0, |response| response.status);
    let mut choice = Choice::step(actor, Action::Respond, hash(("response", status)));
    choice.offered.is_forced = true;
    Some(choice)
}

impl Clients {
    /// Creates each actor's session state. `clients` holds the initial cookies and variables.
    pub fn new(scene: &mut Scene, clients: Vec<Client>) -> Self {
        let sessions = clients.into_iter().map(|client| Session { client, ..Session::default() });
        let mut clients = Self { sessions: sessions.collect(), accepted: 0 };
        for actor in scene.actors() {
            scene.rig.gate().set_answered(actor, false);
            clients.go_to(scene, actor, 0);
        }
        clients
    }

    /// Advances the client to the request at index `request`, or to the next one that is not skipped.
    fn go_to(&mut self, scene: &Scene, actor: ActorId, mut request: usize) {
        while scene.record.variation().skipped.contains(&(actor, request)) {
            request += 1;
        }
        self.sessions[actor].request = request;
        self.sessions[actor].repeats = 0;
    }

    fn has_request_left(&self, scene: &Scene, actor: ActorId) -> bool {
        let own = &self.sessions[actor];
        // Stop redelivering after two rejections if no request has succeeded in between.
        let is_hopeless = own.repeats > 1 && own.is_refused && own.accepted_before == self.accepted;
        own.request < scene.requests(actor).len() && !is_hopeless && own.waits_since.is_none()
    }

    /// Whether some session is at work, or will send a request.
    pub fn have_more_to_do(&self, scene: &Scene) -> bool {
        let has_request = |actor: ActorId| self.sessions[actor].request < scene.requests(actor).len();
        (0..scene.rig.cast.sessions).any(|actor| scene.is_under_way(actor) || has_request(actor))
    }

    /// Whether the client may send now. Rejected deliveries wait for other sessions, then take turns.
    fn is_due(&self, scene: &Scene, actor: ActorId) -> bool {
        let turn = |of: ActorId| if self.sessions[of].is_refused { self.sessions[of].repeats } else { 0 };
        let lets_it_go = |other: ActorId| match scene.is_under_way(other) {
            true => self.sessions[other].repeats >= turn(actor),
            false => !self.has_request_left(scene, other) || turn(other) >= turn(actor),
        };
        turn(actor) == 0 || (0..scene.rig.cast.sessions).all(lets_it_go)
    }

    /// The process that gets the actor's next request.
    fn next_process(&self, scene: &Scene, actor: ActorId) -> usize {
        let service = scene.requests(actor)[self.sessions[actor].request].service;
        match scene.record.variation().shares_one_process {
            true => scene.rig.cast.processes_of(service).start,
            false => scene.rig.cast.process_for(&scene.rig.file, actor, service),
        }
    }

    pub fn send_choice(&self, scene: &Scene, actor: ActorId) -> Option<Choice> {
        let may_send = !scene.is_in_flight(actor)
            && self.has_request_left(scene, actor)
            && self.is_due(scene, actor)
            && scene.router().phase(self.next_process(scene, actor)) == Phase::Ready;
        may_send.then(|| Choice::step(actor, Action::Send, hash(("request", self.sessions[actor].request))))
    }

    /// Whether two copies of a session are both unstarted and interchangeable (symmetry reduction).
    pub fn are_alike(&self, scene: &Scene, one: ActorId, other: ActorId) -> bool {
        let (file, cast) = (&scene.rig.file, &scene.rig.cast);
        let is_new = |id: ActorId| self.sessions[id].sent.is_none() && self.has_request_left(scene, id);
        let is_placed_alike = |(index, service): (usize, &Service)| {
            let has_worked = |id| scene.lane(cast.worker_in(cast.process_for(file, id, index))).jobs > 0;
            let is_unshared = service.processes >= file.clients_of(index).count() && !file.is_called(index);
            service.processes == 1 || is_unshared && !has_worked(one) && !has_worked(other)
        };
        let are_placed_alike = file.services.iter().enumerate().all(is_placed_alike);
        file.program(one).is_symmetric && are_placed_alike && is_new(one) && is_new(other)
    }

    /// The request that the actor sends next, and the step of sending it.
    pub fn next_request(&self, scene: &Scene, actor: ActorId) -> Result<(Outgoing, StepBody), Failure> {
        let Session { request, client, .. } = &self.sessions[actor];
        let outgoing = Outgoing::new(&scene.requests(actor)[*request], &client.variables)?;
        let keeps_cookies = match scene.record.actors()[actor].kind {
            ActorKind::After => scene.rig.file.keeps_cookies(),
            _ => scene.rig.file.program(actor).keeps_cookies,
        };
        let outgoing = if keeps_cookies { outgoing.with_cookies(&client.cookies) } else { outgoing };
        let service = scene.rig.cast.service_name(self.next_process(scene, actor)).map(str::to_owned);
        let step = StepBody::Request(Http { service, ..outgoing.shown() });
        Ok((outgoing, step))
    }

    pub fn send(&mut self, scene: &mut Scene, actor: ActorId) -> Result<(), Failure> {
        let (outgoing, step) = self.next_request(scene, actor)?;
        scene.record.move_actor(actor, self.next_process(scene, actor));
        let own = &mut self.sessions[actor];
        own.sent = Some(outgoing.clone());
        own.accepted_before = self.accepted;
        own.is_refused = false;
        scene.set_place(actor, None);
        scene.set_request(actor, own.request, own.repeats);
        scene.begin_work(actor, hash(scene.requests(actor)[own.request].number));
        scene.rig.gate().set_answered(actor, false);
        scene.record.note_request((actor, own.request));
        scene.add_step(actor, step);
        scene.replace_pending(actor, Some(scene.rig.fleet.send(scene.process_of(actor), outgoing)));
        Ok(())
    }

    /// Records the actor's response, extracts its captures, and decides whether to retry. `struck_at` is the
    /// current simulated time if a fault has left this client's lease behind.
    pub async fn receive(
        &mut self,
        scene: &mut Scene<'_>,
        actor: ActorId,
        struck_at: Option<Duration>,
    ) -> Result<(), Failure> {
        let reply = reply_to(scene, actor);
        let response = scene.replace_pending(actor, None).and_then(|pending| pending.get());
        let Some((reply, response)) = reply.zip(response) else { return Ok(()) };
        let (file, index) = (scene.rig.file.clone(), self.sessions[actor].request);
        let requests = if actor < file.sessions.len() { &file.program(actor).requests } else { &file.after };
        let (request, name) = (&requests[index], scene.record.actors()[actor].name.clone());
        let step = scene.add_step(actor, StepBody::Response(reply));
        scene.rig.gate().set_answered(actor, true);
        scene.set_last_step_undone(actor, false);
        // Skip the session's remaining requests unless this request's captures succeed.
        let (mut status, mut next) = (Status::default(), usize::MAX);
        match (&response, &mut self.sessions[actor]) {
            (Err(SendError::TooLarge), _) => {
                let (title, limit) = (request.title(), BODY_BYTES_MAX >> 20);
                let cause = format!("the response to {title} is larger than the limit of {limit} MiB");
                return Err(failure_at(request.line, cause));
            }
            (Ok(response), Session { sent: Some(sent), client, .. }) => {
                if actor == scene.rig.cast.after() {
                    scene.record.note_after_request(AfterRequest {
                        id: (actor, index),
                        outgoing: sent.clone(),
                        process: scene.process_of(actor),
                        row: scene.record.responses().len(),
                    });
                }
                let uri = sent.uri();
                status = Status { code: response.status, has_errors: response.is_refusal_in_body() };
                scene.record.add_response(json!({
                    "session": name, "method": request.method.as_str(), "path": uri.path(), "query": uri.query(),
                    "status": response.status, "body": json_of(&response.body),
                }));
                client.cookies.store(uri, response);
                scene.record.secrets_mut().learn_cookies(response);
                match client.capture(request, response, scene.rig, scene.record.secrets_mut()).await? {
                    Ok(()) => next = index + 1,
                    Err(lack) if status.is_accepted() => scene.record.note_failed_capture(lack),
                    Err(_) => {}
                }
            }
            _ => {
                // A missing response may mean that the process is crashing, so wait briefly for its exit.
                let process = scene.process_of(actor);
                scene.rig.wait_until(waits::EXIT, |rig| rig.fleet.exit_of(process).is_some()).await?;
                scene.notice_exit();
            }
        }
        let location = response.as_ref().ok().and_then(Response::redirect_path);
        scene.record.note_answer((actor, index), status, location);
        self.accepted += usize::from(status.is_accepted());

        let (code, kind, has_fault) =
            (status.code, scene.record.actors()[actor].kind, scene.record.has_fault());
        let is_expected = request.statuses.contains(&code) || file.allowed_statuses.contains(&code);
        let has_failed = (code == 0 || code >= 500) && !is_expected;
        let is_sent_again = self.sessions[actor].plan_retry(kind, code, has_failed && has_fault, struck_at);
        if let Some(pause) =
            response.as_ref().ok().and_then(Response::retry_after).filter(|_| is_sent_again && has_fault)
        {
            self.honour_retry_after(scene, actor, pause);
        }
        let own = &self.sessions[actor];
        if is_sent_again && !own.is_refused {
            scene.record.note_resent((actor, index));
        }
        // After a fault a request may fail, but its last retry must not.
        let is_retried = is_sent_again && (self.has_request_left(scene, actor) || own.waits_since.is_some());
        if has_failed && !(has_fault && is_retried) {
            let answered = if code == 0 { "got no response" } else { &format!("was answered with {status}") };
            let again = if has_fault && own.repeats > 0 { ", and so was each retry before" } else { "" };
            scene.record.note_server_error(format!("{name} {answered} in step {}{again}", step + 1));
        }
        if !is_sent_again {
            self.go_to(scene, actor, next);
        }
        scene.set_request(actor, index, self.sessions[actor].repeats);
        Ok(())
    }

    /// Delays the next retry as `Retry-After` asks, unless the client already waits in simulated time.
    fn honour_retry_after(&mut self, scene: &mut Scene, actor: ActorId, pause: Duration) {
        let (own, limit) = (&mut self.sessions[actor], scene.rig.grace.length.max(waits::GRACE));
        if own.waits_since.is_none() && pause > limit {
            scene.record.add_excuses([Reason::RetryAfterTooLong { limit }.at(scene.line_of(actor))]);
        } else if own.waits_since.is_none() {
            own.retries_at = Some(Instant::now() + pause);
        }
    }

    pub fn time_until_retry(&self, actor: ActorId) -> Duration {
        self.sessions[actor].retries_at.map_or(Duration::ZERO, |time| time - Instant::now())
    }

    /// Injects the fault `lost-response`.
    pub fn lose_response(&mut self, scene: &mut Scene, actor: ActorId) {
        if let Some(reply) = reply_to(scene, actor) {
            scene.add_step(actor, Fault::LostResponse(reply));
            self.drop_response(scene, actor);
        }
    }

    /// Discards the pending response, so that the client retries its request.
    pub fn drop_response(&mut self, scene: &mut Scene, actor: ActorId) {
        if scene.replace_pending(actor, None).is_some() {
            let own = &mut self.sessions[actor];
            own.repeats += 1;
            scene.set_request(actor, own.request, own.repeats);
            scene.record.note_resent((actor, own.request));
        }
    }

    /// The first client that is waiting to retry, and the simulated time at which its wait began.
    pub fn first_waiting(&self) -> Option<(ActorId, Duration)> {
        self.sessions.iter().enumerate().find_map(|(actor, session)| Some((actor, session.waits_since?)))
    }

    pub fn end_wait(&mut self, actor: ActorId) {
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
            assert!(run.clients.send_choice(&run.scene, ANN).is_none());
            run.clients.lose_response(&mut run.scene, ANN);
            play(run, &[ANN]).await;
            assert_eq!(run.record().steps().last().unwrap().attempt, 2);
            assert!(run.record().answers()[&(ANN, 0)].was_resent);
        });
    }
}
