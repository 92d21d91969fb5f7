//! Adds an interruption and a verdict to each run that an earlier process left unfinished.
//!
//! Entries are published only after they are committed, so nothing that a client saw is missing. What the database did
//! between the last entry and the end of the process is unknown, and the verdict judges the stored entries.

use model::checks::Judge;
use model::journal::event::{Entry, Event};
use model::journal::wire::RunState;
use model::spec::Spec;
use rusqlite::{OptionalExtension, Row, params};

use super::HeaderOf;
use super::chunk::{Chunk, Packer};
use super::file::{self, File};
use crate::Error;
use crate::journal::recorder::Draft;

/// The reason recorded for such a run.
const REASON: &str = "the program ended before the run did";

/// Ends the runs that were left unfinished. Returns their number.
pub(super) fn finish_cut_off(file: &mut File, header_of: HeaderOf) -> Result<usize, Error> {
    let mut packer = Packer::new()?;
    let runs = unfinished_runs(file)?;
    for run in &runs {
        if let Err(error) = finish(file, &mut packer, run, REASON, header_of) {
            // One unreadable run must not block the others.
            tracing::warn!(run, %error, "a run that was cut off could not be judged");
            file::mark(file.connection(), run, RunState::Interrupted, None)?;
        }
    }
    Ok(runs.len())
}

fn unfinished_runs(file: &File) -> rusqlite::Result<Vec<String>> {
    let text = "select id from runs where state in ('queued', 'running') order by id";
    file.connection().prepare(text)?.query_map([], |row| row.get(0))?.collect()
}

/// Ends one run by adding the interruption and the verdict that its journal lacks. Returns the added entries.
pub(super) fn finish(
    file: &mut File,
    packer: &mut Packer,
    run: &str,
    reason: &str,
    header_of: HeaderOf,
) -> Result<Option<Chunk>, Error> {
    let mut judge = Judge::default();
    let (mut last, mut interrupted, mut verdict) = (None::<Entry>, false, None);
    while let Some(entries) = read_chunk(file, run, last.as_ref().map_or(0, |entry| entry.seq))? {
        for entry in &entries {
            judge.see(entry);
            match &entry.event {
                Event::Interrupted { .. } => interrupted = true,
                Event::Verdict(found) => verdict = Some((**found).clone()),
                _ => {}
            }
        }
        last = entries.into_iter().last();
    }
    let mut added = Vec::new();
    // A run that never began has no entries at all, and a journal begins with its header.
    if last.is_none()
        && let Some(header) = header_of(&read_spec(file, run)?)
    {
        let header = entry_after(None, header);
        judge.see(&header);
        added.push(header.clone());
        last = Some(header);
    }
    let verdict = verdict.unwrap_or_else(|| {
        if !interrupted {
            let cut = entry_after(last.as_ref(), Event::Interrupted { reason: reason.to_owned() });
            judge.see(&cut);
            interrupted = true;
            added.push(cut.clone());
            last = Some(cut);
        }
        let verdict = judge.verdict();
        added.push(entry_after(last.as_ref(), Event::Verdict(Box::new(verdict.clone()))));
        verdict
    });
    let added = Chunk::of(&added)?;
    let state = if interrupted { RunState::Interrupted } else { RunState::Finished };
    file.commit(|file| {
        added.iter().try_for_each(|chunk| file::append(file, packer, run, chunk))?;
        file::mark(file, run, state, Some(&verdict))
    })?;
    Ok(added)
}

fn read_spec(file: &File, run: &str) -> Result<Spec, Error> {
    let text = "select spec from runs where id = ?1";
    let spec: String = file.connection().query_row(text, [run], |row| row.get(0))?;
    serde_json::from_str(&spec).map_err(|error| Error::new(error.to_string()))
}

fn read_chunk(file: &File, run: &str, after: u64) -> Result<Option<Vec<Entry>>, Error> {
    let text = "select first_seq, last_seq, body from chunks where run = ?1 and first_seq > ?2 order by first_seq limit 1";
    let after = i64::try_from(after).unwrap_or(i64::MAX);
    let read = |row: &Row<'_>| Ok((row.get::<_, i64>(0)?, row.get::<_, i64>(1)?, row.get(2)?));
    let found = file.connection().prepare_cached(text)?.query_row(params![run, after], read).optional()?;
    let unpack = |(first, last, body): (i64, i64, _)| {
        Chunk::unpack(first.unsigned_abs(), last.unsigned_abs(), body)?.entries_after(0)
    };
    found.map(unpack).transpose()
}

/// Builds an entry of the run itself that directly follows `last`.
fn entry_after(last: Option<&Entry>, event: Event) -> Entry {
    let draft = Draft::of_run(last.map_or(0, |entry| entry.at_us), event);
    Entry {
        seq: last.map_or(0, |entry| entry.seq) + 1,
        at_us: draft.at_us,
        wall_us: last.map_or(0, |entry| entry.wall_us),
        actor: None,
        step: None,
        line: None,
        began_us: None,
        operation: None,
        attempt: None,
        causes: draft.causes,
        event: draft.event,
        sql: draft.sql,
        raw: draft.raw,
    }
}
