//! The partitions that the keys of a test file's messages take.

use fake_brokers::{Address, Broker, Draft};

/// With two partitions, Kafka's own client gives these keys the same.
const COLLIDING: [&str; 2] = ["1", "4"];

fn record(topic: &str, key: &str, partition: Option<usize>) -> Draft {
    let mut draft = Draft::new(Address::Topic { name: topic.into(), partition }, "1".into());
    draft.key = Some(key.to_owned().into());
    draft.may_repeat = true;
    draft
}

fn broker() -> Broker {
    let mut broker = Broker::default();
    broker.create_topic("a", 2);
    broker.create_topic("b", 2);
    broker
}

/// The partition of each message, by default and then in each other placement.
fn placements(broker: &mut Broker, messages: &[Draft]) -> Vec<Vec<char>> {
    broker.begin_run(messages.to_vec());
    let mut all = vec![partitions(broker)];
    for placement in 0..broker.key_placements() {
        broker.begin_run(messages.to_vec());
        broker.place_keys(placement);
        all.push(partitions(broker));
    }
    all
}

fn partitions(broker: &Broker) -> Vec<char> {
    let mut repeats = broker.repeats();
    repeats.dedup_by_key(|(repeat, _)| broker.describe_repeat(*repeat).messages[0]);
    repeats.iter().filter_map(|(_, places)| places[0].chars().next_back()).collect()
}

#[test]
fn any_two_keys_of_a_topic_are_apart_once() {
    let messages: Vec<_> = (0..9).map(|key| record("a", &key.to_string(), None)).collect();
    let all = placements(&mut broker(), &messages);
    assert!(all.len() <= 4, "{all:?}");
    for one in 0..messages.len() {
        for other in 0..one {
            assert!(all.iter().any(|partitions| partitions[one] != partitions[other]), "{all:?}");
        }
    }
}

#[test]
fn a_moved_key_has_one_partition_in_all_topics_and_for_all_publishers() {
    let [one, other] = COLLIDING;
    let messages = [("a", one), ("a", other), ("b", other), ("a", other)];
    let mut broker = broker();
    let all = placements(&mut broker, &messages.map(|(topic, key)| record(topic, key, None)));
    assert_eq!(all, [['1', '1', '1', '1'], ['1', '0', '0', '0']]);
    assert_eq!(broker.publish(record("b", other, Some(1))).unwrap().places, ["b/0"]);
}

#[test]
fn keys_stay_if_they_are_apart_or_the_file_names_their_partitions() {
    let apart = ["1", "2"].map(|key| record("a", key, None));
    let in_two_topics = [record("a", COLLIDING[0], None), record("b", COLLIDING[1], None)];
    let named = COLLIDING.map(|key| record("a", key, Some(0)));
    for messages in [apart, in_two_topics, named] {
        assert_eq!(placements(&mut broker(), &messages).len(), 1);
    }
}

#[test]
fn a_key_that_the_setup_has_published_stays() {
    let mut broker = broker();
    broker.publish(record("a", COLLIDING[1], None)).unwrap();
    broker.save();
    assert_eq!(
        placements(&mut broker, &COLLIDING.map(|key| record("a", key, None))),
        [['1', '1'], ['0', '1']]
    );
}
