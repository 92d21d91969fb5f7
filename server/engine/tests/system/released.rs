//! Drives a shop through the released calls and types.

#![expect(deprecated, reason = "the released calls are under test")]

use engine::system::Limits;
use lab::system::{Action, AnomalyKind, Dedup, Patch, Protections, Status};
use serde_json::json;

use crate::harness::Server;

#[tokio::test(flavor = "multi_thread")]
async fn released_calls_report_the_same_shop() {
    let server = Server::start(Limits::default()).await;
    let shop = server.shop(json!({})).await;
    let protections = Protections { dedup: Dedup::None, ..Protections::ON };
    shop.patch(Patch { protections: protections.into(), ..Patch::default() }).await.expect("it is switched");
    let action = shop.start_action(Action::Duplicate {}).await.expect("it is accepted").action;
    let complete = shop.result_when(action, |result| result.settled).await;
    let result = shop.result(action).expect("a result");
    assert_eq!((result.protections, result.anomalies.double_shipments), (protections, 1));
    assert_eq!(shop.evidence(result.evidence[0]).expect("evidence").kind, AnomalyKind::DoubleShipments);
    assert_eq!(result, serde_json::from_value(json!(complete)).expect("a released client reads the result"));
    let status = shop.idle().await;
    let read: Status = serde_json::from_value(json!(status)).expect("a released client reads the status");
    assert_eq!(read, status.into());
    shop.stop().await;
}
