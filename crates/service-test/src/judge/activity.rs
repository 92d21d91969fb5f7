//! Notices a test that tested nothing: requests that are always turned away, workers without work, or no change at all.

use std::collections::{BTreeMap, BTreeSet};

use super::backlog::Backlog;
use super::chance::Chance;
use super::untested::Changes;
use super::work::Scope;
use crate::file::{AfterCall, Parts, Request};
use crate::report::doubt::{Doubt, Reason, Status};
use crate::run::RequestId;
use crate::run::record::{Answer, Record};
use crate::step::ids::{ActorId, LineNumber, ProcessId};
use crate::step::{ActorKind, StepBody};
use crate::world::World;

/// HTTP statuses that usually mean that the request never reached the code under test.
const TURNED_AWAY: [u16; 13] = [301, 302, 307, 308, 400, 401, 403, 404, 405, 406, 415, 419, 422];
/// HTTP statuses with which a service asks for a login.
const LOGGED_OUT: [u16; 4] = [302, 401, 403, 419];

/// Path segments that identify a login page.
const LOGIN_WORDS: [&str; 11] = [
    "login",
    "logon",
    "log_in",
    "log-in",
    "signin",
    "sign_in",
    "sign-in",
    "sso",
    "oauth",
    "oauth2",
    "authorize",
];

/// Locates a request in the test file: its program's index (None for `[[after]]`), then its index there.
type Place = (Option<usize>, usize);

#[derive(Default)]
pub(crate) struct Activity {
    /// The latest rejection status of each request; none once the request has been accepted in any run.
    turned_away: BTreeMap<Place, Option<Status>>,
    /// The statuses that requests have had in runs without a fault.
    usual: BTreeSet<(Place, Status)>,
    /// The test file line and the status of a request that was asked to log in only after a fault.
    logged_out: Option<(LineNumber, Status)>,
    /// Some session's request was neither refused nor redirected to a login, or got an expected status.
    has_succeeded: bool,
    /// A report of the first session request that was rejected or redirected to a login page.
    first_failure: Option<Doubt>,
    /// The workers that have made a step, each identified by the process of its first replica.
    have_worked: BTreeSet<ProcessId>,
    /// Whether any run has committed a write or made an outgoing call.
    pub has_changed: bool,
    has_statements: bool,
    /// Whether any run had something to explore: a choice of step order, a possible fault, or a time jump.
    pub had_choice: bool,
    /// The tables that any run has written, and whether any run has made a call or a publish.
    pub changes: Changes,
    backlog: Backlog,
    chance: Chance,
}

fn requests(file: &Parts) -> impl Iterator<Item = (Place, &Request)> {
    let of_programs = file.programs.iter().enumerate().flat_map(|(program, found)| {
        found.requests.iter().enumerate().map(move |(index, request)| ((Some(program), index), request))
    });
    of_programs.chain(file.after.iter().enumerate().map(|(index, request)| ((None, index), request)))
}

fn is_turned_away(file: &Parts, request: &Request, answer: &Answer, is_message: bool) -> bool {
    let Status { code, has_errors } = answer.status;
    // A redirect with effects is a successful form. A 4xx is a refusal even if it wrote, say, a log row.
    let is_refused = TURNED_AWAY.contains(&code) && (code >= 400 || answer.effects == 0);
    let is_never_accepted = is_message && (300..500).contains(&code);
    let seems_so = is_refused || has_errors || is_never_accepted || file.allowed_statuses.contains(&code);
    seems_so && !request.statuses.contains(&code)
}

/// The reason to think that a request did no work: a 4xx, a login redirect, or a redirect without effect.
fn failure_of(world: &World, record: &Record, request: &Request, answer: &Answer) -> Option<Reason> {
    let is_login =
        |path: &str| path.to_lowercase().split(['/', '.', '?']).any(|part| LOGIN_WORDS.contains(&part));
    match &answer.location {
        _ if request.statuses.contains(&answer.status.code) => None,
        Some(address) if is_login(address) && !is_login(&request.path) => {
            Some(Reason::SentToLogin { address: address.clone() })
        }
        _ if (301..400).contains(&answer.status.code) => {
            Scope::of(world).is_only_logged(record.steps()).then(|| always_refused(request, answer.status))
        }
        _ => (400..500).contains(&answer.status.code).then(|| always_refused(request, answer.status)),
    }
}

fn always_refused(request: &Request, status: Status) -> Reason {
    Reason::AlwaysRefused { request: request.title(), status, is_signed: request.sign.is_some() }
}

/// Reports a request that was never sent. A webhook has waited for its `call`, and any other request for a capture.
pub(crate) fn never_sent(request: &Request, call: Option<&AfterCall>) -> Doubt {
    let reason = match call.cloned() {
        Some(AfterCall { path, is_inferred }) => {
            Reason::CallNeverMade { webhook: request.title(), path, is_inferred }
        }
        None => Reason::NeverSent { request: request.title() },
    };
    reason.at(request.line)
}

impl Activity {
    pub(crate) fn add(&mut self, world: &World, record: &Record) {
        let file = &world.file;
        self.has_changed |= record.has_effect();
        self.had_choice |= !record.passages().is_empty();
        self.backlog.add(record);
        self.chance.add(record);
        for step in record.steps() {
            let actor = &record.actors()[step.actor];
            self.changes.add(&step.body);
            self.has_statements |=
                matches!(step.body, StepBody::Statement(_) | StepBody::Command(_) | StepBody::Broker(_));
            let is_job = actor.kind == ActorKind::Worker && !matches!(step.body, StepBody::Fault(_));
            if is_job {
                self.have_worked.insert(world.cast.first_twin(actor.process));
            }
        }
        for (RequestId { actor, position: index }, answer) in record.answers() {
            let program = file.sessions.get(*actor).map(|session| session.program);
            let request = program
                .map_or_else(|| &file.after[*index], |program| &file.programs[program].requests[*index]);
            let (place, status) = ((program, *index), answer.status);
            let own = record.steps().iter().filter(|step| step.actor == *actor && step.line == request.line);
            let has_worked = record.actors()[*actor].kind != ActorKind::Delivery
                && (400..500).contains(&status.code)
                && Scope::of(world).has_compensated(status.code, &own.collect::<Vec<_>>());
            let is_turned_away = !has_worked
                && is_turned_away(file, request, answer, record.actors()[*actor].kind == ActorKind::Delivery);
            if !record.has_fault() {
                self.usual.insert((place, status));
            } else if is_turned_away
                && LOGGED_OUT.contains(&status.code)
                && !self.usual.contains(&(place, status))
            {
                self.logged_out = Some((request.line, status));
            }
            match failure_of(world, record, request, answer).filter(|_| !has_worked) {
                _ if program.is_none() => {}
                Some(reason) => _ = self.first_failure.get_or_insert(reason.at(request.line)),
                None => self.has_succeeded = true,
            }
            let known = self.turned_away.entry(place).or_insert(Some(status));
            *known = known.and(is_turned_away.then_some(status));
        }
    }

    /// The name of an outbox or job table whose rows no process has consumed so far.
    pub(crate) fn unattended_queue(&self, world: &World) -> Option<&str> {
        self.backlog.table(world)
    }

    /// Whether there are sessions, and none of their requests has got through so far.
    pub(crate) fn is_all_turned_away(&self, file: &Parts) -> bool {
        let mut of_sessions = requests(file).filter(|((program, _), _)| program.is_some());
        let are_all = of_sessions.all(|(place, _)| self.turned_away.get(&place) != Some(&None));
        !file.sessions.is_empty() && are_all
            || self.failure_of_all().is_some_and(|doubt| matches!(doubt.reason, Reason::SentToLogin { .. }))
    }

    fn failure_of_all(&self) -> Option<&Doubt> {
        self.first_failure.as_ref().filter(|_| !self.has_succeeded)
    }

    /// Reports the requests that were rejected in every run so far, and so tested nothing.
    pub(crate) fn turned_away(&self, file: &Parts) -> Vec<Doubt> {
        let doubt = |(place, request): (Place, &Request)| {
            Some(always_refused(request, (*self.turned_away.get(&place)?)?).at(request.line))
        };
        let doubts: Vec<_> = requests(file).filter_map(doubt).collect();
        if doubts.is_empty() {
            self.failure_of_all().cloned().into_iter().collect::<Vec<_>>()
        } else {
            doubts
        }
    }

    /// Reports the test file's workers that have had no work in any run so far, and so are untested.
    pub(crate) fn idle_workers(&self, world: &World) -> Vec<Doubt> {
        let declared = world.cast.declared_processes();
        let idle = declared.filter(|process| {
            world.cast.first_twin(*process) == *process && !self.have_worked.contains(process)
        });
        let doubt = |process| {
            world
                .testbed
                .fleet
                .doubt_about(process, Reason::WorkerWithoutWork { worker: world.cast.title(process) })
        };
        idle.map(doubt).collect()
    }

    /// Reports a request that lost its login after a fault, so that its retry was not tested.
    pub(crate) fn logout(&self) -> Option<Doubt> {
        self.logged_out.map(|(line, status)| Reason::LoggedOutByFault { status }.at(line))
    }

    /// The reasons why the runs tested too little for the verdict `holds`.
    pub(crate) fn doubts(&self, world: &World) -> Vec<Doubt> {
        let file = &world.file;
        let mut doubts = self.turned_away(file);
        let mut of_sessions = requests(file).filter(|((program, _), _)| program.is_some());
        if let Some(((Some(program), _), request)) =
            of_sessions.find(|(place, _)| !self.turned_away.contains_key(place))
        {
            doubts.push(never_sent(request, file.programs[program].after_call.as_ref()));
        }
        doubts.extend(self.logout());
        doubts.extend(self.idle_workers(world));
        doubts.extend(self.backlog.doubt(world, &self.changes));
        doubts.extend(self.chance.doubt(file));
        let reason = if !doubts.is_empty() {
            return doubts;
        } else if !self.has_statements {
            Reason::NoStatement
        } else if !self.has_changed {
            Reason::NoEffect
        } else if !self.had_choice && file.sessions.is_empty() {
            let process = self.have_worked.first().copied().unwrap_or(ProcessId::FIRST);
            let remedy = world.cast.way_to_a_twin(file, process);
            return vec![Reason::SingleWorker { remedy }.at(world.line_of(process))];
        } else if !self.had_choice && file.program(ActorId::FIRST).is_message {
            Reason::SingleDelivery
        } else if !self.had_choice {
            Reason::SingleSession
        } else {
            return doubts;
        };
        vec![reason.at(
            requests(file).next().map_or_else(|| world.cast.line_of_system(), |(_, request)| request.line),
        )]
    }
}
