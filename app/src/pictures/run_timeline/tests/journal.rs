//! Writes journals for the tests of bands and sizes.

use model::journal::event::{Entry, Event};
use model::journal::verdict::{Evidence, Judgement, Ruling, Verdict};
use model::spec::schedule::Schedule;
use serde_json::{Value, json};

/// The run time between two entries.
pub const STEP_US: u64 = 1_000;

/// A journal of buyers, which begins with the header and the setup of a recorded run.
pub struct Journal {
    pub entries: Vec<Entry>,
    now_us: u64,
}

impl Journal {
    pub fn of(buyers: usize, schedule: Schedule) -> Self {
        let mut entries = super::entries(super::UNPROTECTED);
        entries.truncate(2);
        let Event::Header(header) = &mut entries[0].event else { panic!("a journal begins with its header") };
        header.actors = (1..=buyers).map(|number| format!("buyer-{number}")).collect();
        header.spec.schedule = schedule;
        Self { entries, now_us: 0 }
    }

    /// Buyers who take turns, each with a read and a write.
    pub fn of_purchases(buyers: usize, purchases: usize) -> Self {
        let mut journal = Self::of(buyers, Schedule::Live);
        journal.read(1);
        journal.write(1);
        let pair = journal.entries.split_off(2);
        for purchase in 0..purchases {
            for entry in &pair {
                journal.entries.push(Entry {
                    seq: journal.entries.len() as u64 + 1,
                    actor: Some(format!("buyer-{}", purchase % buyers + 1).into()),
                    operation: Some(format!("purchase-{purchase}").into()),
                    ..entry.clone()
                });
            }
        }
        journal
    }

    /// Adds an entry, and returns its sequence number. Buyer 0 is the run itself.
    pub fn add(&mut self, buyer: usize, event: &Value) -> u64 {
        self.now_us += STEP_US;
        let seq = self.entries.len() as u64 + 1;
        let actor = (buyer > 0).then(|| format!("buyer-{buyer}"));
        let entry = json!({ "seq": seq, "at_us": self.now_us, "wall_us": 0, "actor": actor, "event": event });
        self.entries.push(serde_json::from_value(entry).unwrap());
        seq
    }

    pub fn wait(&mut self, us: u64) {
        self.now_us += us;
    }

    pub fn read(&mut self, buyer: usize) -> u64 {
        self.add(buyer, &json!({ "type": "read", "row": row(), "found": counter(1), "locking": false }))
    }

    pub fn write(&mut self, buyer: usize) -> u64 {
        let event = json!({
            "type": "wrote", "row": row(), "overwrote": "", "now": counter(0), "basis": "earlier-read", "committed": true,
        });
        self.add(buyer, &event)
    }

    /// Grants the lease for some time, or for a session.
    pub fn grant(&mut self, buyer: usize, token: i64, for_us: Option<u64>) {
        let until_us = for_us.map(|for_us| self.now_us + STEP_US + for_us);
        self.add(
            buyer,
            &json!({ "type": "lease-granted", "lease": "stock", "token": token, "until_us": until_us }),
        );
    }

    pub fn release(&mut self, buyer: usize, token: i64, was_held: bool) {
        self.add(
            buyer,
            &json!({ "type": "lease-released", "lease": "stock", "token": token, "was_held": was_held }),
        );
    }

    /// Ends a pause that began after the buyer's last entry.
    pub fn resume(&mut self, buyer: usize) {
        let actor = format!("buyer-{buyer}");
        let last = self.entries.iter().rfind(|entry| entry.actor.as_deref() == Some(&actor)).unwrap();
        let for_us = self.now_us + STEP_US - last.at_us;
        self.add(buyer, &json!({ "type": "paused", "for_us": for_us }));
    }

    /// Ends the run with a lost update that these entries prove.
    pub fn judge(&mut self, evidence: &[u64]) -> Verdict {
        let judgement = Judgement {
            invariant: "no-lost-update".to_owned(),
            ruling: Ruling::Broken,
            expected: String::new(),
            found: String::new(),
            count: 1,
            evidence: evidence.iter().map(|seq| Evidence { seq: *seq, sentence: String::new() }).collect(),
        };
        let verdict = Verdict { judgements: vec![judgement], ..Verdict::default() };
        self.add(0, &serde_json::to_value(Event::Verdict(Box::new(verdict.clone()))).unwrap());
        verdict
    }
}

fn row() -> Value {
    json!({ "table": "stock", "key": "sku-001" })
}

fn counter(amount: i64) -> Value {
    json!({ "amount": amount, "version": 1, "last_op": "" })
}
