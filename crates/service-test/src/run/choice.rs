//! The scheduler's possible actions, each paired with the abstract move that the search sees.

use std::hash::Hash;

use fake_brokers::Repeat;
use schedule_search::{Kind, Move};

use crate::file::FaultKind;
use crate::step::ids::{ActorId, ChannelId, InboxIndex, ProcessId, RoundId};
use crate::step::{CallError, hash};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Action {
    /// The client sends its next request.
    Send,
    /// The client receives its pending response.
    Respond,
    /// A held statement, call or notification goes through.
    Release(ChannelId),
    /// Runs a retry loop: releases a held statement and its repeats until the result changes.
    Repeat(ChannelId),
    /// The worker runs a poll that is known to find work.
    Poll(RoundId),
    /// Delivers the message at this index of the worker's inbox.
    Deliver(InboxIndex),
    /// The worker gets two messages at once, in this order.
    DeliverBatch(InboxIndex, InboxIndex),
    /// Delivers this message in one batch with the next one of its partition or FIFO group.
    DeliverWithNext(InboxIndex),
    /// The consumer's timer commits the offsets of what it has handled.
    AutoCommit,
    /// Advances simulated time to the next deadline, because no actor can move.
    PassTime,
    Crash,
    /// The consumer's timer commits offsets, and then the consumer crashes.
    AutoCommitAndCrash,
    /// This process crashes while another service works on its call.
    CrashCaller(ProcessId),
    /// The commit goes through, and change data capture crashes after it has published the rows.
    CrashCdc(ChannelId),
    /// The sender of a `[[message]]` crashes, and publishes it again.
    CrashSender(Repeat),
    LoseResponse,
    LoseCall(ChannelId),
    Expire,
    /// The actor pauses until the deadline of a poll, given by its position in time. It keeps its message.
    Pause(usize),
    /// The held call or publish fails without effect.
    Outage(ChannelId, CallError),
}

impl Action {
    /// The kind of fault that the action injects. None for an actor's own step.
    pub(crate) fn fault_kind(self) -> Option<FaultKind> {
        match self {
            Self::Crash
            | Self::AutoCommitAndCrash
            | Self::CrashCdc(_)
            | Self::CrashCaller(_)
            | Self::CrashSender(_) => Some(FaultKind::Crash),
            Self::LoseResponse => Some(FaultKind::LostResponse),
            Self::LoseCall(_) => Some(FaultKind::LostCall),
            Self::Expire | Self::Pause(_) => Some(FaultKind::Expire),
            Self::Outage(..) => Some(FaultKind::Outage),
            _ => None,
        }
    }
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct Choice {
    pub action: Action,
    pub offered: Move,
    /// The move's index among the steps currently available to its actor.
    pub rank: usize,
    /// Which partitions the Kafka records without a key take in a publish. 0 is the default.
    pub spread: usize,
}

impl Choice {
    pub(super) fn step(actor: ActorId, action: Action, shape: u64) -> Self {
        Self { action, offered: Move::step(actor.get(), shape), rank: 0, spread: 0 }
    }

    /// Creates a choice for a step whose effect survives a crash.
    pub(super) fn durable(actor: ActorId, action: Action, shape: u64) -> Self {
        let mut choice = Self::step(actor, action, shape);
        choice.offered.is_durable = true;
        choice
    }

    pub(crate) fn auto_commit_and_crash(actor: ActorId) -> Self {
        Self::fault(actor, Action::AutoCommitAndCrash, "auto-commit and crash")
    }

    /// Creates a choice that injects a fault. `name` must stay stable, because saved runs store its hash.
    pub(super) fn fault(actor: ActorId, action: Action, name: impl Hash) -> Self {
        let mut offered = Move::fault(actor.get(), hash(name));
        offered.kind = Kind::Fault { frees_switch: action.fault_kind() == Some(FaultKind::Expire) };
        Self { action, offered, rank: 0, spread: 0 }
    }

    pub(crate) fn actor(&self) -> ActorId {
        self.offered.actor.into()
    }

    pub(crate) fn is_fault(&self) -> bool {
        self.offered.kind != Kind::Step
    }
}
