//! Finds or starts the page's shop, and follows its feed over lost connections.

mod watching;

use leptos::prelude::*;
use leptos::task::spawn_local;
use model::shop::load::{PAGE_HIDDEN, PAGE_VISIBLE};
use model::shop::{Action, Frame, Status};

use super::setup::{PageRequest, Setup};
use super::state::{Phase, Shop, storage};
use super::text;
use crate::client::shops::{self, TEACHER};
use crate::client::transport::{Failure, OTHER_VERSION, Socket, UNREACHABLE};
use crate::platform::browser::sleep;

const GONE: &str = "This shop no longer exists. A shop ends when its server stops, or after ten minutes without a watcher. \
            A full server replaces it a minute after its page is closed.";

/// The wait before the first attempt to reconnect; it doubles each time.
const BACKOFF_MS: u32 = 250;
const BACKOFF_MS_MAX: u32 = 4_000;
/// Failed attempts in a row before the page gives up: about ten minutes, after which the server stops an unwatched shop.
const ATTEMPTS_MAX: u32 = 150;
/// The interval at which a guest polls for the teacher's shop.
const POLL_INTERVAL_MS: u32 = 1_000;
/// The most polls: about a day.
const POLLS_MAX: u32 = 86_400;
/// How the server begins the messages of the types `trace` and `flow`.
const TRACE_START: &str = r#"{"type":"trace""#;
const FLOW_START: &str = r#"{"type":"flow""#;

/// Whether the server was started with `--share`.
pub fn is_shared() -> bool {
    page_attribute("data-shared").is_some()
}

/// An attribute of the document's root, where the server and the classroom's script describe the class.
pub fn page_attribute(name: &str) -> Option<String> {
    if cfg!(feature = "hydrate") { document().document_element()?.get_attribute(name) } else { None }
}

/// Connects the page to the shop that its address and this browser call for.
pub fn open(shop: Shop, request: PageRequest, is_customer: bool) {
    let borrow = |key, is_used: bool| {
        storage::borrow_from_tab(key, move || shop.connection.started().filter(|_| is_used))
    };
    let of_scenes = borrow(storage::TAB_SCENE_SHOP, shop.connection.is_for_scenes);
    let of_dashboard = borrow(storage::TAB_SHOP, !shop.connection.is_for_scenes);
    shop.connection.remember_started(if shop.connection.is_for_scenes { of_scenes } else { of_dashboard });
    if !is_customer {
        watching::keep_matching_view(shop.connection, shop.results, shop.layout);
    }
    spawn_local(async move {
        let outcome = match request.shop.as_deref() {
            Some(TEACHER) => watch_teacher(shop).await,
            Some(id) => watch(shop, id).await,
            None if is_customer && is_shared() => watch_teacher(shop).await,
            None => reuse_or_start(shop, &request).await,
        };
        if let Err(failure) = outcome {
            shop.connection.end(failure.detail);
        }
    });
}

/// Starts a shop that this browser owns. A running shop that it replaces is stopped once the new one exists.
pub fn start(shop: Shop, setup: Setup) {
    if shop.connection.phase.get_untracked() == Phase::Starting {
        return;
    }
    let replaced = shop.connection.id.get_untracked().filter(|_| untrack(|| shop.connection.can_control()));
    let before = shop.connection.phase.get_untracked();
    shop.connection.begin_start();
    spawn_local(async move {
        match create(shop, &setup, replaced).await {
            Ok(status) => {
                shop.connection.forget_named_shop();
                follow(shop, status, true).await;
            }
            Err(failure) => shop.cancel_start(before, failure.detail),
        }
    });
}

async fn create(shop: Shop, setup: &Setup, replaced: Option<String>) -> Result<Status, Failure> {
    let status = shops::create(&setup.settings()).await?;
    shop.connection.remember_started(Some(status.id.clone()));
    if !shop.connection.is_for_scenes {
        storage::set(storage::SHOP, &status.id);
    }
    if let Some(id) = replaced {
        // If this fails, the server stops it when it has been unwatched for long enough.
        spawn_local(async move { drop(shops::stop(&id).await) });
    }
    Ok(status)
}

/// A shop and whether this browser owns it, or nothing if there is no such shop.
async fn find(id: &str) -> Result<Option<(Status, bool)>, Failure> {
    match shops::find(id).await {
        Ok((status, _)) if id == TEACHER => Box::pin(find(&status.id)).await,
        Ok(found) => Ok(Some(found)),
        Err(failure) if failure.is_missing() => Ok(None),
        Err(failure) => Err(failure),
    }
}

async fn watch(shop: Shop, id: &str) -> Result<(), Failure> {
    match find(id).await? {
        Some((status, is_owner)) => follow(shop, status, is_owner).await,
        None => shop.connection.end(GONE.to_owned()),
    }
    Ok(())
}

/// Watches whichever shop the teacher has used last, until the guest starts their own.
async fn watch_teacher(shop: Shop) -> Result<(), Failure> {
    let mut generation = shop.connection.generation();
    for _ in 0..POLLS_MAX {
        let is_followed = |id: &str| {
            shop.connection.id.get_untracked().as_deref() == Some(id)
                && shop.connection.phase.get_untracked() != Phase::Waiting
        };
        let other = match shops::find(TEACHER).await {
            Ok((status, _)) if !is_followed(&status.id) => find(&status.id).await.unwrap_or_default(),
            Err(failure) if !failure.is_missing() && !failure.is_temporary() => return Err(failure),
            _ => None,
        };
        if shop.connection.generation() != generation {
            return Ok(());
        }
        if let Some((status, is_owner)) = other {
            generation += 1;
            shop.connection.meet_teacher(is_owner);
            spawn_local(async move {
                follow(shop, status, is_owner).await;
                if shop.connection.generation() == generation {
                    shop.connection.wait_for_teacher();
                }
            });
        } else if shop.connection.id.with_untracked(Option::is_none) {
            shop.connection.wait_for_teacher();
        }
        sleep(POLL_INTERVAL_MS).await;
    }
    shop.connection.end(text::NO_TEACHER.to_owned());
    Ok(())
}

async fn find_own(id: Option<String>) -> Result<Option<Status>, Failure> {
    let Some(id) = id else { return Ok(None) };
    Ok(find(&id).await?.filter(|(_, is_owner)| *is_owner).map(|(status, _)| status))
}

/// Uses this tab's shop. Another tab's is shared only if the address asks for nothing else, and never for scenes.
async fn reuse_or_start(shop: Shop, request: &PageRequest) -> Result<(), Failure> {
    let own = find_own(shop.connection.started()).await?;
    let mut shared = None;
    if !shop.connection.is_for_scenes {
        if own.is_none() {
            shared = find_own(storage::get(storage::SHOP)).await?;
        }
        if page_attribute("data-teachers-system").is_some()
            && let Some((teachers, is_owner)) = find(TEACHER).await?
        {
            shop.connection.meet_teacher(is_owner);
            match is_owner {
                _ if own.is_some() || shared.is_some() => {}
                true => shared = (!shops::has_scene(&teachers.id).await).then_some(teachers),
                false => return watch_teacher(shop).await,
            }
        }
    }
    let wanted = &request.setup;
    let has_other_engine = |status: &Status| {
        (request.has_engine || shop.connection.is_for_scenes) && status.engine != wanted.engine
    };
    let has_other_settings = |status: &Status| {
        request.has_settings && (status.protections, status.traffic) != (wanted.protections, wanted.traffic)
    };
    let status = match (own, shared) {
        (Some(status), _) if has_other_engine(&status) => create(shop, wanted, Some(status.id)).await?,
        (Some(status), _) if has_other_settings(&status) && !shop.connection.is_for_scenes => {
            apply_settings(&status, request).await.unwrap_or_else(|failure| {
                shop.connection.report_problem(failure.detail);
                status
            })
        }
        (Some(status), _) => status,
        (None, Some(status)) if !has_other_engine(&status) && !has_other_settings(&status) => status,
        (None, _) => create(shop, wanted, None).await?,
    };
    follow(shop, status, true).await;
    Ok(())
}

/// Ends a sale that ran under another stock protection, since its result would be shown under the new one's name.
async fn apply_settings(before: &Status, request: &PageRequest) -> Result<Status, Failure> {
    let status = shops::patch(&before.id, &request.setup.patch()).await?;
    if status.sale.is_some() && status.protections.stock != before.protections.stock {
        return shops::act(&status.id, &Action::EndSale {}).await;
    }
    Ok(status)
}

/// Applies a shop's feed until the shop is gone or the page switches to another. Each connection begins with a
/// snapshot, so a lost connection leaves no gap in the charts.
pub async fn follow(shop: Shop, status: Status, is_owner: bool) {
    let (generation, id) = (shop.join(&status, is_owner), status.id.clone());
    let is_current = || shop.connection.generation() == generation;
    let feed = shops::path(&id, shop.connection.feed_path());
    // A shop that the address names may be a program's, which counts on the rate that it has set.
    let may_pause_traffic =
        status.traffic.automatic || shop.connection.named_shop.with_untracked(Option::is_none);
    let mut attempts = 0;
    let reason = loop {
        if let Some(mut socket) = Socket::open(&feed) {
            let mut reported = None;
            while let Some(text) = socket.next().await.filter(|_| is_current()) {
                let visibility = if document().hidden() { PAGE_HIDDEN } else { PAGE_VISIBLE };
                if may_pause_traffic && reported.replace(visibility) != Some(visibility) {
                    socket.send(visibility).await;
                }
                if text.starts_with(TRACE_START)
                    && let Ok(frame) = serde_json::from_str(&text)
                {
                    shop.playlist.receive(frame);
                    continue;
                }
                if text.starts_with(FLOW_START)
                    && let Ok(frame) = serde_json::from_str(&text)
                {
                    shop.flow.receive(frame);
                    continue;
                }
                let frame = serde_json::from_str(&text)
                    .unwrap_or_else(|_| Frame::Stopped { reason: OTHER_VERSION.to_owned() });
                let is_last = matches!(frame, Frame::Stopped { .. });
                shop.apply(frame);
                if is_last {
                    return;
                }
                attempts = 0;
            }
        }
        if !is_current() {
            return;
        }
        shop.connection.begin_reconnect();
        sleep((BACKOFF_MS << attempts.min(8)).min(BACKOFF_MS_MAX)).await;
        attempts += 1;
        match shops::find(&id).await {
            _ if !is_current() => return,
            Err(failure) if failure.is_missing() => break GONE.to_owned(),
            Err(failure) if !failure.is_temporary() => break failure.detail,
            _ if attempts >= ATTEMPTS_MAX => break UNREACHABLE.to_owned(),
            _ => {}
        }
    };
    shop.connection.end(reason);
}
