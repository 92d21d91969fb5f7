//! Kafka: frames, the APIs that are served, fetches and produces. The cluster has one node, which is this connection's port.

mod cluster;
mod coordinator;
mod records;

use std::net::SocketAddr;
use std::ops::RangeInclusive;
use std::time::{Duration, Instant};

use bytes::{Buf, BufMut, Bytes, BytesMut};
use coordinator::Heartbeat;
use kafka_protocol::ResponseError;
use kafka_protocol::messages::api_versions_response::ApiVersion;
use kafka_protocol::messages::fetch_response::{FetchableTopicResponse, PartitionData};
use kafka_protocol::messages::produce_response::{PartitionProduceResponse, TopicProduceResponse};
use kafka_protocol::messages::{
    ApiKey, ApiVersionsRequest, ApiVersionsResponse, FetchRequest, FetchResponse, ProduceRequest,
    ProduceResponse, RequestHeader, ResponseHeader, SaslAuthenticateResponse, SaslHandshakeRequest,
    SaslHandshakeResponse, TopicName,
};
use kafka_protocol::protocol::{Decodable, Encodable};
use tracing::debug;

use crate::connection::{Codec, Progress, Refusal, Wire};
use crate::limits::{DECLARATIONS_MAX, REQUEST_BYTES_MAX};
use crate::model::{Delivery, Model, Outcome, PartitionId, Source};
use crate::{Address, BrokerStep, ConnectionId, Process, PublishError};

/// Each API with its versions. Later versions name topics by id, or several groups at once.
const APIS: [(ApiKey, RangeInclusive<i16>); 16] = [
    // librdkafka compresses only if version 0 is offered. Kafka 4 offers it for that reason, and refuses it too.
    (ApiKey::Produce, 0..=9),
    (ApiKey::Fetch, 4..=12),
    (ApiKey::ListOffsets, 1..=7),
    (ApiKey::Metadata, 0..=12),
    (ApiKey::OffsetCommit, 2..=8),
    (ApiKey::OffsetFetch, 1..=7),
    (ApiKey::FindCoordinator, 0..=3),
    (ApiKey::JoinGroup, 0..=7),
    (ApiKey::Heartbeat, 0..=4),
    (ApiKey::LeaveGroup, 0..=4),
    (ApiKey::SyncGroup, 0..=5),
    (ApiKey::SaslHandshake, 0..=1),
    (ApiKey::SaslAuthenticate, 0..=2),
    (ApiKey::ApiVersions, 0..=4),
    (ApiKey::CreateTopics, 2..=7),
    (ApiKey::InitProducerId, 0..=4),
];
const TRANSACTIONS: &str = "Kafka's transactions are not supported; remove transactional.id for the test";
const SIZE_BYTES: usize = 4;
/// The key, the version and the correlation id.
const HEADER_BYTES_MIN: usize = 8;
/// A fetch is parked for its own `max_wait_ms`, within these limits. kafka-go drops a connection that answers later.
const FETCH_WAIT_MIN: Duration = Duration::from_millis(20);
const FETCH_WAIT_MAX: Duration = Duration::from_secs(30);

pub(crate) struct Kafka {
    address: SocketAddr,
    parked: Option<Fetch>,
    heartbeat: Option<Heartbeat>,
    /// How long a heartbeat may be parked.
    patience: Duration,
    /// After version 0 of the handshake of SASL, the login comes as a frame without a header.
    awaits_login: bool,
    /// The name of the client library, or empty if the client has sent none.
    software: String,
}

/// What is needed to read a request and to answer it.
#[derive(Clone)]
struct Request {
    api: ApiKey,
    version: i16,
    correlation_id: i32,
    client_id: String,
    body: Bytes,
}

struct Fetch {
    request: Request,
    process: Process,
    fetch: FetchRequest,
    due: Instant,
}

fn partition_id(topic: &TopicName, index: i32) -> PartitionId {
    PartitionId { topic: topic.to_string(), index: usize::try_from(index).unwrap_or(usize::MAX) }
}

fn check_room(model: &Model) -> Result<(), Refusal> {
    match model.logs.is_full() {
        true => Err(format!("there are more than the limit of {DECLARATIONS_MAX} topics, groups or members")),
        false => Ok(()),
    }
}

impl Request {
    fn parse(mut frame: Bytes) -> Result<Self, Refusal> {
        let mut start = frame.clone();
        let (key, version, correlation_id) = (start.get_i16(), start.get_i16(), start.get_i32());
        let api =
            ApiKey::try_from(key).map_err(|()| format!("the Kafka API with the key {key} is unknown"))?;
        let mut request = Self { api, version, correlation_id, client_id: String::new(), body: Bytes::new() };
        match APIS.iter().find(|(known, _)| *known == api) {
            Some((_, versions)) if versions.contains(&version) => {}
            // The answer tells the client which versions to use.
            _ if api == ApiKey::ApiVersions => return Ok(request),
            Some((_, versions)) => {
                return Err(format!(
                    "version {version} of the Kafka API {api:?} is not supported, only {} to {}; let the client choose \
                     its versions",
                    versions.start(),
                    versions.end()
                ));
            }
            None if api == ApiKey::ConsumerGroupHeartbeat => {
                return Err("Kafka's new group protocol is not supported; set group.protocol=classic".into());
            }
            None => {
                return Err(format!(
                    "the Kafka API {api:?} is not supported; switch its use off for the test"
                ));
            }
        }
        let header = RequestHeader::decode(&mut frame, api.request_header_version(version));
        let header = header.map_err(|error| request.unreadable(&error))?;
        request.client_id = header.client_id.map(|id| id.to_string()).unwrap_or_default();
        request.body = frame;
        Ok(request)
    }

    fn unreadable(&self, error: &anyhow::Error) -> Refusal {
        format!(
            "a request of the Kafka API {:?}, version {}, cannot be read: {error}",
            self.api, self.version
        )
    }

    fn decode<T: Decodable>(&self) -> Result<T, Refusal> {
        T::decode(&mut self.body.clone(), self.version).map_err(|error| self.unreadable(&error))
    }

    fn answer(&self, response: &impl Encodable) -> Result<Bytes, Refusal> {
        let mut frame = BytesMut::new();
        frame.put_u32(0);
        let header = ResponseHeader::default().with_correlation_id(self.correlation_id);
        header
            .encode(&mut frame, self.api.response_header_version(self.version))
            .and_then(|()| response.encode(&mut frame, self.version))
            .map_err(|error| {
                format!(
                    "version {} of the Kafka API {:?} cannot be answered: {error}",
                    self.version, self.api
                )
            })?;
        let size = (frame.len() - SIZE_BYTES) as u32;
        frame[..SIZE_BYTES].copy_from_slice(&size.to_be_bytes());
        Ok(frame.freeze())
    }
}

fn api_versions(request: &Request) -> Result<Bytes, Refusal> {
    let offered = APIS.iter().map(|(api, versions)| {
        ApiVersion::default()
            .with_api_key(*api as i16)
            .with_min_version(*versions.start())
            .with_max_version(*versions.end())
    });
    let response = ApiVersionsResponse::default().with_api_keys(offered.collect());
    if APIS.iter().any(|(api, versions)| *api == request.api && versions.contains(&request.version)) {
        return request.answer(&response);
    }
    Request { version: 0, ..request.clone() }
        .answer(&response.with_error_code(ResponseError::UnsupportedVersion.code()))
}

/// An error that a client neither retries nor takes for the end of its producer. For the idempotent producer of
/// kafka-python, the only such errors are those after which it asks for a new epoch.
fn outage_error(software: &str) -> ResponseError {
    match software {
        "kafka-python" => ResponseError::UnknownProducerId,
        _ => ResponseError::UnknownServerError,
    }
}

/// A request whose batches are all too large changes nothing, so it is answered at once.
fn produce(request: Request, outage_error: ResponseError, wire: &mut Wire<'_>) -> Result<Progress, Refusal> {
    let model = &mut *wire.model;
    let produce: ProduceRequest = request.decode()?;
    if produce.transactional_id.is_some() {
        return Err(TRANSACTIONS.into());
    }
    let mut drafts = Vec::new();
    // For each partition of the request, the index of its first record; none if its batch is too large.
    let mut firsts = Vec::new();
    for topic in &produce.topic_data {
        check_room(model)?;
        model.logs.create_topic(&topic.name, 1);
        for partition in &topic.partition_data {
            let id = partition_id(&topic.name, partition.index);
            if model.logs.partition(&id).is_none() {
                let advice = "give the topic more partitions in a [[topic]]";
                return Err(format!(
                    "a producer sent to partition {} of {}; {advice}",
                    partition.index, id.topic
                ));
            }
            let limit = model.logs.size_limit(&id.topic);
            if partition.records.as_ref().is_some_and(|batch| batch.len() > limit) {
                model.note(format!("Kafka refused a batch of more than {limit} bytes for {} (MESSAGE_TOO_LARGE). If your limit is higher, set \
                     max_message_bytes in a [[topic]].", id.topic));
                firsts.push(None);
                continue;
            }
            firsts.push(Some(drafts.len()));
            let address = Address::Topic { name: id.topic, partition: Some(id.index) };
            drafts.extend(records::decode(partition.records.clone().unwrap_or_default(), &address)?);
        }
    }
    let error = if produce.acks == 0 { PublishError::KafkaSilence } else { PublishError::KafkaError };
    let answer = move |outcome: &Outcome| {
        let mut firsts = firsts.into_iter();
        let topics = produce.topic_data.into_iter().map(|topic| {
            let partitions = topic.partition_data.iter().map(|partition| {
                let response = PartitionProduceResponse::default().with_index(partition.index);
                match firsts.next().flatten() {
                    Some(_) if outcome.is_retriable => response
                        .with_base_offset(-1)
                        .with_error_code(ResponseError::NotLeaderOrFollower.code()),
                    Some(_) if outcome.has_failed => {
                        response.with_base_offset(-1).with_error_code(outage_error.code())
                    }
                    Some(first) => response
                        .with_base_offset(outcome.placements.get(first).map_or(0, |placed| placed.offset)),
                    None => {
                        response.with_base_offset(-1).with_error_code(ResponseError::MessageTooLarge.code())
                    }
                }
            });
            TopicProduceResponse::default()
                .with_partition_responses(partitions.collect())
                .with_name(topic.name)
        });
        let response = ProduceResponse::default().with_responses(topics.collect());
        if produce.acks == 0 { Ok(Bytes::new()) } else { request.answer(&response) }
    };
    if drafts.is_empty() {
        wire.output.extend_from_slice(&answer(&Outcome::default())?);
        return Ok(Progress::Served);
    }
    Ok(Progress::HeldPublish(drafts, Box::new(answer), error))
}

/// Clients rotate or shuffle the partitions of their fetches, and handle the records in the order of the answer. A replay
/// must have the same order.
fn sort_partitions(fetch: &mut FetchRequest) {
    fetch.topics.sort_by(|one, other| one.topic.cmp(&other.topic));
    // A rotation can name a topic twice.
    fetch.topics.dedup_by(|later, earlier| {
        let is_same = later.topic == earlier.topic;
        if is_same {
            earlier.partitions.append(&mut later.partitions);
        }
        is_same
    });
    for topic in &mut fetch.topics {
        topic.partitions.sort_by_key(|partition| partition.partition);
    }
}

impl Fetch {
    /// Returns None for a fetch whose offsets may be out of date. It is answered at once, so that the client asks again.
    fn park(request: Request, wire: &mut Wire<'_>) -> Result<Option<Self>, Refusal> {
        let mut fetch: FetchRequest = request.decode()?;
        sort_partitions(&mut fetch);
        let (mut positions, mut is_stale) = (Vec::new(), false);
        for topic in &fetch.topics {
            let name = topic.topic.as_str();
            if !wire.model.logs.has_subscribed(wire.process, name) {
                return Err(format!(
                    "a consumer reads the topic {name} outside a group; give it a group id, and subscribe"
                ));
            }
            let Some(member) = wire.model.logs.fetcher(wire.process, &request.client_id, name).cloned()
            else {
                continue;
            };
            for partition in &topic.partitions {
                let id = partition_id(&topic.topic, partition.partition);
                is_stale |= wire.model.logs.take_stale_prefetch(&member, &id, partition.fetch_offset);
                positions.push((member.clone(), id, partition.fetch_offset));
            }
        }
        let wait = Duration::from_millis(fetch.max_wait_ms.unsigned_abs().into());
        let due = Instant::now() + wait.clamp(FETCH_WAIT_MIN, FETCH_WAIT_MAX);
        let fetch = Self { request, process: wire.process, fetch, due };
        if is_stale {
            return fetch.answer(&[], wire).map(|()| None);
        }
        for (member, partition, offset) in positions {
            wire.model.logs.note_fetch(&member, &partition, offset);
        }
        Ok(Some(fetch))
    }

    fn asks_for(&self, member: &str, wanted: &PartitionId, model: &Model) -> bool {
        let is_own = model
            .logs
            .fetcher(self.process, &self.request.client_id, &wanted.topic)
            .is_some_and(|id| id == member);
        let mut asked = self.fetch.topics.iter().flat_map(|topic| {
            topic.partitions.iter().map(|partition| partition_id(&topic.topic, partition.partition))
        });
        is_own && asked.any(|id| id == *wanted)
    }

    /// Makes a partition the first of the answer.
    fn put_first(&mut self, first: &PartitionId) {
        self.fetch.topics.sort_by_key(|topic| topic.topic.as_str() != first.topic);
        if let Some(topic) = self.fetch.topics.first_mut() {
            topic.partitions.sort_by_key(|asked| partition_id(&topic.topic, asked.partition) != *first);
        }
    }

    /// Each of `records` is a partition and its batch.
    fn answer(&self, records: &[(&PartitionId, Bytes)], wire: &mut Wire<'_>) -> Result<(), Refusal> {
        let topics = self.fetch.topics.iter().map(|topic| {
            let partitions = topic.partitions.iter().map(|asked| {
                let id = partition_id(&topic.topic, asked.partition);
                let own = records.iter().filter(|(other, _)| **other == id);
                // The gap between two runs is no lag.
                let log = wire.model.logs.partition(&id).filter(|log| !log.records.is_empty());
                let end = log.map_or(0, |log| log.end()).max(asked.fetch_offset);
                PartitionData::default()
                    .with_partition_index(asked.partition)
                    .with_high_watermark(end)
                    .with_last_stable_offset(end)
                    .with_log_start_offset(0)
                    .with_records(Some(own.flat_map(|(_, batch)| batch.clone()).collect()))
            });
            FetchableTopicResponse::default()
                .with_topic(topic.topic.clone())
                .with_partitions(partitions.collect())
        });
        let response = self.request.answer(&FetchResponse::default().with_responses(topics.collect()))?;
        wire.output.extend_from_slice(&response);
        Ok(())
    }
}

impl Kafka {
    pub(crate) fn new(address: SocketAddr) -> Self {
        Self {
            address,
            parked: None,
            heartbeat: None,
            patience: Duration::ZERO,
            awaits_login: false,
            software: String::new(),
        }
    }

    /// Answers the parked heartbeat if it is due, or if its member no longer waits.
    fn answer_heartbeat(
        &mut self,
        is_due: impl Fn(Instant) -> bool,
        wire: &mut Wire<'_>,
    ) -> Result<(), Refusal> {
        let is_over =
            |parked: &mut Heartbeat| is_due(parked.since) || !wire.model.logs.is_waiting(&parked.member);
        if let Some(parked) = self.heartbeat.take_if(is_over) {
            wire.output.extend_from_slice(&parked.answer(wire.model)?);
        }
        Ok(())
    }

    /// Any login is right. With another mechanism than PLAIN, we would have to prove that we know the password.
    fn begin_login(&mut self, request: &Request) -> Result<Bytes, Refusal> {
        let handshake: SaslHandshakeRequest = request.decode()?;
        if handshake.mechanism.as_str() != "PLAIN" {
            return Err("a client of Kafka began SASL with another mechanism than PLAIN; use that, or set \
                        security.protocol=PLAINTEXT for the test"
                .into());
        }
        self.awaits_login = request.version == 0;
        request.answer(&SaslHandshakeResponse::default().with_mechanisms(vec![handshake.mechanism]))
    }
}

impl Codec for Kafka {
    fn next(&mut self, wire: &mut Wire<'_>) -> Result<Progress, Refusal> {
        let Some(size) = wire.input.first_chunk().map(|size| u32::from_be_bytes(*size) as usize) else {
            return Ok(Progress::Waiting);
        };
        if size > REQUEST_BYTES_MAX || size < HEADER_BYTES_MIN && !self.awaits_login {
            return Err(format!(
                "a client of {{{{kafka_brokers}}}} spoke another protocol, or sent more than the limit of {} MiB at once",
                REQUEST_BYTES_MAX >> 20
            ));
        } else if wire.input.len() < SIZE_BYTES + size {
            return Ok(Progress::Waiting);
        }
        // Responses keep the order of their requests.
        self.dismiss_poll(wire)?;
        self.answer_heartbeat(|_| true, wire)?;
        wire.input.advance(SIZE_BYTES);
        let frame = wire.input.split_to(size).freeze();
        if std::mem::take(&mut self.awaits_login) {
            wire.output.put_u32(0);
            return Ok(Progress::Served);
        }
        let request = Request::parse(frame)?;
        debug!(connection = wire.id, process = wire.process, api = ?request.api, request.version, "Kafka");
        let response = match request.api {
            ApiKey::Produce => {
                wire.model.producers.insert(wire.process, self.software.clone());
                return produce(request, outage_error(&self.software), wire);
            }
            ApiKey::OffsetCommit => return coordinator::commit(request, wire),
            ApiKey::Fetch => {
                self.parked = Fetch::park(request, wire)?;
                return Ok(Progress::Served);
            }
            ApiKey::ApiVersions => {
                if let Ok(hello) = request.decode::<ApiVersionsRequest>() {
                    hello.client_software_name.as_str().clone_into(&mut self.software);
                }
                api_versions(&request)
            }
            ApiKey::Metadata => cluster::metadata(&request, self.address, wire),
            ApiKey::CreateTopics => cluster::create_topics(&request, wire.process, wire.model),
            ApiKey::ListOffsets => cluster::list_offsets(&request, wire.model),
            ApiKey::InitProducerId => cluster::init_producer_id(&request, wire.id),
            ApiKey::FindCoordinator => coordinator::find(&request, self.address, wire),
            ApiKey::JoinGroup => coordinator::join(&request, &mut self.patience, wire),
            ApiKey::SyncGroup => coordinator::sync(&request, wire.model),
            ApiKey::Heartbeat => {
                self.heartbeat = Some(Heartbeat::of(request)?);
                return self.answer_heartbeat(|_| false, wire).map(|()| Progress::Served);
            }
            ApiKey::LeaveGroup => coordinator::leave(&request, wire.model),
            ApiKey::OffsetFetch => coordinator::offsets(&request, wire.model),
            ApiKey::SaslHandshake => self.begin_login(&request),
            ApiKey::SaslAuthenticate => {
                request.answer(&SaslAuthenticateResponse::default().with_error_message(None))
            }
            api => Err(format!("the Kafka API {api:?} is not supported")),
        };
        wire.output.extend_from_slice(&response?);
        Ok(Progress::Served)
    }

    fn can_deliver(&self, _: ConnectionId, delivery: &Delivery, model: &Model) -> bool {
        let Source::Log { member, partition, index } = &delivery.source else { return false };
        (delivery.is_successor || model.logs.is_next(member, partition, *index))
            && self.parked.as_ref().is_some_and(|fetch| fetch.asks_for(member, partition, model))
    }

    fn deliver(&mut self, batch: &[Delivery], wire: &mut Wire<'_>) -> Result<Vec<BrokerStep>, Refusal> {
        let Some(mut fetch) = self.parked.take() else { return Ok(Vec::new()) };
        let (mut records, mut steps) = (Vec::new(), Vec::new());
        for delivery in batch {
            let Source::Log { partition, .. } = &delivery.source else { continue };
            let Some((message, offset)) = wire.model.logs.take(delivery) else { continue };
            records.push((partition, records::encode(&message.draft, offset)?));
            steps.push(delivery.step.clone());
        }
        for (partition, _) in records.iter().rev() {
            fetch.put_first(partition);
        }
        fetch.answer(&records, wire)?;
        Ok(steps)
    }

    fn dismiss_poll(&mut self, wire: &mut Wire<'_>) -> Result<(), Refusal> {
        self.answer_heartbeat(|_| false, wire)?;
        self.parked.take().map_or(Ok(()), |fetch| fetch.answer(&[], wire))
    }

    fn tick(&mut self, now: Instant, wire: &mut Wire<'_>) -> Result<(), Refusal> {
        let patience = self.patience;
        self.answer_heartbeat(|since| now >= since + patience, wire)?;
        self.parked.take_if(|fetch| now >= fetch.due).map_or(Ok(()), |fetch| fetch.answer(&[], wire))
    }

    fn poll_due(&self) -> Option<Instant> {
        self.parked.as_ref().map(|fetch| fetch.due)
    }

    fn is_polling_a_queue(&self) -> bool {
        false
    }
}
