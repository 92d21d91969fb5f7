//! Starts servers for one test, and runs small specs on them.

use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use engine::{Config, Lab};
use lab::event::{Entry, Event};
use lab::spec::Spec;
use serde_json::Value;

/// A temporary folder, removed when dropped.
pub struct Folder(pub PathBuf);

impl Folder {
    pub fn new() -> Self {
        let path = std::env::temp_dir().join(format!("interleave-test-{}", uuid::Uuid::now_v7()));
        std::fs::create_dir(&path).expect("the folder is created");
        Self(path)
    }

    pub fn file(&self, name: &str) -> String {
        self.0.join(name).display().to_string()
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.0);
    }
}

fn script(name: &str) -> Command {
    Command::new(Path::new(env!("CARGO_MANIFEST_DIR")).join(name))
}

/// A new CA, with a certificate for `localhost`.
pub fn certificates() -> Folder {
    let folder = Folder::new();
    let made = script("throwaway-certificates.sh").arg(&folder.0).status().expect("the script starts");
    assert!(made.success(), "the certificates are made");
    folder
}

/// A server that lives until this is dropped.
pub struct Server {
    script: Child,
    pub url: String,
    pub port: u16,
}

impl Server {
    /// Starts `throwaway-ENGINE.sh` with these environment variables.
    pub fn start(engine: &str, variables: &[(&str, &str)]) -> Self {
        let wait = format!("echo \"$INTERLEAVE_TEST_{}\"; read -r _", engine.to_uppercase());
        let mut command = script(&format!("throwaway-{engine}.sh"));
        command.args(["bash", "-c", &wait]).envs(variables.iter().copied());
        let mut script =
            command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("the script starts");
        let mut url = String::new();
        BufReader::new(script.stdout.take().expect("a pipe")).read_line(&mut url).expect("a line");
        let port = url.trim().rsplit(':').next().and_then(|rest| rest.split('/').next()?.parse().ok());
        Self { script, url: url.trim().to_owned(), port: port.expect("the server starts") }
    }

    /// `user:password`.
    pub fn login(&self) -> &str {
        self.url.split(['/', '@']).nth(2).expect("a login")
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        // Closes the script's input, which ends it.
        let _ = self.script.wait();
    }
}

/// Opens a lab on a PostgreSQL or a NATS, or returns why that is refused.
pub async fn open(url: &str) -> Result<(Lab, Folder), String> {
    let (folder, is_postgres) = (Folder::new(), url.starts_with("postgres"));
    let (postgres, nats) = (is_postgres.then(|| url.to_owned()), (!is_postgres).then(|| url.to_owned()));
    let lab = Lab::open(Config { data: folder.0.clone(), postgres, nats, zookeeper: None }).await;
    lab.map(|lab| (lab, folder)).map_err(|error| error.to_string())
}

pub async fn refusal(url: &str) -> String {
    open(url).await.err().expect("it is refused")
}

pub fn spec(lab: &Lab, mut json: Value) -> Spec {
    json["pace"] = "instant".into();
    Spec::read(&json, &lab.catalog()).expect("a valid spec")
}

/// Runs a spec whose invariants must hold.
pub async fn run_holding(lab: &Lab, json: Value) -> Vec<Entry> {
    let entries = lab.run_headless(spec(lab, json), |_| ()).await.expect("the run starts");
    assert_eq!(interruption(&entries), None);
    assert!(lab::checks::judge(&entries).holds());
    entries
}

pub fn interruption(entries: &[Entry]) -> Option<&str> {
    entries.iter().find_map(|entry| match &entry.event {
        Event::Interrupted { reason } => Some(reason.as_str()),
        _ => None,
    })
}
