//! Tests a folder that several machines mount from one server.

use std::cell::Cell;
use std::rc::Rc;

use tempfile::TempDir;
use tracer::{Clock, FileRequest, FileResponse, FileServer, Keep, Overlay, Program};

use crate::harness::{Run, SECOND, exclusive, options};

/// The server's wall clock, in seconds.
const SERVER_TIME: i64 = 1_800_000_000;

/// A server whose clock stands still.
struct Server {
    /// The response to all requests but those for the lock.
    response: Cell<Option<FileResponse>>,
    is_locked: Cell<bool>,
}

impl FileServer for Server {
    fn clock(&self) -> Clock {
        Clock { now_ns: 0, wall_offset_ns: SERVER_TIME * SECOND as i64 }
    }

    fn poll(&self, _: i32, request: FileRequest) -> Option<FileResponse> {
        match request {
            FileRequest::Lock if self.is_locked.replace(true) => return Some(FileResponse::Denied),
            FileRequest::Unlock => self.is_locked.set(false),
            _ => {}
        }
        self.response.get()
    }
}

/// Two machines that mount the folder `shared` of a third.
struct Cluster {
    clients: [Overlay; 2],
    exported: Overlay,
    server: Rc<Server>,
    dir: TempDir,
    _storage: TempDir,
}

impl Cluster {
    fn new() -> Cluster {
        let (dir, storage) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let overlay = |name| Overlay::new(dir.path(), &storage.path().join(name), |_, _| false).unwrap();
        let (clients, exported) = (["first", "second"].map(overlay), overlay("server"));
        let server = Rc::new(Server { response: Some(FileResponse::Done).into(), is_locked: false.into() });
        clients.iter().for_each(|client| client.mount("shared", &exported, server.clone()).unwrap());
        Cluster { clients, exported, server, dir, _storage: storage }
    }

    fn start(&self, client: usize, script: &str) -> Run {
        let (guard, options) = (exclusive(), options(&["sh", "-c", script], self.dir.path()));
        Run::of(Program::start_in(&options, &self.clients[client]).unwrap(), tempfile::tempdir().unwrap(), guard)
    }

    fn run(&self, client: usize, script: &str) -> String {
        self.start(client, script).finish()
    }
}

#[test]
fn machines_share_only_the_mounted_folder_with_the_numbers_and_times_of_its_server() {
    let (cluster, status) = (Cluster::new(), "stat -c '%n %i %Y' shared/*");
    let first = cluster.run(0, &format!("echo b > shared/b; echo a > own; mv own shared/a; : > own; {status}"));
    assert_eq!(cluster.run(1, status), first);
    assert_eq!(first.lines().next(), Some(&*format!("shared/a 13 {}", crate::harness::EPOCH)));
    assert!(first.ends_with(&format!("shared/b 11 {SERVER_TIME}\n")), "{first}");
    let script = "ls; cd shared; pwd -P; cat a ../shared/b /odradek-work/shared/a; test ! -e ../own";
    assert_eq!(cluster.run(1, script), "/odradek-work/shared\na\nb\na\n");
}

#[test]
fn only_a_power_loss_of_the_server_undoes_unsynced_data_and_it_keeps_all_names() {
    let (cluster, files) = (Cluster::new(), "for f in shared/*; do printf '%s=%s ' $f $(cat $f); done");
    cluster.run(0, "echo a > shared/a; sync shared/a; echo b > shared/b");
    cluster.clients[0].lose_power(SECOND, Keep::None).unwrap();
    assert_eq!(cluster.run(0, files), "shared/a=a shared/b=b ");
    assert_eq!(cluster.exported.lose_power(0, Keep::None).unwrap().pages_lost, 1);
    assert_eq!(cluster.run(1, files), "shared/a=a shared/b= ");
}

#[test]
fn a_call_waits_for_a_silent_server_and_fails_if_that_refuses_it() {
    let cluster = Cluster::new();
    cluster.server.response.set(None);
    let mut run =
        cluster.start(0, "echo local > a; cat a; echo remote > shared/a; cat shared/a; sleep 9; cat shared/a");
    run.until(60).unwrap();
    assert_eq!(run.printed, "local\n");
    cluster.server.response.set(Some(FileResponse::Done));
    run.until(61).unwrap();
    cluster.server.response.set(Some(FileResponse::Failed));
    run.until(80).unwrap();
    assert_eq!(run.printed, "local\nremote\ncat: shared/a: Input/output error\n");
}

#[test]
fn the_server_decides_who_has_the_lock() {
    let cluster = Cluster::new();
    cluster.server.is_locked.set(true);
    let mut run =
        cluster.start(0, "flock -n shared/lock true || echo denied; exec 9>shared/lock; flock 9; echo locked");
    run.until(5).unwrap();
    assert_eq!(run.printed, "denied\n");
    cluster.server.is_locked.set(false);
    assert_eq!((run.finish(), cluster.server.is_locked.get()), ("denied\nlocked\n".to_owned(), true));
    drop(run);
    cluster.run(0, "exec 9>shared/lock; flock -u 9");
    assert!(!cluster.server.is_locked.get());
}
