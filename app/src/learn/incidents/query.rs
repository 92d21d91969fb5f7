//! Renders the editor in which a learner queries an incident's rows, and the query's result.

use leptos::prelude::*;
use leptos::task::spawn_local;
use model::shop::DEAD_LETTERS;
use model::shop::incidents::{CaseFile, QueryResult, Scope, TABLES, Ticket};

use super::scope;
use super::state::Investigation;
use crate::client::incidents::{self, Purpose};
use crate::client::transport::Failure;
use crate::platform::reactive::{Each, piece, piece_when, text};
use crate::playground::editor::{self, Sheet};
use crate::playground::labels::GO_TO_ERROR;
use crate::ui::widgets::Button;

const QUERY_RULES: &str =
    "Your query reads a SQLite copy of the tables above, from the time of the ticket. Ctrl+Enter runs it.";

const FIELD: &str = "incident-sql";

/// The learner's query, and the server's last response.
#[derive(Clone, Copy)]
pub struct Console {
    page: Investigation,
    sql: RwSignal<String>,
    /// The query that `response` answers.
    sent: RwSignal<String>,
    is_running: RwSignal<bool>,
    pub response: RwSignal<Option<Result<QueryResult, Failure>>>,
}

impl Console {
    /// Sends the query, unless one is running.
    pub fn send(self, purpose: Purpose) {
        if self.is_running.get_untracked() {
            return;
        }
        self.is_running.set(true);
        let Investigation { incident, index, seed, .. } = self.page;
        let sql = self.sql.get_untracked();
        spawn_local(async move {
            let response =
                incidents::query(incident, index.get_untracked(), seed, purpose, sql.clone()).await;
            if let Ok(result @ QueryResult { grade: Some(grade), .. }) = &response
                && self.page.work.with_untracked(|work| work.answer.is_none())
            {
                self.page.save(|work| {
                    work.query_tries += 1;
                    if grade.is_right() {
                        work.answer = Some(result.clone());
                        work.answer_sql = Some(sql.clone());
                    }
                });
            }
            self.sent.set(sql);
            self.response.set(Some(response));
            self.is_running.set(false);
        });
    }

    /// Whether the learner has edited the query since it was sent (tracked).
    pub fn is_stale(self) -> bool {
        self.sql.with(|sql| self.sent.with(|sent| sent != sql))
    }

    /// The last error. Its place belongs to the text that was sent, so an edit removes it.
    fn failure(self) -> Option<Failure> {
        if self.is_stale() {
            return None;
        }
        self.response.with(|response| response.as_ref()?.as_ref().err().cloned())
    }

    fn edit(self, sql: String) {
        self.page.save(|work| work.sql = Some(sql.clone()));
        self.sql.set(sql);
    }
}

/// Renders the editor. Once a seed's case is solved, the editor also takes the answer to "Who else was hit?".
pub fn panel(page: Investigation, file: &CaseFile) -> AnyView {
    let work = page.work.get_untracked();
    let sql = work.sql.unwrap_or_else(|| first_query(page.incident.scope, &file.ticket));
    let answer = if work.answer_sql.as_ref() == Some(&sql) { work.answer } else { None };
    let console = Console {
        page,
        sent: RwSignal::new(sql.clone()),
        sql: RwSignal::new(sql),
        is_running: RwSignal::new(false),
        response: RwSignal::new(answer.map(Ok)),
    };
    let is_asking = Memo::new(move |_| page.asks_scope());
    let head = piece(move || {
        if is_asking.get() {
            scope::question(page)
        } else {
            view! { <h2>"Query the rows with SQL"</h2> }.into_any()
        }
    });
    let marked = Memo::new(move |_| Some((console.failure()?.line?, "is-error")));
    let sheet = Sheet { id: FIELD, label: "Your query", text: console.sql, marked, is_ready: true.into() };
    let explore = move || console.send(Purpose::Explore);
    let field = editor::sheet(sheet, move |sql| console.edit(sql), explore);
    let run = Button::new("incident-run", "Run").on_press(explore);
    let buttons = piece_when(move || is_asking.get(), move || scope::buttons(page, console));
    let error = piece(move || console.failure().map(error));
    let rows = piece(move || console.response.get()?.ok().map(rows));
    let status = text(move || {
        console.response.with(|response| match response {
            _ if console.is_running.get() => "Running\u{2026}".to_owned(),
            Some(Ok(result)) => row_count(result.rows.len()),
            _ => QUERY_RULES.to_owned(),
        })
    });
    let verdict = scope::verdict(page, console, file.tables.clone());
    view! {
        <section class="panel incident-query">
            <header>{head}</header>
            <div>
                {field}
                <div id=editor::ERROR role="alert">{error}</div>
                <div class="sql-row">{run}{buttons}</div>
            </div>
            <div class="incident-output">
                <div role="status">{verdict}<p class="quiet">{status}</p></div>
                {rows}
                {scope::reference(page)}
            </div>
            {schema()}
        </section>
    }
    .into_any()
}

fn schema() -> AnyView {
    let tables = TABLES.map(|(name, columns)| {
        let note = if name == DEAD_LETTERS { ", copied from the broker" } else { "" };
        let columns = format!(" ({}){note}", columns.join(", "));
        view! { <li><b>{name}</b>{columns}</li> }
    });
    view! { <ul class="incident-schema" aria-label="Columns">{tables.each()}</ul> }.into_any()
}

fn error(failure: Failure) -> AnyView {
    let go = failure.line.zip(failure.column).map(|(line, column)| {
        Button::new("sql-go-to-error", GO_TO_ERROR).on_press(move || editor::go_to(FIELD, line, column))
    });
    view! { <div class="sql-row sql-error"><p data-testid=editor::ERROR>{failure.detail}</p>{go}</div> }
        .into_any()
}

fn rows(result: QueryResult) -> AnyView {
    let heads = result.columns.into_iter().map(|column| view! { <th scope="col">{column}</th> }).each();
    let row = |row: Vec<Option<String>>| {
        let values = row.into_iter().map(|value| value.unwrap_or_else(|| "NULL".to_owned()));
        let cells = values.map(|value| view! { <td>{value}</td> }).each();
        view! { <tr>{cells}</tr> }
    };
    let body = result.rows.into_iter().map(row).each();
    view! {
        <div class="incident-scroll" tabindex="0" role="group" aria-label="Result" data-testid="incident-result">
            <table class="incident-table"><thead><tr>{heads}</tr></thead><tbody>{body}</tbody></table>
        </div>
    }
    .into_any()
}

/// The query with which the editor opens. It uses only what the ticket says.
fn first_query(scope: Scope, ticket: &Ticket) -> String {
    match scope {
        Scope::Products => format!("select * from stock\nwhere product = '{}';", ticket.product),
        _ => format!("select * from orders\nwhere id = {};", ticket.order_id),
    }
}

fn row_count(count: usize) -> String {
    if count == 1 { "1 row".to_owned() } else { format!("{count} rows") }
}
