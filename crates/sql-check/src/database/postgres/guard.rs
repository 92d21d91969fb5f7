//! Refuses the statements that would change the server beyond the scratch database.
//!
//! Privileges stop the application's role. This guard is for SQL that runs under the login of `--engine`, such as a
//! migration. It stops mistakes; SQL that is written to hide from it can do so.

use std::collections::{BTreeMap, BTreeSet};

use parking_lot::Mutex;

use super::reach::{self, Effect, Name};
use super::roles::Roles;
use super::{Target, text_array};
use crate::Failure;
use crate::database::patiently;
use crate::failure::clip;

/// Routines that are remembered as refused. Beyond that, their definitions are refused.
const ROUTINES_MAX: usize = 1_000;

/// Whose privileges a statement has.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Login {
    /// Those of the login of `--engine`.
    Engine,
    /// Those of the scratch database's own login.
    Scratch,
}

/// Why a statement is not sent.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Refusal {
    /// The cause and the advice, in lower case and without a full stop.
    pub message: String,
    /// Lines of the SQL before the statement.
    pub lines_before: usize,
}

impl Refusal {
    fn new(what: &str, lines_before: usize) -> Self {
        let message = format!(
            "this statement is refused, because it {what}; only the scratch database and new roles may be changed"
        );
        Self { message, lines_before }
    }
}

/// Why this SQL is refused on every server, whatever its roles and databases are called.
pub fn refusal(sql: &str) -> Option<Refusal> {
    reach::of(sql).iter().filter(|reach| reach.defines.is_none()).find_map(|reach| {
        reach.effects.iter().find_map(|effect| match effect {
            Effect::Lasting(what) => Some(Refusal::new(what, reach.lines_before)),
            _ => None,
        })
    })
}

pub(super) struct Guard {
    /// The administrator's database.
    server: Target,
    /// The name of the scratch database and of its login.
    name: String,
    roles: Roles,
    /// The routines that may be defined but not called, and what each does.
    routines: Mutex<BTreeMap<String, String>>,
}

impl Guard {
    pub(super) fn new(server: Target, name: String, roles: Roles) -> Self {
        Self { server, name, roles, routines: Mutex::default() }
    }

    /// Judges a query string. If it is admitted, the result is the new roles that it may create.
    pub(super) async fn admit(
        &self,
        sql: &str,
        login: Login,
    ) -> Result<Result<Vec<String>, Refusal>, Failure> {
        let statements = reach::of(sql);
        let effects = || statements.iter().flat_map(|reach| &reach.effects);
        let strangers = self.strangers(effects().flat_map(named_roles).collect()).await?;
        let mut routines = self.routines.lock();
        for reach in &statements {
            let direct = reach.effects.iter().find_map(|effect| self.objection(effect, login, &strangers));
            match (&reach.defines, direct) {
                (Some(routine), direct) if routines.len() < ROUTINES_MAX => {
                    let mut others = reach.calls.iter().filter(|called| *called != routine);
                    let what = direct.or_else(|| others.find_map(|called| routines.get(called).cloned()));
                    routines.extend(what.map(|what| (routine.clone(), what)));
                }
                (_, Some(what)) => return Ok(Err(Refusal::new(&what, reach.lines_before))),
                (_, None) => {
                    if let Some((routine, what)) =
                        reach.calls.iter().find_map(|name| routines.get_key_value(name))
                    {
                        let what = format!("calls {}, which {what}", clip(routine));
                        return Ok(Err(Refusal::new(&what, reach.lines_before)));
                    }
                }
            }
        }
        let new_roles = effects().filter_map(|effect| match effect {
            Effect::CreatesRole(role) if !strangers.contains(role) => Some(role.clone()),
            _ => None,
        });
        Ok(Ok(new_roles.collect()))
    }

    /// Those of these roles that exist and are not ours.
    async fn strangers(&self, mut roles: BTreeSet<String>) -> Result<BTreeSet<String>, Failure> {
        let created = self.roles.created();
        roles.retain(|role| !created.contains(role) && *role != self.name);
        if roles.is_empty() {
            return Ok(roles);
        }
        let existing = format!("select rolname from pg_roles where rolname = any({})", text_array(&roles));
        let rows = patiently(self.server.connect()).await?.query(&existing).await?;
        Ok(rows.into_iter().flatten().collect())
    }

    /// What an effect does that may not be done, as words that follow "it".
    fn objection(&self, effect: &Effect, login: Login, strangers: &BTreeSet<String>) -> Option<String> {
        let is_ours = |role: &Name| match role {
            Name::Known(name) => !strangers.contains(name),
            Name::Current => login == Login::Scratch,
            Name::Unknown => false,
        };
        let describe = |role: &Name| match role {
            Name::Known(name) => format!("the role {}, which the server already has", clip(name)),
            Name::Current => "the login of --engine".to_owned(),
            Name::Unknown => "a role that it does not name".to_owned(),
        };
        match effect {
            Effect::Lasting(what) => Some((*what).to_owned()),
            Effect::CreatesRole(_) | Effect::ChangesDatabase(Name::Current) => None,
            Effect::DropsRole(role) => (!is_ours(role)).then(|| format!("drops {}", describe(role))),
            Effect::ChangesRole(role) => (!is_ours(role)).then(|| format!("changes {}", describe(role))),
            // Dropping either role ends the membership.
            Effect::ChangesMembership(role, member) => (!is_ours(role) && !is_ours(member))
                .then(|| format!("changes the members of {}", describe(role))),
            Effect::ChangesDatabase(Name::Known(name)) => {
                (*name != self.name).then(|| format!("changes the database {}", clip(name)))
            }
            Effect::ChangesDatabase(Name::Unknown) => Some("changes a database that it does not name".into()),
            // The server lets the scratch login signal only its own backends.
            Effect::SignalsBackend => {
                (login == Login::Engine).then(|| "may cancel or end the connections of other programs".into())
            }
        }
    }
}

fn named_roles(effect: &Effect) -> Vec<String> {
    let names = match effect {
        Effect::CreatesRole(name) => return vec![name.clone()],
        Effect::DropsRole(role) | Effect::ChangesRole(role) => vec![role],
        Effect::ChangesMembership(role, member) => vec![role, member],
        _ => Vec::new(),
    };
    let known = names.into_iter().filter_map(|name| match name {
        Name::Known(name) => Some(name.clone()),
        _ => None,
    });
    known.collect()
}
