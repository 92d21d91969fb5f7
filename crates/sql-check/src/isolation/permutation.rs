//! Plays one permutation of a spec, and reports each step at the moment at which `isolationtester` would.

use std::time::{Duration, Instant};

use super::output;
use crate::Failure;
use crate::database::postgres::{Event, Events};
use crate::database::{Cause, Hints, Keep, Scratch, SqlError};
use crate::scheduler::{FIRST_PAUSE, Job, PAUSE_MAX, Scheduler};
use crate::syntax::spec::{Block, Entry, Marker, Spec};
use crate::syntax::statement::Kind;

/// The tester gives every statement this long before it asks whether it is blocked, and specs with timers rely on that.
const TESTER_PAUSE: Duration = Duration::from_millis(10);

/// A setup or teardown block holds many statements, so it gets the statement limit this many times.
const SETUP_PATIENCE: u32 = 6;

/// A step that has started and whose end has not been reported.
struct Active {
    step: usize,
    /// The counts of notices are totals here.
    markers: Vec<Marker>,
}

pub(super) struct PermutationRunner<'a> {
    pub output: String,
    spec: &'a Spec,
    scheduler: &'a mut Scheduler,
    /// By connection.
    events: Vec<Events>,
    /// By session: the notices that were printed.
    notices: Vec<usize>,
    /// Oldest first.
    active: Vec<Active>,
    has_timers: bool,
}

impl<'a> PermutationRunner<'a> {
    pub(super) fn new(
        spec: &'a Spec,
        scheduler: &'a mut Scheduler,
        events: Vec<Events>,
        has_timers: bool,
    ) -> Self {
        let notices = vec![0; spec.sessions.len()];
        Self { output: String::new(), spec, scheduler, events, notices, active: Vec::new(), has_timers }
    }

    pub(super) async fn play(&mut self, permutation: &[Entry]) -> Result<(), Failure> {
        let (spec, control) = (self.spec, self.spec.sessions.len());
        let names: String =
            permutation.iter().map(|entry| format!(" {}", spec.steps[entry.step].name)).collect();
        self.output.push_str(&format!("\nstarting permutation:{names}\n"));
        let own = spec
            .sessions
            .iter()
            .enumerate()
            .filter_map(|(index, session)| Some((index, session.setup.as_ref()?)));
        for (connection, block) in spec.setup.iter().map(|block| (control, block)).chain(own) {
            if let Some(error) = self.run_block(connection, block, "setup").await? {
                let before: String = block.sql.chars().take(error.offset.unwrap_or(0)).collect();
                return Err(block.place.after(&before).error(format!("the setup failed: {error}")).into());
            }
        }
        for entry in permutation {
            self.take(entry).await?;
        }
        self.retry_all(true).await?;
        if let Some(active) = self.active.first() {
            return Err(spec.steps[active.step]
                .block
                .place
                .error("the markers of this step and others wait for each other")
                .into());
        }
        let own = spec
            .sessions
            .iter()
            .enumerate()
            .filter_map(|(index, session)| Some((index, session.teardown.as_ref()?)));
        for (connection, block) in own.chain(spec.teardown.iter().map(|block| (control, block))) {
            self.run_block(connection, block, "teardown").await?;
        }
        Ok(())
    }

    fn start(&mut self, connection: usize, block: &Block) -> Result<(), Failure> {
        let hints = Hints::own(Kind::Other, Keep::Table);
        self.scheduler
            .start(connection, Job { sql: block.sql.clone(), hints, begins: false, rolls_back: false })
    }

    /// Runs a setup or a teardown to its end. Only its last result is printed.
    async fn run_block(
        &mut self,
        connection: usize,
        block: &Block,
        what: &str,
    ) -> Result<Option<SqlError>, Failure> {
        self.start(connection, block)?;
        self.await_end(connection, block, None, true).await?;
        let session = self.spec.sessions.get(connection);
        let (mut last, mut failure) = (String::new(), None);
        for event in self.events[connection].take() {
            match event {
                Event::Rows(answer) => last = output::table(&answer),
                Event::Done => last.clear(),
                Event::Closed => last.push_str(output::CLOSED),
                Event::Notice(text) if session.is_some() => self.print_notice(connection, &text),
                Event::Notice(_) => {}
                Event::Error(severity, error) => {
                    let whose =
                        session.map_or(String::new(), |session| format!(" of session {}", session.name));
                    last = format!("{what}{whose} failed: {severity}:  {}\n", error.message);
                    failure = Some(error);
                }
                // It is printed after the session's next step.
                Event::Notification { .. } if session.is_some() => {
                    self.events[connection].borrow_mut().push(event)
                }
                Event::Notification { .. } => {}
            }
        }
        self.output.push_str(&last);
        Ok(failure)
    }

    /// Starts a step, after the end of its session's previous one.
    async fn take(&mut self, entry: &Entry) -> Result<(), Failure> {
        let (spec, started) = (self.spec, Instant::now());
        let step = &spec.steps[entry.step];
        while let Some(index) =
            self.active.iter().position(|active| spec.steps[active.step].session == step.session)
        {
            let previous = &spec.steps[self.active[index].step];
            self.try_finish(index, true, true).await?;
            self.retry_all(false).await?;
            if self.active.iter().any(|active| spec.steps[active.step].session == step.session) {
                if started.elapsed() > self.scheduler.timeout {
                    return Err(previous
                        .block
                        .place
                        .error(format!("the markers of step {} are never satisfied", previous.name))
                        .into());
                }
                self.pause(FIRST_PAUSE).await?;
            }
        }
        self.start(step.session, &step.block)?;
        let total = |marker: &Marker| match *marker {
            Marker::Notices(other, count) => {
                Marker::Notices(other, count + self.notices[spec.steps[other].session])
            }
            other => other,
        };
        self.active.push(Active { step: entry.step, markers: entry.markers.iter().map(total).collect() });
        let is_deferred = entry.markers.contains(&Marker::Once);
        if is_deferred {
            self.scheduler.wait(Duration::ZERO).await?;
        }
        if !is_deferred && self.try_finish(self.active.len() - 1, false, false).await? {
            return self.retry_among(self.active.len(), false).await;
        }
        self.output.push_str(&format!("step {}: {} <waiting ...>\n", step.name, step.block.sql));
        self.retry_among(self.active.len() - 1, false).await
    }

    async fn pause(&mut self, pause: Duration) -> Result<(), Failure> {
        self.scheduler.wait(Duration::ZERO).await?;
        tokio::time::sleep(pause).await;
        Ok(())
    }

    async fn retry_all(&mut self, insists: bool) -> Result<(), Failure> {
        self.retry_among(self.active.len(), insists).await
    }

    /// Reports those of the first `count` active steps that have ended. An end or a notice may satisfy another's marker.
    async fn retry_among(&mut self, mut count: usize, insists: bool) -> Result<(), Failure> {
        loop {
            let (before, mut index) = ((count, self.notices.clone()), 0);
            while index < count {
                if self.try_finish(index, true, insists).await? {
                    count -= 1;
                } else {
                    index += 1;
                }
            }
            let has_markers = self.active[..count].iter().any(|active| !active.markers.is_empty());
            if !has_markers || before == (count, self.notices.clone()) {
                return Ok(());
            }
        }
    }

    /// Reports an active step and removes it, unless it is blocked or a marker holds it back.
    async fn try_finish(&mut self, index: usize, was_waiting: bool, insists: bool) -> Result<bool, Failure> {
        let step = &self.spec.steps[self.active[index].step];
        let has_ended = self.await_end(step.session, &step.block, Some(&step.name), insists).await?;
        // Notices before the first result are printed as they arrive, and so before the step's own line.
        let mut events = self.events[step.session].take();
        let early = events
            .iter()
            .take_while(|event| matches!(event, Event::Notice(_) | Event::Notification { .. }))
            .count();
        for event in events.extract_if(..early, |event| matches!(event, Event::Notice(_))) {
            if let Event::Notice(text) = event {
                self.print_notice(step.session, &text);
            }
        }
        let holds_back = |marker: &Marker| match *marker {
            Marker::Once => false,
            Marker::After(other) => self.active.iter().any(|active| active.step == other),
            Marker::Notices(other, total) => self.notices[self.spec.steps[other].session] < total,
        };
        if !has_ended || self.active[index].markers.iter().any(holds_back) {
            self.events[step.session].replace(events);
            return Ok(false);
        }
        let text = if was_waiting { "<... completed>" } else { &step.block.sql };
        self.output.push_str(&format!("step {}: {text}\n", step.name));
        events.sort_by_key(|event| matches!(event, Event::Notification { .. }));
        events.into_iter().for_each(|event| self.print(step.session, event));
        self.active.remove(index);
        Ok(true)
    }

    /// Waits for a connection's job to end and tells whether it has. Unless it `insists`, it returns when the job is blocked.
    async fn await_end(
        &mut self,
        connection: usize,
        block: &Block,
        step: Option<&str>,
        insists: bool,
    ) -> Result<bool, Failure> {
        let (started, mut earlier) = (Instant::now(), None);
        let mut pause = if self.has_timers { TESTER_PAUSE } else { FIRST_PAUSE };
        while self.scheduler.connection(connection).is_none() {
            if self.scheduler.wait(pause).await? {
                continue;
            }
            if !insists {
                let waits = self.scheduler.look().await?;
                // While another statement is running, it may be about to release this one.
                let is_stable = waits.len() == self.scheduler.running().count()
                    && (waits.len() == 1 || earlier.as_ref() == Some(&waits));
                if waits.iter().any(|(waiter, _)| *waiter == connection)
                    && (is_stable || started.elapsed() >= TESTER_PAUSE)
                {
                    // The notices that it sent before it blocked have arrived by now.
                    self.pause(Duration::ZERO).await?;
                    while self.scheduler.wait(Duration::ZERO).await? {}
                    if self.scheduler.connection(connection).is_none() {
                        return Ok(false);
                    }
                }
                earlier = Some(waits);
            }
            let limit = self.scheduler.timeout * if step.is_some() { 1 } else { SETUP_PATIENCE };
            if started.elapsed() > limit {
                let what = step.map_or("the block".into(), |name| format!("step {name}"));
                return Err(block
                    .place
                    .error(format!("{what} was cancelled: {}", SqlError::timeout(limit)))
                    .into());
            }
            pause = (pause * 2).min(PAUSE_MAX);
        }
        let answer = self.scheduler.answers.iter().position(|(whose, _)| *whose == connection);
        match answer.and_then(|index| self.scheduler.answers.remove(index)?.1.error) {
            Some(error) if error.cause == Cause::Script && error.code.is_empty() => {
                Err(block.place.error(error.message).into())
            }
            _ => Ok(true),
        }
    }

    fn print_notice(&mut self, session: usize, text: &str) {
        self.notices[session] += 1;
        self.output.push_str(&format!("{}: {text}", self.spec.sessions[session].name));
    }

    fn print(&mut self, session: usize, event: Event) {
        let text = match event {
            Event::Notice(text) => return self.print_notice(session, &text),
            Event::Done => return,
            Event::Closed => format!("{}\n", output::CLOSED),
            Event::Rows(answer) => output::table(&answer),
            Event::Error(severity, error) => format!("{severity}:  {}\n", error.message),
            Event::Notification { pid, channel, payload } => {
                let sender = match &self.scheduler.scratch {
                    Scratch::Postgres(scratch) => {
                        scratch.session_of(pid).and_then(|sender| self.spec.sessions.get(sender))
                    }
                    _ => None,
                };
                let sender = sender.map_or(format!("PID {pid}"), |sender| sender.name.clone());
                format!(
                    "{}: NOTIFY \"{channel}\" with payload \"{payload}\" from {sender}\n",
                    self.spec.sessions[session].name
                )
            }
        };
        self.output.push_str(&text);
    }
}
