//! Finds the database outage that contributed to a violation.

use crate::journal::event::{Entry, Event, Port};

/// What a move of a scheduled run takes, in microseconds of run time.
const MOVE_US: u64 = 1_000;

/// Follows the database's outages. Each is known by the entry with which it began.
#[derive(Debug, Default)]
pub(super) struct Downtime {
    /// The latest one that the verdict does not cite itself, and the run time at which it ended; the end of time while it lasts.
    latest: Option<(u64, u64)>,
    /// The latest that cut anybody off, or at whose end somebody came to its statement at once.
    hindering: Option<u64>,
    /// The last such before something that the verdict cites.
    before_cited: Option<u64>,
    /// The first by which the verdict has somebody cut off.
    cutting: Option<u64>,
}

impl Downtime {
    /// Takes one entry into account, which the verdict cites or not.
    pub fn see(&mut self, entry: &Entry, is_cited: bool) {
        match (&entry.event, self.latest) {
            (Event::OutageBegan(began), _) if began.port == Port::Database => {
                self.latest = (!is_cited).then_some((entry.seq, u64::MAX));
            }
            (Event::OutageEnded(ended), Some((seq, _))) if ended.port == Port::Database => {
                self.latest = Some((seq, entry.at_us))
            }
            (Event::CutOff(cut), Some((seq, _))) if cut.port == Port::Database => {
                self.hindering = Some(seq);
                self.cutting = self.cutting.or(is_cited.then_some(seq));
            }
            (_, Some((seq, until_us))) if is_statement_by(entry, until_us) => self.hindering = Some(seq),
            _ => {}
        }
        if is_cited && entry.actor.is_some() {
            self.before_cited = self.hindering;
        }
    }

    /// The one that has most to do with what the verdict cites.
    pub fn told(&self) -> Option<String> {
        let seq = self.cutting.or(self.before_cited)?;
        Some(format!(
            "The database did not answer for a while [{seq}]: whoever needed it was late, or had to begin again."
        ))
    }
}

/// Whether somebody came to a statement no later than a move after this time.
fn is_statement_by(entry: &Entry, until_us: u64) -> bool {
    !entry.sql.is_empty()
        && entry.actor.is_some()
        && entry.began_us.unwrap_or(entry.at_us) <= until_us.saturating_add(MOVE_US)
}
