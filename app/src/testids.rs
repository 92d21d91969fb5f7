//! Defines the `data-testid` names by which browser tests find elements.
//!
//! An element keeps its name while it exists. The changelog lists the names that go.
//!
//! Beside these there are names made from others: `knob-NAME`, `retry-policy`, `retry-attempts_max`,
//! `retry-base_ms`, `fault-FIELD.PATH`, `judgement-INVARIANT`, `show-me-INVARIANT`, `entry-SEQ`, `price-FIELD`,
//! `lab-NAME`, `evidence-SEQ`, `story-SEQ`, `glance-INVARIANT-STRATEGY-ENGINE`, `choose-ACTOR`, `choose-STRATEGY`, `pace-NAME`,
//! `wait-WAITER-HOLDER`, `compared-STRATEGY`, `reason-STRATEGY`, `outcome-STRATEGY-INVARIANT`, `matrix-DESIGN-ACTOR/STEP`, `order-NUMBER`.
//!
//! States: the workbench and the run page carry `data-run-state` (`idle`, `running`, `finished`, `interrupted`),
//! [`CONNECTION`] carries `data-state` (`idle`, `connecting`, `live`, `lost`, `over`), a judgement carries
//! `data-ruling` (`holds`, `broken`, `undecided`), and `<body>` carries `data-hydrated="true"` once scripts run.

/// Toggles presentation mode, which shows only the timeline and the verdict, in large type.
pub const PRESENT: &str = "present";
/// The notice that a request waits for PostgreSQL's start. The element has this `id` too.
pub const POSTGRES_STARTING: &str = "postgres-starting";
/// The verdict above the timeline, such as `Broken: No lost update`.
pub const OUTCOME_TITLE: &str = "outcome-title";
/// The values that the checks found, after that verdict.
pub const OUTCOME_VALUES: &str = "outcome-values";
/// The first sentence of the explanation, above the timeline.
pub const HEADLINE: &str = "headline";
/// The note that the result on the screen belongs to earlier settings, in a lab or a challenge.
pub const EARLIER_RUN: &str = "earlier-run";
/// Opens the fields of the workbench.
pub const SETTINGS: &str = "settings";
/// A tab of a lab or of a run's page: `section-explanation`, `-checks`, `-metrics`, `-steps`, `-tables`, `-strategy`,
/// `-crash-points`, `-interleavings`, `-settings` and `-save`.
pub const SECTION: &str = "section";
/// Opens a group of settings: `group-workload`, `-design`, `-retries`, `-faults`, `-random-faults` and `-execution`.
pub const GROUP: &str = "group";
/// The statements that decided the run, beside the timeline.
pub const KEY_SQL: &str = "key-sql";
/// The list of kinds of fault.
pub const PICK_FAULT: &str = "pick-fault";
/// The list of steps or messages at which that fault can be injected.
pub const PICK_PLACE: &str = "pick-place";
/// Adds the picked fault to the form.
pub const ADD_FAULT: &str = "add-fault";
/// The faults in the form.
pub const CHOSEN_FAULTS: &str = "chosen-faults";
/// Shows the text fields for faults.
pub const FAULTS_AS_TEXT: &str = "faults-as-text";
/// Shows how each guarantee was tested.
pub const HOW_TESTED: &str = "how-tested";
/// The button that starts a run.
pub const RUN: &str = "run";
/// The button that stops the run in progress.
pub const STOP: &str = "stop";
/// Why a run did not start.
pub const RUN_PROBLEM: &str = "run-problem";
/// The scenario's select.
pub const SCENARIO: &str = "scenario";
/// The strategy's select.
pub const STRATEGY: &str = "strategy";
/// The database's select.
pub const STORE: &str = "store";
/// The lock service's select.
pub const LOCKS: &str = "locks";
/// The schedule's select.
pub const SCHEDULE: &str = "schedule";
/// The text of a recorded schedule.
pub const CHOICES: &str = "choices";
/// The goal of a manual run.
pub const AIM: &str = "aim";
/// The field for crashes.
pub const CRASH: &str = "crash";
/// The field for process pauses.
pub const PAUSE: &str = "pause";
/// The broker's select.
pub const BROKER: &str = "broker";
/// The field for lost responses.
pub const LOST_ANSWER: &str = "lost-answer";
/// The field for late responses.
pub const LATE_ANSWER: &str = "late-answer";
/// The field for lost publisher confirmations.
pub const LOST_CONFIRM: &str = "lost-confirm";
/// The field for failed sends.
pub const FAILED_SEND: &str = "failed-send";
/// The fields for late, duplicated and lost messages, and for lost acknowledgements.
pub const MESSAGES: [&str; 4] = ["late-message", "double-message", "lost-message", "lost-ack"];
/// The field for database outages.
pub const CUT_DATABASE: &str = "cut-database-at";
/// The field for broker outages.
pub const CUT_BROKER: &str = "cut-broker-at";
/// The field for outages of a lock service's node.
pub const CUT_NODE: &str = "cut-node-at";
/// The links to the crash points of a run.
pub const CRASH_POINTS: &str = "crash-points";
/// Followed by a kind of fault: repeats the run with that fault at the selected entry.
pub const WHAT_IF: &str = "what-if";
/// The field for poison messages.
pub const POISON: &str = "poison";
/// The pace's select.
pub const PACE: &str = "pace";
/// The seed's input.
pub const SEED: &str = "seed";
/// The button that picks a random seed.
pub const ROLL_SEED: &str = "roll-seed";
/// The frame around the run's timeline.
pub const PICTURE: &str = "stage";
/// The strategy's code above the timeline.
pub const CODE_VIEW: &str = "stage-code";
/// Highlights the entries of the order, payment or purchase that the selected entry belongs to.
pub const ITS_WAY: &str = "its-way";
/// The note that says whether the run has real or virtual time.
pub const KIND_OF_TIME: &str = "stage-time";
/// The log of the run for screen readers.
pub const STEP_LOG: &str = "stage-log";
/// The live region that screen readers announce.
pub const SPOKEN: &str = "spoken";
/// The button above the timeline that shows the evidence for the first broken invariant.
pub const SHOW_FIRST: &str = "show-first";
/// The number of loaded entries of a long run.
pub const PART: &str = "part";
/// The button that loads more entries.
pub const MORE_ENTRIES: &str = "more-entries";
/// Switches the single-letter shortcuts on and off.
pub const LETTER_KEYS: &str = "letter-keys";
/// On a phone: goes to the previous item of evidence.
pub const PROOF_BACK: &str = "proof-back";
/// On a phone: plays or pauses the evidence.
pub const PROOF_PLAY: &str = "proof-play";
/// On a phone: goes to the next item of evidence.
pub const PROOF_ON: &str = "proof-on";
/// The sentence about the current entry, beside the timeline.
pub const STEP_SENTENCE: &str = "current-step";
/// The SQL of that entry.
pub const STEP_SQL: &str = "stage-sql";
/// The switch between the timeline, `view-0`, and the code, `view-3`.
pub const VIEW: &str = "view";
/// The verdict.
pub const VERDICT: &str = "verdict";
/// The evidence of a broken invariant.
pub const EVIDENCE: &str = "evidence";
/// The table of all strategies of a scenario, where each cell plays its run.
pub const GLANCE: &str = "glance";
/// The table of all crash points in all designs.
pub const MATRIX: &str = "matrix";
/// The number of crash points that each design survives.
pub const MATRIX_SUMS: &str = "matrix-sums";
/// The button that tries every interleaving.
pub const TRY_ORDERS: &str = "try-orders";
/// The number of interleavings that each strategy survives.
pub const ORDER_SUMS: &str = "order-sums";
/// The list of interleavings.
pub const ORDERS: &str = "orders";
/// The button that tries every crash point.
pub const TRY_CRASHES: &str = "try-crashes";
/// The user's prediction; its buttons are `predict-it-holds`, `predict-it-breaks` and `predict-don-t-know`.
pub const PREDICT: &str = "predict";
/// The result of the prediction.
pub const ANSWER: &str = "answer";
/// Starts the suggested run: the fix on the same interleaving, or a counterexample for a strategy that held.
pub const TRY_NEXT: &str = "try-next";
/// Starts the suggested run, from beside the Run button.
pub const NEXT_IN_REACH: &str = "next-in-reach";
/// The button that pins a run.
pub const PIN: &str = "pin";
/// Saves the run as one document.
pub const EXPORT: &str = "export";
/// Saves the run as steps for the shells of its database.
pub const EXPORT_STEPS: &str = "export-steps";
/// The outbox, row by row.
pub const OUTBOX: &str = "outbox";
/// The outbox in one line.
pub const OUTBOX_SUMMARY: &str = "outbox-summary";
/// The contents of the tables.
pub const TABLES: &str = "tables";
/// The metrics.
pub const METRICS: &str = "price";
/// The list of entries.
pub const ENTRIES: &str = "entries";
/// The range of entries that the list shows.
pub const ENTRIES_LISTED: &str = "entries-listed";
/// Filters the entries by actor.
pub const FILTER_ACTOR: &str = "filter-actor";
/// Filters the entries by kind of event.
pub const FILTER_KIND: &str = "filter-kind";
/// The field that selects an entry by its number.
pub const GO_TO_ENTRY: &str = "go-to-entry";
/// The details of the selected entry.
pub const INSPECTOR: &str = "inspector";
/// The SQL of the selected entry.
pub const INSPECTOR_SQL: &str = "inspector-sql";
/// The strategy's own source.
pub const SOURCE: &str = "source";
/// The explanation of a run; a reference to an entry is `story-SEQ`.
pub const EXPLANATION: &str = "story";
/// The strategy's guarantees.
pub const GUARANTEES: &str = "promises";
/// The marks above the scrubber: faults, conflicts and violations.
pub const TIMELINE: &str = "timeline";
/// The position in the run.
pub const SCRUBBER: &str = "scrubber";
/// Plays the run again, or pauses.
pub const PLAY_PAUSE: &str = "play-pause";
/// Steps one entry back.
pub const STEP_BACK: &str = "step-back";
/// Steps one entry forward.
pub const STEP_FORWARD: &str = "step-forward";
/// Goes to the next conflict or violation.
pub const NEXT_TROUBLE: &str = "next-trouble";
/// The state of the connection.
pub const CONNECTION: &str = "connection";
/// Opens a run's spec in the workbench.
pub const OPEN_WORKBENCH: &str = "open-workbench";
/// The list of runs.
pub const RUNS: &str = "runs";
/// Whether the goal of a manual run was reached.
pub const REACHED: &str = "reached";
/// The link to the run that is on the screen.
pub const RUN_LINK: &str = "run-link";
/// Switches between the light and the dark theme.
pub const THEME_TOGGLE: &str = "theme-toggle";
/// The link from a workbench to the same workload under several strategies.
pub const COMPARE: &str = "compare";
/// The scenario of a comparison.
pub const COMPARED_IN: &str = "compared-in";
/// The table of outcomes, with a row for each strategy.
pub const OUTCOMES: &str = "outcomes";
/// The note that the compared runs do not match the form.
pub const OLD_RUNS: &str = "old-runs";
/// The note that the load of the run was reduced.
pub const METRICS_SLOWED: &str = "price-slowed";
/// Opens the list of keys.
pub const KEYS_OPEN: &str = "keys-open";
/// The manual panel. It has `data-mover` (`hand`, or `everybody` in a live run) and `data-offer`, the offer's number.
pub const MANUAL: &str = "hand";
/// Why a manual action was refused.
pub const MANUAL_PROBLEM: &str = "hand-problem";
/// Lets the scheduler take one step.
pub const MANUAL_STEP: &str = "hand-step";
/// Lets the scheduler continue.
pub const MANUAL_RESUME: &str = "hand-resume";
/// The choice of the scheduler's speed.
pub const PACES: &str = "paces";
/// Repeats the run without its last step.
pub const MANUAL_BACK: &str = "hand-back";
/// Makes the next chosen actor crash.
pub const MANUAL_CRASH: &str = "hand-crash";
/// Removes the crash that is set for an actor's next step.
pub const MANUAL_SPARE: &str = "hand-spare";
/// The in-flight messages.
pub const IN_FLIGHT: &str = "tray";
/// One in-flight message.
pub const IN_FLIGHT_CARD: &str = "tray-card";
/// Starts a manual run from the current position.
pub const TAKE_OVER: &str = "take-over";
/// The wait-for graph.
pub const WAIT_GRAPH: &str = "wait-graph";
/// The strategies that can replay the same interleaving.
pub const OTHER_STRATEGY: &str = "other-strategy";
/// Replays the interleaving with the chosen one.
pub const SAME_MOVES: &str = "same-moves";
/// A challenge's task, on its page.
pub const CHALLENGE: &str = "challenge";
/// The run's result for the challenge; it has `data-outcome` (`solved`, `not-yet`).
pub const CHALLENGE_OUTCOME: &str = "challenge-outcome";
/// The link to the next challenge.
pub const CHALLENGE_NEXT: &str = "challenge-next";
/// The number of solved challenges.
pub const CHALLENGES_SOLVED: &str = "challenges-solved";
/// The link to the list of challenges.
pub const CHALLENGES: &str = "challenges";
/// The notice that the page's wasm failed.
pub const FALLEN: &str = "fallen";
/// The list of keyboard shortcuts.
pub const KEYS_DIALOG: &str = "keys-dialog";
/// The link to the list of lessons, in which each is `lesson-NAME`.
pub const LESSONS: &str = "lessons";
/// The link to the dashboard in the header.
pub const TO_DASHBOARD: &str = "to-dashboard";
/// The home page's main button, which opens the dashboard.
pub const OPEN_DASHBOARD: &str = "open-dashboard";
/// The number of completed lessons.
pub const LESSONS_DONE: &str = "lessons-done";
/// An answer to a lesson's question: `answer-1`, `answer-2` and so on, within `scene-1`, `scene-2` and so on. Carries
/// `data-mark` (`right`, `wrong`, `said`) when it is known.
pub const ANSWER_OF_LESSON: &str = "answer";
/// The feedback on the user's answer.
pub const TOLD_OF_LESSON: &str = "told";
/// In place of the answers: how to get the database that a run needs.
pub const LACKED_BY_LESSON: &str = "lacked";
/// The link to the next lesson.
pub const LESSON_NEXT: &str = "lesson-next";
/// The link to the challenge that follows a lesson.
pub const LESSON_CHALLENGE: &str = "lesson-challenge";
/// The link to the workbench of a lesson's lab.
pub const LESSON_LAB: &str = "lesson-lab";
