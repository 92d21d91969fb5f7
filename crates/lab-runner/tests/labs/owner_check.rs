//! Tests a late release of a lease, without and with an owner check.

use model::journal::event::{Entry, Event, LeaseReleased};
use model::spec::{Pace, Spec};

use crate::explanations::{check, counterexample, spec_at, wording};
use crate::harness::{STORES, open_lab, run, run_at, seeds, verdict};

const UNCHECKED: &str = "distributed-lock-no-owner-check";

/// Returns the holders whose leases another actor released.
fn freed(entries: &[Entry]) -> Vec<&str> {
    let holders = entries.iter().filter_map(|entry| match &entry.event {
        Event::LeaseReleased(LeaseReleased { freed: Some(freed), .. }) => Some(freed.holder.as_str()),
        _ => None,
    });
    holders.collect()
}

/// Whether a lease was granted before the previous one had expired or been released by its own holder.
fn has_two_holders(entries: &[Entry]) -> bool {
    let mut current: Option<(i64, u64)> = None;
    entries.iter().any(|entry| match &entry.event {
        Event::LeaseGranted { token, until_us: Some(until_us), .. } => {
            current.replace((*token, *until_us)).is_some_and(|(_, end_us)| entry.at_us < end_us)
        }
        Event::LeaseReleased(released) => {
            current.take_if(|(token, _)| *token == released.token);
            false
        }
        _ => false,
    })
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn owner_check_fixes_a_late_release() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    for store in STORES {
        let entries = run(&lab, counterexample(&catalog, UNCHECKED, "no-lost-update", store)).await;
        // The second buyer has lost its lease without knowing, so its own release ends the third one's.
        assert_eq!(freed(&entries), ["buyer-2", "buyer-3"], "on {store}");
        assert!(verdict(&entries).is_broken() && has_two_holders(&entries), "on {store}");
        let explanation = check(store, &entries, &catalog);
        let fix = spec_at(&explanation.next[0].address, &catalog).expect("a run");
        assert_eq!(fix.strategy, "distributed-lock");
        let fixed = run(&lab, Spec { pace: Pace::Instant, ..fix }).await;
        assert!(verdict(&fixed).holds() && !has_two_holders(&fixed), "on {store}");
        let both = format!("{}\n\n{}", wording(&explanation), wording(&check(store, &fixed, &catalog)));
        insta::allow_duplicates!(insta::assert_snapshot!("late_release", both));
    }
}

#[tokio::test]
async fn owner_check_prevents_two_holders() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    let mut shared = 0;
    for seed in seeds(6, 40) {
        let address = |strategy: &str| {
            format!(
                "/labs/concurrency?strategy={strategy}&buyers=4&purchases=3&quantity=20&pauses=20&seed={seed}"
            )
        };
        assert!(!has_two_holders(&run_at(&lab, &address("distributed-lock")).await), "seed {seed}");
        let entries = run_at(&lab, &address(UNCHECKED)).await;
        check(&format!("seed {seed}"), &entries, &catalog);
        shared += usize::from(has_two_holders(&entries));
    }
    assert!(shared > 0, "these pauses do no harm without the check either");
}

#[tokio::test]
async fn owner_check_does_not_stop_a_late_write() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    for strategy in [UNCHECKED, "distributed-lock"] {
        let address = format!(
            "/labs/concurrency?strategy={strategy}&pause=buyer-1/write%231&schedule=recorded&choices="
        );
        let entries = run_at(&lab, &address).await;
        assert!(verdict(&entries).is_broken() && freed(&entries).is_empty(), "{strategy}");
        let fix = spec_at(&check(strategy, &entries, &catalog).next[0].address, &catalog).expect("a run");
        assert_eq!(fix.strategy, "distributed-lock-fenced");
    }
}

#[tokio::test]
async fn raft_client_releases_only_its_own_lease() {
    let (lab, _folder) = open_lab().await;
    let mut spec = counterexample(&lab.catalog(), UNCHECKED, "no-lost-update", "sqlite");
    spec.engine.locks = model::spec::RAFT.into();
    let entries = run(&lab, spec).await;
    assert!(verdict(&entries).holds() && freed(&entries).is_empty(), "{:?}", verdict(&entries));
}
