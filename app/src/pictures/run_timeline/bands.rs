//! Finds the leases, pauses and outages that last while the chips of a picture happen.

use model::journal::event::{Entry, Event, LeaseReleased, OutageBegan, OutageMode};

use super::chips::Chip;
use super::labels::Run;
use crate::pictures::timeline::{Band, BandKind};

const EXPIRED: &str = "expired";

/// The bands of the chips. A service that is down meanwhile gets a lane, even if it has no chip.
pub(super) fn of(run: &Run<'_>, chips: &[Chip<'_>], lanes: &mut Vec<String>) -> Vec<Band> {
    let mut bands = outages(run, chips, lanes);
    for (lane, grant) in grants(run, chips) {
        bands.extend(lease(run, chips, lane, grant));
    }
    bands.extend((0..chips.len()).filter_map(|index| pause(run, chips, index)));
    bands
}

/// A band from an entry to the chip `last`. It is `None` if no chip happens meanwhile.
fn band(chips: &[Chip<'_>], lane: usize, from: &Entry, last: Option<usize>) -> Option<Band> {
    let own = chips.iter().position(|chip| chip.has(from.seq));
    let first = own.or_else(|| chips.iter().position(|chip| chip.end as u64 >= from.seq))?;
    if last.is_some_and(|last| last < first) {
        return None;
    }
    let begins_earlier = own.is_none();
    Some(Band {
        lane,
        kind: BandKind::Lease,
        label: String::new(),
        first,
        begins_earlier,
        last,
        ending: None,
    })
}

/// The index of the last chip that begins before the entry with this sequence number, or with it.
fn last_until(chips: &[Chip<'_>], seq: u64) -> Option<usize> {
    chips.iter().rposition(|chip| (chip.start as u64) < seq)
}

/// Like [`last_until`], but without the entry's own chip.
fn last_before(chips: &[Chip<'_>], entry: &Entry) -> Option<usize> {
    chips.iter().rposition(|chip| (chip.start as u64) < entry.seq && chip.entries[0].seq != entry.seq)
}

fn outages(run: &Run<'_>, chips: &[Chip<'_>], lanes: &mut Vec<String>) -> Vec<Band> {
    let mut bands = Vec::new();
    for (index, began) in run.outages.iter().enumerate() {
        let Event::OutageBegan(OutageBegan { port, manner, .. }) = began.event else { continue };
        // A cut may replace a stall, so the service's next entry of either kind ends the band.
        let end = run.outages[index + 1..].iter().find(|later| match &later.event {
            Event::OutageBegan(outage) => outage.port == port,
            Event::OutageEnded(outage) => outage.port == port,
            _ => false,
        });
        let last = end.map(|end| match end.event {
            Event::OutageEnded(_) => last_until(chips, end.seq),
            _ => last_before(chips, end),
        });
        if last == Some(None) {
            continue;
        }
        let Some(band) = band(chips, 0, began, last.flatten()) else { continue };
        let label = match (port.node(), manner) {
            (Some(_), _) => "partitioned",
            (None, OutageMode::Cut) => "unreachable",
            (None, OutageMode::Stall) => "not responding",
        };
        let lane = super::chips::lane_named(lanes, port.name());
        bands.push(Band { lane, kind: BandKind::Outage, label: label.to_owned(), ..band });
    }
    bands
}

/// The latest grant to the actor of each chip, with that actor's lane.
fn grants<'a>(run: &Run<'a>, chips: &[Chip<'a>]) -> Vec<(usize, &'a Entry)> {
    let mut grants: Vec<(usize, &Entry)> = Vec::new();
    if !run.has_leases() {
        return grants;
    }
    for chip in chips {
        let latest = chip.entries[chip.entries.len() - 1];
        let own = std::iter::once(latest).chain(run.before(latest));
        let Some(grant) = own.into_iter().find(|entry| matches!(entry.event, Event::LeaseGranted { .. }))
        else {
            continue;
        };
        if grants.iter().all(|(_, known)| known.seq != grant.seq) {
            grants.push((chip.lane, grant));
        }
    }
    grants
}

/// How the journal shows that a lease is over.
enum End<'a> {
    /// The lease's holder released it, or an earlier holder did.
    Released(&'a Entry),
    /// Another grant, or the holder's own release, found that it had expired.
    Lost(&'a Entry),
}

/// The first entry after a grant that shows the lease to be over.
fn end_of<'a>(run: &Run<'a>, grant: &Entry, name: &str, own_token: i64) -> Option<End<'a>> {
    let mut next_grant = None;
    for entry in run.later(grant) {
        match &entry.event {
            Event::LeaseGranted { lease, .. } if lease == name => next_grant = next_grant.or(Some(entry)),
            Event::LeaseReleased(LeaseReleased { lease, token, was_held, no_majority: None, freed })
                if lease == name =>
            {
                let is_own = *token == own_token && entry.actor == grant.actor;
                let is_freed = freed.as_ref().is_some_and(|freed| freed.token == own_token);
                // In a live run, the next holder's grant may be recorded before the release.
                let end = next_grant.unwrap_or(entry);
                if is_freed || is_own && *was_held {
                    return Some(End::Released(end));
                }
                if is_own {
                    return Some(End::Lost(end));
                }
            }
            _ => {}
        }
    }
    next_grant.map(End::Lost)
}

/// The band of a lease, and a second one for the time in which it may have expired.
fn lease(run: &Run<'_>, chips: &[Chip<'_>], lane: usize, grant: &Entry) -> Vec<Band> {
    let Event::LeaseGranted { lease: name, token, until_us } = &grant.event else { return Vec::new() };
    let end = end_of(run, grant, name, *token);
    let last = match end {
        Some(End::Released(release)) if matches!(release.event, Event::LeaseReleased(_)) => {
            Some(last_until(chips, release.seq))
        }
        Some(End::Released(entry) | End::Lost(entry)) => Some(last_before(chips, entry)),
        None => None,
    };
    if last == Some(None) {
        return Vec::new();
    }
    let Some(mut held) = band(chips, lane, grant, last.flatten()) else { return Vec::new() };
    held.label = if run.has_fences() { format!("lease, token {token}") } else { "lease held".to_owned() };
    match (until_us, end) {
        (Some(until_us), end) => {
            let latest_us = match end {
                Some(End::Released(entry) | End::Lost(entry)) => entry.began_us.unwrap_or(entry.at_us),
                None => run.latest_step_us(),
            };
            if *until_us <= latest_us || matches!(end, Some(End::Lost(_))) {
                return Vec::from_iter(expired(chips, held, *until_us));
            }
            vec![held]
        }
        (None, Some(End::Released(_))) => vec![held],
        (None, end) => in_doubt(chips, held, end.is_some()),
    }
}

/// Ends a lease with the last chip that happens before its time is up.
fn expired(chips: &[Chip<'_>], held: Band, until_us: u64) -> Option<Band> {
    let during = &chips[held.first..=held.last.unwrap_or(chips.len() - 1)];
    let in_time = during.iter().take_while(|chip| chip.at_us() < until_us).count();
    if in_time == 0 && held.begins_earlier {
        return None;
    }
    let last = held.first + in_time.saturating_sub(1);
    Some(Band { last: Some(last), ending: Some(EXPIRED.to_owned()), ..held })
}

/// A lease without an end time lasts while its holder's session does. From the holder's pause or crash on, the journal
/// does not say whether it still does.
fn in_doubt(chips: &[Chip<'_>], held: Band, is_lost: bool) -> Vec<Band> {
    let ending = is_lost.then(|| EXPIRED.to_owned());
    let last = held.last.unwrap_or(chips.len() - 1);
    let is_silence = |chip: &Chip<'_>| {
        let event = &chip.entries[0].event;
        let stops = matches!(
            event,
            Event::Paused { .. } | Event::PauseBegan { .. } | Event::Crashed | Event::Vanished
        );
        stops && chip.lane == held.lane
    };
    let silence = (held.first..=last).find(|index| is_silence(&chips[*index]));
    let doubt =
        Band { kind: BandKind::LeaseInDoubt, label: "may have expired".to_owned(), ending, ..held.clone() };
    match silence {
        Some(silence) if silence < last => {
            vec![
                Band { last: Some(silence), ..held },
                Band { first: silence + 1, begins_earlier: true, ..doubt },
            ]
        }
        // The picture does not have the step at which the holder fell silent.
        None if is_lost && held.begins_earlier => vec![doubt],
        _ => vec![Band { ending: doubt.ending, ..held }],
    }
}

/// The band from a pause's chip to the last step that other actors take meanwhile.
fn pause(run: &Run<'_>, chips: &[Chip<'_>], index: usize) -> Option<Band> {
    let entry = chips[index].entries[0];
    let resumed = match entry.event {
        Event::Paused { .. } if !run.was_announced(entry) => Some(entry),
        Event::PauseBegan { .. } => run.later(entry).find(|later| later.actor == entry.actor),
        _ => return None,
    };
    let last = match resumed {
        Some(resumed) => Some(last_before(chips, resumed).filter(|last| *last > index)?),
        // The pause has not ended yet, or later than `run` looks.
        None => {
            chips[index + 1..].iter().position(|chip| chip.lane == chips[index].lane).map(|own| index + own)
        }
    };
    let lane = chips[index].lane;
    let label = "paused".to_owned();
    Some(Band { lane, kind: BandKind::Pause, label, first: index, begins_earlier: false, last, ending: None })
}
