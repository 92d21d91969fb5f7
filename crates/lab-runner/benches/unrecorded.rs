//! Measures purchases without recording, using the same driver, runtime, allocator and SQL as a run.
//!
//! A run cannot turn recording off, because its verdict comes from the journal. `against-pgbench.sh` runs this on the
//! tables of `rival.sql`.
//!
//! unrecorded URL STRATEGY PRODUCTS BUYERS EACH   prints purchases per second

use std::time::Instant;

use model::spec::dice::NamedRng;
use sqlx::postgres::PgConnectOptions;
use sqlx::{ConnectOptions, PgConnection, query, query_as, raw_sql};
use tokio::task::JoinSet;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

type Failure = Box<dyn std::error::Error + Send + Sync>;

/// Builds a write with its sale, like `store/postgres/counter_sql.rs`.
macro_rules! with_sale {
    ($amount:literal, $guard:literal) => {
        concat!(
            "with written as (update stock set quantity = ",
            $amount,
            ", version = version + 1, previous_op = last_op, last_op = $2 where sku = $3",
            $guard,
            " returning sku, quantity, version, last_op, previous_op), \
             sale as (insert into sales (operation, sku, quantity) select last_op, sku, $4 from written) \
             select quantity, version, last_op, previous_op from written"
        )
    };
}

const READ: &str = "select quantity, version, last_op from stock where sku = $1";
const LOCK: &str = "select quantity, version, last_op from stock where sku = $1 for update";
const WRITE: &str = with_sale!("$1", "");
const WRITE_IF_UNCHANGED: &str = with_sale!("$1", " and version = $5");
const TAKE: &str = with_sale!("quantity - $1", " and quantity >= $1");
/// The retry limit. As in the run that this is compared with, a buyer that gives up still counts as answered.
const ATTEMPTS_MAX: usize = 100;

#[tokio::main]
async fn main() -> Result<(), Failure> {
    let given: Vec<String> = std::env::args().skip(1).collect();
    let [url, strategy, products, buyers, each] = &given[..] else {
        return Err("usage: unrecorded URL STRATEGY PRODUCTS BUYERS EACH".into());
    };
    let (products, buyers, each): (u64, u64, u64) = (products.parse()?, buyers.parse()?, each.parse()?);
    let options = url.parse::<PgConnectOptions>()?.disable_statement_logging();
    let options = options.options([("plan_cache_mode", "force_generic_plan")]);
    let mut connections = Vec::new();
    for _ in 0..buyers {
        connections.push(options.connect().await?);
    }
    let (began, mut tasks) = (Instant::now(), JoinSet::new());
    for (buyer, mut connection) in connections.into_iter().enumerate() {
        let strategy = strategy.clone();
        tasks.spawn(async move {
            for purchase in 0..each {
                let operation = format!("buyer-{buyer}.{purchase}");
                let sku = (NamedRng::new(1).below(&[&operation], products) + 1).to_string();
                buy(&mut connection, &strategy, &operation, &sku).await?;
            }
            Ok::<_, Failure>(())
        });
    }
    tasks.join_all().await.into_iter().collect::<Result<(), _>>()?;
    println!("{:.0}", (buyers * each) as f64 / began.elapsed().as_secs_f64());
    Ok(())
}

async fn buy(store: &mut PgConnection, strategy: &str, operation: &str, sku: &str) -> Result<(), Failure> {
    let read = |sql: &'static str| query_as::<_, (i64, i64, String)>(sql).bind(sku);
    let write =
        |sql: &'static str, amount: i64| query(sql).bind(amount).bind(operation).bind(sku).bind(1_i64);
    match strategy {
        "atomic-update" => drop(write(TAKE, 1).fetch_all(store).await?),
        "row-lock" => {
            raw_sql("begin").execute(&mut *store).await?;
            let (left, ..) = read(LOCK).fetch_one(&mut *store).await?;
            write(WRITE, left - 1).fetch_all(&mut *store).await?;
            raw_sql("commit").execute(store).await?;
        }
        "optimistic" => {
            for _ in 0..ATTEMPTS_MAX {
                let (left, version, _) = read(READ).fetch_one(&mut *store).await?;
                if !write(WRITE_IF_UNCHANGED, left - 1).bind(version).fetch_all(&mut *store).await?.is_empty()
                {
                    break;
                }
            }
        }
        other => return Err(format!("{other} is none of row-lock, atomic-update and optimistic").into()),
    }
    Ok(())
}
