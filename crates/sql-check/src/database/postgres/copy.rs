//! Runs a query string whose `COPY ... FROM stdin` statements get their rows from us.

use std::io;

use postgres_protocol::message::backend::Message;
use postgres_protocol::message::frontend;

use super::wire::{Connection, error_of};
use crate::Failure;
use crate::database::{Answer, Keep};

/// The size of one message with rows.
const CHUNK_BYTES_MAX: usize = 256 * 1024;

impl Connection {
    /// Each COPY gets the next of `inputs`. The answer has no rows.
    pub(crate) async fn execute_with_input(&mut self, sql: &str, inputs: &[&str]) -> Result<Answer, Failure> {
        if inputs.is_empty() {
            return self.execute(sql, Keep::Nothing).await;
        }
        let answer = self.exchange_with_input(sql, inputs).await;
        let answer = answer
            .map_err(|error| Failure::Engine(format!("The connection to PostgreSQL was lost: {error}.")))?;
        if answer.error.is_none() {
            self.roles.record(sql);
        }
        Ok(answer)
    }

    async fn exchange_with_input(&mut self, sql: &str, inputs: &[&str]) -> io::Result<Answer> {
        self.status.take().ok_or_else(|| io::Error::other("an earlier query was cut off"))?;
        self.send(|buffer| frontend::query(sql, buffer)).await?;
        let mut inputs = inputs.iter();
        let mut answer = Answer::default();
        loop {
            match self.receive().await? {
                Message::CopyInResponse(_) => match inputs.next() {
                    Some(input) => self.send_input(input).await?,
                    None => self.send(|buffer| frontend::copy_fail("no rows follow it", buffer)).await?,
                },
                Message::ErrorResponse(body) => answer = Answer::failed(error_of(body.fields()).1),
                Message::ReadyForQuery(body) => {
                    self.status = Some(body.status());
                    return Ok(answer);
                }
                _ => {}
            }
        }
    }

    async fn send_input(&mut self, input: &str) -> io::Result<()> {
        for chunk in input.as_bytes().chunks(CHUNK_BYTES_MAX) {
            self.send(|buffer| frontend::CopyData::new(chunk).map(|data| data.write(buffer))).await?;
        }
        self.send(|buffer| {
            frontend::copy_done(buffer);
            Ok(())
        })
        .await
    }
}
