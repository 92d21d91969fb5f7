//! Reads a shop's settings from the page's address and writes them back.

use model::shop::{
    Engines, Ordering, Patch, Protection, Protections, ProtectionsPatch, Setting, Settings, Status, Stock,
    Traffic, TrafficPatch,
};

use super::text;
use crate::dashboard::stage::triggers;
use crate::routes::address::{PRESENT_KEY, Pairs};

/// Names a trigger that is pressed once, when the page opens.
pub const TRIGGER_KEY: &str = "trigger";
/// Names the scene to show in place of the full dashboard.
pub const SCENE_KEY: &str = "scene";
/// Names the shop to watch.
pub const SHOP_KEY: &str = "system";
/// Opens the flash sale's panel.
pub const SALE_KEY: &str = "sale";
/// Opens the customer's view.
pub const BUY_KEY: &str = "buy";
pub const RANDOM_FAULTS_KEY: &str = "random_faults";
/// The keys of the engines, which are also their ports in the catalog.
pub const PORTS: [&str; 3] = ["store", "broker", "locks"];

/// All settings of a shop.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Setup {
    pub protections: Protections,
    pub traffic: Traffic,
    pub engine: Engines,
}

impl Default for Setup {
    fn default() -> Self {
        Self { protections: Protections::ON, traffic: Traffic::DEFAULT, engine: Engines::default() }
    }
}

impl Setup {
    pub fn of(status: &Status) -> Self {
        Self { protections: status.protections, traffic: status.traffic, engine: status.engine.clone() }
    }

    /// The patch that gives a running shop these protections and this traffic.
    pub fn patch(&self) -> Patch {
        Patch { protections: self.protections.into(), traffic: self.traffic.into() }
    }

    /// These settings with a patch applied.
    pub fn with(self, patch: &Patch) -> Self {
        Self {
            protections: self.protections.with(patch.protections),
            traffic: self.traffic.with(patch.traffic),
            ..self
        }
    }

    /// The body that creates such a shop.
    pub fn settings(&self) -> Settings {
        let Patch { protections, traffic, .. } = self.patch();
        Settings { protections, traffic, engine: self.engine.clone() }
    }

    /// The name of the engine at one of the [`PORTS`].
    pub fn engine_at(&self, port: &str) -> &str {
        match port {
            "store" => &self.engine.store,
            "broker" => &self.engine.broker,
            _ => &self.engine.locks,
        }
    }

    pub fn set_engine(&mut self, port: &str, name: String) {
        match port {
            "store" => self.engine.store = name,
            "broker" => self.engine.broker = name,
            _ => self.engine.locks = name,
        }
    }

    /// The settings that differ from the defaults, for the address.
    pub fn pairs(&self) -> Pairs {
        let defaults = Self::default().all_pairs();
        self.all_pairs().into_iter().filter(|pair| !defaults.contains(pair)).collect()
    }

    /// The engines that differ from the defaults, for the address.
    pub fn engine_pairs(&self) -> Pairs {
        Self { engine: self.engine.clone(), ..Self::default() }.pairs()
    }

    fn all_pairs(&self) -> Pairs {
        let protections =
            Protection::ALL.iter().map(|key| (key.name(), self.protections.value(*key).to_owned()));
        let traffic = self.traffic;
        let is_chosen = |setting: &&Setting| **setting != Setting::OrdersPerS || !traffic.automatic;
        let pair = |setting: &Setting| Some((setting.name(), setting.format(traffic.get(*setting)?)));
        let faults = (RANDOM_FAULTS_KEY, u8::from(traffic.random_faults).to_string());
        let numbers = Setting::ALL.iter().filter(is_chosen).filter_map(pair).chain([faults]);
        let engines = PORTS.map(|port| (port, self.engine_at(port).to_owned()));
        protections.chain(numbers).chain(engines).map(|(key, value)| (key.to_owned(), value)).collect()
    }
}

/// The settings and options that a URL asks for.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PageRequest {
    /// The settings that the URL names, with defaults for the others.
    pub setup: Setup,
    /// Whether it names a protection or a traffic setting. If not, a shop that is reused keeps its own.
    pub has_settings: bool,
    /// Whether it names an engine. If not, a shop on any engines is reused.
    pub has_engine: bool,
    pub shop: Option<String>,
    pub scene: Option<String>,
    pub wants_sale: bool,
    pub is_presenting: bool,
    /// One sentence for each value that was ignored.
    pub faults: Vec<String>,
    /// The keys that are not the shop's.
    pub other_keys: Vec<String>,
}

impl PageRequest {
    /// Parses a URL's query. Invalid values are ignored and reported.
    pub fn read(pairs: &[(String, String)]) -> Self {
        let mut request = Self::default();
        for (key, value) in pairs {
            if let Err(expected) = request.take(key, value) {
                request.faults.push(text::ignored(key, value, &expected));
            }
        }
        request
    }

    /// Applies one pair, or returns a description of the valid values.
    fn take(&mut self, key: &str, value: &str) -> Result<(), String> {
        let traffic = &mut self.setup.traffic;
        match key {
            _ if let Some(setting) = Setting::named(key) => {
                let value = setting.parse(value).ok_or_else(|| setting.expected())?;
                *traffic = traffic.with(TrafficPatch::default().and(setting, Some(value)));
                self.has_settings = true;
            }
            RANDOM_FAULTS_KEY => {
                traffic.random_faults = match value {
                    "1" | "true" => true,
                    "0" | "false" => false,
                    _ => return Err("1 or 0".to_owned()),
                };
                self.has_settings = true;
            }
            SCENE_KEY => self.scene = Some(value.to_owned()),
            SALE_KEY => self.wants_sale = value != "0",
            PRESENT_KEY => self.is_presenting = true,
            // The id becomes part of a path.
            SHOP_KEY if is_id(value) => self.shop = Some(value.to_owned()),
            SHOP_KEY => return Err("the id of a shop".to_owned()),
            TRIGGER_KEY => {
                triggers::named(value).ok_or("the name of a trigger, such as duplicate or cut-broker")?;
            }
            port if PORTS.contains(&port) => {
                self.setup.set_engine(port, value.to_owned());
                self.has_engine = true;
            }
            _ => {
                let Some(protection) = Protection::named(key) else {
                    self.other_keys.push(key.to_owned());
                    return Ok(());
                };
                let patch =
                    ProtectionsPatch::of(protection, value).ok_or_else(|| valid_values(protection))?;
                self.setup.protections = self.setup.protections.with(patch);
                self.has_settings = true;
            }
        }
        Ok(())
    }
}

fn is_id(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
}

/// Describes the valid values of a protection.
fn valid_values(protection: Protection) -> String {
    let names: Vec<&str> = match protection {
        Protection::Stock => Stock::ALL.iter().map(|stock| stock.name()).collect(),
        Protection::Ordering => Ordering::ALL.iter().map(|ordering| ordering.name()).collect(),
        _ => vec![Protections::OFF.value(protection), Protections::ON.value(protection)],
    };
    format!("one of {}", names.join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn settings_round_trip_without_defaults() {
        assert_eq!(Setup::default().pairs(), []);
        let traffic = Traffic {
            orders_per_s: 20,
            automatic: false,
            payment_check_ms: 50,
            relay_limit_per_s: Some(0),
            replicas: 2,
            random_faults: true,
            backoff: model::shop::Backoff::Fixed,
            inbox_keeps_s: Some(5),
            ..Traffic::DEFAULT
        };
        let mut setup = Setup { protections: Protections::OFF, traffic, ..Setup::default() };
        setup.set_engine("store", "postgres".into());
        let request = PageRequest::read(&setup.pairs());
        assert_eq!((request.setup, request.has_settings, request.has_engine), (setup, true, true));
    }

    #[test]
    fn invalid_value_is_reported_and_ignored() {
        let pairs = [("stock", "hope"), ("orders_per_s", "2001"), ("replicas", "3"), ("system", "../runs")];
        let request = PageRequest::read(&pairs.map(|(key, value)| (key.to_owned(), value.to_owned())));
        assert_eq!(request.faults.len(), pairs.len());
        for ((key, value), fault) in pairs.iter().zip(&request.faults) {
            assert!(fault.contains(key) && fault.contains(value), "{fault}");
        }
        assert_eq!(PageRequest { faults: Vec::new(), ..request }, PageRequest::default());
    }
}
