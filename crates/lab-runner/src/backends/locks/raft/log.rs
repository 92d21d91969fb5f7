//! Stores a node's vote, log and state machine in memory.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::io;
use std::ops::RangeBounds;
use std::sync::Arc;

use futures::{Stream, TryStreamExt};
use openraft::storage::{EntryResponder, IOFlushed, LogState, RaftLogStorage, RaftStateMachine};
use openraft::type_config::alias::{
    EntryOf, LogIdOf, SnapshotMetaOf, SnapshotOf, StoredMembershipOf, VoteOf,
};
use openraft::{EntryPayload, RaftLogReader, RaftSnapshotBuilder};
use parking_lot::{Mutex, MutexGuard};

use super::Types;
use super::table::{OpResult, Table};

type Id = LogIdOf<Types>;
type Entry = EntryOf<Types>;
type Vote = VoteOf<Types>;
type Members = StoredMembershipOf<Types>;
/// A copy of the lock table. The nodes share a process, so it needs no encoding.
pub(super) type Snapshot = SnapshotOf<Types, Table>;

/// A node's log and vote.
#[derive(Clone, Default)]
pub(super) struct Log(Arc<Mutex<LogData>>);

#[derive(Default)]
struct LogData {
    vote: Option<Vote>,
    entries: BTreeMap<u64, Entry>,
    purged: Option<Id>,
}

impl Log {
    fn data(&self) -> MutexGuard<'_, LogData> {
        self.0.lock()
    }
}

impl RaftLogReader<Types> for Log {
    async fn try_get_log_entries<R: RangeBounds<u64> + Clone + Debug + Send>(
        &mut self,
        range: R,
    ) -> io::Result<Vec<Entry>> {
        Ok(self.data().entries.range(range).map(|(_, entry)| entry.clone()).collect())
    }

    async fn read_vote(&mut self) -> io::Result<Option<Vote>> {
        Ok(self.data().vote)
    }
}

impl RaftLogStorage<Types> for Log {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<Types>> {
        let data = self.data();
        let last = data.entries.last_key_value().map(|(_, entry)| entry.log_id);
        Ok(LogState { last_purged_log_id: data.purged, last_log_id: last.or(data.purged) })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> io::Result<()> {
        self.data().vote = Some(*vote);
        Ok(())
    }

    async fn append<I>(&mut self, entries: I, written: IOFlushed<Types>) -> io::Result<()>
    where
        I: IntoIterator<Item = Entry> + Send,
        I::IntoIter: Send,
    {
        self.data().entries.extend(entries.into_iter().map(|entry| (entry.log_id.index, entry)));
        written.io_completed(Ok(()));
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<Id>) -> io::Result<()> {
        self.data().entries.split_off(&last.map_or(0, |last| last.index + 1));
        Ok(())
    }

    async fn purge(&mut self, upto: Id) -> io::Result<()> {
        let mut data = self.data();
        data.entries = data.entries.split_off(&(upto.index + 1));
        data.purged = Some(upto);
        Ok(())
    }
}

/// A node's state machine: the lock table, as far as its log is committed and applied.
#[derive(Clone, Default)]
pub(super) struct Machine(Arc<Mutex<Applied>>);

#[derive(Default)]
struct Applied {
    last: Option<Id>,
    members: Members,
    table: Table,
    snapshot: Option<Snapshot>,
}

impl Machine {
    fn applied(&self) -> MutexGuard<'_, Applied> {
        self.0.lock()
    }
}

impl Applied {
    fn apply(&mut self, entry: Entry) -> OpResult {
        self.last = Some(entry.log_id);
        match entry.payload {
            EntryPayload::Blank => OpResult::Nothing,
            EntryPayload::Normal(command) => self.table.apply(entry.log_id.leader_id.term, command),
            EntryPayload::Membership(members) => {
                self.members = Members::new(Some(entry.log_id), members);
                OpResult::Nothing
            }
        }
    }
}

impl RaftSnapshotBuilder<Types> for Machine {
    type SnapshotData = Table;

    async fn build_snapshot(&mut self) -> io::Result<Snapshot> {
        let mut applied = self.applied();
        let meta =
            SnapshotMetaOf::<Types> { last_log_id: applied.last, last_membership: applied.members.clone() };
        let snapshot = Snapshot { meta, snapshot: applied.table.clone() };
        applied.snapshot = Some(snapshot.clone());
        Ok(snapshot)
    }
}

impl RaftStateMachine<Types> for Machine {
    type SnapshotData = Table;
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> io::Result<(Option<Id>, Members)> {
        let applied = self.applied();
        Ok((applied.last, applied.members.clone()))
    }

    async fn apply<S>(&mut self, mut entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<Types>>> + Unpin + Send,
    {
        while let Some((entry, responder)) = entries.try_next().await? {
            let result = self.applied().apply(entry);
            if let Some(responder) = responder {
                responder.send(result);
            }
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn install_snapshot(&mut self, meta: &SnapshotMetaOf<Types>, table: Table) -> io::Result<()> {
        *self.applied() = Applied {
            last: meta.last_log_id,
            members: meta.last_membership.clone(),
            table: table.clone(),
            snapshot: Some(Snapshot { meta: meta.clone(), snapshot: table }),
        };
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<Snapshot>> {
        Ok(self.applied().snapshot.clone())
    }
}
