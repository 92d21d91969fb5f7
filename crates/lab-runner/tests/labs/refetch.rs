//! Tests consumers that fetch an order's state from the source, without and with a lock.

use model::journal::verdict::Ruling;
use model::spec::{Pace, Spec};

use crate::explanations::{check, counterexample, spec_at, wording};
use crate::harness::{STORES, open_lab, run, run_at, seeds, verdict};

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn lock_fixes_a_stale_fetch() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    for store in STORES {
        let entries = run(&lab, counterexample(&catalog, "refetch", "final-view-correct", store)).await;
        let explanation = check(store, &entries, &catalog);
        let fix = spec_at(&explanation.next[0].address, &catalog).expect("a run");
        assert_eq!(fix.strategy, "refetch-locked");
        let fixed = run(&lab, Spec { pace: Pace::Instant, ..fix }).await;
        assert!(verdict(&fixed).holds(), "on {store}");
        let both = format!("{}\n\n{}", wording(&explanation), wording(&check(store, &fixed, &catalog)));
        insta::assert_snapshot!(format!("older_response_on_{store}"), both);
    }
}

#[tokio::test]
async fn late_event_is_harmless_with_one_consumer() {
    let (lab, _folder) = open_lab().await;
    let address = |strategy: &str| {
        format!("/labs/messages?strategy={strategy}&consumers=1&late-message=order-1/event%231")
    };
    assert!(verdict(&run_at(&lab, &address("arrival-order")).await).is_broken());
    let entries = run_at(&lab, &address("refetch")).await;
    assert!(verdict(&entries).holds(), "{:?}", verdict(&entries));
    insta::assert_snapshot!(wording(&check("a late event", &entries, &lab.catalog())));
}

#[tokio::test]
async fn event_is_lost_only_if_never_fetched() {
    let (lab, _folder) = open_lab().await;
    let address =
        "/labs/messages?strategy=refetch-locked&consumers=1&poison=order-1/event%232&schedule=recorded";
    for (choices, ruling) in [
        ("publisher/publish%231,publisher/publish%232", Ruling::Holds),
        ("publisher/publish%231,consumer-1/ack%231", Ruling::Broken),
    ] {
        let entries = run_at(&lab, &format!("{address}&choices={choices}")).await;
        check(choices, &entries, &lab.catalog());
        for invariant in ["no-event-lost", "final-view-correct"] {
            assert_eq!(
                verdict(&entries).on(invariant).map(|it| it.ruling),
                Some(ruling),
                "{invariant}: {choices}"
            );
        }
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn the_lock_keeps_the_view_correct_in_live_runs() {
    let (lab, _folder) = open_lab().await;
    for (store, seed) in STORES.into_iter().flat_map(|store| seeds(1, 10).map(move |seed| (store, seed))) {
        let address = format!(
            "/labs/messages?strategy=refetch-locked&consumers=6&orders=3&steps=5&held_back=30&doubled=30\
             &schedule=live&engine.store={store}&seed={seed}"
        );
        let entries = run_at(&lab, &address).await;
        for invariant in ["final-view-correct", "view-never-goes-back", "no-event-lost"] {
            let judgement = verdict(&entries).on(invariant).expect("it is judged");
            assert_eq!(judgement.ruling, Ruling::Holds, "{address}: {judgement:?}");
        }
    }
}
