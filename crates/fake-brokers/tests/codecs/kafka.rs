//! Kafka, as a client writes and reads it. The requests are laid out by hand, so that they do not share the codec's faults.

use std::io::Write;

use bytes::{Bytes, BytesMut};
use fake_brokers::Protocol;
use kafka_protocol::compression::{Compressor, Snappy};
use kafka_protocol::records::{
    Compression, Record, RecordBatchDecoder, RecordBatchEncoder, RecordEncodeOptions, TimestampType,
};
use proptest::prelude::*;

use crate::{Client, PROCESS};

/// The start of a list of one item.
pub(crate) const ONE: &[u8] = &1_i32.to_be_bytes();
pub(crate) const ZERO: &[u8] = &0_i32.to_be_bytes();
pub(crate) const NONE: &[u8] = &(-1_i32).to_be_bytes();
const NO_TEXT: &[u8] = &(-1_i16).to_be_bytes();
/// Where the batch begins in the answer to [`fetch`].
const BATCH_START: usize = 53;
const WATERMARK_START: usize = 29;
const UNKNOWN_MEMBER_ID: [u8; 2] = [0, 25];
const COMPRESSIONS: [Compression; 5] =
    [Compression::None, Compression::Gzip, Compression::Snappy, Compression::Lz4, Compression::Zstd];

pub(crate) fn text(text: &str) -> Vec<u8> {
    [&(text.len() as i16).to_be_bytes(), text.as_bytes()].concat()
}

pub(crate) fn sized(bytes: &[u8]) -> Vec<u8> {
    [&(bytes.len() as i32).to_be_bytes(), bytes].concat()
}

pub(crate) fn request(key: i16, version: i16, fields: &[&[u8]]) -> Vec<u8> {
    sized(&[&key.to_be_bytes()[..], &version.to_be_bytes(), ONE, &text("client"), &fields.concat()].concat())
}

/// Metadata, and then JoinGroup.
fn opening() -> Vec<Vec<u8>> {
    vec![request(3, 1, &[ONE, &text("q")]), join("q")]
}

fn join(topic: &str) -> Vec<u8> {
    let subscription = sized(&[&[0, 0], ONE, &text(topic), NONE].concat());
    request(11, 0, &[&text("g"), ONE, &text(""), &text("consumer"), ONE, &text("range"), &subscription])
}

fn opened() -> Client {
    let mut client = Client::new(Protocol::Kafka);
    client.send(&opening().concat(), usize::MAX);
    client
}

fn fetch(offset: i64) -> Vec<u8> {
    request(1, 4, &[NONE, ONE, ONE, ONE, &[0], ONE, &text("q"), ONE, ZERO, &offset.to_be_bytes(), ONE])
}

fn commit(offset: i64) -> Vec<u8> {
    let partition = [ZERO, &offset.to_be_bytes(), &text("")].concat();
    request(8, 2, &[&text("g"), ONE, &text("member-1"), NONE, NONE, ONE, &text("q"), ONE, &partition])
}

fn record(key: Option<Vec<u8>>, value: Option<Vec<u8>>) -> Record {
    Record {
        transactional: false,
        control: false,
        delete_horizon: false,
        partition_leader_epoch: -1,
        producer_id: -1,
        producer_epoch: -1,
        timestamp_type: TimestampType::Creation,
        offset: 0,
        sequence: -1,
        timestamp: 7,
        key: key.map(Bytes::from),
        value: value.map(Bytes::from),
        headers: [("h".into(), Some(Bytes::from("v")))].into_iter().collect(),
    }
}

fn compress(plain: &mut BytesMut, batch: &mut BytesMut, compression: Compression) -> anyhow::Result<()> {
    let packed = match compression {
        Compression::None => plain.to_vec(),
        Compression::Zstd => zstd::encode_all(&plain[..], 1)?,
        Compression::Gzip => {
            let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
            encoder.write_all(plain)?;
            encoder.finish()?
        }
        Compression::Lz4 => {
            let mut encoder = lz4_flex::frame::FrameEncoder::new(Vec::new());
            encoder.write_all(plain)?;
            encoder.finish()?
        }
        Compression::Snappy => {
            return Snappy::compress(batch, |buffer| {
                buffer.extend_from_slice(plain);
                Ok(())
            });
        }
    };
    batch.extend_from_slice(&packed);
    Ok(())
}

fn produce(record: &Record, compression: Compression) -> Vec<u8> {
    let (mut batch, options) = (BytesMut::new(), RecordEncodeOptions { version: 2, compression });
    RecordBatchEncoder::encode_with_custom_compression(&mut batch, [record], &options, Some(compress))
        .expect("the record is valid");
    request(0, 3, &[NO_TEXT, &1_i16.to_be_bytes(), ONE, ONE, &text("q"), ONE, ZERO, &sized(&batch)])
}

fn plain() -> Vec<u8> {
    produce(&record(None, Some(b"{}".to_vec())), Compression::None)
}

pub(crate) fn conversation() -> Vec<Vec<u8>> {
    let offset_fetch = request(9, 1, &[&text("g"), ONE, &text("q"), ONE, ZERO]);
    [opening(), vec![offset_fetch, plain(), fetch(0), commit(1)]].concat()
}

fn fetched(answer: &[u8]) -> Vec<Record> {
    let mut batch = Bytes::copy_from_slice(&answer[BATCH_START..]);
    RecordBatchDecoder::decode(&mut batch).expect("the answer ends with a batch").records
}

proptest! {
    #[test]
    fn a_record_arrives_as_it_was_sent(
        key in any::<Option<Vec<u8>>>(),
        value in any::<Option<Vec<u8>>>(),
        compression in prop::sample::select(&COMPRESSIONS[..]),
        piece in 1..100_usize,
    ) {
        let (record, mut client) = (record(key, value), opened());
        client.send(&[produce(&record, compression), fetch(0)].concat(), piece);
        prop_assert_eq!(fetched(&client.deliver().expect("the record waits")), [record]);
    }
}

#[test]
fn the_commit_of_a_member_that_lost_its_partition_is_refused() {
    let mut client = opened();
    client.send(&[plain(), fetch(0)].concat(), usize::MAX);
    client.deliver();
    assert!(client.broker.expire(PROCESS).is_some());
    assert!(client.send(&commit(1), usize::MAX).ends_with(&UNKNOWN_MEMBER_ID));
    assert!(client.broker.was_evicted(PROCESS));
}

#[test]
fn a_member_that_abandons_its_join_does_not_keep_the_topic() {
    let mut client = opened();
    client.send(&[join("q"), plain(), fetch(0)].concat(), usize::MAX);
    let assignment = sized(&[&[0, 0], ONE, &text("q"), ONE, ZERO, ZERO].concat());
    let sync = request(14, 0, &[&text("g"), ONE, &text("member-2"), ONE, &text("member-2"), &assignment]);
    assert!(client.send(&sync, usize::MAX).ends_with(&assignment));
    assert_eq!(client.broker.subscriptions(PROCESS), 1);
}

#[test]
fn only_a_repeated_fetch_of_a_delivered_record_is_a_seek() {
    for (second_fetch, next_message) in [(1, 2), (0, 1)] {
        let mut client = opened();
        client.send(&[plain(), plain(), fetch(0)].concat(), usize::MAX);
        client.deliver().expect("the first record waits");
        assert!(!client.send(&fetch(0), usize::MAX).is_empty());
        assert!(client.broker.can_expire(PROCESS));
        client.send(&fetch(second_fetch), usize::MAX);
        client.broker.end_job(PROCESS);
        assert_eq!(client.offered(), [next_message]);
    }
}

#[test]
fn a_consumer_that_lives_on_gets_the_next_run_at_higher_offsets() {
    let mut client = opened();
    client.send(&[plain(), fetch(0)].concat(), usize::MAX);
    client.broker.save();
    assert_eq!(fetched(&client.deliver().expect("the record waits"))[0].offset, 0);
    client.send(&[commit(1), fetch(1)].concat(), usize::MAX);
    client.broker.begin_run([]);
    assert_eq!(fetched(&client.deliver().expect("the record is back"))[0].offset, 2);
}

#[test]
fn any_plain_login_is_accepted_in_both_versions() {
    let login = sized(b"\0shop\0wrong");
    for (version, login, answer) in
        [(0, login.clone(), ZERO), (1, request(36, 0, &[&login]), &[0, 0, 255, 255, 0, 0, 0, 0])]
    {
        let mut client = Client::new(Protocol::Kafka);
        assert!(client.send(&request(17, version, &[&text("PLAIN")]), usize::MAX).ends_with(b"PLAIN"));
        assert!(client.send(&login, usize::MAX).ends_with(answer));
        assert!(!client.send(&opening().concat(), usize::MAX).is_empty());
        assert_eq!(client.refusal(), "");
    }
}

#[test]
fn what_is_not_served_is_refused_by_name() {
    let transactional_id = request(22, 0, &[&text("t"), ONE]);
    let cases = [
        (transactional_id, "transactions"),
        (request(17, 1, &[&text("SCRAM-SHA-256")]), "SASL"),
        (request(1, 17, &[]), "version 17 of the Kafka API Fetch"),
        (request(32, 1, &[]), "DescribeConfigs"),
        (fetch(0), "outside a group"),
    ];
    for (request, name) in cases {
        let mut client = Client::new(Protocol::Kafka);
        client.send(&request, usize::MAX);
        assert!(client.refusal().contains(name), "{}", client.refusal());
    }
}

#[test]
fn metadata_creates_a_topic_only_if_the_client_allows_it() {
    for (allows, is_missing) in [(0, true), (1, false)] {
        let mut client = Client::new(Protocol::Kafka);
        client.send(&request(3, 4, &[ONE, &text("q"), &[allows]]), usize::MAX);
        assert_eq!(client.broker.has_missing(), is_missing);
    }
}

#[test]
fn a_topic_can_be_created_once() {
    let create = request(19, 2, &[ONE, &text("q"), ONE, &[0, 1], ZERO, ZERO, ONE, &[0]]);
    let mut client = Client::new(Protocol::Kafka);
    let is_refused = |answer: Vec<u8>| answer.ends_with(b"already exists.");
    assert_eq!([(); 2].map(|()| is_refused(client.send(&create, usize::MAX))), [false, true]);
}

#[test]
fn the_high_watermark_is_the_end_of_the_log() {
    let mut client = opened();
    client.send(&[plain(), plain(), fetch(0)].concat(), usize::MAX);
    let answer = client.deliver().expect("a record waits");
    assert_eq!(answer[WATERMARK_START..][..8], 2_i64.to_be_bytes());
}

#[test]
fn a_timer_commits_only_what_earlier_polls_have_returned() {
    let mut client = opened();
    client.send(&[plain(), plain(), fetch(0)].concat(), usize::MAX);
    let first = client.broker.deliveries(PROCESS).remove(0);
    let second = client.broker.successor(&first).expect("the partition has two records");
    client.broker.deliver(&[first, second]);
    client.broker.learn_timer(PROCESS);
    assert!(!client.broker.can_commit_before_crash(PROCESS));
    client.send(&[plain(), fetch(2)].concat(), usize::MAX);
    client.deliver();
    assert_eq!(client.broker.commit_before_crash(PROCESS).expect("it commits").messages, [1, 2]);
}

#[test]
fn a_timer_that_committed_after_some_work_does_not_commit_before_it() {
    let mut client = opened();
    client.send(&[plain(), plain(), fetch(0)].concat(), usize::MAX);
    client.deliver();
    client.broker.learn_timer(PROCESS);
    client.broker.note_effect(Some(PROCESS));
    client.send(&commit(1), usize::MAX);
    client.broker.note_effect(Some(PROCESS));
    client.broker.end_job(PROCESS);
    client.broker.run_timer(PROCESS);
    client.send(&fetch(1), usize::MAX);
    client.deliver().expect("the second record waits");
    assert!(!client.broker.can_commit_before_crash(PROCESS));
    client.broker.note_effect(Some(PROCESS));
    assert!(client.broker.can_commit_before_crash(PROCESS));
}

#[test]
fn a_new_member_can_seek_behind_the_committed_offset() {
    let mut client = opened();
    client.send(&[plain(), fetch(0)].concat(), usize::MAX);
    client.deliver();
    client.send(&[commit(1), request(13, 0, &[&text("g"), &text("member-1")])].concat(), usize::MAX);
    client.send(&[opening().concat(), fetch(0)].concat(), usize::MAX);
    assert_eq!(fetched(&client.deliver().expect("the record comes again"))[0].offset, 0);
}

#[test]
fn a_topic_that_was_assumed_and_is_then_created_with_more_partitions_is_a_doubt() {
    let look_up = request(3, 4, &[ONE, &text("q"), &[0]]);
    let create = request(19, 2, &[ONE, &text("q"), &2_i32.to_be_bytes(), &[0, 1], ZERO, ZERO, ONE, &[0]]);
    // librdkafka sends three requests for one lookup.
    for (requests, doubts) in [(3, 0), (4, 1)] {
        let mut client = Client::new(Protocol::Kafka);
        client.send(&[look_up.repeat(requests), create.clone()].concat(), usize::MAX);
        assert_eq!(client.broker.doubts().count(), doubts);
    }
}

#[test]
fn a_batch_above_the_limit_of_its_topic_is_refused() {
    const ERROR_CODE: std::ops::Range<usize> = 23..25;
    const MESSAGE_TOO_LARGE: [u8; 2] = [0, 10];
    let (large, mut client) = (record(None, Some(vec![b'x'; 2_000_000])), opened());
    assert_eq!(client.send(&produce(&large, Compression::None), usize::MAX)[ERROR_CODE], MESSAGE_TOO_LARGE);
    assert!(client.broker.published().is_empty() && client.broker.notes()[0].contains("max_message_bytes"));
    client.send(&produce(&large, Compression::Zstd), usize::MAX);
    client.broker.limit_topic("q", 3_000_000);
    client.send(&produce(&large, Compression::None), usize::MAX);
    assert_eq!(client.broker.published().len(), 2);
}

#[test]
fn a_second_consumer_in_a_process_is_missed_only_if_it_could_have_a_partition() {
    for partitions in [1, 2] {
        let mut client = Client::new(Protocol::Kafka);
        client.broker.create_topic("a", 1);
        client.broker.create_topic("b", partitions);
        for topic in ["a", "a", "b", "b"] {
            let connection = client.broker.connect(Protocol::Kafka, PROCESS, ([127, 0, 0, 1], 1).into());
            client.broker.receive(connection, &join(topic));
        }
        assert_eq!(client.broker.has_idle_member(PROCESS), partitions > 1);
    }
}
