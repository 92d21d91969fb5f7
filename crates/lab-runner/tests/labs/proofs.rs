//! Checks that the stored proofs and the catalog's guarantees agree.

use model::spec::catalog::GuaranteeValue;
use model::teaching::proof::NOT_PROVEN;

use crate::harness::open_lab;

#[tokio::test]
async fn every_stored_proof_matches_a_guarantee_and_confirms_it() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    let proofs = lab_runner::content::proofs::on_file(&lab.catalog().scenarios);
    assert!(!proofs.cells.is_empty(), "the file is read");
    for proof in &proofs.cells {
        let place = format!("{}/{}/{}", proof.strategy, proof.invariant, proof.engine);
        let card = catalog.strategy(&proof.scenario, &proof.strategy).expect(&place);
        assert!(card.guarantees.iter().any(|cell| proof.is_about(&card.name, cell)), "{place}: {proof:?}");
        assert!(proof.proved && proof.contradicted_by.is_none() && proof.seeds > 0, "{place}");
        assert!(!proof.engine_version.is_empty() && proof.date.len() == 10, "{place}");
    }
}

#[tokio::test]
async fn each_guarantee_describes_its_stored_proof() {
    let (lab, _folder) = open_lab().await;
    let proofs = lab_runner::content::proofs::on_file(&lab.catalog().scenarios);
    for card in &lab.catalog().strategies {
        for cell in &card.guarantees {
            let place = format!("{}/{}/{}", card.name, cell.invariant, cell.engine);
            let on_file = proofs.cells.iter().find(|proof| proof.is_about(&card.name, cell));
            let expected = match (on_file, cell.value) {
                (Some(proof), value) => {
                    assert!(
                        cell.proof.contains(&proof.engine_version) && cell.proof.contains(&proof.date),
                        "{}",
                        cell.proof
                    );
                    let seeds = (value != GuaranteeValue::Breaks).then_some(proof.seeds);
                    let figures = [seeds, proof.orders, proof.kills].into_iter().flatten();
                    for figure in figures {
                        assert!(cell.proof.contains(&format!(" {figure} ")), "{}", cell.proof);
                    }
                    assert_eq!(proof.through_nats.is_some(), cell.proof.contains("NATS"));
                    proof.words()
                }
                (None, GuaranteeValue::NotOnThisEngine) => String::new(),
                (None, _) => NOT_PROVEN.to_owned(),
            };
            assert_eq!(cell.proof, expected, "{place}");
        }
    }
}
