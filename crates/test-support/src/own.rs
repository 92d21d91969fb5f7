//! Starts a server for one test, which may configure and restart it.

use std::io::{BufRead, BufReader, Write};
use std::process::{Child, ChildStdout, Stdio};

use crate::SharedServer;

/// The command that runs beside the server. It executes each line of its input, and ends with that input.
const SHELL: &str = r#"while read -r line; do eval "$line"; done"#;

/// A server that lives until this value is dropped or the test process ends.
pub struct OwnServer {
    /// The server's address, in the form that `--engine` takes.
    pub url: String,
    /// The port in that address.
    pub port: u16,
    url_variable: String,
    script: Child,
    output: BufReader<ChildStdout>,
}

impl OwnServer {
    /// Starts a server of an engine, such as `postgres`. The header of its script lists the `variables`.
    pub fn start(engine: &str, variables: &[(&str, &str)]) -> Self {
        let kind = SharedServer::named(engine);
        let mut command = crate::script(kind.script);
        command.args(["bash", "-c", SHELL]).envs(variables.iter().copied());
        let mut script =
            command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("the script starts");
        let output = BufReader::new(script.stdout.take().expect("a pipe"));
        let mut server =
            Self { url: String::new(), port: 0, url_variable: kind.url_variable(), script, output };
        server.url = server.variable("");
        let port = server.url.rsplit(':').next().and_then(|rest| rest.split('/').next()?.parse().ok());
        server.port = port.expect("the address has a port");
        server
    }

    /// Reads a variable that the script has set, by its suffix: `_TLS` for `INTERLEAVE_TEST_KAFKA_TLS`.
    pub fn variable(&mut self, suffix: &str) -> String {
        self.execute(&format!(r#"echo "${}{suffix}""#, self.url_variable))
    }

    /// Restarts a PostgreSQL, and returns when it accepts connections again.
    pub fn restart(&mut self) {
        let status = self.execute(&format!(r#"eval "${}_RESTART" >&2; echo $?"#, self.url_variable));
        assert_eq!(status, "0", "the server restarts");
    }

    /// Returns `user:password`.
    pub fn login(&self) -> &str {
        self.url.split(['/', '@']).nth(2).expect("a login")
    }

    /// Runs a shell command beside the server, and returns the one line that it prints.
    fn execute(&mut self, command: &str) -> String {
        let mut line = String::new();
        let sent = writeln!(self.script.stdin.as_ref().expect("a pipe"), "{command}");
        let read = sent.and_then(|()| self.output.read_line(&mut line));
        assert!(
            read.is_ok_and(|bytes| bytes > 0),
            "the server does not run; its script has printed the cause"
        );
        line.trim().to_owned()
    }
}

impl Drop for OwnServer {
    fn drop(&mut self) {
        // Waiting closes the script's input, which ends it.
        let _ = self.script.wait();
    }
}
