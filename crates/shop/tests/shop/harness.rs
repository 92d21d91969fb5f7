//! Starts shops for tests, waits for their states, and recomputes their anomalies from their tables.

use std::collections::BTreeMap;
use std::ops::Deref;
use std::time::Duration;

use lab_runner::backends::broker::shop_brokers::ShopBrokers;
use lab_runner::{Config, LabRunner, Priority};
use model::journal::event::Value;
use model::shop::{Anomalies, Evidence, Frame, KAFKA, Notice, NoticeKind, RABBITMQ, Status};
use serde_json::{Value as Json, json};
use shop::{Limits, Shop, Shops};
use tempfile::TempDir;
use test_support::{NATS, POSTGRES, SharedServer, ZOOKEEPER};

/// How long a test waits for a state before it fails.
pub(crate) const WAIT_MAX: Duration = Duration::from_secs(60);

pub(crate) type Row = BTreeMap<String, Value>;

pub(crate) fn postgres_url() -> String {
    POSTGRES.url()
}

/// A lab with every engine that the tests have, in a folder that goes with it.
pub(crate) struct Server {
    pub shops: Shops,
    _folder: TempDir,
}

impl Server {
    pub(crate) async fn start(limits: Limits) -> Self {
        Self::open(limits, POSTGRES.optional_url(), NATS.optional_url()).await
    }

    /// A server for a set of engines: `kafka` or `rabbitmq` with SQLite, or else all others.
    pub(crate) async fn for_engines(name: &str) -> Self {
        if ![KAFKA, RABBITMQ].contains(&name) {
            return Self::start(Limits::default()).await;
        }
        let url = SharedServer::named(name).url();
        Self::on_broker(name, &url).await.expect("the broker answers")
    }

    pub(crate) async fn on_broker(name: &str, url: &str) -> Result<Self, String> {
        let (folder, mut brokers) = (TempDir::new().expect("a folder"), ShopBrokers::default());
        brokers.add(name, url).await?;
        let config = Config { data: folder.path().to_owned(), shop_brokers: brokers, ..Config::default() };
        let lab = LabRunner::open(config).await.expect("a lab");
        // No page watches the soak, which outlasts the usual limit.
        let limits = Limits { unwatched: Duration::from_hours(1), ..Limits::default() };
        Ok(Self { shops: Shops::with_limits(lab, limits), _folder: folder })
    }

    pub(crate) async fn on_postgres(limits: Limits, url: String) -> Self {
        Self::open(limits, Some(url), NATS.optional_url()).await
    }

    pub(crate) async fn on_nats(url: String) -> Self {
        Self::open(Limits::default(), Some(postgres_url()), Some(url)).await
    }

    async fn open(limits: Limits, postgres: Option<String>, nats: Option<String>) -> Self {
        let folder = TempDir::new().expect("a folder");
        let config = Config {
            data: folder.path().to_owned(),
            postgres,
            nats,
            zookeeper: ZOOKEEPER.optional_url(),
            ..Config::default()
        };
        Self {
            shops: Shops::with_limits(LabRunner::open(config).await.expect("a lab"), limits),
            _folder: folder,
        }
    }

    pub(crate) async fn shop(&self, settings: Json) -> TestShop {
        let mut all = json!({ "traffic": { "orders_per_s": 0 } });
        all.as_object_mut().expect("an object").extend(settings.as_object().expect("an object").clone());
        let settings = serde_json::from_value(all).expect("settings");
        TestShop(self.shops.start(settings, Priority::InTurn).await.expect("a system"))
    }
}

pub(crate) struct TestShop(pub Shop);

impl Deref for TestShop {
    type Target = Shop;

    fn deref(&self) -> &Shop {
        &self.0
    }
}

pub(crate) fn number(row: &Row, column: &str) -> u64 {
    match &row[column] {
        Value::Integer(number) => u64::try_from(*number).expect("not negative"),
        other => panic!("{column} is {other}"),
    }
}

impl TestShop {
    pub(crate) async fn trigger(&self, action: Json) {
        let accepted = self.0.trigger(serde_json::from_value(action.clone()).expect("an action")).await;
        accepted.unwrap_or_else(|error| panic!("{action}: {error}"));
    }

    pub(crate) async fn change(&self, patch: Json) {
        self.0.change(serde_json::from_value(patch).expect("a patch")).await.expect("it is switched");
    }

    pub(crate) async fn until(&self, what: &str, holds: impl Fn(&Status) -> bool) -> Status {
        let began = tokio::time::Instant::now();
        loop {
            let status = self.report();
            if holds(&status) {
                return status;
            }
            assert!(began.elapsed() < WAIT_MAX, "never {what}: {status:#?}");
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    }

    pub(crate) async fn idle(&self) -> Status {
        self.until("idle", |status| status.idle).await
    }

    /// All rows of a table, read in small pages.
    pub(crate) async fn rows(&self, table: &str) -> Vec<Row> {
        let (mut rows, mut before) = (Vec::new(), None);
        loop {
            let page = self.table(table, before, 40).await.expect("a page");
            rows.extend(page.rows);
            before = page.next;
            if before.is_none() {
                return rows;
            }
        }
    }

    /// Waits until it is idle, and checks its totals against its tables.
    pub(crate) async fn audited(&self) -> Status {
        let (status, least) = self.recounted().await;
        let found = status.sample.anomalies;
        assert_eq!([found.oversold, found.stale_views], [least.oversold, least.stale_views], "{status:#?}");
        status
    }

    /// The same after any history. A restock hides oversold units from the tables, and a lost event a stale view, so
    /// for those two the recount, which is returned too, is a lower bound.
    pub(crate) async fn recounted(&self) -> (Status, Anomalies) {
        let status = self.idle().await;
        let (orders, shipments) = (self.rows("orders").await, self.rows("shipments").await);
        let compensations = self.rows("compensations").await;
        let (mut lost, mut oversold) = (0, 0);
        for product in self.rows("stock").await {
            let count =
                |rows: &[Row]| rows.iter().filter(|row| row["product"] == product["product"]).count() as u64;
            let supplied = number(&product, "supplied") + count(&compensations);
            let sold = count(&orders);
            // The recount of an oversold product leaves a negative amount.
            let Value::Integer(amount) = product["amount"] else { panic!("{product:?}") };
            lost += sold.checked_add_signed(amount).expect("no more than was sold") - supplied;
            oversold += sold.saturating_sub(supplied);
        }
        let views = self.rows("order_view").await;
        let is_shipped = |view: &&Row| shipments.iter().any(|it| it["order_id"] == view["order_id"]);
        let behind =
            views.iter().filter(is_shipped).filter(|view| number(view, "version") < 3).count() as u64;
        let found = status.sample.anomalies;
        assert_eq!(
            [found.lost_updates, found.duplicate_orders, found.double_shipments],
            [lost, surplus(&orders, "request_key"), surplus(&shipments, "order_id")],
            "{status:#?}"
        );
        assert!(found.oversold >= oversold && found.stale_views >= behind, "{status:#?}");
        assert_eq!(status.sample.counters.orders, orders.len() as u64);
        let cancelled: Vec<&Row> =
            orders.iter().filter(|order| order["status"] == Value::Text("cancelled".into())).collect();
        let stranded =
            cancelled.iter().filter(|order| compensations.iter().all(|row| row["order_id"] != order["id"]));
        assert_eq!(
            [found.stranded_units, found.double_compensations, status.sample.counters.compensations],
            [stranded.count() as u64, surplus(&compensations, "order_id"), compensations.len() as u64],
            "{status:#?}"
        );
        assert_eq!(status.sample.gauges.buffer_depth, self.rows("buffer").await.len() as u64);
        if found.lost_events + status.sample.gauges.dead_letters == 0 {
            assert_eq!(views.len(), orders.len(), "every order has a view");
            assert_eq!(
                shipments.len() as u64,
                (orders.len() - cancelled.len()) as u64 + found.double_shipments
            );
            let outdated =
                views.iter().zip(&orders).filter(|(view, order)| view["version"] != order["version"]);
            assert_eq!(found.stale_views, outdated.count() as u64);
        }
        let mut least = found;
        least.oversold = oversold;
        least.stale_views = behind;
        (status, least)
    }

    /// The notices in the feed's snapshot.
    pub(crate) async fn notices(&self) -> Vec<Notice> {
        let first = self.watch().next().await.expect("a frame");
        let Frame::Snapshot { events, .. } = serde_json::from_str(&first).expect("a frame") else {
            panic!("the first frame is no snapshot: {first}");
        };
        events
    }

    /// The evidence of every anomaly in the feed.
    pub(crate) async fn all_evidence(&self) -> Vec<Evidence> {
        let anomalies = self.notices().await.into_iter().filter(|notice| notice.kind == NoticeKind::Anomaly);
        anomalies.map(|notice| self.anomaly(notice.id).expect("its evidence")).collect()
    }
}

/// The number of rows that repeat an earlier row's value in a column.
pub(crate) fn surplus(rows: &[Row], column: &str) -> u64 {
    let mut values: Vec<String> =
        rows.iter().filter(|row| row[column] != Value::Null).map(|row| row[column].to_string()).collect();
    let all = values.len();
    values.sort();
    values.dedup();
    (all - values.len()) as u64
}
