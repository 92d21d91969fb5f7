//! Implements [`Processes`] with real OS processes.

use std::io;
use std::process::ExitStatus;

use async_trait::async_trait;
use typed_index_collections::{TiSlice, TiVec};

use super::slot::{Shared, Slot};
use super::{Addresses, Processes, Sending};
use crate::file::Launch;
use crate::file::cast::Cast;
use crate::limits::waits;
use crate::process::{Activity, Log, Process};
use crate::step::ids::ProcessId;
use crate::transport::Ports;
use crate::transport::http::Outgoing;
use crate::transport::redis::Server;

pub(super) struct Launcher {
    slots: TiVec<ProcessId, Slot>,
    shared: Shared,
}

impl Launcher {
    pub(super) async fn listen(
        shared: Shared,
        cast: &Cast,
        ports: &TiSlice<ProcessId, Ports>,
    ) -> io::Result<Self> {
        let mut slots = TiVec::new();
        for ports in ports {
            slots.push(Slot::listen(ports.clone(), cast, &shared).await?);
        }
        Ok(Self { slots, shared })
    }
}

#[async_trait(?Send)]
impl Processes for Launcher {
    fn spawn(&mut self, process: ProcessId, launch: &Launch) -> io::Result<()> {
        self.slots[process].start(launch, &self.shared)
    }

    async fn kill(&mut self, process: ProcessId) {
        if let Some(running) = self.slots[process].process.take() {
            running.kill().await;
        }
    }

    async fn close(&mut self) {
        let running: Vec<_> = self.slots.iter_mut().filter_map(|slot| slot.process.take()).collect();
        for process in &running {
            process.terminate();
        }
        let endings: Vec<_> =
            running.into_iter().map(|process| tokio::task::spawn_local(process.end())).collect();
        for ending in endings {
            drop(ending.await);
        }
        if let Some(redis) = self.redis() {
            redis.stop().await;
        }
    }

    fn exit(&self, process: ProcessId) -> Option<ExitStatus> {
        self.slots[process].process.as_ref()?.status()
    }

    fn activity(&mut self, process: ProcessId) -> Option<Activity> {
        self.slots[process].process.as_mut()?.activity()
    }

    fn pause_briefly(&self) {
        std::thread::sleep(waits::SHORT_IDLE_LOOK);
    }

    async fn accepts(&mut self, process: ProcessId) -> bool {
        self.slots[process].accepts().await
    }

    fn serves_its_port(&self, process: ProcessId) -> bool {
        let slot = &self.slots[process];
        slot.process.as_ref().is_some_and(|running| running.listens_on(slot.address().port()))
    }

    fn send(&self, process: ProcessId, request: Outgoing) -> Sending {
        Box::pin(request.send(self.slots[process].address()))
    }

    fn log(&self, process: ProcessId) -> &Log {
        &self.slots[process].log
    }

    fn addresses(&self, process: ProcessId) -> Addresses {
        let slot = &self.slots[process];
        Addresses { port: slot.address().port(), outside: slot.outside(), all_ports: slot.port_numbers() }
    }

    fn watch_connections(&self) {
        for (process, slot) in self.slots.iter_enumerated() {
            for peer in slot.process.iter().flat_map(Process::connections) {
                self.shared.guard.watch(process, &peer);
            }
        }
    }

    fn redis(&self) -> Option<&Server> {
        self.shared.redis.get().map(AsRef::as_ref)
    }
}
