//! Keeps the places of a server's shops, and decides whether the server has room for another.

use std::collections::BTreeMap;
use std::sync::Arc;

use lab_runner::runs::Priority;
use model::shop::Setting;
use parking_lot::Mutex;

use crate::experiments::comparison::Admission;
use crate::host::budget::Budget;
use crate::host::preview::PREVIEWS_MAX;
use crate::host::shop::Shop;
use crate::instance::resources::Site;
use crate::state::error::ShopError;

/// The places on one server, and what its shops share.
pub(super) struct Registry {
    site: Site,
    places: Mutex<Places>,
    admission: Arc<Admission>,
    budget: Arc<Budget>,
}

/// The places by their shops' ids, which sort by age.
type Places = BTreeMap<String, Place>;

/// One shop's share of the server.
struct Place {
    rank: Priority,
    orders_per_s: u64,
    tenure: Tenure,
    /// `None` while the shop starts.
    shop: Option<Shop>,
}

/// Which of the server's two limits a shop counts against.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Tenure {
    Ordinary,
    Preview,
}

impl Place {
    fn is_preview(&self) -> bool {
        self.tenure == Tenure::Preview
    }
}

impl Registry {
    pub(super) fn new(site: Site) -> Self {
        Self { site, places: Mutex::default(), admission: Arc::default(), budget: Arc::default() }
    }

    pub(super) fn site(&self) -> &Site {
        &self.site
    }

    pub(super) fn admission(&self) -> &Arc<Admission> {
        &self.admission
    }

    pub(super) fn budget(&self) -> &Arc<Budget> {
        &self.budget
    }

    /// Reserves a place. Returns the abandoned shop that has lost it, which the caller must stop.
    pub(super) fn reserve(
        &self,
        id: &str,
        rank: Priority,
        tenure: Tenure,
        orders_per_s: u64,
    ) -> Result<Option<Shop>, ShopError> {
        let mut places = self.places.lock();
        let replaced = match tenure {
            Tenure::Ordinary => self.shop_to_replace(&places, rank)?,
            Tenure::Preview => {
                check_room_for_preview(&places)?;
                None
            }
        };
        // The traffic of a replaced shop does not count against the new one.
        let freed = replaced.as_ref().map_or(id, Shop::id);
        check_traffic(&places, freed, orders_per_s)?;
        places.remove(freed);
        places.insert(id.to_owned(), Place { rank, orders_per_s, tenure, shop: None });
        Ok(replaced)
    }

    /// Puts a shop that has started into the place that was reserved for it.
    pub(super) fn occupy(&self, shop: &Shop) {
        if let Some(place) = self.places.lock().get_mut(shop.id()) {
            place.shop = Some(shop.clone());
        }
    }

    pub(super) fn release(&self, id: &str) {
        self.places.lock().remove(id);
    }

    /// Gives a preview an ordinary place. Returns the abandoned shop that has lost it, which the caller must stop.
    pub(super) fn keep_preview(&self, id: &str) -> Result<Option<Shop>, ShopError> {
        let mut places = self.places.lock();
        let rank = places.get(id).ok_or(ShopError::Stopped)?.rank;
        let replaced = self.shop_to_replace(&places, rank)?;
        if let Some(replaced) = &replaced {
            places.remove(replaced.id());
        }
        if let Some(place) = places.get_mut(id) {
            place.tenure = Tenure::Ordinary;
        }
        Ok(replaced)
    }

    pub(super) fn is_preview(&self, id: &str) -> bool {
        self.places.lock().get(id).is_some_and(Place::is_preview)
    }

    /// Finds a running shop, and counts a request to it.
    pub(super) fn visit(&self, id: &str) -> Option<Shop> {
        // The request is counted under the lock, so that no new shop can replace this one as abandoned in between.
        let places = self.places.lock();
        let shop = places.get(id)?.shop.clone()?;
        shop.note_request();
        Some(shop)
    }

    /// All running shops, oldest first.
    pub(super) fn shops(&self) -> Vec<Shop> {
        self.places.lock().values().filter_map(|place| place.shop.clone()).collect()
    }

    /// Changes a shop's share of the background traffic.
    pub(super) fn set_traffic(&self, id: &str, orders_per_s: u64) -> Result<(), ShopError> {
        let mut places = self.places.lock();
        check_traffic(&places, id, orders_per_s)?;
        let place = places.get_mut(id).ok_or(ShopError::Stopped)?;
        place.orders_per_s = orders_per_s;
        Ok(())
    }

    /// The shop that must go before the server can take one more; none while there is a free place.
    fn shop_to_replace(&self, places: &Places, rank: Priority) -> Result<Option<Shop>, ShopError> {
        let ordinary = || places.values().filter(|place| !place.is_preview());
        let mut taken = ordinary().count();
        // One place stays free for the teacher, until the teacher has a shop.
        if rank != Priority::First && ordinary().all(|place| place.rank != Priority::First) {
            taken += 1;
        }
        if taken < self.site.limits.shops {
            return Ok(None);
        }
        self.longest_abandoned(places).map(Some)
    }

    /// The shop that a full server gives up for a new one. That is never the teacher's.
    fn longest_abandoned(&self, places: &Places) -> Result<Shop, ShopError> {
        let others = places.values().filter(|place| place.rank != Priority::First && !place.is_preview());
        let abandoned = others.filter_map(|place| place.shop.clone()).filter(Shop::is_abandoned);
        abandoned.max_by_key(Shop::unwatched_for).ok_or_else(|| {
            ShopError::Limit(format!(
                "This server runs at most {} systems, and one place is reserved for the teacher. All are in use. \
                 Close another dashboard and try again in a minute, or delete a system.",
                self.site.limits.shops
            ))
        })
    }
}

fn check_room_for_preview(places: &Places) -> Result<(), ShopError> {
    let previews = places.values().filter(|place| place.is_preview()).count();
    if previews >= PREVIEWS_MAX {
        return Err(ShopError::Limit(format!("This server runs at most {PREVIEWS_MAX} previews.")));
    }
    Ok(())
}

/// Checks that the shop with this id may place `wanted` orders a second, beside the traffic of all others.
fn check_traffic(places: &Places, id: &str, wanted: u64) -> Result<(), ShopError> {
    let other_places = places.iter().filter(|(other_id, _)| *other_id != id);
    let others: u64 = other_places.map(|(_, place)| place.orders_per_s).sum();
    let most = Setting::OrdersPerS.max();
    if others + wanted <= most {
        return Ok(());
    }
    Err(ShopError::Limit(format!(
        "All systems together may place {most} background orders a second. The others place {others}, so this one \
         can have at most {}.",
        most.saturating_sub(others)
    )))
}
