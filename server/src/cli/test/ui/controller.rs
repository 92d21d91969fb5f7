//! Runs one thing at a time for the page: a search, a manual run, or a wait for the next edit.

use std::path::PathBuf;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use service::{Stepper, TestFile, Tested};
use tokio::sync::{mpsc, watch};
use tokio::time::sleep;

use super::screen::{self, Command, Frame, Manual, Mode, Screen};
use super::watch::{Watch, Writer};
use crate::cli::exit::Failure;
use crate::cli::test::{Target, outcome, text};
use crate::cli::{say, warn};

const POLL_EVERY: Duration = Duration::from_millis(500);
/// An editor or `git checkout` may still be writing other files.
const WAIT_AFTER_EDIT: Duration = Duration::from_millis(200);
/// After this many searches in a row were cut short by a change, the next one runs to its end.
const RESTARTS_MAX: usize = 3;

/// What the controller does next.
enum Next {
    /// `restarts` counts the searches before it that a change cut short.
    Search {
        edited: Option<String>,
        restarts: usize,
    },
    Step(Vec<usize>),
    Wait,
}

impl Next {
    fn search(edited: Option<String>) -> Self {
        Self::Search { edited, restarts: 0 }
    }
}

pub(super) struct Controller {
    target: Target,
    path: PathBuf,
    watch: Watch,
    commands: mpsc::Receiver<Command>,
    screen: Screen,
    frames: watch::Sender<Frame>,
}

impl Controller {
    pub fn new(
        target: Target,
        path: PathBuf,
        folder: PathBuf,
        commands: mpsc::Receiver<Command>,
    ) -> (Self, watch::Receiver<Frame>) {
        let (screen, watch) = (Screen::default(), Watch::new(folder, &path));
        let (frames, receiver) = watch::channel(screen.frame());
        (Self { target, path, watch, commands, screen, frames }, receiver)
    }

    /// Returns after a signal, once the service has ended and its database is dropped.
    pub async fn run(mut self) {
        let mut next = Next::search(None);
        while !self.target.options.cancel.is_cancelled() {
            next = match next {
                Next::Search { edited, restarts } => self.search(edited, restarts).await,
                Next::Step(choices) => self.step(choices).await,
                Next::Wait => self.wait().await,
            };
        }
    }

    /// Commands that were sent for an earlier screen are dropped.
    fn show(&mut self, mode: Mode) {
        while self.commands.try_recv().is_ok() {}
        self.screen.mode = mode;
        self.frames.send_replace(self.screen.frame());
    }

    async fn wait(&mut self) -> Next {
        self.show(Mode::Result);
        self.next_wish(Writer::User).await
    }

    /// Waits for a command, an edit or a signal.
    async fn next_wish(&mut self, writer: Writer) -> Next {
        loop {
            tokio::select! {
                () = self.target.options.cancel.cancelled() => return Next::Wait,
                Some(command) = self.commands.recv() => return match command {
                    Command::Search => Next::search(None),
                    Command::Play(choices) => Next::Step(choices),
                    Command::Stop => Next::Wait,
                },
                () = sleep(POLL_EVERY) => if let Some(name) = self.watch.edited(writer).await {
                    return Next::search(Some(name));
                },
            }
        }
    }

    async fn search(&mut self, edited: Option<String>, restarts: usize) -> Next {
        let was_edited = edited.is_some();
        self.screen = Screen { edited, ..Screen::default() };
        self.show(Mode::Searching);
        if was_edited {
            sleep(WAIT_AFTER_EDIT).await;
        }
        self.watch.reset().await;
        let result = match outcome::load(&self.path) {
            Ok(file) => match self.search_until_edited(&file, restarts).await {
                Ok(result) => result,
                Err(name) => return Next::Search { edited: Some(name), restarts: restarts + 1 },
            },
            Err(failure) => Err(failure),
        };
        match &result {
            Ok(tested) => {
                say(&format!("{}: {}\n", text::word(tested.report().verdict), text::headline(tested)))
            }
            Err(_) if self.target.options.cancel.is_cancelled() => {}
            Err(failure) => warn(&failure.sentence),
        }
        self.screen.result = Some(result);
        (self.screen.passed_over, self.screen.is_watch_partial) =
            (self.watch.passed_over(), self.watch.is_partial());
        Next::Wait
    }

    /// The outer error names the file whose edit made the result stale.
    async fn search_until_edited(
        &mut self,
        file: &TestFile,
        restarts: usize,
    ) -> Result<Result<Tested, Failure>, String> {
        let (target, frames, has_run) =
            (self.target.child(), self.frames.clone(), Arc::new(AtomicBool::new(false)));
        let on_progress = {
            let has_run = has_run.clone();
            move |progress| {
                has_run.store(true, Ordering::Relaxed);
                frames.send_modify(|frame| frame.progress = screen::progress(Some(progress)));
            }
        };
        let mut search = pin!(target.test(&self.path, file, on_progress));
        // By its first run, a service has been built and has answered each request.
        let writer = || match restarts >= RESTARTS_MAX || restarts > 0 && !has_run.load(Ordering::Relaxed) {
            true => Writer::Service,
            false => Writer::Either,
        };
        let (watch, mut since_last_poll) = (&mut self.watch, writer());
        let edit = async {
            loop {
                sleep(POLL_EVERY).await;
                let from_now = writer();
                if let Some(name) = watch.edited(since_last_poll).await {
                    return name;
                }
                since_last_poll = from_now;
            }
        };
        let stop_on_request = async {
            while self.commands.recv().await.is_some_and(|command| command != Command::Stop) {}
            target.options.cancel.cancel();
            std::future::pending().await
        };
        let ended = tokio::select! {
            result = &mut search => Ok(result),
            name = edit => Err(name),
            never = stop_on_request => never,
        };
        match ended {
            Ok(result) => self.watch.edited(since_last_poll).await.map_or(Ok(result), Err),
            Err(name) => {
                target.options.cancel.cancel();
                drop(search.await);
                Err(name)
            }
        }
    }

    async fn step(&mut self, choices: Vec<usize>) -> Next {
        self.screen.manual = Manual::default();
        self.show(Mode::Manual { is_busy: true });
        let next = match self.start_stepper().await {
            Ok(stepper) => {
                let next = self.play(&stepper, choices).await;
                self.show(Mode::Manual { is_busy: true });
                stepper.stop().await;
                next
            }
            Err(failure) => {
                self.screen.manual.failure = Some(failure);
                self.show(Mode::Manual { is_busy: false });
                self.next_wish(Writer::Either).await
            }
        };
        // What the service wrote as it ended is no edit.
        match (self.watch.edited(Writer::Either).await, next) {
            (Some(name), Next::Wait) => Next::search(Some(name)),
            (_, next) => next,
        }
    }

    async fn start_stepper(&self) -> Result<Stepper, Failure> {
        let started = Stepper::start(&outcome::load(&self.path)?, &self.target.child().options).await;
        started.map_err(|failure| outcome::failure(failure, &self.path, &self.target.engines))
    }

    /// Plays until the user leaves.
    async fn play(&mut self, stepper: &Stepper, mut choices: Vec<usize>) -> Next {
        loop {
            match stepper.play(&choices).await {
                Ok(stepped) => self.screen.manual = Manual { stepped: Some(stepped), failure: None },
                Err(failure) => {
                    self.screen.manual.failure =
                        Some(outcome::failure(failure, &self.path, &self.target.engines));
                }
            }
            self.show(Mode::Manual { is_busy: false });
            match self.next_wish(Writer::Either).await {
                Next::Step(next) => choices = next,
                other => return other,
            }
            self.show(Mode::Manual { is_busy: true });
        }
    }
}
