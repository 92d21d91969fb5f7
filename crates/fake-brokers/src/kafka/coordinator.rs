//! Answers Kafka's requests about consumer groups. Each member leads its group, and its assignor divides the partitions.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::time::{Duration, Instant};

use bytes::{BufMut, Bytes, BytesMut};
use kafka_protocol::ResponseError;
use kafka_protocol::messages::consumer_protocol_assignment::TopicPartition;
use kafka_protocol::messages::join_group_response::JoinGroupResponseMember;
use kafka_protocol::messages::offset_commit_response::{
    OffsetCommitResponsePartition, OffsetCommitResponseTopic,
};
use kafka_protocol::messages::offset_fetch_response::{
    OffsetFetchResponsePartition, OffsetFetchResponseTopic,
};
use kafka_protocol::messages::{
    ConsumerProtocolAssignment, ConsumerProtocolSubscription, FindCoordinatorRequest,
    FindCoordinatorResponse, HeartbeatRequest, HeartbeatResponse, JoinGroupRequest, JoinGroupResponse,
    LeaveGroupRequest, LeaveGroupResponse, OffsetCommitRequest, OffsetCommitResponse, OffsetFetchRequest,
    OffsetFetchResponse, SyncGroupRequest, SyncGroupResponse, TopicName,
};
use kafka_protocol::protocol::{Decodable, Encodable, StrBytes};

use super::cluster::NODE;
use super::{Request, TRANSACTIONS, check_room, partition_id};
use crate::connection::{Progress, Refusal, Wire};
use crate::model::{Command, CommitKind, Join, Model, Outcome, PartitionId, Standing};

const GROUP_KEY: i8 = 0;
const NO_OFFSET: i64 = -1;
/// A subscription and an assignment begin with their version. Each later version begins like the first.
const VERSION_BYTES: usize = 2;
/// Clients send a heartbeat this often by default.
const HEARTBEAT_WAIT_MAX: Duration = Duration::from_secs(3);

pub(super) struct Heartbeat {
    request: Request,
    pub member: String,
    pub since: Instant,
}

impl Heartbeat {
    pub(super) fn of(request: Request) -> Result<Self, Refusal> {
        let member = request.decode::<HeartbeatRequest>()?.member_id.to_string();
        Ok(Self { request, member, since: Instant::now() })
    }

    pub(super) fn answer(&self, model: &mut Model) -> Result<Bytes, Refusal> {
        let code = match model.logs.heartbeat(&self.member) {
            Standing::MustRejoin => ResponseError::RebalanceInProgress.code(),
            standing => error_code(standing == Standing::Member),
        };
        self.request.answer(&HeartbeatResponse::default().with_error_code(code))
    }
}

/// Reads a subscription or an assignment.
fn decode_versioned<T: Decodable>(bytes: &Bytes, request: &Request) -> Result<T, Refusal> {
    T::decode(&mut bytes.slice(VERSION_BYTES.min(bytes.len())..), 0)
        .map_err(|error| request.unreadable(&error))
}

fn partitions_in(assignment: &ConsumerProtocolAssignment) -> BTreeSet<PartitionId> {
    let topics = assignment.assigned_partitions.iter();
    topics.flat_map(|topic| topic.partitions.iter().map(|index| partition_id(&topic.topic, *index))).collect()
}

fn encode_assignment(partitions: &BTreeSet<PartitionId>, user_data: Option<Bytes>) -> Result<Bytes, Refusal> {
    let partitions = Vec::from_iter(partitions);
    let topics = partitions.chunk_by(|one, other| one.topic == other.topic).map(|own| {
        TopicPartition::default()
            .with_topic(TopicName(own[0].topic.clone().into()))
            .with_partitions(own.iter().map(|partition| partition.index as i32).collect())
    });
    let assignment = ConsumerProtocolAssignment::default()
        .with_assigned_partitions(topics.collect())
        .with_user_data(user_data.or(Some(Bytes::new())));
    let mut bytes = BytesMut::new();
    bytes.put_i16(0);
    assignment.encode(&mut bytes, 0).map_err(|error| format!("an assignment cannot be written: {error}"))?;
    Ok(bytes.freeze())
}

fn error_code(is_member: bool) -> i16 {
    if is_member { 0 } else { ResponseError::UnknownMemberId.code() }
}

pub(super) fn find(request: &Request, address: SocketAddr, wire: &mut Wire<'_>) -> Result<Bytes, Refusal> {
    if request.decode::<FindCoordinatorRequest>()?.key_type != GROUP_KEY {
        return Err(TRANSACTIONS.into());
    }
    wire.model.logs.consumers.insert(wire.process);
    let response = FindCoordinatorResponse::default()
        .with_error_message(None)
        .with_node_id(NODE)
        .with_host(address.ip().to_string().into())
        .with_port(address.port().into());
    request.answer(&response)
}

/// Sets `patience` to how long a heartbeat of this member may be parked.
pub(super) fn join(
    request: &Request,
    patience: &mut Duration,
    wire: &mut Wire<'_>,
) -> Result<Bytes, Refusal> {
    let join: JoinGroupRequest = request.decode()?;
    check_room(wire.model)?;
    let Some(protocol) = join.protocols.first().filter(|_| join.protocol_type == *"consumer") else {
        return Err(format!(
            "a group of the type {:?} is not supported, only consumers",
            join.protocol_type.as_str()
        ));
    };
    let subscription: ConsumerProtocolSubscription = decode_versioned(&protocol.metadata, request)?;
    *patience =
        HEARTBEAT_WAIT_MAX.min(Duration::from_millis(join.session_timeout_ms.unsigned_abs().into()) / 2);
    let joined = wire.model.logs.join(Join {
        id: join.member_id.to_string(),
        group: join.group_id.to_string(),
        client_id: request.client_id.clone(),
        instance: join.group_instance_id.as_ref().map(StrBytes::to_string),
        process: wire.process,
        connection: wire.id,
        topics: subscription.topics.iter().map(StrBytes::to_string).collect(),
        assignor: protocol.name.to_string(),
        subscription: protocol.metadata.clone(),
    });
    if let Some(cause) = wire.model.logs.membership_doubt(&joined.id) {
        return Err(cause);
    }
    wire.model.logs.instance_doubt(&joined.id).into_iter().for_each(|cause| wire.model.doubt(cause));
    let others = (1..joined.members).map(|number| format!("{}-peer-{number}", joined.id));
    let members = [joined.id.clone()].into_iter().chain(others).map(|id| {
        JoinGroupResponseMember::default()
            .with_member_id(id.into())
            .with_metadata(joined.subscription.clone())
    });
    let response = JoinGroupResponse::default()
        .with_generation_id(joined.generation)
        .with_protocol_type(Some(join.protocol_type.clone()))
        .with_protocol_name(Some(protocol.name.clone()))
        .with_leader(joined.id.clone().into())
        .with_member_id(joined.id.clone().into())
        .with_members(members.collect());
    request.answer(&response)
}

/// The member has assigned partitions to itself and to the peers that it was shown. The model says which of them it gets.
pub(super) fn sync(request: &Request, model: &mut Model) -> Result<Bytes, Refusal> {
    let sync: SyncGroupRequest = request.decode()?;
    let (mut assignments, mut user_data) = (Vec::new(), None);
    for given in sync.assignments.iter().filter(|given| !given.assignment.is_empty()) {
        let assignment: ConsumerProtocolAssignment = decode_versioned(&given.assignment, request)?;
        assignments.push(partitions_in(&assignment));
        if given.member_id == sync.member_id {
            user_data = assignment.user_data;
        }
    }
    model.logs.learn_shares(&sync.member_id, &assignments);
    let own = model.logs.sync(&sync.member_id, assignments.into_iter().flatten().collect());
    let response = SyncGroupResponse::default()
        .with_error_code(error_code(own.is_some()))
        .with_protocol_type(sync.protocol_type)
        .with_protocol_name(sync.protocol_name)
        .with_assignment(encode_assignment(&own.unwrap_or_default(), user_data)?);
    request.answer(&response)
}

pub(super) fn leave(request: &Request, model: &mut Model) -> Result<Bytes, Refusal> {
    let leave: LeaveGroupRequest = request.decode()?;
    for id in leave.members.iter().map(|member| &member.member_id).chain([&leave.member_id]) {
        model.logs.leave(id);
    }
    request.answer(&LeaveGroupResponse::default())
}

pub(crate) fn offsets(request: &Request, model: &Model) -> Result<Bytes, Refusal> {
    let fetch: OffsetFetchRequest = request.decode()?;
    let whole = |name: &str| {
        let indexes = model.logs.partitions_of(name).map(|(id, _)| id.index as i32);
        (TopicName(name.to_owned().into()), Vec::from_iter(indexes))
    };
    let asked = match fetch.topics {
        Some(topics) => Vec::from_iter(topics.into_iter().map(|topic| (topic.name, topic.partition_indexes))),
        None => model.logs.topics_of(&fetch.group_id).into_iter().map(whole).collect(),
    };
    let topics = asked.into_iter().map(|(name, indexes)| {
        let partitions = indexes.iter().map(|index| {
            let id = partition_id(&name, *index);
            OffsetFetchResponsePartition::default()
                .with_partition_index(*index)
                .with_committed_offset(model.logs.committed_offset(&fetch.group_id, &id).unwrap_or(NO_OFFSET))
                .with_metadata(Some(model.logs.committed_metadata(&fetch.group_id, &id).into()))
        });
        OffsetFetchResponseTopic::default().with_partitions(partitions.collect()).with_name(name)
    });
    request.answer(&OffsetFetchResponse::default().with_topics(topics.collect()))
}

pub(super) fn commit(request: Request, wire: &mut Wire<'_>) -> Result<Progress, Refusal> {
    let commit: OffsetCommitRequest = request.decode()?;
    let member = commit.member_id.to_string();
    let mut offsets = Vec::new();
    for topic in &commit.topics {
        for partition in &topic.partitions {
            let id = partition_id(&topic.name, partition.partition_index);
            let metadata = partition.committed_metadata.as_deref().unwrap_or_default().to_owned();
            wire.model.logs.note_metadata(&member, &id, partition.committed_offset, metadata);
            offsets.push((id, partition.committed_offset));
        }
    }
    offsets.sort();
    let answer = move |is_member: bool| {
        let topics = commit.topics.into_iter().map(|topic| {
            let partitions = topic.partitions.iter().map(|partition| {
                OffsetCommitResponsePartition::default()
                    .with_partition_index(partition.partition_index)
                    .with_error_code(error_code(is_member))
            });
            OffsetCommitResponseTopic::default().with_partitions(partitions.collect()).with_name(topic.name)
        });
        request.answer(&OffsetCommitResponse::default().with_topics(topics.collect()))
    };
    let response = match wire.model.logs.classify_commit(&member, &mut offsets) {
        CommitKind::Step => {
            let answer = Box::new(|outcome: &Outcome| answer(!outcome.is_refused));
            return Ok(Progress::Held(Command::Commit { member, offsets }, answer));
        }
        CommitKind::Dropped => answer(true)?,
        CommitKind::UnknownMember => answer(false)?,
    };
    wire.output.extend_from_slice(&response);
    Ok(Progress::Served)
}
