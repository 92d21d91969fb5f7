//! `--engine kafka=…` and `--engine rabbitmq=…`: reads them, connects, and tries a shop on each for `doctor`.

mod temporary;

use std::time::Duration;

use futures::future::join_all;
use lab_runner::backends::broker::shop_brokers::ShopBrokers;
use lab_runner::{Config, LabRunner, Priority};
use model::shop::{KAFKA, OrderRequest, RABBITMQ, SHOP_BROKER_PORT, Settings};
use model::spec::catalog::EngineCard;
use shop::{Shop, Shops};
use tokio::time::{sleep, timeout};

use self::temporary::Server;
use super::engines::split;
use super::exit::{Exit, Failure};
use super::folders::Scratch;

const TEMPORARY: &str = "temporary";
/// How long `doctor` waits for its order's events.
const TEST_ORDER_MAX: Duration = Duration::from_secs(30);
const LOOK_EVERY: Duration = Duration::from_millis(50);

/// The brokers of one command, and the servers that it has started for them.
#[derive(Default)]
pub(super) struct Brokers {
    pub connected: ShopBrokers,
    servers: Vec<Server>,
}

fn no_engine(sentence: String) -> Failure {
    Failure { exit: Exit::NoEngine, sentence }
}

/// The brokers that the flags name, each with its address.
fn read(flags: &[String]) -> Result<Vec<(&'static str, String)>, Failure> {
    let (parts, mut named) = (flags.iter().flat_map(|flag| split(flag)).collect::<Vec<_>>(), Vec::new());
    for name in [KAFKA, RABBITMQ] {
        let mut urls = parts.iter().filter_map(|part| part.strip_prefix(name)?.strip_prefix('='));
        let Some(url) = urls.next() else { continue };
        if urls.next().is_some() {
            return Err(Failure::usage(format!(
                "--engine names {name} twice; name it once, with all its servers."
            )));
        }
        // `temporary` reads as a host's name.
        ShopBrokers::check_address(name, url).map_err(Failure::usage)?;
        named.push((name, url.to_owned()));
    }
    Ok(named)
}

/// What the catalog of a server with these flags would say of its brokers. [`check`] reports a flag that is wrong.
pub(super) fn cards(flags: &[String]) -> Vec<EngineCard> {
    let card = |(name, _): (&str, String)| EngineCard {
        port: SHOP_BROKER_PORT.into(),
        name: name.into(),
        title: name.into(),
        available: true,
        remedy: String::new(),
        note: String::new(),
    };
    read(flags).unwrap_or_default().into_iter().map(card).collect()
}

impl Brokers {
    /// Starts the temporary brokers that the flags ask for, and connects to all.
    pub(super) async fn connect(flags: &[String]) -> Result<Self, Failure> {
        Self::connect_to(read(flags)?).await
    }

    async fn connect_to(named: Vec<(&'static str, String)>) -> Result<Self, Failure> {
        let provide = async |(name, url): (&'static str, String)| match url.as_str() {
            TEMPORARY => temporary::start(name).await.map(|(server, url)| (name, url, Some(server))),
            _ => Ok((name, url, None)),
        };
        let mut brokers = Self::default();
        for provided in join_all(named.into_iter().map(provide)).await {
            let (name, url, server) = provided.map_err(no_engine)?;
            brokers.servers.extend(server);
            brokers.connected.add(name, &url).await.map_err(no_engine)?;
        }
        Ok(brokers)
    }

    /// A line for each broker.
    pub(crate) fn startup_text(&self) -> String {
        self.connected.shown().iter().map(|shown| format!("  {shown}\n")).collect()
    }

    /// Stops the temporary brokers, and waits until their files are gone.
    pub(super) async fn remove(self) {
        join_all(self.servers.into_iter().map(Server::remove)).await;
    }
}

/// Runs a shop on each broker, because one that answers may still refuse a topic or a consumer.
pub(super) async fn check(flags: &[String]) -> Vec<Result<String, Failure>> {
    let named = match read(flags) {
        Ok(named) => named,
        Err(failure) => return vec![Err(failure)],
    };
    let check_one = async |(name, url): (&'static str, String)| {
        let brokers = Brokers::connect_to(vec![(name, url)]).await?;
        let (tried, shown) =
            (try_shop(name, brokers.connected.clone()).await, brokers.connected.shown().concat());
        brokers.remove().await;
        tried.map(|()| format!("the shop has shipped a test order through {shown}"))
    };
    join_all(named.into_iter().map(check_one)).await
}

async fn try_shop(name: &str, brokers: ShopBrokers) -> Result<(), Failure> {
    let scratch = Scratch::new()?;
    let config = Config { data: scratch.folder().to_owned(), shop_brokers: brokers, ..Config::default() };
    let lab = LabRunner::open(config).await?;
    let (shops, mut settings) = (Shops::new(lab.clone()), Settings::default());
    (settings.engine.broker, settings.traffic.orders_per_s) = (name.to_owned(), Some(0));
    let shipped = match shops.start(settings, Priority::InTurn).await {
        Ok(shop) => ship_one_order(&shop).await,
        Err(error) => Err(error.to_string()),
    };
    shops.close().await;
    lab.close().await;
    shipped.map_err(no_engine)
}

async fn ship_one_order(shop: &Shop) -> Result<(), String> {
    shop.order(OrderRequest::default(), None).await.map_err(|error| error.to_string())?;
    let settled = async {
        loop {
            let status = shop.report();
            match status.down.unreachable.into_values().next() {
                Some(cause) => return Err(cause),
                None if status.idle => return Ok(()),
                None => sleep(LOOK_EVERY).await,
            }
        }
    };
    let late = || Err(format!("a test order did not ship within {} s", TEST_ORDER_MAX.as_secs()));
    timeout(TEST_ORDER_MAX, settled).await.unwrap_or_else(|_| late())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wrong_flag_is_refused_without_its_password() {
        let read = |flag: &str| read(&[flag.to_owned()]);
        let named = read("nats=nats://a:1,rabbitmq=amqp://u:secret@a:1,b:2/host").unwrap();
        assert_eq!(named, [(RABBITMQ, "amqp://u:secret@a:1,b:2/host".to_owned())]);
        for flag in [
            "rabbitmq=http://u:secret@a",
            "rabbitmq=a,rabbitmq=b",
            "kafka=kafka://u:secret@a:port",
            "rabbitmq=",
        ] {
            let failure = read(flag).unwrap_err();
            assert!(failure.exit == Exit::BadSpec && !failure.sentence.contains("secret"), "{failure:?}");
        }
    }
}
