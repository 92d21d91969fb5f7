//! Places the purchases of a seed's plan, and checks that the fault has struck exactly the planned ones.

use std::sync::Arc;

use model::shop::incidents::{Case, Incident, Plan, PurchaseKind, Scope, Tables};
use model::shop::{Action, Process};

use crate::faults::overlap::Overlap;
use crate::instance::running::Instance;
use crate::state::error::ShopError;
use crate::state::progress::TargetedFault;
use crate::state::schema::{CANCELLED, LAST_VERSION, status};
use crate::traffic::intake::Intake;
use crate::traffic::storefront::PlannedOrder;

/// Places one purchase after the other, so that only a strike's orders race for the stock. No purchase waits for the
/// events of an earlier one, so the strikes take their time together.
pub(super) async fn place(shop: &Instance, case: &Case, plan: &Plan) -> Result<(), ShopError> {
    let parts = shop.parts();
    for purchase in &plan.purchases {
        let mut request = parts.orders().own_request(Some(purchase.product)).await?;
        match (purchase.kind, &case.fault) {
            (PurchaseKind::Struck, Action::Burst { .. }) => {
                let rival = parts.orders().own_request(Some(purchase.product)).await?;
                race(parts.intake(), [request, rival]).await?;
                continue;
            }
            // The customer does not get this response, and sends the request again.
            (PurchaseKind::Struck, Action::LoseResponse {}) => {
                drop(parts.intake().place(request.clone()).await?);
            }
            (PurchaseKind::Struck, fault) => request.aim = aim_of(fault),
            (PurchaseKind::Declined, _) => parts.orders().decline_with_saga(&mut request),
            (PurchaseKind::Waiting, _) => request.aim = Some(TargetedFault::StayPaid),
            (PurchaseKind::Shipped, _) => {}
        }
        parts.intake().place(request).await?;
    }
    Ok(())
}

/// Lets both orders read the stock before either writes it.
async fn race(intake: &Intake, requests: [PlannedOrder; 2]) -> Result<(), ShopError> {
    let overlap = Some(Arc::new(Overlap::new(requests.len(), 0)));
    let [first, second] = requests.map(|request| PlannedOrder { overlap: overlap.clone(), ..request });
    tokio::try_join!(intake.place(first), intake.place(second))?;
    Ok(())
}

const fn aim_of(fault: &Action) -> Option<TargetedFault> {
    match fault {
        Action::Duplicate {} => Some(TargetedFault::Duplicate),
        Action::Reorder {} => Some(TargetedFault::Reorder),
        Action::Crash { target: Process::Service } => Some(TargetedFault::CrashService),
        Action::Poison {} => Some(TargetedFault::Poison { version: LAST_VERSION }),
        Action::DeclinePayment {} => Some(TargetedFault::DeclinePayment),
        _ => None,
    }
}

/// Whether the tables show damage for every strike, and for no other purchase. Queries are graded against the plan.
pub(super) fn is_as_planned(incident: &Incident, plan: &Plan, tables: &Tables) -> bool {
    let empty = Tables::default();
    plan.purchases.iter().all(|purchase| {
        if incident.scope == Scope::Products {
            let mut of_product = plan.purchases.iter().filter(|other| other.product == purchase.product);
            let orders: Vec<u64> = of_product.clone().flat_map(|other| other.orders.clone()).collect();
            let is_struck = of_product.any(|other| other.kind == PurchaseKind::Struck);
            return (incident.is_healthy)(&tables.outcome(&orders, &empty)) != is_struck;
        }
        let outcome = tables.outcome(&purchase.orders, &empty);
        match purchase.kind {
            // A view that fell back to the first version would contradict the ticket.
            PurchaseKind::Struck => !(incident.is_healthy)(&outcome) && outcome.shown != status(1),
            PurchaseKind::Declined => outcome.shown == CANCELLED && outcome.parcels == 0,
            PurchaseKind::Waiting => outcome.shown == status(2) && outcome.parcels == 0,
            PurchaseKind::Shipped => (incident.is_healthy)(&outcome),
        }
    })
}
