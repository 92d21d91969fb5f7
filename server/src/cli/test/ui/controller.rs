//! Starts the live system, passes the page's commands to it, and starts it again after each edit.

use std::future::pending;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use service_test::{Live, Request, Tested, Update};
use service_test_cli::report;
use sql_check::{ScriptError, Verdict};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep, sleep_until};
use tokio_util::sync::CancellationToken;

use super::screen::{Command, Focus, Phase, Screen, word_of};
use super::views::{self, Frame, Part};
use super::watch::{Watch, Writer};
use crate::cli::exit::Failure;
use crate::cli::test::{Target, load};
use crate::cli::{say, shown, warn};

/// How long each picture of a run stays.
const PACE: Duration = Duration::from_millis(300);
/// An editor or `git checkout` may still be writing other files.
const WAIT_AFTER_EDIT: Duration = Duration::from_millis(200);
/// A change so soon after the system became ready may be its own doing.
const EARLY: Duration = Duration::from_secs(1);
/// After this many starts in a row were cut short by such a change, the next search runs to its end.
const RESTARTS_MAX: usize = 12;

/// The search of a file that the page does not show.
struct OtherSearch {
    index: usize,
    cancel: CancellationToken,
    task: JoinHandle<Result<Tested, Failure>>,
    has_run: Arc<AtomicBool>,
}

impl OtherSearch {
    fn is_starting(&self) -> bool {
        !self.has_run.load(Ordering::Relaxed)
    }
}

enum Event {
    Command(Command),
    Update(Update),
    OtherSearched(Option<Box<Result<Tested, Failure>>>),
    NextPicture,
    ScanDue,
}

pub(super) struct Controller {
    target: Target,
    paths: Vec<PathBuf>,
    watch: Watch,
    commands: mpsc::Receiver<Command>,
    screen: Screen,
    frames: watch::Sender<Frame>,
    live: Option<Live>,
    other: Option<OtherSearch>,
    next_picture: Instant,
    ready_since: Option<Instant>,
    /// The starts in a row that an early change has cut short.
    restarts: usize,
    /// Who may have written files since the last scan.
    writer: Writer,
}

impl Controller {
    pub(super) fn new(
        target: Target,
        paths: Vec<PathBuf>,
        folder: PathBuf,
        commands: mpsc::Receiver<Command>,
    ) -> (Self, watch::Receiver<Frame>) {
        let screen = Screen::new(paths.iter().map(|path| shown(path)));
        let (frames, receiver) = watch::channel(views::frame(&screen, &Part::ALL));
        let controller = Self {
            target,
            watch: Watch::new(folder, &paths),
            paths,
            commands,
            screen,
            frames,
            live: None,
            other: None,
            next_picture: Instant::now(),
            ready_since: None,
            restarts: 0,
            writer: Writer::Build,
        };
        (controller, receiver)
    }

    /// Returns after a signal, once the processes have ended and their databases are dropped.
    pub(super) async fn run(mut self) {
        self.restart(None).await;
        while let Some(event) = self.next_event().await {
            match event {
                Event::Command(command) => self.obey(command).await,
                Event::Update(update) => self.take(update),
                Event::OtherSearched(result) => self.note_other_search(result.as_deref()),
                Event::NextPicture => self.advance(),
                Event::ScanDue => self.look_for_edits().await,
            }
            self.writer = self.writer.max(self.present_writer());
        }
        self.stop().await;
    }

    /// None after a signal.
    async fn next_event(&mut self) -> Option<Event> {
        let can_advance = self.screen.playback().is_some_and(|playback| playback.can_advance());
        let has_new_writer = self.present_writer() != self.writer;
        let update = async {
            match &mut self.live {
                Some(live) => live.next().await,
                None => pending().await,
            }
        };
        let other = async {
            match &mut self.other {
                Some(other) => (&mut other.task).await.ok().map(Box::new),
                None => pending().await,
            }
        };
        Some(tokio::select! {
            biased;
            () = self.target.options.cancel.cancelled() => return None,
            Some(command) = self.commands.recv() => Event::Command(command),
            () = self.watch.scan_due(has_new_writer) => Event::ScanDue,
            () = sleep_until(self.next_picture), if can_advance => Event::NextPicture,
            result = other => Event::OtherSearched(result),
            update = update => Event::Update(update),
        })
    }

    fn show(&self, parts: &[Part]) {
        let news = views::frame(&self.screen, parts);
        self.frames.send_modify(|frame| frame.extend(news));
    }

    async fn stop(&mut self) {
        if let Some(other) = self.other.take() {
            other.cancel.cancel();
            drop(other.task.await);
        }
        if let Some(mut live) = self.live.take() {
            live.stop().await;
        }
    }

    /// `edited` names the file whose change is the reason.
    async fn restart(&mut self, edited: Option<String>) {
        let quiet = sleep(if edited.is_some() { WAIT_AFTER_EDIT } else { Duration::ZERO });
        let repeated = self.screen.restart(edited);
        self.show(&Part::ALL);
        tokio::join!(self.stop(), quiet);
        self.watch.reset().await;
        self.ready_since = None;
        self.writer = self.present_writer();
        match load::test_file(&self.paths[self.screen.selected]) {
            Ok(file) => self.live = Some(Live::start(&file, &self.target.child().options)),
            Err(failure) => {
                self.screen.fail(failure);
                self.announce_result();
            }
        }
        if let Some(plan) = repeated {
            self.ask(Request::Run(plan));
        }
        self.show(&Part::ALL);
    }

    /// A system that has ended says so in its last update, which also answers the request.
    fn ask(&self, request: Request) {
        if let Some(live) = &self.live {
            live.ask(request);
        }
    }

    /// While a run is being made, commands that would ask for another are dropped.
    async fn obey(&mut self, command: Command) {
        let is_free = !self.screen.is_busy;
        match command {
            Command::Search => {
                let edited = self.watch.edited(self.writer).await;
                self.restart(edited).await;
            }
            Command::Select(index) if index < self.paths.len() && index != self.screen.selected => {
                self.screen.select(index);
                self.restart(None).await;
            }
            Command::Stop if matches!(self.screen.focus, Focus::Manual(_)) => {
                if is_free {
                    self.screen.focus = Focus::Search;
                }
            }
            Command::Stop | Command::StopSearch if self.screen.phase == Phase::Starting => {
                self.stop().await;
                self.take(Update::Ended(sql_check::Failure::Cancelled));
            }
            Command::Stop | Command::StopSearch => self.ask(Request::StopSearch),
            Command::Play(choices) if is_free => {
                if self.live.is_none() {
                    self.restart(None).await;
                }
                if self.live.is_some() {
                    self.screen.step_manually();
                    self.ask(Request::Play(choices));
                }
            }
            Command::Trigger(index) if is_free && self.screen.phase == Phase::Live => {
                self.screen.press_trigger(index).into_iter().for_each(|plan| self.ask(Request::Run(plan)));
            }
            Command::Rewind if is_free => {
                self.screen.rewind();
                self.next_picture = Instant::now() + PACE;
            }
            Command::Skip => self.screen.playback().into_iter().for_each(|playback| playback.skip()),
            Command::Details if is_free => self.screen.focus = Focus::Search,
            _ => return,
        }
        self.show(&Part::ALL);
    }

    fn take(&mut self, mut update: Update) {
        if let (Update::Searched(tested, _), Some(source)) = (&mut update, self.watch.passed_over_source()) {
            doubt_the_build(tested, &source);
        }
        let had_result = self.screen.result().is_some();
        let had_steps = self.screen.playback().is_some_and(|playback| playback.run.is_some());
        let parts: &[Part] = match &update {
            Update::Progress(_) => &[Part::Progress],
            Update::Steps(_) if had_steps => &[],
            _ => &Part::ALL,
        };
        match &update {
            Update::Ready(..) => _ = self.ready_since.get_or_insert_with(Instant::now),
            Update::Ended(_) => self.live = None,
            _ => {}
        }
        let (path, engines) = (&self.paths[self.screen.selected], &self.target.engines);
        self.screen.take(update, |failure| load::failure(failure, path, engines));
        if !had_steps {
            self.next_picture = Instant::now() + PACE;
        }
        if !had_result && self.screen.result().is_some() {
            self.announce_result();
        }
        self.show(parts);
    }

    fn advance(&mut self) {
        self.screen.playback().into_iter().for_each(|playback| playback.advance());
        self.show(&[Part::Header, Part::Status, Part::Card, Part::Picture, Part::Flow, Part::Body]);
        self.next_picture = Instant::now() + PACE;
    }

    /// The search of the file on the page has ended.
    fn announce_result(&mut self) {
        if let Some(result) = self.screen.result() {
            self.print(self.screen.selected, result);
        }
        self.restarts = 0;
        self.screen.passed_over = self.watch.passed_over();
        self.screen.is_watch_partial = self.watch.is_partial();
        self.search_another_file();
    }

    fn print(&self, index: usize, result: &Result<Tested, Failure>) {
        let name =
            if self.paths.len() > 1 { format!("{}: ", self.screen.files[index].name) } else { String::new() };
        match result {
            Ok(tested) => say(&format!("{name}{}: {}\n", word_of(result), report::headline(tested))),
            Err(failure) => warn(&failure.sentence),
        }
    }

    fn search_another_file(&mut self) {
        let Some(index) = self.screen.files.iter().position(|file| file.verdict.is_none()) else { return };
        let (target, path) = (self.target.child(), self.paths[index].clone());
        let cancel = target.options.cancel.clone();
        let has_run = Arc::new(AtomicBool::new(false));
        let on_progress = {
            let has_run = Arc::clone(&has_run);
            move |_| has_run.store(true, Ordering::Relaxed)
        };
        let task =
            tokio::spawn(async move { target.test(&path, &load::test_file(&path)?, on_progress).await });
        self.other = Some(OtherSearch { index, cancel, task, has_run });
    }

    /// There is no result if the task was lost.
    fn note_other_search(&mut self, result: Option<&Result<Tested, Failure>>) {
        let Some(OtherSearch { index, .. }) = self.other.take() else { return };
        self.screen.files[index].verdict = Some(result.map_or("error", word_of));
        result.into_iter().for_each(|result| self.print(index, result));
        self.search_another_file();
        self.show(&[Part::Header]);
    }

    /// By the time that it is ready, a service has been built and has answered each request.
    fn present_writer(&self) -> Writer {
        let is_searching = self.screen.result().is_none();
        if is_searching && self.restarts >= RESTARTS_MAX {
            Writer::Service
        } else if self.screen.phase == Phase::Starting
            || self.other.as_ref().is_some_and(OtherSearch::is_starting)
        {
            Writer::Build
        } else if is_searching || self.screen.is_busy || self.other.is_some() {
            Writer::Either
        } else if self.live.is_some() {
            Writer::UserOrTimer
        } else {
            Writer::User
        }
    }

    async fn look_for_edits(&mut self) {
        let writer = std::mem::replace(&mut self.writer, Writer::User);
        if let Some(name) = self.watch.edited(writer).await {
            let is_early =
                self.live.is_some() && self.ready_since.is_none_or(|since| since.elapsed() < EARLY);
            self.restarts = if is_early { self.restarts + 1 } else { 0 };
            self.restart(Some(name)).await;
        } else if self.screen.passed_over != self.watch.passed_over() {
            self.screen.passed_over = self.watch.passed_over();
            self.show(&[Part::Notes]);
        }
    }
}

/// What was searched may not be what is on the disk.
fn doubt_the_build(tested: &mut Tested, source: &str) {
    if tested.report.verdict == Verdict::Holds {
        let message = format!(
            "{source} changed after the system had started. If that was you, search again; if your build writes it, give \
             --watch a folder without it"
        );
        tested.report.verdict = Verdict::Undecided;
        tested.report.doubts.push(ScriptError { line: 1, column: 1, message });
    }
}
