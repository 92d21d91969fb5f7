//! Opens a connection to PostgreSQL: the socket, TLS and authentication.

use postgres_protocol::authentication::md5_hash;
use postgres_protocol::authentication::sasl::{ChannelBinding, SCRAM_SHA_256, ScramSha256};
use postgres_protocol::message::backend::Message;
use postgres_protocol::message::frontend;
use sqlx::ConnectOptions;
use sqlx::postgres::{PgConnectOptions, PgSslMode};
use sqlx_core::bytes::BytesMut;
use sqlx_core::net::tls::{self, CertificateInput, TlsConfig};
use sqlx_core::net::{self, Socket, SocketIntoBox};

use super::wire::{Connection, error_of};
use crate::Failure;
use pg_connect::resolve_url;

type Error = Box<dyn std::error::Error>;
type Settings = Vec<(String, String)>;

/// A server, a database and a login. The URL means what it means to the labs.
#[derive(Clone)]
pub(crate) struct Target {
    pub options: PgConnectOptions,
    pub user: String,
    pub password: String,
    pub database: Option<String>,
    pub search_path: Option<String>,
    /// The role that connections start in, and that RESET ROLE returns to.
    pub role: Option<String>,
}

/// A connection that has logged in, for a proxy to use.
pub struct Upstream {
    /// The socket, with TLS if the URL asks for it.
    pub socket: Box<dyn Socket>,
    /// The backend's process.
    pub pid: i32,
    /// The settings that the server reported.
    pub settings: Vec<(String, String)>,
}

impl Target {
    pub(crate) async fn resolve(url: &str) -> Result<Self, Failure> {
        let options = resolve_url(url).await.map_err(|error| Failure::Engine(error.to_string()))?;
        let url = plain_url(&options);
        let password =
            percent_encoding::percent_decode_str(url.password().unwrap_or_default()).decode_utf8_lossy();
        let (user, database) = (options.get_username().to_owned(), options.get_database().map(str::to_owned));
        Ok(Self { password: password.into_owned(), user, database, search_path: None, role: None, options })
    }

    pub(crate) async fn connect(&self) -> Result<Connection, Failure> {
        self.connect_with(&[]).await.map(|(connection, _)| connection)
    }

    /// Connects with the startup parameters of another client.
    pub(crate) async fn connect_for(&self, parameters: &[(String, String)]) -> Result<Upstream, Failure> {
        let (connection, settings) = self.connect_with(parameters).await?;
        Ok(Upstream { pid: connection.pid, socket: connection.into_socket(), settings })
    }

    async fn connect_with(&self, added: &[(String, String)]) -> Result<(Connection, Settings), Failure> {
        let connected = async {
            let mut connection = Connection::new(self.socket().await?);
            self.log_in(&mut connection, added).await.map(|settings| (connection, settings))
        };
        connected.await.map_err(|error| {
            let (host, port) = (self.options.get_host(), self.options.get_port());
            Failure::Engine(format!("PostgreSQL at {host}:{port} cannot be reached: {error}."))
        })
    }

    async fn socket(&self) -> Result<Box<dyn Socket>, Error> {
        let (host, port, mode) =
            (self.options.get_host(), self.options.get_port(), self.options.get_ssl_mode());
        let folder =
            self.options.get_socket().cloned().or_else(|| host.starts_with('/').then(|| host.into()));
        if let Some(folder) = folder {
            return Ok(net::connect_uds(folder.join(format!(".s.PGSQL.{port}")), SocketIntoBox).await?);
        }
        let mut stream = tokio::net::TcpStream::connect((host.trim_matches(['[', ']']), port)).await?;
        stream.set_nodelay(true)?;
        if matches!(mode, PgSslMode::Disable | PgSslMode::Allow) {
            return Ok(Box::new(stream));
        }
        let mut request = BytesMut::new();
        frontend::ssl_request(&mut request);
        tokio::io::AsyncWriteExt::write_all(&mut stream, &request).await?;
        match (tokio::io::AsyncReadExt::read_u8(&mut stream).await?, mode) {
            (b'S', _) => {}
            (b'N', PgSslMode::Prefer) => return Ok(Box::new(stream)),
            (b'N', _) => return Err("the server does not offer TLS".into()),
            _ => return Err("the server does not speak PostgreSQL's protocol".into()),
        }
        let url = plain_url(&self.options);
        let certificate = |name: &str| {
            let (_, value) = url.query_pairs().find(|(key, _)| key == name)?;
            Some(CertificateInput::from(value.strip_prefix("file: ").unwrap_or(&value).to_owned()))
        };
        let [root, client, key] = ["sslrootcert", "sslcert", "sslkey"].map(certificate);
        let config = TlsConfig {
            accept_invalid_certs: !matches!(mode, PgSslMode::VerifyCa | PgSslMode::VerifyFull),
            accept_invalid_hostnames: !matches!(mode, PgSslMode::VerifyFull),
            root_cert_path: root.as_ref(),
            client_cert_path: client.as_ref(),
            client_key_path: key.as_ref(),
        };
        Ok(tls::handshake(stream, host, &tls::connector(config).await?, SocketIntoBox).await?)
    }

    async fn log_in(
        &self,
        connection: &mut Connection,
        added: &[(String, String)],
    ) -> Result<Settings, Error> {
        let mut parameters = vec![("user", self.user.as_str()), ("client_encoding", "UTF8")];
        parameters.extend(self.database.as_deref().map(|database| ("database", database)));
        parameters.extend(self.options.get_application_name().map(|name| ("application_name", name)));
        parameters.extend(self.options.get_options().map(|options| ("options", options)));
        parameters.extend(self.search_path.as_deref().map(|path| ("search_path", path)));
        parameters.extend(self.role.as_deref().map(|role| ("role", role)));
        for (name, value) in added.iter().filter(|(name, _)| name != "user" && name != "database") {
            parameters.retain(|(known, _)| known != name);
            parameters.push((name, value));
        }
        let mut settings = Settings::new();
        connection.send(|buffer| frontend::startup_message(parameters, buffer)).await?;
        let (password, mut scram) = (self.password.as_bytes(), None);
        loop {
            match (connection.receive().await?, &mut scram) {
                (Message::AuthenticationCleartextPassword, _) => {
                    connection.send(|buffer| frontend::password_message(password, buffer)).await?;
                }
                (Message::AuthenticationMd5Password(body), _) => {
                    let hash = md5_hash(self.user.as_bytes(), password, body.salt());
                    connection.send(|buffer| frontend::password_message(hash.as_bytes(), buffer)).await?;
                }
                (Message::AuthenticationSasl(_), exchange) => {
                    let first =
                        exchange.insert(ScramSha256::new(password, ChannelBinding::unsupported())).message();
                    connection
                        .send(|buffer| frontend::sasl_initial_response(SCRAM_SHA_256, first, buffer))
                        .await?;
                }
                (Message::AuthenticationSaslContinue(body), Some(exchange)) => {
                    exchange.update(body.data())?;
                    connection.send(|buffer| frontend::sasl_response(exchange.message(), buffer)).await?;
                }
                (Message::AuthenticationSaslFinal(body), Some(exchange)) => exchange.finish(body.data())?,
                (Message::BackendKeyData(body), _) => connection.pid = body.process_id(),
                (Message::ErrorResponse(body), _) => return Err(error_of(body.fields()).1.message.into()),
                (Message::ReadyForQuery(_), _) => return Ok(settings),
                (Message::ParameterStatus(body), _) => {
                    if body.name()? == "server_version" {
                        let major = body.value()?.split(|letter: char| !letter.is_ascii_digit()).next();
                        connection.reports_writes =
                            major.and_then(|major| major.parse().ok()) >= Some(15_u32);
                    }
                    settings.push((body.name()?.to_owned(), body.value()?.to_owned()));
                }
                (Message::AuthenticationOk | Message::NoticeResponse(_), _) => {}
                _ => return Err("the server asks for a kind of authentication that is not supported".into()),
            }
        }
    }
}

/// The only way to read the password and the certificates back. sqlx panics on hosts and users that a URL cannot hold.
fn plain_url(options: &PgConnectOptions) -> sqlx_core::Url {
    options.clone().host("host").username("user").to_url_lossy()
}
