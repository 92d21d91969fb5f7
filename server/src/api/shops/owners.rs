//! Records who started each shop, and keeps the guests of a shared server from crowding out each other or the teacher.

use std::sync::Arc;

use axum::http::HeaderMap;
use parking_lot::{Mutex, MutexGuard};
use shop::{Shop, Shops};
use uuid::Uuid;

use crate::api::token::Session;
use crate::http::problem::ShopProblem;
use crate::state::AppState;

/// The most shops that one guest's session runs.
pub const GUEST_SHOPS_MAX: usize = 4;
/// The most that programs without cookies run together. They share one session, because they cannot be told apart.
pub(crate) const PROGRAMS_SHOPS_MAX: usize = 48;
/// The most background orders a second on one guest's shop.
pub const GUEST_ORDERS_PER_S_MAX: u64 = 200;
/// The most on all guests' shops together. The rest of the server's limit is left to the teacher.
pub(crate) const GUESTS_ORDERS_PER_S_MAX: u64 = 1_500;

/// The client that starts a shop.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Owner {
    /// Any client of a server that is not shared.
    Local,
    /// The teacher of a shared server.
    Teacher,
    /// A guest, by session.
    Guest(Uuid),
}

impl Owner {
    pub(super) fn of(state: &AppState, headers: &HeaderMap, session: &Session) -> Self {
        match state.share {
            None => Self::Local,
            Some(_) if state.is_teacher(headers) => Self::Teacher,
            Some(_) => Self::Guest(session.id()),
        }
    }

    fn shops_max(self) -> Option<usize> {
        match self {
            Self::Local | Self::Teacher => None,
            Self::Guest(session) if session.is_nil() => Some(PROGRAMS_SHOPS_MAX),
            Self::Guest(_) => Some(GUEST_SHOPS_MAX),
        }
    }
}

/// The owners of a server's shops; cheap to clone.
#[derive(Debug, Clone, Default)]
pub struct Owners(Arc<Mutex<Lists>>);

#[derive(Debug, Default)]
struct Lists {
    /// The shops, first the one that took over last. Those that have stopped are removed at the next reservation.
    running: Vec<Running>,
    /// One owner for each shop that is being started.
    starting: Vec<Owner>,
}

impl Lists {
    fn of(&self, owner: Owner) -> impl Iterator<Item = &Running> {
        self.running.iter().filter(move |running| running.owner == owner)
    }
}

#[derive(Debug)]
struct Running {
    owner: Owner,
    id: String,
    is_standby: bool,
}

/// An owner's reservation for one more shop, held while it starts.
#[derive(Debug)]
pub(super) struct Reservation {
    owners: Owners,
    owner: Owner,
    is_standby: bool,
    shop: Option<String>,
}

impl Reservation {
    /// Turns the reservation into a running shop, which counts for its owner until it stops.
    pub(super) fn confirm(mut self, shop: &str) {
        self.shop = Some(shop.to_owned());
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        let mut lists = self.owners.lock();
        if let Some(index) = lists.starting.iter().position(|owner| *owner == self.owner) {
            lists.starting.swap_remove(index);
        }
        lists.running.extend(self.shop.take().map(|id| Running {
            owner: self.owner,
            id,
            is_standby: self.is_standby,
        }));
    }
}

impl Owners {
    /// The teacher's running shop that was last created, triggered or played on.
    pub fn teachers(&self, shops: &Shops) -> Option<Shop> {
        self.lock().of(Owner::Teacher).find_map(|running| shops.get(&running.id))
    }

    /// Makes a shop the one that its owner's watchers see.
    pub(crate) fn put_first(&self, id: &str) {
        self.lock().running.sort_by_key(|running| running.id != id);
    }

    /// Makes the teacher's latest shop without a scene the one that the guests see.
    pub(crate) fn put_console_first(&self, shops: &Shops) {
        let own: Vec<Shop> =
            self.lock().of(Owner::Teacher).filter_map(|running| shops.get(&running.id)).collect();
        if let Some(console) = own.iter().find(|shop| shop.scene().is_none()) {
            self.put_first(console.id());
        }
    }

    /// Whether a guest has started this shop.
    pub(crate) fn is_guests(&self, id: &str) -> bool {
        self.lock().running.iter().any(|running| running.id == id && matches!(running.owner, Owner::Guest(_)))
    }

    /// Whether an owner had a running shop at the last reservation, or has got one since.
    pub(super) fn has_shop(&self, owner: Owner) -> bool {
        self.lock().of(owner).next().is_some()
    }

    /// If a guest is at the limit, that guest's standby shop that has been unwatched for the longest.
    pub(super) fn replaceable(&self, shops: &Shops, owner: Owner) -> Option<Shop> {
        // Programs without cookies share a session, so one could stop another's shop.
        let max = owner.shops_max().filter(|_| owner != Owner::Guest(Uuid::nil()))?;
        let (lists, mut own) = (self.lock(), shops.all());
        let record = |shop: &Shop| lists.of(owner).find(|running| running.id == shop.id());
        own.retain(|shop| record(shop).is_some());
        if own.len() < max {
            return None;
        }
        own.retain(|shop| record(shop).is_some_and(|it| it.is_standby) && shop.unwatched_for().is_some());
        own.into_iter().max_by_key(Shop::unwatched_for)
    }

    /// Reserves a place, unless the owner has as many shops as one may.
    pub(super) fn reserve(
        &self,
        shops: &Shops,
        owner: Owner,
        is_standby: bool,
    ) -> Result<Reservation, ShopProblem> {
        let mut lists = self.lock();
        let all = shops.all();
        lists.running.retain(|Running { id, .. }| all.iter().any(|shop| shop.id() == id));
        let owners = lists.running.iter().map(|running| &running.owner).chain(&lists.starting);
        let count = owners.filter(|other| **other == owner).count();
        if let Some(max) = owner.shops_max().filter(|max| count >= *max) {
            return Err(ShopProblem::Limit(format!(
                "This session runs {max} systems, the most that a guest may; stop one first."
            )));
        }
        lists.starting.push(owner);
        Ok(Reservation { owners: self.clone(), owner, is_standby, shop: None })
    }

    /// Checks the background traffic that a guest asks for, on a running shop or a new one. Requests that arrive together
    /// can exceed the guests' sum; the engine's own limit is exact.
    pub(super) fn check_traffic(
        &self,
        shops: &Shops,
        changed: Option<&str>,
        rate: u64,
    ) -> Result<(), ShopProblem> {
        if rate > GUEST_ORDERS_PER_S_MAX {
            return Err(ShopProblem::Limit(format!(
                "traffic.orders_per_s is {rate}; on a shared server a guest's system takes at most {GUEST_ORDERS_PER_S_MAX}."
            )));
        }
        let lists = self.lock();
        let is_other_guests = |shop: &&Shop| {
            Some(shop.id()) != changed
                && lists
                    .running
                    .iter()
                    .any(|Running { owner, id, .. }| matches!(owner, Owner::Guest(_)) && id == shop.id())
        };
        let all = shops.all();
        let others = all.iter().filter(is_other_guests).map(|shop| shop.report().traffic.orders_per_s);
        let left = GUESTS_ORDERS_PER_S_MAX.saturating_sub(others.sum());
        if rate > left {
            return Err(ShopProblem::Limit(format!(
                "traffic.orders_per_s is {rate}; guests share {GUESTS_ORDERS_PER_S_MAX} orders a second, and {left} are left."
            )));
        }
        Ok(())
    }

    /// The lists are consistent after every statement, so a panic elsewhere does not matter.
    fn lock(&self) -> MutexGuard<'_, Lists> {
        self.0.lock()
    }
}
