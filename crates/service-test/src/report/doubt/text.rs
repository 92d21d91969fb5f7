//! The message that a report shows for each reason for `undecided`.

use std::fmt;
use std::time::Duration;

use sql_check::limits::SERIAL_ORDERS_MAX;

use super::{Reason, SqlError, Status};
use crate::limits::waits;
use crate::limits::{BATCH_PAIRS_MAX, CALLS_MAX, JOBS_MAX, PAUSES_MAX, TRIES_MAX};

/// Formats a duration, rounded to its largest fitting unit, such as `3 hours`.
pub(crate) fn span(time: Duration) -> String {
    const UNITS: [(&str, f64); 3] = [("days", 86_400.0), ("hours", 3_600.0), ("minutes", 60.0)];
    let seconds = time.as_secs_f64();
    match UNITS.iter().find(|(_, length)| seconds >= 1.9 * length) {
        Some((unit, length)) => format!("{:.0} {unit}", seconds / length),
        None => format!("{seconds:.0} s"),
    }
}

impl fmt::Display for Reason {
    #[expect(clippy::too_many_lines, reason = "it is a table, with one text for each reason")]
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::SqlError(error) => write!(out, "{error}"),
            Self::JobAlwaysFails { worker, error } => {
                write!(
                    out,
                    "a job of {worker} fails each time that it is taken, and stays in the queue: {error}."
                )
            }
            Self::RowTakenAgain { worker, row } => write!(
                out,
                "{worker} takes {row} again and again, and did not finish it. To see whether that row blocks others for \
                 ever, queue a healthy one behind it, and lower any limit on attempts."
            ),
            Self::TriesCounted { worker, count } => write!(
                out,
                "{worker} repeated a job {JOBS_MAX} times, and each time changed a count that is read: {count}. No run \
                 shows what a higher count leads to. If your code gives up at some count, lower that to a few tries \
                 for the test"
            ),
            Self::BrokenByRepeats { worker, invariant, times } => write!(
                out,
                "{invariant:?} was false after a run in which {worker} repeated a job {times} times before the \
                 others moved. The search allows only a few such repeats, and did not confirm it. Check what each \
                 repeat adds, and whether {worker} gives up"
            ),
            Self::TriesOrTime { worker, tries } => write!(
                out,
                "{worker} went on in one way after {tries} tries of a job, and in another way when as much time had \
                 passed instead. No run shows which comes first. Check that its tries outlast any lease or delay \
                 that it waits for. If they do, allow it more than {TRIES_MAX} tries for the test"
            ),
            Self::PollsStopped { worker, waited: None, .. } => write!(
                out,
                "after polls that found no work, {worker} ended. No run had work arrive after that. Check whether it \
                 gives up. If it only rests, let it keep polling at its interval for the test."
            ),
            Self::PollsStopped { worker, poll, waited: Some(waited) } => write!(
                out,
                "{worker} did not {} for {}, before {TRIES_MAX} such polls in a row had found no work. Check whether it \
                 gives up. If it only rests, shorten its interval and backoff for the test, or set settle_ms above them.",
                poll.as_ref().map_or("poll".into(), |poll| format!("send `{poll}`")),
                span(*waited)
            ),
            Self::StepAfterEmptyPoll { worker, statement } => write!(
                out,
                "after it had found its queue empty, {worker} sent `{statement}`. The search cannot schedule that step \
                 there. To test it, move it into a loop in a [[worker]] of its own"
            ),
            Self::PollsSkipped { worker, task, poll } => write!(
                out,
                "{worker} sent `{task}` after the test had answered `{poll}` with no work, although there was some. \
                 Check whether it can send that while work is waiting. If it can, run it as a [[worker]] of its own \
                 for the test"
            ),
            Self::JobNeverEnded { worker } => write!(
                out,
                "after a race or a fault, {worker} repeated a job until the limit of {JOBS_MAX} jobs, and nobody else \
                 could move. Unless it gives up later and repairs the data, that is a bug"
            ),
            Self::NackCountDiffers => write!(
                out,
                "a failing message is requeued with basic.nack. From RabbitMQ 4.3, that raises no x-delivery-count and \
                 never reaches the delivery limit. Requeue it with basic.reject, which every version counts"
            ),
            Self::RequeuesMayRunOut { queue } => write!(
                out,
                "a message of the quorum queue {queue} was requeued until other work was done. RabbitMQ redelivers at \
                 once, and drops or dead-letters the message at the delivery limit, which is 20 by default from version \
                 4.0. Store an early message in a table, or declare the queue with an x-delivery-limit of -1"
            ),
            Self::RetriesMayRunOut { queue } => write!(
                out,
                "a message of {queue} kept failing, and succeeded only after the test had held it back for other work. \
                 A consumer or a queue that limits its tries gives up on it instead, as Spring Kafka does. Store an \
                 early message in a table; if its tries have no limit, add assume = [\"no-timeouts\"]"
            ),
            Self::OnlyDeadLetters { queue } => write!(
                out,
                "the consumer of {queue} committed work, but did not acknowledge any message. Delete each message \
                 after its work. If these are meant to fail, add one that succeeds"
            ),
            Self::OutageHidden { remedy } => write!(
                out,
                "retries hid the outage, so one publish was refused instead. To confirm the result with an outage, {remedy}"
            ),
            Self::OutageWithoutInvariant => write!(
                out,
                "a run with an outage cannot be compared with a serial order; add an [[invariant]], for example on \
                 interleave.calls or interleave.published"
            ),
            Self::TooManyFaultTrials { tried } => write!(
                out,
                "a refused publish, a short outage or a crash after an auto-commit was tried in only {tried} places"
            ),
            Self::OutageCutShort { tries } => write!(
                out,
                "an outage had to end after {tries} failed tries with other steps between them, so giving up may be \
                 untested; allow fewer than {tries} tries for the test"
            ),
            Self::TransactionLeftOpen => {
                write!(out, "a transaction was left open after it had written; commit it or roll it back")
            }
            Self::ExitAfterFault { exit } => {
                write!(out, "after a fault {exit}, so that run could not be judged")
            }
            Self::ExitInLastRun { exit } => write!(out, "in the last run {exit}"),
            Self::Stall { actor, stall } => write!(out, "{actor} {stall}"),

            Self::AlwaysRefused { request, status, is_signed } => write!(
                out,
                "{request} was always answered with {status}, so it tested nothing; {}. If that answer is the right one, \
                 add status = [{}]",
                status.advice(*is_signed),
                status.code
            ),
            Self::SentToLogin { address } => write!(
                out,
                "every request was redirected to {address}, which looks like a login, so nothing was tested; log in \
                 first, and set cookies = true. If that answer is the right one, add its code to status"
            ),
            Self::NeverSent { request } => {
                write!(out, "{request} was never sent, because a capture before it found nothing")
            }
            Self::CallNeverMade { webhook, path, is_inferred: false } => write!(
                out,
                "no run called {path}, so the webhook {webhook} was never sent. Check the path in after_call; a GET \
                 does not count"
            ),
            Self::CallNeverMade { webhook, path, is_inferred: true } => write!(
                out,
                "no run called {path}, whose stub issues the id in the webhook {webhook}, so that webhook was never \
                 sent. If it needs no call, add after_call = false to its [[message]]"
            ),
            Self::LoggedOutByFault { status } => write!(
                out,
                "after a fault this request was answered with {status}, so its retry was not tested; if a restart ends \
                 logins, give the service a fixed secret in env"
            ),
            Self::WorkerWithoutWork { worker } => write!(
                out,
                "{worker} never got work, so it was not tested; queue a job in [setup] or by a request, and check that it \
                 takes jobs of that kind and that they do not fail."
            ),
            Self::SetupWorkTaken { queue } => write!(
                out,
                "a process took what the setup had queued in {queue} before the first run, so no run had that job; queue \
                 it with a request instead"
            ),
            Self::QueueNotTakenUp { table, invariant, subject } => write!(
                out,
                "nothing took up the rows of {table}, and no run changed {subject}, which the invariant {invariant:?} reads. \
                 If a slow poller does, shorten its interval for the test; if another process does, add it as a [[worker]]; \
                 if nothing should, set settle_ms"
            ),
            Self::ChangedOnlyByTimer { source, invariant } => write!(
                out,
                "the invariant {invariant:?} was not tested. No run changed {source}, but a timer did so when the \
                 processes ran freely. Shorten that timer to less than a second for the test, as with a variable in env"
            ),
            Self::ChangedAfterRun { source } => write!(
                out,
                "a timer changed {source} after a run had ended, so no run tested that work. Shorten that timer to \
                 less than a second for the test, as with a variable in env"
            ),
            Self::NoStatement => write!(
                out,
                "no request sent a statement through the proxy, so nothing was tested; check that the requests use \
                 DATABASE_URL"
            ),
            Self::NoEffect => write!(
                out,
                "no run changed a row or called {{{{outside}}}}, so nothing was tested; check the requests, and the rows \
                 that [setup] creates"
            ),
            Self::SingleWorker { remedy } => {
                write!(out, "a single worker has nothing to race with; add faults, or {remedy}")
            }
            Self::SingleDelivery => write!(
                out,
                "a single message has nothing to race with; add faults, another message or deliveries = 2"
            ),
            Self::SingleSession => {
                write!(
                    out,
                    "a single session has nothing to race with; add faults, another session, or copies = 2 in its [[session]]"
                )
            }

            Self::JobNotTakenOver { table, fault } => write!(
                out,
                "a job had written a row of the table {table} when the fault {} struck, and no run let another take that job \
                 over, so a repeat of it was not tested. If a slow sweeper frees such jobs, give its SQL as reaper in the \
                 worker or service; if nothing does, add assume = [\"no-redelivery\"]",
                fault.name()
            ),
            Self::WorkLeftUnfinished { table } => write!(
                out,
                "a fault left unfinished work in the table {table}, and nothing that the test saw took it up. If a slow \
                 sweeper does, shorten its interval for the test, or give its SQL as reaper in the worker or service; \
                 if nothing does, add assume = [\"no-redelivery\"]"
            ),
            Self::JobLeftInRedis { key } => write!(
                out,
                "a job was left in the key {key} of Redis, and nothing that the test saw took it up. Delays, backoffs and \
                 your own sweepers are not scheduled; if nothing takes it up, add assume = [\"no-redelivery\"]"
            ),
            Self::NoLeaseFound => write!(
                out,
                "the fault expire found no lease, although a job commits before it ends. A lease is a row with a time \
                 near the present; give the SQL that frees a job as reaper in its worker or service"
            ),
            Self::LeaseBeyondHorizon { table, horizon } => write!(
                out,
                "a time in the table {table} takes more than {} to run out, so expire could not reach it. If it ends a \
                 lease, shorten that for the test, raise horizon_seconds, or if no work takes that long, add assume = \
                 [\"no-timeouts\"]",
                span(*horizon)
            ),
            Self::OptionalReaper => write!(
                out,
                "procrastinate retries a dead worker's job only if you have set that up. If you have, add reaper = \
                 \"update procrastinate_jobs set status = 'todo' where status = 'doing'\" to its worker or service"
            ),
            Self::CeleryVisibilityTimeout => {
                write!(
                    out,
                    "the fault expire does not end Celery's visibility timeout, so no task came twice"
                )
            }
            Self::CeleryRedelivery => {
                write!(out, "Celery's delivery of a task after a worker's crash is not scheduled")
            }

            Self::RaceAtStart { process } => write!(
                out,
                "{process} ended twice as it started beside its copy, while one copy alone kept running. The copies \
                 conflict at their start, which the test does not schedule."
            ),
            Self::GroupWithoutCommits { group } => write!(
                out,
                "the group {group} did not acknowledge its records: it committed no offset within {:.0?}, so we cannot \
                 tell what comes again after a fault; commit each record, or shorten auto.commit.interval.ms",
                waits::AUTO_COMMIT
            ),
            Self::BatchEntriesNeverFail => write!(
                out,
                "SQS may refuse single entries of SendMessageBatch, and no run tries that; if your code sends the entries \
                 in Failed again, add assume = [\"no-failed-entries\"]"
            ),
            Self::TooManyDeadlines => write!(
                out,
                "the polls have more than {PAUSES_MAX} deadlines within the horizon, and pauses were tried only until \
                 the first {PAUSES_MAX}"
            ),
            Self::TooManyBatches => write!(
                out,
                "more than the limit of {BATCH_PAIRS_MAX} pairs of messages could be this consumer's next batch, so some \
                 were not tried"
            ),
            Self::CdcLagNotTried { topic } => write!(
                out,
                "this change data capture is not the only publisher to a partition of {topic}, and no run lets it lag behind \
                 the others"
            ),
            Self::CommitIgnored => write!(
                out,
                "a record came again although its offset had been committed, because a commit that is late or left out \
                 looks like a timer's; commit each record as soon as it is handled"
            ),

            Self::WorkBeyondHorizon { subject, horizon } => write!(
                out,
                "{subject} is still due after the {} that a run may last, so no run shows what it does; raise \
                 horizon_seconds, or shorten the delay for the test. Also check for a job that reschedules itself for ever",
                span(*horizon)
            ),
            Self::WrongUntilDeadline { invariant, subject, after } => write!(
                out,
                "a run broke {invariant:?} until {subject} came due after about {}, which may repair the data or only \
                 hide the damage. To judge the runs before that, set horizon_seconds below it; to judge them after it, \
                 set it above",
                span(*after)
            ),
            Self::TimeInMessage { destination } => write!(
                out,
                "a message for {destination} carries a time, and time passed in this run. Rows get older, but messages \
                 and clocks do not, so its consumer may have acted wrongly only here; compare with the time in the row, \
                 or shorten the delay to seconds for the test"
            ),
            Self::DueWorkIgnored { subject } => write!(
                out,
                "{subject} becomes due later, and the worker did nothing when it found that job once. To see whether it was \
                 only slow, run the test again, or raise settle_ms"
            ),
            Self::RowCannotAge { table } => write!(
                out,
                "a worker polls the table {table} by the time, and a trigger, a constraint or a partition keeps its rows \
                 from getting older, so no delay in it can end; drop that in [setup], or set the delay to 0 for the test"
            ),
            Self::WrongOnlyWhileOlder { invariant } => write!(
                out,
                "time passed in a run, and {invariant:?} was then false, but only as long as the stored times were older. \
                 If the code may act after a deadline, that is a bug; if the invariant should not see the delay, take \
                 the times out of it"
            ),
            Self::OlderTimeUsed { column } => write!(
                out,
                "time passed by making {column} older, and a process then used that time as a value, so the violation may \
                 be the test's doing; keep the deadline in a column of its own"
            ),
            Self::KeyExpiredEarly => {
                write!(
                    out,
                    "a key of Redis expired before its clock could be stopped; give it longer to live"
                )
            }

            Self::SlowTimer { statement } => write!(
                out,
                "`{statement}` came outside the schedule, and the search could not predict when it comes. If a timer sends \
                 it, shorten its interval for the test, or set settle_ms above it. If it follows a number of polls, shorten the polling interval"
            ),
            Self::TimerInRedis { command } => write!(
                out,
                "`{command}` is sent to Redis on a timer, which is not scheduled; wait for work with a blocking pop"
            ),
            Self::NotScheduled { process, statement } => write!(
                out,
                "the search gave up on scheduling {process}{}. For a complete search, run each of its \
                 polls and timers as a [[worker]] of its own",
                statement.as_ref().map(|statement| format!(", which sent `{statement}`")).unwrap_or_default()
            ),
            Self::NeverIdle { process } => write!(
                out,
                "{process} was never seen idle, so the search could not tell when it has work. For a complete search, \
                 let it write only when its poll finds a row, or trigger its task with a request"
            ),
            Self::SearchTooSlow => write!(
                out,
                "the search waited for timers for {} without completing a run; shorten their intervals for the test",
                span(waits::sampling::LONG_ATTEMPT)
            ),
            Self::FirstSampleWrong => write!(
                out,
                "an invariant was false even with one copy and one job at a time, so sampling had no right run to compare \
                 with. Check the invariant; if the work only takes longer, raise settle_ms"
            ),
            Self::NeverAtRest => write!(
                out,
                "a sampled run never came to rest: a request did not end, or the processes kept changing what the \
                 invariants read. Give them a fixed amount of work"
            ),
            Self::SampleUnfinished { place: Some(place) } => write!(
                out,
                "a sampled run left unfinished work in {place}, and nothing took it up. If a slow sweeper does, raise \
                 settle_ms above its interval, or give its SQL as reaper in the worker or service"
            ),
            Self::SampleUnfinished { place: None } => write!(
                out,
                "in a sampled run, expected writes or calls did not come, and sampling cannot tell lost work from late \
                 work. If a timer is that slow, raise settle_ms above its interval"
            ),
            Self::SampleFailed { failure } => {
                write!(out, "in a sampled run {failure}, so that run could not be judged")
            }
            Self::SampleNotRepeated { invariants } => write!(
                out,
                "a sampled run broke {:?}, but its repeats did not, or later work repaired them",
                invariants.join("; ")
            ),
            Self::LeaseRanOut { place } => write!(
                out,
                "a claim in {place} ended in real time while its worker was alive, which may be our doing. To test that \
                 case, add the fault expire"
            ),
            Self::GaveUpOnHeldStep => write!(
                out,
                "a process gave up on a step while a sampled run held it; raise its timeouts for the test"
            ),
            Self::RepairedByTimer => write!(
                out,
                "a sampled run was wrong at first, and right after its processes had run on; if the data must be right \
                 without a timer that repairs it, switch that timer off for the test"
            ),
            Self::RepairedLate { after } => write!(
                out,
                "the data was right after {} more, so the work was only late. The search cannot wait for that in each \
                 run; shorten the timer, the pause or the limit on attempts for the test",
                span((*after).max(Duration::from_secs(1)))
            ),
            Self::AnsweredRightLater { after, has_settle } => write!(
                out,
                "the result changed when [[after]] was sent a second time, {} later. No run shows whether the wait \
                 or the repeat changed it. To judge the state before both, remove [[after]] and check the rows in an \
                 invariant{}",
                span(*after),
                if *has_settle { "" } else { ". To rule out the wait, shorten it with settle_ms" }
            ),
            Self::RepairedByRepeat => write!(
                out,
                "the result changed when [[after]] was sent again, so the work may only be late. Since [[after]] writes, \
                 it may also have changed the result itself; let it only read, or check the rows in an invariant"
            ),
            Self::RepeatUnanswered { request } => write!(
                out,
                "{request} of [[after]] got no response when it was sent again, so the work may only be late. If it is \
                 that slow, raise timeout_ms"
            ),
            Self::StillAtWork { step } => write!(
                out,
                "`{step}` came after the run had ended, so its work may only be late; shorten that timer for the test, \
                 or raise settle_ms"
            ),
            Self::ExitAtRest { exit } => write!(
                out,
                "{exit} after the run, and a restart may finish its work; let it exit at its first failure for the test"
            ),
            Self::RecoversSlowly { within } => write!(
                out,
                "after a fault, your code refused work at first, and took it again within {}. The search cannot wait \
                 for that in each run; shorten that pause for the test",
                span(*within)
            ),
            Self::RetryAfterTooLong { limit } => write!(
                out,
                "Retry-After asks for more than {}, so the test's client tried again too early; lower it for the test",
                span(*limit)
            ),
            Self::RowGivenUpLate { worker, row } => write!(
                out,
                "{worker} took {row} again and again, and went on only after more attempts than a run can make; lower \
                 its limit on attempts to about 3 for the test"
            ),
            Self::ListensLate { process, read } => write!(
                out,
                "{process} sends `{read}` as it starts, and only then listens. A job that commits in between would be \
                 missed, which no run tries. Send LISTEN or SUBSCRIBE first, and then catch up"
            ),
            Self::RepairedByRestart => write!(
                out,
                "a sampled run was wrong at rest, and right after a restart; if a slow timer does the same repair, raise \
                 settle_ms above its interval"
            ),
            Self::TimersKeptComing { restarts } => write!(
                out,
                "the search began again {restarts} times, because the processes kept doing something new. Check for timers, \
                 and run their tasks as workers; RUST_LOG=service=info shows what was new"
            ),
            Self::RunsDisturbed => write!(
                out,
                "a run was disturbed by work outside the schedule each time that it was made; check for timers, and run \
                 their tasks as workers"
            ),
            Self::PublishOnTimer => {
                write!(
                    out,
                    "a process published outside its requests and jobs, and those messages raced with nothing. If a \
                     timer drives that task, as Celery beat does, call the task in a loop in a [[worker]] instead"
                )
            }
            Self::IdleGroupMember { process, remedy } => write!(
                out,
                "{process} has several consumers of one group, and only one of them got partitions; to let them race, \
                 {remedy}"
            ),
            Self::PollFoundMore { poll } => write!(
                out,
                "`{poll}` was part of a job that no trial of the poll had found, so this worker was not scheduled at \
                 the right moments. Check whether it keeps jobs in memory, and whether its poll depends on the state \
                 of its connection or on its own clock"
            ),
            Self::ProcessNeverCalled { service, callers } => write!(
                out,
                "each caller reaches one process of {service}, so some get no call; write processes = {callers}, or add \
                 sessions or copies that call it"
            ),
            Self::MemoryNotReset { process } => write!(
                out,
                "{process} connects to no database. Any state that it keeps in memory is not reset between runs, because a \
                 restart would lose what the setup's requests left there; move those requests into a [[session]]"
            ),
            Self::CallTimedOut { caller } => write!(
                out,
                "{caller} hung up on a call while the test held it back; raise the timeout of its HTTP client for the test"
            ),
            Self::MadeUpReply => write!(
                out,
                "this request went on only after the test had answered a poll of its process. If both send the same \
                 statement, the two cannot be told apart; run the poller as a [[worker]], and switch it off in the service"
            ),
            Self::HeldStepTimedOut { process } => write!(
                out,
                "{process} gave up on a statement or a command that the test held while another actor retried; raise its \
                 client's timeout for the test"
            ),
            Self::RecoveryNotInterleaved { process, read } => write!(
                out,
                "after a crash, {process} sends `{read}` as it starts and then acts on the result, and no other actor was \
                 let run in between. Lock what it reads, or move that work into a poll; if it cannot race, add assume = \
                 [\"atomic-routines\"]"
            ),
            Self::StepsInsideStatement { statement, clause } => write!(
                out,
                "no other actor was let run inside `{statement}`: {clause}. Check that SQL with `interleave check`, or if \
                 it locks what it reads, add assume = [\"atomic-routines\"]"
            ),
            Self::LockTimeoutNotTried { statement } => write!(
                out,
                "`{statement}` waits for a lock with a lock_timeout, and no run let that wait time out; if the request \
                 then only fails, add assume = [\"no-timeouts\"]"
            ),
            Self::LoopNotEnded { statement } => write!(
                out,
                "`{statement}` was still repeated after up to {:.0?} while another actor was paused, so no run shows what \
                 happens when that loop gives up. Shorten its limit for the test; if it never gives up, or then only \
                 fails, add assume = [\"no-timeouts\"]",
                waits::LOOP
            ),
            Self::OtherConnections { connections, addresses } => write!(
                out,
                "{connections}, which the test neither schedules nor resets. Point it at {{{{outside}}}}, \
                 {{{{redis_url}}}} or a broker's placeholder, or switch it off. Only if it is telemetry, put \
                 ignore_connections = {addresses:?} at the top of the file"
            ),
            Self::TooManyCalls => {
                write!(out, "a run made more than the limit of {CALLS_MAX} calls to {{{{outside}}}}")
            }
            Self::Unsupported(text) | Self::DisturbedByGuard(text) | Self::RowsNotCompared(text) => {
                out.write_str(text)
            }

            Self::ConnectionRefused { connections } => write!(
                out,
                "{connections} during a run, and the guard refused that. If it speaks HTTP, point it at \
                 {{{{outside}}}} in env; otherwise switch it off. Only if it is telemetry, list it in ignore_connections; every run then really calls it"
            ),
            Self::CopiesShareNoState { service } => write!(
                out,
                "the service {service} has two processes and uses no database, so they share no state. If it only stands \
                 in for another system, give it database = false"
            ),
            Self::MergedAdvisoryLocks => write!(
                out,
                "advisory locks were taken in several databases, where they would not exclude each other. The test has \
                 one database, so they did, which can hide a race; take them all in one database, with one setting"
            ),
            Self::MergedDatabases { variables } => write!(
                out,
                "{variables} name different databases, which the test makes one, so advisory locks may exclude each other \
                 only here; if all are taken in one database, set the other variables to {{{{database_name}}}} in env"
            ),
            Self::MergedRedisServers { addresses } => write!(
                out,
                "the Redis servers at {addresses} were all led to the test's one, where their keys mix. For the test, \
                 give them one address and different database numbers"
            ),

            Self::HiddenState { difference } => write!(
                out,
                "the same requests in the same order ended differently: {difference}. Check for something that no reset \
                 reaches, such as a file, another server, the clock, chance or a race of threads"
            ),
            Self::ChosenByChance { column } => write!(
                out,
                "{column} got other values after the same steps, and the search cannot try each of them. If it is chosen by \
                 chance, test each choice in a file of its own"
            ),
            Self::ReplaysDiverged { actor, step } => write!(
                out,
                "replays diverged{}: after the same steps, {actor} did something else. Check for caches that hold data, \
                 timers, threads and choices by chance",
                step.as_ref().map(|step| format!(" at `{step}`")).unwrap_or_default()
            ),
            Self::NotReproduced { invariants, has_invariants } => write!(
                out,
                "a run broke {:?}, but its replays did not. {}",
                invariants.join("; "),
                if *has_invariants {
                    "Look for random values and timers"
                } else {
                    "Look for random values in the rows, or write an [[invariant]]"
                }
            ),
            Self::BurstNotReproduced { invariants } => write!(
                out,
                "a burst without the scheduler broke {:?} once, and no other run did. Look for a race inside a statement \
                 or trigger, and for a connection that requests share",
                invariants.join("; ")
            ),
            Self::TooManySerialOrders => write!(
                out,
                "a run equals none of the serial orders that could be tried, up to the limit of {SERIAL_ORDERS_MAX}; \
                 write an [[invariant]]"
            ),
            Self::DependsOnMessageOrder => write!(
                out,
                "the final rows depend on the order of the messages; write an [[invariant]] that says which are right"
            ),
            Self::JobOrdersUnknown => write!(
                out,
                "the rows equal those of no serial order so far, but the search has yet to try every order of the jobs; \
                 try again when it has ended"
            ),
            Self::EffectsNotCompared { effect, list, count, serial_count, has_fault } => write!(
                out,
                "a run {} a fault {effect} more often than any serial order: {count} against {serial_count}. Only you \
                 know whether that does harm, so write an invariant on interleave.{list}",
                if *has_fault { "with" } else { "without" }
            ),
            Self::KeysNotCompared { key } => write!(
                out,
                "keys of Redis, such as {key}, are not compared with those of a serial order; read them with an [[after]] \
                 request, and write an invariant"
            ),
        }
    }
}

impl fmt::Display for SqlError {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            out,
            "PostgreSQL refuses a statement of {}: {}. It sent `{}`.",
            self.sender, self.message, self.statement
        )
    }
}

impl Status {
    /// Advice for the user whose request is always answered with this status.
    fn advice(self, is_signed: bool) -> &'static str {
        match self.code {
            _ if self.has_errors => "see the errors in its response",
            400 | 401 | 403 if is_signed => "check the scheme and the secret of sign",
            302 | 303 | 401 | 403 | 419 => {
                "log in first, and send the token in headers or set cookies = true. Replicas need a fixed secret in env; \
                 if logins live in a process's memory, set processes = 1"
            }
            301 | 307 | 308 => "redirects are not followed, so write the final path",
            404 | 405 => "check its method and path, and that [setup] creates the rows that it needs",
            500.. => "see the service's output without allow_status",
            _ => "check its body and headers",
        }
    }
}

impl fmt::Display for Status {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}{}", self.code, if self.has_errors { " and errors" } else { "" })
    }
}
