//! Notices a test that tested nothing: requests that are always turned away, workers without work, or no change at all.

use std::collections::{BTreeMap, BTreeSet};

use script::ScriptError;

use super::backlog::Backlog;
use super::chance::Chance;
use crate::file::{Parts, Request, error_at};
use crate::run::record::{Answer, Record, Status};
use crate::step::{ActorKind, StepBody};
use crate::world::World;

/// With these a request usually has not reached the code under test.
const TURNED_AWAY: [u16; 13] = [301, 302, 307, 308, 400, 401, 403, 404, 405, 406, 415, 419, 422];
/// With these a service asks for a login.
const LOGGED_OUT: [u16; 4] = [302, 401, 403, 419];

/// A request of the file: the index of its program, or none for `[[after]]`, and its own.
type Place = (Option<usize>, usize);

#[derive(Default)]
pub struct Activity {
    /// None once a request has got through, and until then its last status.
    turned_away: BTreeMap<Place, Option<Status>>,
    /// The statuses that requests have had in runs without a fault.
    usual: BTreeSet<(Place, Status)>,
    /// A line, and a status with which its request was turned away only after a fault.
    logged_out: Option<(usize, Status)>,
    /// The first process of each kind whose worker has had a step.
    have_worked: BTreeSet<usize>,
    /// A run has changed a row or called `{{outside}}`.
    pub has_changed: bool,
    has_statements: bool,
    /// Two steps could run in either order, or a fault could strike.
    pub had_choice: bool,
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
    // A form redirects after its work, and a failed login may be logged.
    let is_refused = TURNED_AWAY.contains(&code) && (code >= 400 || answer.effects == 0);
    let is_never_accepted = is_message && (300..500).contains(&code);
    let seems_so = is_refused || has_errors || is_never_accepted || file.allowed_statuses.contains(&code);
    seems_so && !request.statuses.contains(&code)
}

impl Activity {
    pub fn add(&mut self, world: &World, record: &Record) {
        let file = &world.file;
        self.has_changed |= record.has_effect;
        self.backlog.add(record);
        self.chance.add(record);
        for step in &record.steps {
            let actor = &record.actors[step.actor];
            self.has_statements |=
                matches!(step.body, StepBody::Statement(_) | StepBody::Command(_) | StepBody::Broker(_));
            self.have_worked
                .extend((actor.kind == ActorKind::Worker).then(|| world.cast.first_twin(actor.process)));
        }
        for ((actor, index), answer) in &record.answers {
            let program = file.sessions.get(*actor).map(|session| session.program);
            let request = program
                .map_or_else(|| &file.after[*index], |program| &file.programs[program].requests[*index]);
            let (place, status) = ((program, *index), answer.status);
            let is_turned_away =
                is_turned_away(file, request, answer, record.actors[*actor].kind == ActorKind::Delivery);
            if !record.has_fault {
                self.usual.insert((place, status));
            } else if is_turned_away
                && LOGGED_OUT.contains(&status.code)
                && !self.usual.contains(&(place, status))
            {
                self.logged_out = Some((request.line, status));
            }
            let known = self.turned_away.entry(place).or_insert(Some(status));
            *known = known.and(is_turned_away.then_some(status));
        }
    }

    /// An outbox or a job table that nothing has taken up so far.
    pub fn unattended_queue(&self, world: &World) -> Option<&str> {
        self.backlog.table(world)
    }

    /// Whether there are sessions, and none of their requests has got through so far.
    pub fn is_all_turned_away(&self, file: &Parts) -> bool {
        let mut of_sessions = requests(file).filter(|((program, _), _)| program.is_some());
        !file.sessions.is_empty() && of_sessions.all(|(place, _)| self.turned_away.get(&place) != Some(&None))
    }

    /// The doubts about requests that have not got through so far.
    pub fn turned_away(&self, file: &Parts) -> Vec<ScriptError> {
        let doubt = |(place, request): (Place, &Request)| {
            let status = (*self.turned_away.get(&place)?)?;
            let advice = match status.code {
                _ if status.has_errors => "see the errors in its response",
                400 | 401 | 403 if request.sign.is_some() => "check the scheme and the secret of sign",
                302 | 401 | 403 | 419 => {
                    "log in first, and send the token in headers or set cookies = true. Replicas need a fixed secret in \
                     env; if logins live in a process's memory, set processes = 1"
                }
                301 | 307 | 308 => "redirects are not followed, so write the final path",
                404 | 405 => "check its method and path, and that [setup] creates the rows that it needs",
                500.. => "see the service's output without allow_status",
                _ => "check its body and headers",
            };
            let cause = format!(
                "{} was always answered with {status}, so it tested nothing; {advice}. If that answer is the right one, add \
                 status = [{}]",
                request.title(),
                status.code
            );
            Some(error_at(request.line, cause))
        };
        requests(file).filter_map(doubt).collect()
    }

    /// The doubts about declared workers that have had no work so far.
    pub fn idle_workers(&self, world: &World) -> Vec<ScriptError> {
        let declared = world.cast.service_processes..world.cast.setup_process();
        let idle = declared.filter(|process| {
            world.cast.first_twin(*process) == *process && !self.have_worked.contains(process)
        });
        let doubt = |process: usize| {
            let cause = format!(
                "{} never got work, so it was not tested; queue a job in [setup] or by a request, and check that it takes \
                 jobs of that kind and that they do not fail.",
                world.cast.title(process)
            );
            error_at(world.line_of(process), world.explain(process, &cause))
        };
        idle.map(doubt).collect()
    }

    /// The doubt about a request that a fault has logged out.
    pub fn logout(&self) -> Option<ScriptError> {
        let (line, status) = self.logged_out?;
        let cause = format!(
            "after a fault this request was answered with {status}, so its retry was not tested; if a restart ends logins, \
             give the service a fixed secret in env"
        );
        Some(error_at(line, cause))
    }

    /// Why a search without a finding proves nothing.
    pub fn doubts(&self, world: &World) -> Vec<ScriptError> {
        let file = &world.file;
        let mut doubts = self.turned_away(file);
        let mut of_sessions = requests(file).filter(|((program, _), _)| program.is_some());
        if let Some((_, request)) = of_sessions.find(|(place, _)| !self.turned_away.contains_key(place)) {
            let cause =
                format!("{} was never sent, because a capture before it found nothing", request.title());
            doubts.push(error_at(request.line, cause));
        }
        doubts.extend(self.logout());
        doubts.extend(self.idle_workers(world));
        doubts.extend(self.backlog.doubt(world));
        doubts.extend(self.chance.doubt(file));
        let cause = if !doubts.is_empty() {
            return doubts;
        } else if !self.has_statements {
            "no request sent a statement through the proxy, so nothing was tested; check that the requests use DATABASE_URL"
        } else if !self.has_changed {
            "no run changed a row or called {{outside}}, so nothing was tested; check the requests, and the rows that [setup] creates"
        } else if !self.had_choice && file.sessions.is_empty() {
            "a single worker has nothing to race with; add copies = 2 or faults"
        } else if !self.had_choice {
            "a single session has nothing to race with; add faults, another session or copies = 2"
        } else {
            return doubts;
        };
        let first = requests(file).next().map_or_else(|| world.line_of(0), |(_, request)| request.line);
        vec![error_at(first, cause)]
    }
}
