//! Adds units to one product, or to all but tickets.

use std::sync::Arc;

use model::shop::{Action, RESTOCK_AMOUNT};

use super::{Strike, misrouted};
use crate::state::error::ShopError;
use crate::state::products::Products;
use crate::state::validation::within;
use crate::traffic::inventory::Inventory;

const RESTOCK_DEFAULT: u64 = 100;

pub(super) fn strike(
    action: Action,
    products: &Products,
    inventory: Arc<Inventory>,
) -> Result<Strike, ShopError> {
    let Action::Restock { amount, product: name } = action else { return Err(misrouted(&action)) };
    within("amount", amount, RESTOCK_AMOUNT)?;
    let amount = amount.unwrap_or(RESTOCK_DEFAULT);
    let products = match &name {
        Some(name) => vec![products.named(name)?],
        None => products.all().into_iter().filter(|product| !product.is_ticket).collect(),
    };
    Ok(Strike::new(format!("Restock: {amount} units"), move |press| async move {
        for product in products {
            inventory.restock(&product, amount).await?;
        }
        press.record_stock(name.as_deref()).await
    }))
}
