//! Checks that every challenge starts unsolved, can be solved, and accepts only sound solutions.

use lab_runner::LabRunner;
use lab_runner::content::challenges;
use model::spec::catalog::{Guarantee, GuaranteeValue};
use model::spec::schedule::Schedule;
use model::spec::{InjectedFault, Pace, Selector, Spec};
use model::teaching::challenge::{Challenge, ChallengeResult, Goal, Means, struck};

use crate::harness::{open_lab, run, seeds, verdict};

/// A search for an interleaving that holds gives up after this many seeds.
const SEARCHED_SEEDS: u64 = 10;

async fn outcome(lab: &LabRunner, challenge: &Challenge, spec: Spec) -> ChallengeResult {
    let spec = Spec { pace: Pace::Instant, ..spec };
    let entries = run(lab, spec.clone()).await;
    challenge.outcome(&spec, verdict(&entries), struck(&entries), &lab.catalog())
}

/// The challenge's spec with the counterexample's interleaving or faults.
fn solution(lab: &LabRunner, challenge: &Challenge) -> Spec {
    let witness = challenges::witness(challenge, &lab.catalog().strategies).expect("it has a counterexample");
    match challenge.means {
        Means::Order => Spec { schedule: witness.schedule, ..challenge.spec.clone() },
        _ => Spec { faults: witness.faults, ..challenge.spec.clone() },
    }
}

#[tokio::test]
async fn challenges_resolve_and_have_unique_names() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    let challenges = &catalog.challenges;
    assert_eq!(challenges.len(), challenges::count());
    for challenge in challenges {
        let same = challenges.iter().filter(|other| other.name == challenge.name);
        assert_eq!(same.count(), 1, "{}", challenge.name);
    }
}

#[tokio::test]
async fn break_challenges_can_be_solved_and_missed() {
    let (lab, _folder) = open_lab().await;
    for challenge in lab.catalog().challenges.iter().filter(|challenge| challenge.goal == Goal::Break) {
        let solved = outcome(&lab, challenge, solution(&lab, challenge)).await;
        assert_eq!(solved, ChallengeResult::Solved, "{}", challenge.name);
        assert_eq!(
            first_unbroken_outcome(&lab, challenge).await,
            Some(ChallengeResult::Held),
            "{}",
            challenge.name
        );
    }
}

/// The outcome of the first seeded interleaving that breaks no invariant.
async fn first_unbroken_outcome(lab: &LabRunner, challenge: &Challenge) -> Option<ChallengeResult> {
    for seed in 1..=SEARCHED_SEEDS {
        let seeded = Spec { seed, schedule: Schedule::Seeded, ..challenge.spec.clone() };
        let outcome = outcome(lab, challenge, seeded).await;
        if !matches!(outcome, ChallengeResult::Solved | ChallengeResult::Broke(_)) {
            return Some(outcome);
        }
    }
    None
}

#[tokio::test]
#[ignore = "slow: ./dev test more"]
async fn fix_challenges_have_a_sound_solution() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    for challenge in catalog.challenges.iter().filter(|challenge| challenge.means == Means::Strategy) {
        let given = outcome(&lab, challenge, challenge.spec.clone()).await;
        assert!(matches!(given, ChallengeResult::Broke(_)), "{}: {given:?}", challenge.name);
        let mut solved = Vec::new();
        for card in catalog.strategies_of(&challenge.spec.scenario) {
            let spec = Spec { strategy: card.name.clone(), ..challenge.spec.clone() };
            let is_missing =
                |cell: &Guarantee| cell.value == GuaranteeValue::NotOnThisEngine && cell.is_about(&spec);
            if card.guarantees.iter().any(is_missing) {
                continue;
            }
            if outcome(&lab, challenge, spec.clone()).await != ChallengeResult::Solved {
                continue;
            }
            for seed in seeds(1, 10).map(|seed| seed + 1) {
                let seeded = Spec { seed, schedule: Schedule::Seeded, pace: Pace::Instant, ..spec.clone() };
                let entries = run(&lab, seeded).await;
                assert!(!verdict(&entries).is_broken(), "{} by {}, seed {seed}", challenge.name, card.name);
            }
            solved.push((card.name.clone(), challenge.caveat(&spec, &catalog)));
        }
        println!("{}: {solved:?}", challenge.name);
        assert!(!solved.is_empty(), "{}", challenge.name);
    }
}

#[tokio::test]
async fn pause_challenge_may_only_drop_its_think_time() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    let challenge = catalog.challenge("the-holder-sleeps").expect("it is there");
    let mut spec = Spec { schedule: Schedule::Seeded, ..challenge.game_spec() };
    assert_eq!(spec.setting("think_ms"), 0);
    assert_eq!(outcome(&lab, challenge, spec.clone()).await, ChallengeResult::Held);
    spec.workload.insert("think_ms".into(), challenge.spec.setting("think_ms") + 1);
    assert_eq!(outcome(&lab, challenge, spec).await, ChallengeResult::Changed(vec!["think_ms".into()]));
}

#[tokio::test]
async fn changing_a_given_parameter_is_rejected() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    let challenge = catalog.challenge("two-buyers").expect("it is there");
    let mut spec = solution(&lab, challenge);
    spec.workload.insert("buyers".into(), 3);
    let entries = run(&lab, Spec { pace: Pace::Instant, ..spec.clone() }).await;
    let changed = ChallengeResult::Changed(vec!["buyers".into()]);
    assert_eq!(challenge.outcome(&spec, verdict(&entries), struck(&entries), &catalog), changed);
}

#[tokio::test]
async fn strategy_that_held_by_chance_is_lucky() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    let challenge = catalog.challenge("two-buyers-safe").expect("it is there");
    let outcome = first_unbroken_outcome(&lab, challenge).await;
    let Some(ChallengeResult::Lucky(assumptions)) = outcome else { panic!("{outcome:?}") };
    let card = catalog.strategy("stock", &challenge.spec.strategy).expect("it is there");
    let explains = |cell: &Guarantee| cell.value == GuaranteeValue::Breaks && cell.premises == assumptions;
    assert!(card.guarantees.iter().any(explains), "{assumptions}");
}

#[tokio::test]
async fn crash_at_an_unreached_step_is_reported() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    let challenge = catalog.challenge("charged-twice").expect("it is there");
    let crash = challenges::witness(challenge, &catalog.strategies).expect("it has a counterexample").faults;
    let nowhere = crash.iter().map(|crash| {
        let at = Selector { step: "sing".into(), ..crash.at.clone() };
        InjectedFault::new(crash.name(), at).expect("a known kind of fault")
    });
    let spec = Spec { faults: nowhere.collect(), ..challenge.spec.clone() };
    assert_eq!(outcome(&lab, challenge, spec).await, ChallengeResult::NotStruck);
}

#[tokio::test]
async fn end_to_end_needs_every_stage_sound() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    let challenge = catalog.challenge("the-whole-way").expect("it is there");
    let chosen = |weak: Option<(&str, u64)>| {
        let mut spec = challenge.spec.clone();
        let sound = [("request", 3), ("handed_on", 2), ("queue", 1), ("receipt", 1)];
        spec.workload.extend(sound.into_iter().chain(weak).map(|(stage, way)| (stage.to_owned(), way)));
        spec
    };
    let given = outcome(&lab, challenge, challenge.spec.clone()).await;
    assert!(matches!(given, ChallengeResult::Broke(_)), "{given:?}");
    for seed in seeds(2, 10).map(|seed| seed + 1) {
        let seeded = Spec { seed, schedule: Schedule::Seeded, ..chosen(None) };
        assert_eq!(outcome(&lab, challenge, seeded).await, ChallengeResult::Solved, "seed {seed}");
    }
    for weak in [("request", 1), ("handed_on", 1), ("queue", 0), ("receipt", 0)] {
        let outcome = outcome(&lab, challenge, chosen(Some(weak))).await;
        assert!(
            matches!(outcome, ChallengeResult::Lucky(_) | ChallengeResult::Broke(_)),
            "{weak:?}: {outcome:?}"
        );
    }
    let by_name = Spec { strategy: "every-stage".into(), ..challenge.spec.clone() };
    assert_eq!(outcome(&lab, challenge, by_name).await, ChallengeResult::Changed(vec!["strategy".into()]));
}

#[tokio::test]
async fn default_seed_solves_no_challenge() {
    let (lab, _folder) = open_lab().await;
    for challenge in lab.catalog().challenges.iter().filter(|challenge| challenge.means == Means::Order) {
        let by_chance = Spec { schedule: Schedule::Seeded, ..challenge.spec.clone() };
        assert_eq!(outcome(&lab, challenge, by_chance).await, ChallengeResult::Held, "{}", challenge.name);
    }
}

#[tokio::test]
async fn leases_pass_and_weak_transfers_do_not() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    let chosen = |name: &str, strategy: &str| {
        let challenge = catalog.challenge(name).expect("it is there");
        (challenge, Spec { strategy: strategy.into(), ..challenge.spec.clone() })
    };
    for strategy in ["distributed-lock", "distributed-lock-fenced-late", "distributed-lock-no-owner-check"] {
        let (challenge, spec) = chosen("two-buyers-safe", strategy);
        assert!(challenge.caveat(&spec, &catalog).is_some_and(|by| by.contains("holder")), "{strategy}");
        assert_eq!(outcome(&lab, challenge, spec).await, ChallengeResult::Solved, "{strategy}");
    }
    for strategy in ["transaction-only", "locks-on-moved"] {
        let (challenge, spec) = chosen("each-within-the-limit-safe", strategy);
        let outcome = outcome(&lab, challenge, spec).await;
        assert!(
            matches!(&outcome, ChallengeResult::Lucky(by) if by.contains("PostgreSQL")),
            "{strategy}: {outcome:?}"
        );
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn database_changes_only_if_required() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    let challenge = catalog.challenge("two-buyers-safe").expect("it is there");
    let on_postgres = |strategy: &str| {
        let mut spec = Spec { strategy: strategy.into(), ..challenge.spec.clone() };
        spec.engine.store = "postgres".into();
        outcome(&lab, challenge, spec)
    };
    assert_eq!(on_postgres("advisory-lock").await, ChallengeResult::Solved);
    assert_eq!(on_postgres("row-lock").await, ChallengeResult::Changed(vec!["engine.store".into()]));
}
