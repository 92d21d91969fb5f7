//! Picks the host and the encryption with which a URL's server accepts connections.

use sqlx::postgres::{PgConnectOptions, PgSslMode};
use sqlx::{ConnectOptions, Connection, PgConnection};

use super::address::{self, Host};
use super::diagnosis::{self, DatabaseError, NOT_AUTHORIZED, in_time};
use super::tunnel::{Destination, Tunnel};

/// Returns the driver's options for a URL in any form that psql accepts. Of several hosts, it picks the first that
/// answers and accepts writes. This opens and closes a connection.
///
/// If the server's certificate must be checked, the options name a socket of this process that does the TLS. They
/// work only in this process, and a client must prefer that socket to the host, as the driver does.
///
/// # Errors
/// When the URL is invalid, or no host accepts a connection.
pub async fn resolve_url(url: &str) -> Result<PgConnectOptions, DatabaseError> {
    let (options, connection) = connect(url, |options| options).await?;
    // The server has already shown that it accepts connections.
    let _ = connection.close().await;
    Ok(options)
}

/// Connects to the first usable host, with each host's options changed by `adjust`.
pub async fn connect(
    url: &str,
    adjust: impl Fn(PgConnectOptions) -> PgConnectOptions,
) -> Result<(PgConnectOptions, PgConnection), DatabaseError> {
    let hosts =
        address::parse(url, |name| std::env::var_os(name).map(|value| value.to_string_lossy().into()))
            .map_err(DatabaseError::Url)?;
    let is_one_of_several = hosts.len() > 1;
    let (mut addresses, mut reasons) = (Vec::new(), Vec::new());
    for Host { options, checked } in hosts {
        let options = adjust(options.disable_statement_logging());
        let connected = match checked {
            Some(destination) => negotiate_checked(&options, destination).await,
            None => negotiate(&options).await,
        };
        let reason = match connected {
            Ok((options, mut connection)) => {
                if !is_one_of_several || in_time(&options, accepts_writes(&mut connection)).await? {
                    return Ok((options, connection));
                }
                "it is read-only".to_owned()
            }
            Err(DatabaseError::Unreachable { why, .. }) if is_one_of_several => why,
            Err(error) => return Err(error),
        };
        addresses.push(diagnosis::address(&options));
        reasons.push(reason);
    }
    Err(DatabaseError::Unreachable { at: addresses.join(" or "), why: reasons.join("; ") })
}

/// Connects to one host whose certificate must be checked, and returns the options that worked.
async fn negotiate_checked(
    options: &PgConnectOptions,
    destination: Destination,
) -> Result<(PgConnectOptions, PgConnection), DatabaseError> {
    let error = match attempt_tunnel(options, destination).await? {
        Ok(connected) => return Ok(connected),
        Err(error) => error,
    };
    let refusal = DatabaseError::of(options, &error);
    if !matches!(options.get_ssl_mode(), PgSslMode::Prefer) {
        return Err(refusal);
    }
    if matches!(refusal, DatabaseError::Tls { .. }) {
        return negotiate(options).await;
    }
    // psql falls back to plaintext here. Where the server allows that, TLS without the check is no worse.
    if (is_not_authorized(&error) || diagnosis::is_tls_failure(&error))
        && let Ok(plaintext) = attempt(&options.clone().ssl_mode(PgSslMode::Disable)).await?
    {
        let _ = plaintext.close().await;
        return negotiate(options).await;
    }
    Err(refusal)
}

/// Like [`attempt`], through the tunnel to this destination.
async fn attempt_tunnel(
    options: &PgConnectOptions,
    destination: Destination,
) -> Result<Result<(PgConnectOptions, PgConnection), sqlx::Error>, DatabaseError> {
    let connecting = async {
        let tunnel = Tunnel::to(destination)?;
        let tunneled = options.clone().socket(&tunnel.folder).ssl_mode(PgSslMode::Disable);
        match PgConnection::connect_with(&tunneled).await {
            Ok(connection) => Ok((tunneled, connection)),
            // The driver sees only a closed socket. A second handshake shows the cause.
            Err(error @ sqlx::Error::Io(_)) => Err(tunnel.handshake().await.err().unwrap_or(error)),
            Err(error) => Err(error),
        }
    };
    in_time(options, async { Ok(connecting.await) }).await
}

/// Connects to one host without checking its certificate. Returns the options that worked: like psql, `sslmode=prefer` falls back to plaintext.
async fn negotiate(options: &PgConnectOptions) -> Result<(PgConnectOptions, PgConnection), DatabaseError> {
    let error = match attempt(options).await? {
        Ok(connection) => return Ok((options.clone(), connection)),
        Err(error) => error,
    };
    match options.get_ssl_mode() {
        PgSslMode::Prefer if is_not_authorized(&error) || diagnosis::is_tls_failure(&error) => {
            let plaintext = options.clone().ssl_mode(PgSslMode::Disable);
            if let Ok(connection) = attempt(&plaintext).await? {
                return Ok((plaintext, connection));
            }
        }
        PgSslMode::Disable | PgSslMode::Allow if is_not_authorized(&error) => {
            // The refusal may be in any language, so only a second attempt shows that TLS was missing.
            let with_tls = attempt(&options.clone().ssl_mode(PgSslMode::Require)).await?;
            if with_tls.is_ok() {
                let (at, why) = (diagnosis::address(options), diagnosis::server_message(&error));
                return Err(DatabaseError::Refuses { at, why, remedy: diagnosis::TLS_ONLY });
            }
        }
        _ => {}
    }
    Err(DatabaseError::of(options, &error))
}

/// Connects once. Returns the driver's result, unless the server stays silent.
async fn attempt(options: &PgConnectOptions) -> Result<Result<PgConnection, sqlx::Error>, DatabaseError> {
    in_time(options, async { Ok(PgConnection::connect_with(options).await) }).await
}

fn is_not_authorized(error: &sqlx::Error) -> bool {
    error.as_database_error().and_then(|error| error.code()).is_some_and(|code| code == NOT_AUTHORIZED)
}

/// Checks that the server is no standby. It prepares no statement, because a connection pooler may be in between.
async fn accepts_writes(connection: &mut PgConnection) -> Result<bool, sqlx::Error> {
    let text = "select 1 where current_setting('transaction_read_only') = 'off'";
    Ok(!sqlx::raw_sql(text).fetch_all(connection).await?.is_empty())
}
