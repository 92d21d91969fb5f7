//! Answers Kafka's requests about the cluster, its topics and its producers.

use std::net::SocketAddr;

use bytes::Bytes;
use kafka_protocol::ResponseError;
use kafka_protocol::messages::create_topics_response::CreatableTopicResult;
use kafka_protocol::messages::list_offsets_response::{
    ListOffsetsPartitionResponse, ListOffsetsTopicResponse,
};
use kafka_protocol::messages::metadata_response::{
    MetadataResponseBroker, MetadataResponsePartition, MetadataResponseTopic,
};
use kafka_protocol::messages::{
    BrokerId, CreateTopicsRequest, CreateTopicsResponse, InitProducerIdRequest, InitProducerIdResponse,
    ListOffsetsRequest, ListOffsetsResponse, MetadataRequest, MetadataResponse, ProducerId, TopicName,
};

use super::{Request, TRANSACTIONS, check_room, partition_id};
use crate::connection::{Refusal, Wire};
use crate::model::{Model, Resource};
use crate::{ConnectionId, Process};

pub(crate) const NODE: BrokerId = BrokerId(1);
/// The times with which a client asks for an end of a partition.
const LATEST: i64 = -1;
const EARLIEST: i64 = -2;

pub(super) fn metadata(
    request: &Request,
    address: SocketAddr,
    wire: &mut Wire<'_>,
) -> Result<Bytes, Refusal> {
    let model = &mut *wire.model;
    let metadata: MetadataRequest = request.decode()?;
    // In version 0, an empty list asks for all topics.
    let names = match metadata.topics.filter(|topics| request.version > 0 || !topics.is_empty()) {
        Some(topics) => Vec::from_iter(topics.into_iter().filter_map(|topic| topic.name)),
        None => model.logs.topics().map(|name| TopicName(name.to_owned().into())).collect(),
    };
    let mut topics = Vec::new();
    for name in names {
        check_room(model)?;
        // A consumer would wait for a topic that is missing.
        let creates = metadata.allow_auto_topic_creation || model.logs.consumers.contains(&wire.process);
        if !creates && !model.look_up(&Resource::Topic(name.to_string()), wire.process) {
            let missing = MetadataResponseTopic::default().with_name(Some(name));
            topics.push(missing.with_error_code(ResponseError::UnknownTopicOrPartition.code()));
            continue;
        }
        let partitions = (0..model.logs.create_topic(&name, 1) as i32).map(|index| {
            MetadataResponsePartition::default()
                .with_partition_index(index)
                .with_leader_id(NODE)
                .with_replica_nodes(vec![NODE])
                .with_isr_nodes(vec![NODE])
        });
        topics.push(
            MetadataResponseTopic::default().with_partitions(partitions.collect()).with_name(Some(name)),
        );
    }
    let node = MetadataResponseBroker::default()
        .with_node_id(NODE)
        .with_host(address.ip().to_string().into())
        .with_port(address.port().into());
    let response = MetadataResponse::default()
        .with_brokers(vec![node])
        .with_cluster_id(Some("interleave".into()))
        .with_controller_id(NODE)
        .with_topics(topics);
    request.answer(&response)
}

/// A topic of the test file keeps its partitions, and the first client that creates it is not refused.
pub(crate) fn create_topics(
    request: &Request,
    process: Process,
    model: &mut Model,
) -> Result<Bytes, Refusal> {
    let create: CreateTopicsRequest = request.decode()?;
    let mut results = Vec::new();
    for topic in create.topics {
        check_room(model)?;
        let wanted = usize::try_from(topic.num_partitions).unwrap_or(1);
        let name = topic.name.to_string();
        let result = CreatableTopicResult::default().with_name(topic.name).with_error_message(None);
        if model.logs.created.contains(&name) {
            let exists = result.with_error_code(ResponseError::TopicAlreadyExists.code());
            results.push(exists.with_error_message(Some(format!("Topic '{name}' already exists.").into())));
            continue;
        }
        let mut partitions = wanted;
        if !create.validate_only {
            partitions = model.logs.create_topic(&name, wanted);
            if partitions == 1 && wanted > 1 && model.has_denied(Resource::Topic(name.clone()), process) {
                model.doubt(format!(
                    "the topic {name} got one partition before a process created it with {wanted}; declare it in a [[topic]]"
                ));
            }
            let setting =
                |key: &str| topic.configs.iter().find(|config| config.name == *key)?.value.as_deref();
            if let Some(bytes) = setting("max.message.bytes").and_then(|bytes| bytes.parse().ok()) {
                model.logs.size_limits.entry(name.clone()).or_insert(bytes);
            }
            let policy = setting("cleanup.policy").unwrap_or_default();
            if policy.split(',').any(|part| part.trim() == "compact") {
                model.logs.compacted.insert(name.clone());
            }
            model.logs.created.insert(name);
        }
        results.push(result.with_num_partitions(partitions as i32).with_replication_factor(1));
    }
    request.answer(&CreateTopicsResponse::default().with_topics(results))
}

pub(crate) fn list_offsets(request: &Request, model: &Model) -> Result<Bytes, Refusal> {
    let list: ListOffsetsRequest = request.decode()?;
    let mut topics = Vec::new();
    for topic in list.topics {
        let mut partitions = Vec::new();
        for asked in &topic.partitions {
            let partition = model.logs.partition(&partition_id(&topic.name, asked.partition_index));
            let offset = match asked.timestamp {
                LATEST => partition.map_or(0, |partition| partition.end()),
                // Offsets below the first record are a gap, and no client should take them for deleted.
                EARLIEST => 0,
                _ => {
                    return Err(
                        "Kafka's search for an offset by its time is not supported; commit offsets".into()
                    );
                }
            };
            let answer = ListOffsetsPartitionResponse::default().with_partition_index(asked.partition_index);
            partitions.push(answer.with_offset(offset));
        }
        topics.push(ListOffsetsTopicResponse::default().with_name(topic.name).with_partitions(partitions));
    }
    request.answer(&ListOffsetsResponse::default().with_topics(topics))
}

/// No answer to a produce is ever lost, so an idempotent producer needs nothing but an id.
pub(crate) fn init_producer_id(request: &Request, connection: ConnectionId) -> Result<Bytes, Refusal> {
    let init: InitProducerIdRequest = request.decode()?;
    if init.transactional_id.is_some() {
        return Err(TRANSACTIONS.into());
    }
    request.answer(&InitProducerIdResponse::default().with_producer_id(ProducerId(connection as i64)))
}
