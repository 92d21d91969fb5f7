//! Checks that the recorded sales never exceed the initial stock.
//!
//! The check adds up the sales and does not test for stock below zero: after a lost update the counter looks
//! correct although too much was sold.

use std::collections::BTreeMap;

use hashbrown::HashMap;

use super::history::History;
use super::{Check, Finding};
use crate::journal::verdict::Evidence;

/// The most sales that the evidence lists.
const SALES_SHOWN: usize = 3;

/// The check of this invariant.
pub(crate) const CHECK: Check = Check {
    name: "no-oversell",
    title: "No oversell",
    breach: "oversold",
    rule: "Committed sales never exceed the initial stock, for each product or for each unit that has its own row. The count is the number of units oversold.",
    judge,
};

fn judge(history: &History) -> Finding {
    let sold = sold(history);
    let stocks: BTreeMap<&str, (u64, i64)> = history
        .setup
        .iter()
        .map(|(row, (seq, counter))| (row.key.as_str(), (*seq, counter.amount)))
        .collect();
    let units = |key: &str| sold.get(key).copied().unwrap_or_default();
    let over: Vec<(&str, u64, i64)> = stocks
        .iter()
        .filter(|(key, (_, stock))| units(key) > *stock)
        .map(|(key, (seq, stock))| (*key, *seq, *stock))
        .collect();
    let excess = super::total(over.iter().map(|(key, _, stock)| units(key).saturating_sub(*stock)));
    let (expected, found) = match over.first() {
        Some(&(key, _, stock)) => (
            format!("at most {stock} of {key} sold"),
            format!("{} of {key} sold, with {stock} in stock", units(key)),
        ),
        None => {
            let total = super::total(stocks.values().map(|(_, stock)| *stock));
            (format!("at most {total} sold"), format!("{} sold", super::total(sold.values().copied())))
        }
    };
    Finding {
        expected,
        found,
        count: excess.unsigned_abs(),
        evidence: over
            .first()
            .map(|&(key, seq, stock)| evidence(history, key, seq, stock))
            .unwrap_or_default(),
    }
}

/// Returns the units sold for each key, from the recorded sales. If the journal ends before the final read, it uses the
/// committed writes, each of which has its sale in its transaction.
fn sold(history: &History) -> HashMap<&str, i64> {
    let on_record = history.sales.iter().map(|(_, sale)| (sale.key.as_str(), sale.quantity));
    let written = history.writes.iter().map(|write| (write.row.key.as_str(), write.units));
    let mut sold: HashMap<&str, i64> = HashMap::new();
    let mut add = |(key, units)| super::add(sold.entry(key).or_default(), units);
    match history.final_seq {
        Some(_) => on_record.for_each(&mut add),
        None => written.for_each(&mut add),
    }
    sold
}

fn evidence(history: &History, key: &str, setup_seq: u64, stock: i64) -> Vec<Evidence> {
    let mut pieces =
        vec![Evidence { seq: setup_seq, sentence: format!("The stock of {key} at the start: {stock}.") }];
    let writes: Vec<_> = history.writes.iter().filter(|write| write.row.key == key).collect();
    // Cite the first sale that exceeded the stock, and those before it.
    let mut units = 0;
    let is_over = |units: &mut i64, of_it: i64| {
        super::add(units, of_it);
        *units > stock
    };
    let first = writes.iter().position(|write| is_over(&mut units, write.units));
    let upto = first.map_or(writes.len(), |first| first + 1);
    for write in writes[..upto].iter().rev().take(SALES_SHOWN) {
        let sentence = format!("{} sold {} of {key} as {}.", write.actor, write.units, write.operation);
        pieces.push(Evidence { seq: write.seq, sentence });
    }
    if history.final_seq.is_none() {
        return pieces;
    }
    let of_key = || history.sales.iter().filter(|(_, sale)| sale.key == key);
    let sold = super::total(of_key().map(|(_, sale)| sale.quantity));
    let sentence = format!(
        "At the end {} sales are recorded, {sold} of {key}: {} too many.",
        of_key().count(),
        sold.saturating_sub(stock)
    );
    pieces.push(Evidence { seq: history.final_seq(), sentence });
    pieces
}
