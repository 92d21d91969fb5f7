//! Notices a test that tested nothing: requests that are always turned away, or that change nothing.

use std::collections::{BTreeMap, BTreeSet};

use script::ScriptError;

use crate::file::{Parts, Request, error_at};
use crate::report::StepKind;
use crate::run::Record;

/// With these a request usually has not reached the code under test.
const TURNED_AWAY: [u16; 13] = [301, 302, 307, 308, 400, 401, 403, 404, 405, 406, 415, 419, 422];
/// With these a service asks for a login.
const LOGGED_OUT: [u16; 4] = [302, 401, 403, 419];

#[derive(Default)]
pub struct Activity {
    /// By the line of a request: none once it has got through, and until then its last status.
    turned_away: BTreeMap<usize, Option<u16>>,
    /// The lines of requests with the statuses that they have had in runs without a fault.
    usual: BTreeSet<(usize, u16)>,
    /// A line and a status with which a request was turned away only after a fault.
    logged_out: Option<(usize, u16)>,
    /// A run has changed a row or called `{{outside}}`.
    pub has_changed: bool,
    pub has_statements: bool,
    /// Two operations could run in either order, or a fault could strike.
    pub had_choice: bool,
}

impl Activity {
    /// Until [`Self::has_changed`], the record must have its tables.
    pub fn add(&mut self, file: &Parts, record: &Record) {
        self.has_changed |= !record.tables.is_empty() || record.calls > 0;
        self.has_statements |= record.transcript.kinds.contains(&StepKind::Statement);
        let of_sessions = record.answers.iter().map(|((session, index), answer)| {
            let program = file.program(*session);
            (program.requests[*index].line, answer.status, answer.effects, program.is_message)
        });
        let after = file.after.iter().zip(&record.observed.after_statuses);
        let after = after.map(|(request, status)| (request.line, *status, 0, false));
        for (line, status, effects, is_message) in of_sessions.chain(after) {
            // A form redirects after its work, and a failed login may be logged.
            let is_turned_away = TURNED_AWAY.contains(&status) && (status >= 400 || effects == 0)
                || is_message && (300..500).contains(&status)
                || file.allowed_statuses.contains(&status);
            if !record.has_fault {
                self.usual.insert((line, status));
            } else if is_turned_away && LOGGED_OUT.contains(&status) && !self.usual.contains(&(line, status))
            {
                self.logged_out = Some((line, status));
            }
            let known = self.turned_away.entry(line).or_insert(Some(status));
            *known = known.and(is_turned_away.then_some(status));
        }
    }

    /// Whether no request of a session has got through so far.
    pub fn is_all_turned_away(&self, file: &Parts) -> bool {
        let mut requests = file.programs.iter().flat_map(|program| &program.requests);
        requests.all(|request| self.turned_away.get(&request.line) != Some(&None))
    }

    /// The doubts about requests that have not got through so far.
    pub fn turned_away(&self, file: &Parts) -> Vec<ScriptError> {
        let doubt = |request: &Request| {
            let status = (*self.turned_away.get(&request.line)?)?;
            let advice = match status {
                400 | 401 | 403 if request.sign.is_some() => "check the scheme and the secret of sign",
                302 | 401 | 403 | 419 => {
                    "capture a login's token or cookie and send it in headers, since cookies are not kept. Replicas need \
                     a fixed secret in env; if logins live in a process's memory, set processes = 1"
                }
                301 | 307 | 308 => "redirects are not followed, so write the final path",
                404 | 405 => "check its method and path, and that [setup] creates the rows that it needs",
                500.. => "see the service's output without allow_status",
                _ => "check its body and headers",
            };
            Some(error_at(
                request.line,
                format!(
                    "{} was always answered with {status}, so it tested nothing; {advice}",
                    request.title()
                ),
            ))
        };
        file.programs
            .iter()
            .flat_map(|program| &program.requests)
            .chain(&file.after)
            .filter_map(doubt)
            .collect()
    }

    /// Why a search without a finding proves nothing.
    pub fn doubts(&self, file: &Parts) -> Vec<ScriptError> {
        let (mut doubts, first) = (self.turned_away(file), file.programs[0].requests[0].line);
        let mut requests = file.programs.iter().flat_map(|program| &program.requests);
        if let Some(request) = requests.find(|request| !self.turned_away.contains_key(&request.line)) {
            doubts.push(error_at(
                request.line,
                format!("{} was never sent, because a capture before it found nothing", request.title()),
            ));
        }
        doubts.extend(self.logged_out.map(|(line, status)| {
            let cause = format!(
                "after a fault this request was answered with {status}, so its retry was not tested; if a restart ends \
                 logins, give the service a fixed secret in env"
            );
            error_at(line, cause)
        }));
        let idle = if !self.has_statements {
            Some(
                "no request sent a statement through the proxy, so nothing was tested; check that the requests use DATABASE_URL",
            )
        } else if !self.has_changed {
            Some(
                "no run changed a row or called {{outside}}, so nothing was tested; check the requests, and the rows that [setup] creates",
            )
        } else if !self.had_choice {
            Some("a single session has nothing to race with; add copies = 2, another session or faults")
        } else {
            None
        };
        doubts.extend(idle.filter(|_| doubts.is_empty()).map(|cause| error_at(first, cause)));
        doubts
    }
}
