//! Stores a node's vote, log and state machine in memory.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::io::Cursor;
use std::ops::RangeBounds;
use std::sync::Arc;

use openraft::storage::{LogFlushed, LogState, RaftLogStorage, RaftStateMachine, Snapshot};
use openraft::{
    AnyError, Entry, EntryPayload, LogId, RaftLogReader, RaftSnapshotBuilder, SnapshotMeta, StorageError,
    StorageIOError, StoredMembership, Vote,
};
use parking_lot::{Mutex, MutexGuard};

use super::Types;
use super::table::{OpResult, Table};

type Id = LogId<u64>;
type StoreError = StorageError<u64>;
type Members = StoredMembership<u64, openraft::EmptyNode>;

/// A node's log and vote.
#[derive(Clone, Default)]
pub(super) struct Log(Arc<Mutex<LogData>>);

#[derive(Default)]
struct LogData {
    vote: Option<Vote<u64>>,
    entries: BTreeMap<u64, Entry<Types>>,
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
    ) -> Result<Vec<Entry<Types>>, StoreError> {
        Ok(self.data().entries.range(range).map(|(_, entry)| entry.clone()).collect())
    }
}

impl RaftLogStorage<Types> for Log {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Result<LogState<Types>, StoreError> {
        let data = self.data();
        let last = data.entries.last_key_value().map(|(_, entry)| entry.log_id);
        Ok(LogState { last_purged_log_id: data.purged, last_log_id: last.or(data.purged) })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote<u64>) -> Result<(), StoreError> {
        self.data().vote = Some(*vote);
        Ok(())
    }

    async fn read_vote(&mut self) -> Result<Option<Vote<u64>>, StoreError> {
        Ok(self.data().vote)
    }

    async fn append<I>(&mut self, entries: I, written: LogFlushed<Types>) -> Result<(), StoreError>
    where
        I: IntoIterator<Item = Entry<Types>> + Send,
        I::IntoIter: Send,
    {
        self.data().entries.extend(entries.into_iter().map(|entry| (entry.log_id.index, entry)));
        written.log_io_completed(Ok(()));
        Ok(())
    }

    async fn truncate(&mut self, from: Id) -> Result<(), StoreError> {
        self.data().entries.split_off(&from.index);
        Ok(())
    }

    async fn purge(&mut self, upto: Id) -> Result<(), StoreError> {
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
    snapshot: Option<(SnapshotMeta<u64, openraft::EmptyNode>, Vec<u8>)>,
}

impl Machine {
    fn applied(&self) -> MutexGuard<'_, Applied> {
        self.0.lock()
    }
}

impl RaftSnapshotBuilder<Types> for Machine {
    async fn build_snapshot(&mut self) -> Result<Snapshot<Types>, StoreError> {
        let mut applied = self.applied();
        let bytes = serde_json::to_vec(&applied.table)
            .map_err(|error| StorageIOError::write_snapshot(None, AnyError::new(&error)))?;
        let meta = SnapshotMeta {
            last_log_id: applied.last,
            last_membership: applied.members.clone(),
            snapshot_id: applied.last.map_or_else(|| "empty".into(), |last| last.to_string()),
        };
        applied.snapshot = Some((meta.clone(), bytes.clone()));
        Ok(Snapshot { meta, snapshot: Box::new(Cursor::new(bytes)) })
    }
}

impl RaftStateMachine<Types> for Machine {
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> Result<(Option<Id>, Members), StoreError> {
        let applied = self.applied();
        Ok((applied.last, applied.members.clone()))
    }

    async fn apply<I>(&mut self, entries: I) -> Result<Vec<OpResult>, StoreError>
    where
        I: IntoIterator<Item = Entry<Types>> + Send,
        I::IntoIter: Send,
    {
        let mut applied = self.applied();
        let apply = |entry: Entry<Types>| {
            applied.last = Some(entry.log_id);
            match entry.payload {
                EntryPayload::Blank => OpResult::Nothing,
                EntryPayload::Normal(command) => {
                    applied.table.apply(entry.log_id.leader_id.get_term(), command)
                }
                EntryPayload::Membership(members) => {
                    applied.members = StoredMembership::new(Some(entry.log_id), members);
                    OpResult::Nothing
                }
            }
        };
        Ok(entries.into_iter().map(apply).collect())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn begin_receiving_snapshot(&mut self) -> Result<Box<Cursor<Vec<u8>>>, StoreError> {
        Ok(Box::default())
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta<u64, openraft::EmptyNode>,
        snapshot: Box<Cursor<Vec<u8>>>,
    ) -> Result<(), StoreError> {
        let bytes = snapshot.into_inner();
        let table = serde_json::from_slice(&bytes)
            .map_err(|error| StorageIOError::read_snapshot(Some(meta.signature()), AnyError::new(&error)))?;
        let mut applied = self.applied();
        (applied.last, applied.members, applied.table) =
            (meta.last_log_id, meta.last_membership.clone(), table);
        applied.snapshot = Some((meta.clone(), bytes));
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot<Types>>, StoreError> {
        let snapshot = self.applied().snapshot.clone();
        Ok(snapshot.map(|(meta, bytes)| Snapshot { meta, snapshot: Box::new(Cursor::new(bytes)) }))
    }
}
