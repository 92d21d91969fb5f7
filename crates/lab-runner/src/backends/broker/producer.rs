//! Models Kafka's idempotent producer: the producer numbers its messages, and the broker stores only the next number.

use std::collections::BTreeMap;

use hashbrown::HashMap;
use model::journal::event::Text;

/// The sequence numbers of one producer, on its side and on the broker's.
#[derive(Debug, Default)]
pub(crate) struct Sequences {
    /// The partition and number of each unconfirmed message. Bounded by the in-flight limit.
    unconfirmed: HashMap<Text, (u64, u64)>,
    /// By partition: the producer's next number.
    next: BTreeMap<u64, u64>,
    /// By partition: the number that the broker stores next.
    expected: BTreeMap<u64, u64>,
}

impl Sequences {
    /// Numbers a message when it is first sent; a retry keeps its number. Returns that and the number that the broker
    /// expects.
    pub(crate) fn number(&mut self, id: &Text, partition: u64) -> (u64, u64) {
        let (partition, sequence) = *self.unconfirmed.entry(id.clone()).or_insert_with(|| {
            let next = self.next.entry(partition).or_default();
            *next += 1;
            (partition, *next - 1)
        });
        (sequence, self.expected.get(&partition).copied().unwrap_or_default())
    }

    /// Notes that the broker has stored this message.
    pub(crate) fn stored(&mut self, id: &Text) {
        if let Some((partition, sequence)) = self.unconfirmed.get(id) {
            self.expected.insert(*partition, sequence + 1);
        }
    }

    /// Notes that the producer has the broker's confirmation.
    pub(crate) fn confirmed(&mut self, id: &Text) {
        self.unconfirmed.remove(id);
    }

    /// The producer restarts with a new producer id, so the broker knows none of its numbers. It resends what was
    /// unconfirmed, in order.
    pub(crate) fn restart(&mut self) {
        let mut unconfirmed: Vec<_> = std::mem::take(self).unconfirmed.into_iter().collect();
        unconfirmed.sort_by_key(|(_, number)| *number);
        for (id, (partition, _)) in unconfirmed {
            self.number(&id, partition);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn retry_keeps_its_number_until_restart() {
        let (first, second) = (Text::from("first"), Text::from("second"));
        let mut sequences = Sequences::default();
        assert_eq!(sequences.number(&first, 0), (0, 0));
        assert_eq!(sequences.number(&second, 0), (1, 0), "a gap");
        sequences.stored(&first);
        assert_eq!(sequences.number(&first, 0), (0, 1), "a duplicate");
        sequences.restart();
        assert_eq!(sequences.number(&second, 0), (1, 0));
        assert_eq!(sequences.number(&first, 0), (0, 0), "the duplicate looks new");
    }
}
