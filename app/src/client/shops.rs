//! Calls the routes under `/api/v1/systems`.

use model::shop::comparison::{Comparison, Request};
use model::shop::{
    Accepted, Action, AnomalyKind, Check, Evidence, Excerpt, MarkedRows, OrderPlaced, OrderRequest, Patch,
    RowFilter, ScenePlay, SceneRequest, Settings, Status, Trace,
};

use super::transport::{self, Failure, Method, Response, json, post_on_leaving};

const SHOPS: &str = "/api/v1/systems";
/// In place of an id: the teacher's newest shop on a shared server.
pub const TEACHER: &str = "teacher";
/// The type of the problem that a shop does not run.
const NO_SUCH_SHOP: &str = "/problems/no-such-system";
/// Stands in for the API's sentence about that problem, which is written for programs.
const NOT_RUNNING: &str = "This shop is not running. A shop's rows are deleted when it stops.";

/// Sends a request, and words the failure of a shop that does not run for the page's reader.
async fn call(method: Method, path: &str, body: Option<String>) -> Result<Response, Failure> {
    transport::call(method, path, body).await.map_err(for_reader)
}

fn for_reader(failure: Failure) -> Failure {
    match failure.kind.as_str() {
        NO_SUCH_SHOP => Failure { detail: NOT_RUNNING.to_owned(), ..failure },
        _ => failure,
    }
}

/// The path of a shop, or of something below it.
pub fn path(id: &str, rest: &str) -> String {
    format!("{SHOPS}/{id}{rest}")
}

/// Starts a shop, which does not draw the watchers of the teacher's other shops until it is used.
pub async fn create(settings: &Settings) -> Result<Status, Failure> {
    call(Method::Post, &format!("{SHOPS}?standby=1"), json(settings)).await?.parse()
}

/// Starts a shop for the home page, which stops once it is unwatched.
pub(crate) async fn create_preview(settings: &Settings) -> Result<Status, Failure> {
    call(Method::Post, &format!("{SHOPS}?preview=1"), json(settings)).await?.parse()
}

/// Makes the home page's shop this browser's own.
pub(crate) async fn keep(id: &str) -> Result<(), Failure> {
    call(Method::Post, &path(id, "/keep"), None).await.map(drop)
}

/// A shop's status, and whether this browser may control it.
pub async fn find(id: &str) -> Result<(Status, bool), Failure> {
    let response = call(Method::Get, &path(id, ""), None).await?;
    Ok((response.parse()?, response.is_owner))
}

/// Changes a shop's protections or traffic.
pub async fn patch(id: &str, patch: &Patch) -> Result<Status, Failure> {
    call(Method::Patch, &path(id, ""), json(patch)).await?.parse()
}

/// Sends a trigger.
pub async fn act(id: &str, action: &Action) -> Result<Status, Failure> {
    call(Method::Post, &path(id, "/actions"), json(action)).await?.parse()
}

/// Runs the query that finds one kind of anomaly.
pub(crate) async fn check(id: &str, kind: AnomalyKind) -> Result<Check, Failure> {
    call(Method::Get, &path(id, &format!("/checks/{}", kind.name())), None).await?.parse()
}

/// Starts a repair, and returns the number of its result.
pub(crate) async fn repair(id: &str, anomaly: AnomalyKind) -> Result<u64, Failure> {
    trigger(id, &Action::Repair { anomaly }).await
}

/// Sends a trigger, and returns the number of its result.
pub(crate) async fn trigger(id: &str, action: &Action) -> Result<u64, Failure> {
    Ok(call(Method::Post, &path(id, "/actions"), json(action)).await?.parse::<Accepted>()?.action)
}

/// Sends a trigger with a request that outlives the page.
pub(crate) fn act_on_leaving(id: &str, action: &Action) {
    post_on_leaving(&path(id, "/actions"), &json(action).unwrap_or_default());
}

/// Opens or plays one side of a scene.
pub(crate) async fn scene(id: &str, request: &SceneRequest) -> Result<ScenePlay, Failure> {
    call(Method::Post, &path(id, "/scene"), json(request)).await?.parse()
}

/// Whether a shop has a scene open.
pub(crate) async fn has_scene(id: &str) -> bool {
    call(Method::Get, &path(id, "/scene"), None)
        .await
        .and_then(|response| response.parse::<ScenePlay>())
        .is_ok()
}

/// Fetches the steps of an order.
pub(crate) async fn trace(id: &str, order: u64) -> Result<Trace, Failure> {
    call(Method::Get, &path(id, &format!("/traces/{order}")), None).await?.parse()
}

/// Places an order.
pub async fn order(id: &str, order: &OrderRequest) -> Result<OrderPlaced, Failure> {
    call(Method::Post, &path(id, "/orders"), json(order)).await?.parse()
}

/// Places an order, or returns the one that an earlier request with this idempotency key has placed.
pub async fn order_once(id: &str, order: &OrderRequest, key: &str) -> Result<OrderPlaced, Failure> {
    transport::post_once(&path(id, "/orders"), json(order), key).await.map_err(for_reader)?.parse()
}

/// Fetches the newest rows of a table that match a filter.
pub async fn rows(id: &str, table: &str, filter: &RowFilter, limit: usize) -> Result<MarkedRows, Failure> {
    let order = filter.order_id.map(|id| format!("&order_id={id}")).unwrap_or_default();
    let product =
        filter.product.as_deref().map(|name| format!("&product={}", js_sys::encode_uri_component(name)));
    let anomaly = filter.anomaly.map(|kind| format!("&anomaly={}", kind.name())).unwrap_or_default();
    let query =
        format!("limit={limit}{anomaly}&wrong={}{order}{}", filter.is_wrong, product.unwrap_or_default());
    call(Method::Get, &path(id, &format!("/tables/{table}?{query}")), None).await?.parse()
}

/// Fetches the journal entries behind an anomaly.
pub async fn evidence(id: &str, anomaly: u64) -> Result<Evidence, Failure> {
    call(Method::Get, &path(id, &format!("/anomalies/{anomaly}")), None).await?.parse()
}

/// Fetches the journal entries in which a trigger's orders met one kind of fault.
pub(crate) async fn excerpt(id: &str, action: u64, kind: AnomalyKind) -> Result<Excerpt, Failure> {
    call(Method::Get, &path(id, &format!("/actions/{action}/excerpts/{}", kind.name())), None).await?.parse()
}

/// Starts a comparison on a database.
pub async fn compare(id: &str, request: &Request, store: &str) -> Result<Comparison, Failure> {
    call(Method::Post, &path(id, &format!("/comparisons?store={store}")), json(request)).await?.parse()
}

/// Ends a comparison early.
pub(crate) async fn cancel_comparison(id: &str, comparison: u64) -> Result<(), Failure> {
    call(Method::Delete, &path(id, &format!("/comparisons/{comparison}")), None).await.map(drop)
}

/// Fetches a comparison, as far as it has come.
pub async fn comparison(id: &str, comparison: u64) -> Result<Comparison, Failure> {
    call(Method::Get, &path(id, &format!("/comparisons/{comparison}")), None).await?.parse()
}

/// Stops a shop.
pub async fn stop(id: &str) -> Result<(), Failure> {
    call(Method::Delete, &path(id, ""), None).await.map(drop)
}
