//! Checks serializability: compares a run's statuses and final rows with those of serial orders.
//!
//! A serial order has each message and each request once, and workers run whole jobs in between. It may leave
//! out requests that were told to retry and changed nothing, just as `check` leaves out aborted transactions.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet, VecDeque};
use std::time::Duration;

use schedule_search::Offer;
use sql_check::SerialOrders;
use sql_check::external::next_permutation;
use sql_check::limits::SERIAL_ORDERS_MAX;

use super::calls::CallCounts;
use crate::analysis::compare::{Comparison, Ended};
use crate::file::Parts;
use crate::limits::CACHED_MAX;
use crate::limits::waits::CLOCK_TICK;
use crate::report::STATUSES_INVARIANT;
use crate::report::doubt::{Doubt, Reason, Status};
use crate::run::record::{Answer, Record};
use crate::run::{Action, Choice, Halt, Reading, RequestId, Runner, Variation};
use crate::step::ids::{ActorId, LineNumber};
use crate::step::queues::is_library_table;

/// HTTP statuses with which a service says that a request lost a race and may be retried.
const CONFLICTS: [u16; 4] = [409, 412, 423, 429];
/// The most differing cells that a report lists.
const CELLS_MAX: usize = 8;

#[derive(Clone, PartialEq, Eq, Hash)]
struct Order {
    skipped: BTreeSet<RequestId>,
    /// The session of each request that is not skipped, in the order of sending.
    sessions: Vec<ActorId>,
    /// True if workers take each job at once; false if they wait until the last request has ended.
    has_prompt_workers: bool,
}

struct Outcome {
    ended: Ended,
    state: String,
    answers: BTreeMap<RequestId, Answer>,
}

pub(crate) struct Serial {
    pub comparison: Comparison,
    /// The cached outcome of each serial order of the requests. `None` if its run was aborted.
    outcomes: HashMap<Order, Option<Outcome>>,
    /// The distinct final states of the judged runs that matched a serial order.
    states: HashSet<String>,
    /// The final states of runs in which no work overlapped. They cover the orders of the workers' jobs.
    serial_states: HashSet<String>,
    calls: CallCounts,
    has_probed: bool,
    /// The reason, if any, why matching the rows of a serial order would not prove a run correct.
    doubt: Option<String>,
    /// A request that lost a race and was rejected without effect, so the serializability check left it out.
    pub refused: Option<(RequestId, Status)>,
}

impl Serial {
    pub(crate) async fn new(runner: &mut Runner<'_>) -> Result<Self, Halt> {
        let (file, tables) = (runner.world.file.clone(), runner.world.testbed.database.tables());
        let of_libraries = tables
            .all()
            .iter()
            .filter(|table| {
                is_library_table(table) || runner.world.testbed.background().is_heartbeat_table(table.oid)
            })
            .map(|table| table.name.clone());
        let ignored: Vec<_> =
            file.ignore.iter().map(|entry| entry.text.clone()).chain(of_libraries).collect();
        let mut serial = Self {
            comparison: Comparison::new(&ignored),
            outcomes: HashMap::new(),
            states: HashSet::new(),
            serial_states: HashSet::new(),
            calls: CallCounts::default(),
            has_probed: false,
            doubt: None,
            refused: None,
        };
        let skipped = duplicates(&file);
        let sent = requests(&file).filter(|request| !skipped.contains(request));
        let sessions = sent.map(|request| request.actor).collect();
        serial.probe(runner, &Order { skipped, sessions, has_prompt_workers: false }, Duration::ZERO).await?;
        Ok(serial)
    }

    /// Compares a run with the serial orders. If none matches, also lists how the nearest one's cells differ.
    pub(crate) async fn compare(
        &mut self,
        runner: &mut Runner<'_>,
        record: &mut Record,
    ) -> Result<(SerialOrders, Vec<String>), Halt> {
        let file = runner.world.file.clone();
        let Some(ended) = record.ended().cloned() else {
            let (state, serial_states, expected) = Default::default();
            return Ok((SerialOrders { state, serial_states, complete: false, expected }, Vec::new()));
        };
        self.doubt = self.doubt.take().or_else(|| self.comparison.doubt(&ended));
        let all: BTreeSet<_> =
            duplicates(&file).into_iter().chain(record.variation().skipped.iter().copied()).collect();
        let mut is_fresh = false;
        let mut orders = loop {
            let state = self.comparison.state(&ended);
            let mut orders =
                SerialOrders { state, serial_states: Vec::new(), complete: true, expected: Vec::new() };
            if self.matches(runner, record, &all, &mut orders).await? {
                self.states.insert(orders.state.clone());
                return Ok((orders, Vec::new()));
            }
            // Before reporting a mismatch, refresh the cached outcomes, since the date or the minute may have
            // changed. Then probe this run's order, which may put generated values into other columns.
            if !std::mem::replace(&mut is_fresh, true) {
                self.outcomes.clear();
            } else if self.has_probed
                || !self.probe(runner, &as_ended(&file, record, &all), CLOCK_TICK).await?
            {
                self.has_probed = true;
                break orders;
            }
        };
        if !orders.complete {
            record.add_doubts([Reason::TooManySerialOrders.at(first_line(runner))]);
            return Ok((orders, Vec::new()));
        } else if orders.matches() {
            record.note_broken(STATUSES_INVARIANT, self.odd_statuses(record, &all));
            return Ok((orders, Vec::new()));
        }
        let outcomes = self.outcomes.iter().filter(|(order, _)| order.skipped == all);
        let differences = outcomes.filter_map(|(order, outcome)| {
            Some((order, self.comparison.differences(&ended, &outcome.as_ref()?.ended)))
        });
        let nearest = differences
            .min_by_key(|(order, cells)| (cells.len(), order.sessions.clone(), order.has_prompt_workers));
        let Some((order, cells)) = nearest else { return Ok((orders, Vec::new())) };
        let cells = cells.iter().take(CELLS_MAX).map(ToString::to_string).collect();
        let serial = play(runner, order, false, Reading::Tables).await?;
        orders.expected = serial.map(|mut serial| serial.take_tables()).unwrap_or_default();
        Ok((orders, cells))
    }

    /// Whether a serial order gives the run's rows and statuses, with or without the requests that lost a race.
    async fn matches(
        &mut self,
        runner: &mut Runner<'_>,
        record: &Record,
        skipped: &BTreeSet<RequestId>,
        orders: &mut SerialOrders,
    ) -> Result<bool, Halt> {
        let file = runner.world.file.clone();
        let has_all_once = duplicates(&file).is_empty() && record.variation().skipped.is_empty();
        self.calls.add(record, record.is_serial() && has_all_once);
        if record.is_serial() && has_all_once {
            self.serial_states.insert(orders.state.clone());
        }
        let has_workers = runner.world.has_background_work();
        if self.serial_states.contains(&orders.state) && has_all_once && (record.is_serial() || has_workers) {
            orders.serial_states.push(orders.state.clone());
            if record.is_serial() || self.search(runner, record, skipped, orders, false).await? {
                return Ok(true);
            }
        } else if self.search(runner, record, skipped, orders, true).await? {
            return Ok(true);
        }
        let is_excused = |(request, answer): &(&RequestId, &Answer)| {
            let Some(program) = file.sessions.get(request.actor).map(|_| file.program(request.actor)) else {
                return false;
            };
            let code = answer.status.code;
            let is_expected =
                CONFLICTS.contains(&code) || program.requests[request.position].statuses.contains(&code);
            let is_allowed = is_expected
                || file.allowed_statuses.contains(&code)
                || self.is_usual(&file, **request, answer.status);
            answer.status.is_refusal() && answer.effects == 0 && !program.is_message && is_allowed
        };
        let excused = record.answers().iter().filter(is_excused);
        let refused: Vec<_> = excused.map(|(request, answer)| (*request, answer.status)).collect();
        let unsent = requests(&file).filter(|request| !record.answers().contains_key(request));
        let refusals = refused.iter().map(|(request, _)| *request);
        let without = skipped.iter().copied().chain(refusals).chain(unsent).collect();
        let is_match = !refused.is_empty() && self.search(runner, record, &without, orders, true).await?;
        self.refused = self.refused.or(refused.first().copied().filter(|_| is_match));
        Ok(is_match)
    }

    /// Whether any serial order answered this request, in any copy of its session, with `status`.
    fn is_usual(&self, file: &Parts, request: RequestId, status: Status) -> bool {
        let program = |session: ActorId| file.sessions.get(session).map(|session| session.program);
        let mut answers = self.outcomes.values().flatten().flat_map(|outcome| &outcome.answers);
        answers.any(|(other, answer)| {
            program(other.actor) == program(request.actor)
                && other.position == request.position
                && answer.status == status
        })
    }

    /// Lists a run's HTTP statuses for a report: those that no serial order gives, or else all.
    fn odd_statuses(&self, record: &Record, skipped: &BTreeSet<RequestId>) -> String {
        let gives = |request: &RequestId, status: Status| {
            let mut outcomes = self.outcomes.values().flatten();
            outcomes.any(|outcome| outcome.answers.get(request).is_some_and(|answer| answer.status == status))
        };
        let compared = || record.answers().iter().filter(|(request, _)| !skipped.contains(request));
        let got = |(request, answer): (&RequestId, &Answer)| {
            format!("{} got {}", record.actors()[request.actor].name, answer.status)
        };
        let odd: Vec<_> =
            compared().filter(|(request, answer)| !gives(request, answer.status)).map(got).collect();
        if odd.is_empty() { compared().map(got).collect::<Vec<_>>().join(", ") } else { odd.join(", ") }
    }

    /// Whether a serial order without `skipped` gives the run's statuses, and its rows if `compares_rows`.
    async fn search(
        &mut self,
        runner: &mut Runner<'_>,
        record: &Record,
        skipped: &BTreeSet<RequestId>,
        orders: &mut SerialOrders,
        compares_rows: bool,
    ) -> Result<bool, Halt> {
        let file = runner.world.file.clone();
        if self.outcomes.len() > CACHED_MAX {
            self.outcomes.clear();
        }
        let has_workers = !runner.world.testbed.background().rounds.is_empty()
            || runner.world.has_brokers()
            || runner.world.cast.processes().any(|process| runner.world.testbed.router().listens(process));
        let mut candidates = candidates(as_ended(&file, record, skipped), has_workers);
        for order in candidates.by_ref().take(SERIAL_ORDERS_MAX) {
            if !self.outcomes.contains_key(&order) {
                let played = play(runner, &order, false, Reading::Changes).await?;
                let outcome = played.and_then(|serial| {
                    self.calls.add(&serial, true);
                    let (answers, ended) = (serial.answers().clone(), serial.into_ended()?);
                    Some(Outcome { state: self.comparison.state(&ended), ended, answers })
                });
                self.outcomes.insert(order.clone(), outcome);
            }
            let Some(Outcome { state, answers, .. }) = &self.outcomes[&order] else {
                orders.complete = false;
                continue;
            };
            if !orders.serial_states.contains(state) {
                orders.serial_states.push(state.clone());
            }
            // A duplicate and a request that was sent again may rightly be answered differently.
            let is_same = |(request, answer): (&RequestId, &Answer)| {
                let is_message =
                    request.actor < file.sessions.next_key() && file.program(request.actor).is_message;
                let is_equal = answers.get(request).is_some_and(|serial| serial.status == answer.status);
                answer.was_resent || skipped.contains(request) || is_message || is_equal
            };
            if (*state == orders.state || !compares_rows) && record.answers().iter().all(is_same) {
                return Ok(true);
            }
        }
        orders.complete &= candidates.next().is_none();
        Ok(false)
    }

    /// Learns which values are generated by running `order` twice, the second time after `pause` and with
    /// advanced sequences. Returns whether it found new ones.
    async fn probe(&mut self, runner: &mut Runner<'_>, order: &Order, pause: Duration) -> Result<bool, Halt> {
        let first = play(runner, order, false, Reading::Changes).await?.and_then(Record::into_ended);
        tokio::time::sleep(pause).await;
        let second = play(runner, order, true, Reading::Changes).await?.and_then(Record::into_ended);
        let has_learned =
            first.zip(second).is_some_and(|(first, second)| self.comparison.learn(&first, &second));
        if has_learned {
            self.outcomes.clear();
            self.states.clear();
            self.serial_states.clear();
        }
        Ok(has_learned)
    }

    /// The reason, if any, why the verdict is inconclusive even though every run matches a serial order.
    pub(crate) fn doubt(&self, runner: &Runner<'_>) -> Option<Doubt> {
        if let Some(cause) = &self.doubt {
            return Some(Reason::RowsNotCompared(cause.clone()).at(first_line(runner)));
        }
        if let Some(reason) = self.calls.doubt() {
            return Some(reason.at(first_line(runner)));
        }
        // Every order of the messages counts as serial, so a bug from out-of-order delivery would pass.
        let file = &runner.world.file;
        let over_http =
            file.programs.iter().filter(|program| program.is_message).map(|program| program.requests[0].line);
        let second = over_http.chain(file.messages.iter().map(|message| message.line)).nth(1)?;
        (self.states.len() > 1).then(|| Reason::DependsOnMessageOrder.at(second))
    }
}

fn first_line(runner: &Runner<'_>) -> LineNumber {
    let first = runner.world.file.programs.first();
    first.map_or_else(|| runner.world.cast.line_of_system(), |program| program.requests[0].line)
}

fn requests(file: &Parts) -> impl Iterator<Item = RequestId> {
    file.sessions.keys().flat_map(|session| {
        (0..file.program(session).requests.len()).map(move |position| RequestId { actor: session, position })
    })
}

/// The deliveries of each message after its first.
pub(crate) fn duplicates(file: &Parts) -> BTreeSet<RequestId> {
    let follows_its_copy = |session: ActorId| {
        session > ActorId::FIRST && file.sessions[session - 1].program == file.sessions[session].program
    };
    requests(file)
        .filter(|request| file.program(request.actor).is_message && follows_its_copy(request.actor))
        .collect()
}

/// The serial order likeliest to give this run's result: its sessions in the order in which they finished.
fn as_ended(file: &Parts, record: &Record, skipped: &BTreeSet<RequestId>) -> Order {
    let sent = requests(file).filter(|request| !skipped.contains(request));
    let mut sessions: Vec<_> = sent.map(|request| request.actor).collect();
    sessions.sort_by_key(|session| record.steps().rposition(|step| step.actor == *session));
    Order { skipped: skipped.clone(), sessions, has_prompt_workers: false }
}

/// The serial orders to try: `likeliest` first, then every permutation of its requests.
fn candidates(likeliest: Order, has_workers: bool) -> impl Iterator<Item = Order> {
    let mut sorted = likeliest.sessions.clone();
    sorted.sort_unstable();
    let all = std::iter::successors(Some(sorted), |sessions| {
        let mut next: Vec<usize> = sessions.iter().map(|session| session.get()).collect();
        next_permutation(&mut next).then(|| next.into_iter().map(ActorId::new).collect())
    });
    let kinds = if has_workers { &[false, true][..] } else { &[false] };
    [likeliest.sessions.clone()].into_iter().chain(all).flat_map(move |sessions| {
        let skipped = likeliest.skipped.clone();
        kinds.iter().map(move |kind| Order {
            skipped: skipped.clone(),
            sessions: sessions.clone(),
            has_prompt_workers: *kind,
        })
    })
}

/// Runs the requests one at a time in this order. Returns `None` if the run is aborted.
async fn play(
    runner: &mut Runner<'_>,
    order: &Order,
    advances_sequences: bool,
    reading: Reading,
) -> Result<Option<Record>, Halt> {
    let cast = runner.world.cast.clone();
    let variation = Variation { skipped: order.skipped.clone(), advances_sequences, ..Variation::default() };
    let mut run = runner.begin(&variation).await?;
    let mut turns = VecDeque::from(order.sessions.clone());
    let choose = |choices: &[Choice], offer: &Offer| {
        let find = |is_wanted: &dyn Fn(&Choice) -> bool| {
            choices.iter().position(|choice| !choice.is_fault() && is_wanted(choice))
        };
        let goes_on = |choice: &Choice| cast.is_session(choice.actor()) && choice.action != Action::Send;
        let begun = find(&|choice| Some(choice.offered.actor) == offer.current).or_else(|| find(&goes_on));
        let job = || find(&|choice| !cast.is_session(choice.actor())).filter(|_| order.has_prompt_workers);
        begun.or_else(job).or_else(|| {
            std::iter::from_fn(|| turns.pop_front())
                .find_map(|session| find(&|choice| choice.actor() == session))
        })
    };
    run.follow(choose).await?;
    let record = run.finish(reading).await?;
    Ok((!record.is_aborted()).then_some(record))
}
