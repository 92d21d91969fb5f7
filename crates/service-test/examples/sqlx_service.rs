//! A service with the driver sqlx, for the tests of `interleave test`. `tests/harness.py` describes its routes.

use std::env;
use std::error::Error;

use axum::extract::State;
use axum::http::StatusCode;
use axum::routing::post;
use axum::{Json, Router};
use serde::Deserialize;
use serde_json::{Value, json};
use sqlx::{AssertSqlSafe, PgConnection, PgPool};
use tokio::net::TcpListener;

const SERIALIZATION_FAILURE: &str = "40001";

type Reply<T> = Result<T, (StatusCode, String)>;

#[derive(Deserialize)]
struct Work {
    statements: Vec<String>,
    isolation: Option<String>,
}

fn failure(error: sqlx::Error) -> (StatusCode, String) {
    let text = error.to_string();
    match sqlstate::<()>(Err(error)).as_deref() {
        Some(SERIALIZATION_FAILURE) => (StatusCode::CONFLICT, text),
        _ => (StatusCode::INTERNAL_SERVER_ERROR, text),
    }
}

fn sqlstate<T>(result: sqlx::Result<T>) -> Option<String> {
    Some(result.err()?.as_database_error()?.code()?.into_owned())
}

async fn run_each(connection: &mut PgConnection, statements: Vec<String>) -> sqlx::Result<StatusCode> {
    for sql in statements {
        let has_parameter = sql.contains("$1");
        let query = sqlx::query(AssertSqlSafe(sql));
        let query = if has_parameter { query.bind(1) } else { query };
        if query.fetch_all(&mut *connection).await?.is_empty() {
            return Ok(StatusCode::CONFLICT);
        }
    }
    Ok(StatusCode::CREATED)
}

async fn statements(State(pool): State<PgPool>, Json(work): Json<Work>) -> Reply<StatusCode> {
    let Some(isolation) = work.isolation else {
        let mut connection = pool.acquire().await.map_err(failure)?;
        return run_each(&mut connection, work.statements).await.map_err(failure);
    };
    let begin = AssertSqlSafe(format!("begin isolation level {isolation}"));
    let mut transaction = pool.begin_with(begin).await.map_err(failure)?;
    // After an error, sqlx sends the ROLLBACK later, in the background.
    let status = run_each(&mut transaction, work.statements).await.map_err(failure)?;
    transaction.commit().await.map_err(failure)?;
    Ok(status)
}

async fn values(State(pool): State<PgPool>, sql: String) -> Reply<StatusCode> {
    let query = sqlx::query(AssertSqlSafe(sql)).bind(-7_i64).bind("it's é").bind(true).bind(1.5_f64);
    query.bind(vec![0_u8, 255]).bind(vec![1_i32, 2]).fetch_all(&pool).await.map_err(failure)?;
    Ok(StatusCode::CREATED)
}

/// sqlx has neither pipelines nor a CancelRequest.
async fn tour(State(pool): State<PgPool>) -> Reply<Json<Value>> {
    let insert = || sqlx::query_scalar::<_, i32>("insert into note values ($1, 'text') returning id").bind(1);
    let inserted = insert().fetch_one(&pool).await.map_err(failure)?;
    let duplicate = sqlstate(insert().fetch_one(&pool).await);
    let orphan = sqlx::query("insert into note values (9, 'orphan', $1)").bind(99);
    let deferred = sqlstate(orphan.execute(&pool).await);
    let syntax = sqlstate(sqlx::query("selec $1").bind(1).execute(&pool).await);
    let several = sqlx::raw_sql("insert into note values (2, 'two'); select count(*) from note");
    let several = several.execute(&pool).await.map_err(failure)?.rows_affected();
    let failing = sqlx::raw_sql("insert into note values (8, 'undone'); select 1 / 0");
    let several_failed = sqlstate(failing.execute(&pool).await);
    let mut connection = pool.acquire().await.map_err(failure)?;
    let mut copy = connection.copy_in_raw("copy note (id, body) from stdin").await.map_err(failure)?;
    copy.send(&b"3\tthree\n4\tfour\n"[..]).await.map_err(failure)?;
    let copied = copy.finish().await.map_err(failure)?;
    Ok(Json(json!({
        "inserted": inserted, "duplicate": duplicate, "deferred": deferred, "syntax": syntax,
        "several": several, "severalFailed": several_failed, "copied": copied,
    })))
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let pool = PgPool::connect(&env::var("DATABASE_URL")?).await?;
    let routes = Router::new()
        .route("/statements", post(statements))
        .route("/values", post(values))
        .route("/tour", post(tour));
    let listener = TcpListener::bind(("127.0.0.1", env::var("PORT")?.parse::<u16>()?)).await?;
    Ok(axum::serve(listener, routes.with_state(pool)).await?)
}
