//! Tests the monitoring of a running command: its output, activity and connections.

use std::net::TcpListener;
use std::os::unix::net::UnixListener;

use tokio::task::LocalSet;
use tokio::time::{Instant, sleep};

use super::*;

/// Starts a command that finds `script` in `$SCRIPT`, and waits until it has printed "ready".
async fn start(command: &str, script: &str, removed: &[String]) -> (Process, Log) {
    let log = Log::default();
    let env = [("SCRIPT".to_owned(), script.to_owned())];
    let process =
        Process::start(command, Path::new("."), &env, removed, None, log.clone(), async {}).unwrap();
    until("the command is ready", || log.text().contains("ready")).await;
    (process, log)
}

async fn until(fact: &str, mut is_true: impl FnMut() -> bool) {
    let deadline = Instant::now() + Duration::from_secs(20);
    while !is_true() {
        assert!(Instant::now() < deadline, "timed out before {fact}");
        sleep(Duration::from_millis(2)).await;
    }
}

#[cfg(target_os = "linux")]
async fn idle(process: &mut Process) -> Activity {
    until("it sleeps", || process.activity().unwrap().is_asleep && process.activity() == process.activity())
        .await;
    process.activity().unwrap()
}

#[tokio::test]
async fn removed_variables_and_colours_are_gone() {
    assert!(std::env::var_os("HOME").is_some());
    let command = r#"printf '\033[1;31m%s\033[0m \033]0;title\007ready\r\n' "${HOME-none}""#;
    let (_, log) = LocalSet::new().run_until(start(command, "", &["HOME".into()])).await;
    assert_eq!(log.text(), "none ready\n");
}

#[cfg(target_os = "linux")]
#[tokio::test]
#[ignore = "needs Python: ./dev test more"]
async fn work_in_any_thread_or_descendant_is_activity() {
    let script = "
import os, socket, sys, threading
def work():
    with socket.create_connection(('127.0.0.1', int(sys.argv[1]))) as test:
        test.recv(1)
        print('woken', flush=True)
        test.recv(1)
        print('spinning', flush=True)
        test.setblocking(False)
        while True:
            try: test.recv(1); return
            except BlockingIOError: pass
print('ready', flush=True)
gate = socket.create_connection(('127.0.0.1', int(sys.argv[1])))
gate.recv(1)
if sys.argv[2] == 'thread': threading.Thread(target=work).start()
elif os.fork() == 0:
    if sys.argv[2] == 'session': os.setsid()
    if sys.argv[2] == 'session' or os.fork() == 0: work()
    os._exit(0)
gate.recv(1)";
    let test = async {
        use tokio::io::AsyncWriteExt;
        for kind in ["thread", "session", "orphan"] {
            let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
            let command = format!("python3 -c \"$SCRIPT\" {} {kind}", listener.local_addr().unwrap().port());
            let (mut process, log) = start(&command, script, &[]).await;
            let (mut gate, _) = listener.accept().await.unwrap();
            idle(&mut process).await;
            gate.write_all(b".").await.unwrap();
            let (mut worker, _) = listener.accept().await.unwrap();
            let before = idle(&mut process).await;
            sleep(Duration::from_millis(5)).await;
            assert_eq!(process.activity(), Some(before), "{kind}");

            worker.write_all(b".").await.unwrap();
            until("it is woken", || log.text().contains("woken")).await;
            assert!(idle(&mut process).await.progress > before.progress, "{kind}");
            worker.write_all(b".").await.unwrap();
            until("it spins", || log.text().contains("spinning")).await;
            assert!(!process.activity().unwrap().is_asleep, "{kind}");
            drop(worker);
            idle(&mut process).await;
        }
    };
    LocalSet::new().run_until(test).await;
}

#[cfg(target_os = "linux")]
#[tokio::test]
#[ignore = "needs Python: ./dev test more"]
async fn only_connections_to_others_are_listed() {
    let script = "
import socket, sys, time
own = socket.create_server(('127.0.0.1', 0))
kept = [socket.create_connection(own.getsockname()), own.accept(), socket.socketpair(), socket.socket(socket.AF_UNIX)]
kept[-1].connect(sys.argv[2])
kept.append(socket.create_connection(('127.0.0.1', int(sys.argv[1]))))
print(own.getsockname()[1], 'ready', flush=True)
kept.append(own.accept())
print('accepted', flush=True)
time.sleep(60)";
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("socket");
    let unix = UnixListener::bind(&path).unwrap();
    let tcp = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = tcp.local_addr().unwrap();
    let test = async {
        let command = format!("python3 -c \"$SCRIPT\" {} '{}'", address.port(), path.display());
        let (process, log) = start(&command, script, &[]).await;
        let port = log.text().split(' ').next().unwrap().parse().unwrap();
        let _kept = (unix.accept().unwrap(), std::net::TcpStream::connect(("127.0.0.1", port)).unwrap());
        until("it accepts", || log.text().contains("accepted")).await;
        assert_eq!(process.connections(), [Peer::Tcp(address), Peer::Unix(path.clone())]);
        assert!(process.listens_on(port) && !process.listens_on(address.port()));
    };
    LocalSet::new().run_until(test).await;
}
