//! Imports the public paths that `server` had in a release. Each block is one module.

const _: () = { use server::{router, serve}; };
const _: () = { use server::api::{API, RunId, at_root, no_such_path, router}; };
const _: () = { use server::api::catalog::{CATALOG, catalog}; };
const _: () = { use server::api::docs::{DOCS, named}; };
const _: () = { use server::api::explore::{EXPLORE}; };
const _: () = { use server::api::export::{EXPORT}; };
const _: () = { use server::api::feed::{FEED, open}; };
const _: () = { use server::api::flood::{BURST, Flood, OPEN_MAX, Place, REFILL}; };
const _: () = { use server::api::hand::{MOVE, OFFER}; };
const _: () = { use server::api::journal::{JOURNAL, journal}; };
const _: () = { use server::api::journal_schema::{JOURNAL_SCHEMA, schema}; };
const _: () = { use server::api::many_runs::{Turns}; };
const _: () = { use server::api::matrix::{MATRIX}; };
const _: () = { use server::api::openapi::{OPENAPI, document, limit_sentence, refusals}; };
const _: () = { use server::api::query::{Pairs, clip, takes_none}; };
const _: () = { use server::api::rate_limit::{BURST, OPEN_MAX, Place, REFILL, RateLimiter}; };
const _: () = { use server::api::runs::{CANCEL, CREATE, FORGET, LIST, PAGE_MAX, PIN, Page, SHOW, UNPIN, WAIT_S_MAX,
    cancel, create, forget, list, pin, show, unpin}; };
const _: () = { use server::api::scripts::{CANCEL, CHECK, DATABASES, EXAMPLES, PLAY, PROGRESS, ROWS_SENT_MAX, SCRIPTS,
    schemas}; };
const _: () = { use server::api::scripts::problem::{ScriptProblem}; };
const _: () = { use server::api::scripts::runner::{ADMITTED_MAX, GUESTS_RUNNING_MAX, GUEST_TIME_MAX, RUNNING_MAX,
    Runner, TIME_MAX, WAIT_MAX}; };
const _: () = { use server::api::spec::{BYTES_MAX, SpecBody}; };
const _: () = { use server::api::story::{STORY}; };
const _: () = { use server::api::sweep::{SWEEP}; };
const _: () = { use server::api::systems::{ACT, CHANGE, CREATE, EVIDENCE, FEED, IDEMPOTENCY_KEY, ORDER, SHOW, STOP,
    SYSTEMS, TABLE, TEACHERS}; };
const _: () = { use server::api::systems::owners::{GUESTS_ORDERS_PER_S_MAX, GUEST_ORDERS_PER_S_MAX, GUEST_SYSTEMS_MAX,
    Owners, PROGRAMS_SYSTEMS_MAX}; };
const _: () = { use server::api::token::{Session, TOKEN_HEADER, give, give_for}; };
const _: () = { use server::calls::{ALL, Answer, Call, Content, Limit, Parameter, Takes, at_root, below}; };
const _: () = { use server::class::{Class, room, routes}; };
const _: () = { use server::class::ballot::{Ballot, Question, Refused, VOTES_MAX}; };
const _: () = { use server::class::follow::{FOLLOW, FOLLOWS, LEAD, Lead, lead, lead_to_system}; };
const _: () = { use server::class::talk::{STOPS_MAX, Stop, Talk}; };
const _: () = { use server::class::vote::{VOTE}; };
const _: () = { use server::class::welcome::{WELCOME}; };
const _: () = { use server::cli::{Cli, main}; };
const _: () = { use server::cli::arguments::{CatalogArguments, CheckArguments, Cli, Command, EngineArguments,
    ExploreArguments, IsolationArguments, JudgeArguments, MatrixArguments, ProveArguments, ReplayArguments,
    RunArguments, ServeArguments, StatementArguments, VerdictArguments}; };
const _: () = { use server::cli::engines::{Engines, masked}; };
const _: () = { use server::cli::exit::{Exit, Failure}; };
const _: () = { use server::guard::{Hosts, check}; };
const _: () = { use server::headers::{PageNonce, protect}; };
const _: () = { use server::health::{ALIVE, READY}; };
const _: () = { use server::metrics::{METRICS, Metrics, count}; };
const _: () = { use server::pages::{router}; };
const _: () = { use server::plain::{COUNT, escaped, is_ours, page}; };
const _: () = { use server::problem::{ApiError, PROBLEMS, PROBLEM_JSON, ScriptProblem, SystemProblem, examples}; };
const _: () = { use server::samples::{Samples}; };
const _: () = { use server::share::{Guest, JOIN, OPEN, Share, TEACHER, check, logged, origin, reached_at, routes}; };
const _: () = { use server::site::{Site, files}; };
const _: () = { use server::state::{AppState, FEEDS_MAX, TEACHERS_FEEDS_MAX, WAITING_MAX}; };
const _: () = { use server::story::{of}; };
const _: () = { use server::text_file::{TextError, decode, plain_json, read, start_of, stream}; };

// The third, fourth and fifth release added these.
const _: () = { use server::api::calls::{ALL, Answer, Call, Content, Limit, Parameter, ParameterType, SuccessResponse,
    Takes, at_root, below}; };
const _: () = { use server::api::exercises::{ATTEMPT, LIST, PLAY, SHOW}; };
const _: () = { use server::api::follow::{FOLLOW, LEAD}; };
const _: () = { use server::api::health::{ALIVE, READY}; };
const _: () = { use server::api::many_runs::{SearchQueue}; };
const _: () = { use server::api::metrics::{METRICS, Metrics, count}; };
const _: () = { use server::api::rate_limit::{RunSlot}; };
const _: () = { use server::api::systems::{RESULT}; };
const _: () = { use server::calls::{ParameterType, SuccessResponse}; };
const _: () = { use server::class::ballot::{VoteRejection}; };
const _: () = { use server::class::login::{OPEN, check, logged, routes}; };
const _: () = { use server::class::plain::{COUNT, escaped, is_local_link, is_ours, page}; };
const _: () = { use server::cli::{Invocation, invoke}; };
const _: () = { use server::exercises::{Exercise, Handler, Library, SQL_BYTES_MAX}; };
const _: () = { use server::http::guard::{Hosts, check}; };
const _: () = { use server::http::headers::{PageNonce, protect}; };
const _: () = { use server::http::problem::{ApiError, PROBLEMS, PROBLEM_JSON, ScriptProblem, SystemProblem, examples};
    };
const _: () = { use server::http::share::{Guest, JOIN, OPEN, Role, Share, TEACHER, TOKEN_HEADER, check, logged, origin,
    reached_at, routes}; };
const _: () = { use server::pages::gallery::{documents}; };
const _: () = { use server::pages::samples::{Samples}; };
const _: () = { use server::pages::site::{Site, files}; };
const _: () = { use server::plain::{is_local_link}; };
const _: () = { use server::share::{Role, TOKEN_HEADER}; };
const _: () = { use server::support::engines::{Engines, masked}; };
const _: () = { use server::support::limits::{FEEDS_MAX, TEACHERS_FEEDS_MAX, WAITING_MAX}; };
const _: () = { use server::support::story::{of}; };
const _: () = { use server::support::text::{clip}; };
const _: () = { use server::support::text_file::{TextError, decode, plain_json, read, start_of}; };
