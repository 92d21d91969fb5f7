//! Stores a learner's work on each shop of an incident, and the order in which they have opened those shops.

use model::shop::incidents::{Attempt, CASE_KEY, Incident, QueryResult, SEED_KEY, Seed, Solution};
use serde::{Deserialize, Serialize};

use crate::platform::browser::work;

/// A [`CaseShop`] in storage: the index of its case, and the number of its seed.
type StoredShop = (usize, Option<String>);

/// One case of an incident, in one shop.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct CaseShop {
    pub index: usize,
    /// `None` for the small shop.
    pub seed: Option<Seed>,
}

impl CaseShop {
    /// The shops of an incident that the learner has opened, the latest first.
    pub fn opened(incident: &Incident) -> Vec<Self> {
        let stored: Vec<StoredShop> = work::load(&incident.address()).unwrap_or_default();
        stored.into_iter().filter_map(|shop| Self::parse(incident, shop)).collect()
    }

    /// Stores that this is the shop which the learner has opened last.
    pub fn open(self, incident: &Incident) {
        let others = Self::opened(incident).into_iter().filter(|shop| *shop != self);
        let stored = |shop: Self| (shop.index, shop.seed.map(|seed| seed.to_string()));
        let shops: Vec<StoredShop> = std::iter::once(self).chain(others).map(stored).collect();
        work::save(&incident.address(), &shops);
    }

    /// The address of the shop's page.
    pub fn address(self, incident: &Incident) -> String {
        let seed = self.seed.map(|seed| format!("&{SEED_KEY}={seed}")).unwrap_or_default();
        format!("{}?{CASE_KEY}={}{seed}", incident.address(), self.index + 1)
    }

    fn parse(incident: &Incident, (index, seed): StoredShop) -> Option<Self> {
        let seed = match seed {
            Some(number) => Some(Seed::parse(&number)?),
            None => None,
        };
        (index < incident.cases.len()).then_some(Self { index, seed })
    }
}

/// What the learner has done on one [`CaseShop`].
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Work {
    /// Each fix that was graded, by its name, and whether it helped.
    pub grades: Vec<(String, bool)>,
    /// The fixes that were graded, up to the one that solved the case.
    pub tries: u32,
    /// The fix that was graded last.
    pub latest: Option<(String, Attempt)>,
    /// The solution stays while the learner tries the other fixes.
    pub solution: Option<Solution>,
    /// None until the learner edits the first query.
    pub sql: Option<String>,
    /// The number of graded queries, up to the first right one. An error has no grade.
    pub query_tries: u32,
    /// The first right query's result.
    pub answer: Option<QueryResult>,
    /// The query that gave `answer`. Earlier releases stored none.
    pub answer_sql: Option<String>,
    /// Whether the learner has asked for the answer.
    pub has_given_up: bool,
}

/// Takes over the entry of an earlier release, which kept the work on one shop of each incident.
/// Returns the address of that shop; none if the entry is damaged.
pub fn adopt(name: &str, json: &str) -> Option<String> {
    #[derive(Deserialize)]
    struct Entry {
        shop: StoredShop,
    }
    let incident = Incident::named(name)?;
    let Entry { shop } = serde_json::from_str(json).ok()?;
    let shop = CaseShop::parse(incident, shop)?;
    let address = shop.address(incident);
    work::save_json(&address, json);
    shop.open(incident);
    Some(address)
}
