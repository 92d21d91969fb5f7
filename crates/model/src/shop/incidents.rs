//! Defines the incidents. An incident is a ticket with several possible causes, which a shop's rows tell apart.

mod evidence;
mod list;
mod scope;
mod seed;

pub use self::evidence::{Attempt, CaseFile, Outcome, Solution, TABLES, Tables, Ticket};
pub use self::list::INCIDENTS;
pub use self::scope::{QueryRequest, QueryResult, Scope, ScopeGrade};
pub use self::seed::{Plan, Purchase, PurchaseKind, SEED_KEY, Seed};
use super::{Action, AnomalyKind, Protection, Protections};
use crate::spec::names::STOCK;

/// The path of the list of incidents. An incident's path adds its name.
pub const PAGE: &str = "/incidents";
/// The path below which the server has the runs of the cases.
pub const RUNS: &str = "/incident-runs";
/// The key in an incident's address that names the case, from 1.
pub const CASE_KEY: &str = "case";

/// One ticket, with its causes and the fixes on offer.
#[derive(Debug)]
pub struct Incident {
    /// The incident's name in an address.
    pub name: &'static str,
    /// The incident's heading.
    pub title: &'static str,
    /// The complaint, in a sentence that names no cause.
    pub about: &'static str,
    /// The heading of the ticket, which says where it comes from.
    pub source: &'static str,
    /// Writes the ticket's text.
    pub ticket: fn(&Ticket) -> String,
    /// The rows to look at, in words that suit every case.
    pub hint: &'static str,
    /// The tables that tell the cases apart.
    pub tables: &'static [&'static str],
    /// Decides whether the struck orders give no reason for this ticket.
    pub is_healthy: fn(&Outcome) -> bool,
    /// Says what became of the struck orders, as a clause.
    pub report: fn(&Outcome) -> String,
    /// The kind of row that "Who else was hit?" asks for.
    pub scope: Scope,
    /// The diagnoses on offer.
    pub choices: &'static [&'static Choice],
    /// The cases, whose order is not that of the choices.
    pub cases: &'static [Case],
}

/// A diagnosis with its fix.
#[derive(Debug, PartialEq, Eq)]
pub struct Choice {
    /// The fix's name in an address.
    pub name: &'static str,
    /// The diagnosis, as a sentence.
    pub cause: &'static str,
    /// The label of the button that deploys the fix.
    pub button: &'static str,
    /// The start of the verdict's sentence, such as "With the inbox".
    pub deployed: &'static str,
    /// The protection that the fix switches on; `None` for the redrive, which follows the second strike.
    pub protection: Option<Protection>,
}

/// One cause of an incident's ticket.
#[derive(Debug)]
pub struct Case {
    /// The trigger that does the damage.
    pub fault: Action,
    /// The number of orders that the trigger places in the unprotected shop.
    pub orders: u64,
    /// The choice that `reason` describes. The verdict itself comes from the tables.
    pub fix: &'static Choice,
    /// The kind of damage; `None` for a dead letter, which is no anomaly.
    pub anomaly: Option<AnomalyKind>,
    /// How the rows show this cause, and rule out the others.
    pub reason: &'static str,
    /// A query on [`TABLES`] that finds all victims.
    pub query: &'static str,
    /// The name of the scene that plays the fault.
    pub scene: &'static str,
}

impl Incident {
    /// The incident with this name.
    pub fn named(name: &str) -> Option<&'static Self> {
        INCIDENTS.iter().find(|incident| incident.name == name)
    }

    /// The address of the incident's page, which draws a case.
    pub fn address(&self) -> String {
        format!("{PAGE}/{}", self.name)
    }

    /// The index of the case whose number an address gives.
    pub fn case_index(&self, number: &str) -> Option<usize> {
        number.parse::<usize>().ok()?.checked_sub(1).filter(|index| *index < self.cases.len())
    }

    /// The path of the [`CaseFile`] of the case at this index.
    pub fn case_path(&self, index: usize) -> String {
        format!("{RUNS}/{}/{}", self.name, index + 1)
    }

    /// The path of an [`Attempt`] at the case at this index.
    pub fn attempt_path(&self, index: usize, choice: &Choice) -> String {
        format!("{}/{}", self.case_path(index), choice.name)
    }

    /// The rows that show what became of some orders. A stock adds up only beside all orders for its product.
    pub fn evidence(&self, tables: &Tables, orders: &[u64]) -> Tables {
        if self.tables.contains(&STOCK) { tables.of_products(orders) } else { tables.of_orders(orders) }
    }

    /// The shop's switches. It lacks every protection on offer, except that of a deployed fix.
    pub fn protections(&self, deployed: Option<&Choice>) -> Protections {
        let missing = self.choices.iter().copied().filter(|choice| Some(*choice) != deployed);
        missing.filter_map(|choice| choice.protection).fold(Protections::ON, Protections::without)
    }
}
