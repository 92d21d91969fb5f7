//! A consumer group of Kafka with two processes, and two topics of two partitions each.

use fake_brokers::{Act, Address, Broker, ConnectionId, Debt, Draft, Process, Protocol};

use crate::kafka::{NONE, ONE, ZERO, request, sized, text};

const TWO: &[u8] = &2_i32.to_be_bytes();
const TOPICS: [&str; 2] = ["a", "b"];
const UNKNOWN_MEMBER_ID: [u8; 2] = [0, 25];
const REBALANCE_IN_PROGRESS: [u8; 2] = [0, 27];
/// The header and the error code before the assignment in the answer to SyncGroup.
const ASSIGNMENT_START: usize = 14;

struct Group {
    broker: Broker,
    connections: [ConnectionId; 2],
}

/// Each pair is a topic and one of its partitions.
fn assignment(partitions: &[(&str, i32)]) -> Vec<u8> {
    let topics =
        partitions.iter().flat_map(|(topic, index)| [&text(topic), ONE, &index.to_be_bytes()].concat());
    [&[0, 0], &(partitions.len() as i32).to_be_bytes()[..], &Vec::from_iter(topics), ZERO].concat()
}

impl Group {
    /// A run begins with a record in the first partition of each topic.
    fn new(assignor: &[&[(&str, i32)]]) -> Self {
        let mut broker = Broker::default();
        TOPICS.into_iter().for_each(|topic| broker.create_topic(topic, 2));
        let connections = [0, 1].map(|process| {
            broker.expect_copy(process);
            broker.connect(Protocol::Kafka, process, ([127, 0, 0, 1], 1).into())
        });
        let mut group = Self { broker, connections };
        for process in [0, 1] {
            assert_eq!(group.join(process, assignor), assignment(&[]));
        }
        let record =
            |topic: &str| Draft::new(Address::Topic { name: topic.into(), partition: Some(0) }, "1".into());
        group.broker.begin_run(TOPICS.map(record));
        group
    }

    fn send(&mut self, process: Process, request: &[u8]) -> Vec<u8> {
        self.broker.receive(self.connections[process], request);
        self.broker.take_output(self.connections[process]).into()
    }

    /// `assignor` has the partitions of each member. Returns the assignment that the process gets.
    fn join(&mut self, process: Process, assignor: &[&[(&str, i32)]]) -> Vec<u8> {
        let subscription = sized(&[&[0, 0], TWO, &text("a"), &text("b"), NONE].concat());
        let protocol = [&text("consumer"), ONE, &text("range"), &subscription].concat();
        self.send(process, &request(11, 0, &[&text("g"), &6_000_i32.to_be_bytes(), &text(""), &protocol]));
        let given = assignor.iter().flat_map(|own| [text("any"), sized(&assignment(own))].concat());
        let given = [&(assignor.len() as i32).to_be_bytes()[..], &Vec::from_iter(given)].concat();
        self.send(process, &request(14, 0, &[&text("g"), ONE, &member(process), &given]))
            .split_off(ASSIGNMENT_START)
    }

    fn heartbeat(&mut self, process: Process) -> Vec<u8> {
        self.send(process, &request(12, 0, &[&text("g"), ONE, &member(process)]))
    }

    fn fetch(&mut self, process: Process) {
        self.fetch_in_order(process, [("a", 0), ("a", 1), ("b", 0), ("b", 1)]);
    }

    fn fetch_in_order(&mut self, process: Process, partitions: [(&str, i32); 4]) {
        let topics = partitions.map(|(topic, index)| {
            [&text(topic), ONE, &index.to_be_bytes(), &0_i64.to_be_bytes(), ONE].concat()
        });
        self.send(
            process,
            &request(1, 4, &[NONE, ONE, ONE, ONE, &[0], &4_i32.to_be_bytes(), &topics.concat()]),
        );
    }

    /// Makes the rebalance before the first process's first delivery, and returns its assignment.
    fn rebalance(&mut self, assignor: &[&[(&str, i32)]]) -> Vec<u8> {
        let delivery = self.broker.deliveries(0).remove(0);
        assert!(self.broker.begin_rebalance(&delivery));
        assert_eq!(self.broker.debt(0), Some(Debt::Rejoin));
        assert!(self.heartbeat(0).ends_with(&REBALANCE_IN_PROGRESS));
        let assignment = self.join(0, assignor);
        self.fetch(0);
        assert_eq!(self.broker.debt(0), None);
        assignment
    }

    /// Makes the first move of a process.
    fn make_move(&mut self, process: Process) -> Act {
        let delivery = self.broker.deliveries(process).remove(0);
        let act = delivery.step.act;
        assert!(self.broker.begin_rebalance(&delivery) || self.broker.deliver(&[delivery]).len() == 1);
        act
    }

    fn offered(&self, process: Process) -> Vec<String> {
        self.broker.deliveries(process).into_iter().map(|delivery| delivery.step.subject).collect()
    }
}

fn member(process: Process) -> Vec<u8> {
    text(&format!("member-{}", process + 1))
}

const RANGE: &[&[(&str, i32)]] = &[&[("a", 0), ("b", 0)], &[("a", 1), ("b", 1)]];
const ROUND_ROBIN: &[&[(&str, i32)]] = &[&[("a", 0)], &[("a", 1)], &[("b", 0)], &[("b", 1)]];

#[test]
fn the_assignor_decides_which_partitions_stay_together() {
    for (assignor, left) in [(RANGE, &[][..]), (ROUND_ROBIN, &["b/0"])] {
        let mut group = Group::new(assignor);
        group.rebalance(assignor);
        group.broker.learn_listener(0, false);
        let delivery = group.broker.deliveries(0).remove(0);
        assert_eq!(group.broker.deliver(&[delivery]).len(), 1);
        assert_eq!(group.offered(1), left);
    }
}

#[test]
fn a_batch_keeps_its_order_however_the_client_lists_its_partitions() {
    let rotated = [("a", 1), ("b", 0), ("b", 1), ("a", 0)];
    let reversed = [("b", 1), ("b", 0), ("a", 1), ("a", 0)];
    for (partitions, is_ascending) in [(rotated, true), (rotated, false), (reversed, true), (reversed, false)]
    {
        let mut group = Group::new(RANGE);
        group.rebalance(RANGE);
        group.broker.learn_listener(0, false);
        group.fetch_in_order(0, partitions);
        let mut batch = group.broker.deliveries(0);
        if !is_ascending {
            batch.reverse();
        }
        assert_eq!(group.broker.deliver(&batch).len(), 2);
        let answer = group.send(0, &[]);
        let places = TOPICS.map(|topic| {
            let start = [&text(topic), TWO, ZERO].concat();
            answer
                .windows(start.len())
                .position(|bytes| bytes == start)
                .expect("partition 0 is the first of two")
        });
        assert_eq!(places.is_sorted(), is_ascending);
    }
}

#[test]
fn a_member_that_has_joined_without_metadata_is_not_ready() {
    assert_eq!(Group::new(&[&[]]).broker.subscriptions(0), 0);
    assert_eq!(Group::new(RANGE).broker.subscriptions(0), TOPICS.len());
}

#[test]
fn the_heartbeat_of_a_member_without_partitions_is_parked_until_it_gets_some() {
    let mut group = Group::new(RANGE);
    assert!(group.heartbeat(1).is_empty());
    group.rebalance(RANGE);
    group.broker.learn_listener(0, false);
    group.broker.dismiss_polls(1);
    assert!(group.send(1, &[]).ends_with(&REBALANCE_IN_PROGRESS));
    assert!(!group.broker.take_news() && !group.broker.needs_new_consumers());
}

#[test]
fn a_member_whose_listener_acts_is_assigned_only_what_it_owns() {
    let mut group = Group::new(RANGE);
    group.rebalance(RANGE);
    group.broker.learn_listener(0, true);
    assert!(group.broker.take_news() && group.broker.needs_new_consumers());
    let step = group.broker.deliveries(1).remove(0);
    assert_eq!(
        (step.step.act, step.step.title.as_str()),
        (Act::Assign, "is assigned a/0, b/0 in a rebalance")
    );
    assert!(group.broker.begin_rebalance(&step));
    assert_eq!(group.join(1, RANGE), assignment(RANGE[0]));
    assert!(group.offered(0).is_empty());
}

#[test]
fn a_further_assignment_comes_before_an_older_record() {
    let mut group = Group::new(ROUND_ROBIN);
    group.rebalance(ROUND_ROBIN);
    group.broker.learn_listener(0, true);
    assert_eq!(group.make_move(1), Act::Assign);
    group.join(1, ROUND_ROBIN);
    group.broker.end_job(1);
    let acts = group.broker.deliveries(1).into_iter().map(|delivery| delivery.step.act);
    assert_eq!(Vec::from_iter(acts), [Act::Assign, Act::Receive]);
}

#[test]
fn a_member_that_rejoins_gets_a_partition_once_its_owner_has_given_it_up() {
    let mut group = Group::new(RANGE);
    group.rebalance(RANGE);
    group.broker.learn_listener(0, false);
    group.join(1, RANGE);
    group.fetch(1);
    assert_eq!(group.make_move(0), Act::Receive);
    group.broker.expire(0);
    assert!(group.offered(0).is_empty());
    group.broker.end_job(0);
    assert_eq!(group.make_move(1), Act::Receive);

    assert_eq!(group.make_move(0), Act::Rejoin);
    assert_eq!(group.broker.debt(0), Some(Debt::Rejoin));
    assert!(group.heartbeat(0).ends_with(&UNKNOWN_MEMBER_ID));
    group.join(0, RANGE);
    assert!(group.offered(0).is_empty() && group.offered(1).is_empty());

    group.broker.end_job(1);
    assert_eq!(group.make_move(1), Act::Revoke);
    assert!(group.offered(0).is_empty());
    group.broker.end_job(1);
    assert_eq!(group.offered(0), ["a/0", "b/0"]);
    assert!(group.offered(1).is_empty());
}

#[test]
fn a_takeover_with_rebalances_first_revokes_what_the_member_does_not_own() {
    let mut group = Group::new(RANGE);
    let everything = group.rebalance(RANGE);
    group.broker.learn_listener(0, false);
    group.join(1, RANGE);
    group.fetch(1);
    let first = group.broker.deliveries(0).remove(0);
    assert!(!group.broker.is_silent_takeover(&first));
    group.broker.deliver(&[first]);
    group.broker.end_process(0);

    let again = group.broker.deliveries(1).remove(0);
    assert!(group.broker.is_silent_takeover(&again) && !group.broker.begin_rebalance(&again));
    group.broker.rebalance_at_takeovers();
    assert!(group.broker.begin_rebalance(&again));
    for expected in [assignment(&[]), everything] {
        assert!(group.heartbeat(1).ends_with(&REBALANCE_IN_PROGRESS));
        assert_eq!(group.join(1, RANGE), expected);
    }
    group.fetch(1);
    assert!(group.broker.can_deliver(&[again]));
}
