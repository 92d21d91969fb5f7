//! Finds out whether a poll would get work.

use script::Failure;

use super::World;
use super::background::RoundId;
use crate::step::edits::Edit;
use crate::transport::postgres::Trial;

impl World {
    /// What a round would find, if its process sent it now and these edits had been made.
    pub async fn trial(&mut self, process: usize, round: RoundId, edits: &[Edit]) -> Result<Trial, Failure> {
        let round = &self.router.background.rounds[round];
        if round.is_periodic {
            return Ok(Trial::default());
        }
        let mut probes = round.probes.clone();
        if let (Some(first), Some(Some(latest))) = (probes.first_mut(), round.senders.get(&process)) {
            *first = latest.clone();
        }
        self.database.try_out(process, &round.relevant(edits), &probes).await
    }

    pub(super) async fn learn_idle_answer(&mut self, round: RoundId) -> Result<(), Failure> {
        let Some(process) = self.router.background.rounds[round].senders.keys().next().copied() else {
            return Ok(());
        };
        let first = self.trial(process, round, &[]).await?;
        let second = self.trial(process, round, &[]).await?;
        let round = &mut self.router.background.rounds[round];
        round.has_steady_rows = first == second;
        round.quiet_answers = vec![round.answer_of(second)];
        Ok(())
    }
}
