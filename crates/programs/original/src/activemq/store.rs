//! Makes `store-1` the file server of the original brokers.
//!
//! KahaDB's files are in a folder that the tracer shares. The built-in store still runs on that node: it has the lock with
//! its lease, and a broker's calls on the folder wait for its responses. So the faults of that node and of its links have
//! the same effect as with the built-in brokers.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::rc::{Rc, Weak};
use std::time::Duration;

use activemq_store::{STORE_NODE, STORE_PORT, StoreClient, StoreConfig};
use host::{Address, Host, LocalBoxFuture, Notify, Time, World};
use program_harness::original::{Probe, SharedFolder};
use sorted::Map;
use trace::EventId;
use tracer::{Clock, FileRequest, FileResponse, FileServer};

/// The name of the shared folder in a broker's working folder.
pub const FOLDER: &str = "kahadb";
/// The time after a response of the store for which reads and writes need no other, as if the client had cached them.
/// A lock outlasts a broken connection by at least 1 s.
const CACHE_TIME: Duration = Duration::from_millis(100);

/// The state of one run's store that outlives its processes.
#[derive(Default)]
pub struct Store {
    /// The latest grant of the lock. The reference ends when its process ends or gives the lock up.
    grant: RefCell<Weak<EventId>>,
}

impl Store {
    /// Runs one process of `store-1`.
    pub fn serve(&self, probe: &Probe) -> LocalBoxFuture<()> {
        probe.export(FOLDER, self.grant().is_some());
        activemq_store::run_store(probe.host.clone(), StoreConfig::default())
    }

    /// Mounts the folder for one process of a broker, and returns the task that sends its requests.
    pub fn mount(self: &Rc<Self>, probe: Probe) -> LocalBoxFuture<()> {
        // Without the folder, the run has failed.
        let Some(folder) = probe.shared_folder() else { return Box::pin(std::future::pending()) };
        let (host, world) = (probe.host.clone(), probe.run.world.clone());
        let mount = Rc::new(Mount { host, world, folder, calls: Rc::default() });
        let client = Client { store: self.clone(), calls: mount.calls.clone(), probe: probe.clone(), lock: Lock::None };
        probe.mount(mount.folder.clone(), mount);
        Box::pin(client.run())
    }

    /// The event with which the latest holder got the lock, while that process lives and has not given it up.
    pub fn grant(&self) -> Option<EventId> {
        self.grant.borrow().upgrade().map(|grant| *grant)
    }
}

/// The calls of one process, on their way between the tracer and the task of its [`Client`].
#[derive(Default)]
struct Calls {
    /// The requests without a response, oldest first, each with its thread.
    waiting: RefCell<VecDeque<(i32, FileRequest)>>,
    added: Notify,
    /// The responses that their threads have not taken.
    responses: RefCell<Map<i32, FileResponse>>,
    /// The end of the [`CACHE_TIME`].
    cached_until: Cell<Option<Time>>,
}

impl Calls {
    async fn wait(&self) {
        while self.waiting.borrow().is_empty() {
            self.added.notified().await;
        }
    }
}

/// The store as the tracer sees it.
struct Mount {
    host: Host,
    world: World,
    folder: Rc<SharedFolder>,
    calls: Rc<Calls>,
}

impl FileServer for Mount {
    fn clock(&self) -> Clock {
        self.folder.clock()
    }

    fn poll(&self, thread: i32, request: FileRequest) -> Option<FileResponse> {
        if let Some(response) = self.calls.responses.borrow_mut().remove(&thread) {
            return Some(response);
        }
        let mut waiting = self.calls.waiting.borrow_mut();
        if waiting.iter().all(|(other, _)| *other != thread) {
            let is_cached = self.calls.cached_until.get().is_some_and(|end| self.host.now() < end);
            let is_served = self.world.is_up(self.folder.node()) && !self.world.is_paused(self.folder.node());
            if request == FileRequest::Access && is_cached && is_served {
                return Some(FileResponse::Done);
            }
            waiting.push_back((thread, request));
            self.calls.added.notify_waiters();
        }
        None
    }
}

enum Lock {
    None,
    /// The connection on which the process has the lock, and its grant.
    Held(StoreClient, Rc<EventId>),
    /// The lease has expired. All calls fail until the process gives the lock up.
    Lost,
}

/// Sends the requests of one process to the store, one at a time.
struct Client {
    store: Rc<Store>,
    calls: Rc<Calls>,
    probe: Probe,
    lock: Lock,
}

impl Client {
    async fn run(mut self) {
        loop {
            if let Lock::Held(client, _) = &mut self.lock
                && client.idle_until(Box::pin(self.calls.wait())).await.is_err()
            {
                self.lock = Lock::Lost;
                self.calls.cached_until.take();
            }
            self.calls.wait().await;
            let (thread, request) = self.calls.waiting.borrow()[0];
            let response = self.send(request).await;
            self.calls.cached_until.set((response != FileResponse::Failed).then(|| self.probe.host.now() + CACHE_TIME));
            self.calls.waiting.borrow_mut().pop_front();
            self.calls.responses.borrow_mut().insert(thread, response);
            self.probe.wake();
        }
    }

    async fn send(&mut self, request: FileRequest) -> FileResponse {
        let (host, cause) = (&self.probe.host, self.probe.last_line());
        let (address, is_write) = (Address::new(STORE_NODE, STORE_PORT), request == FileRequest::Sync);
        match (&mut self.lock, request) {
            // The store releases the lock when its connection ends.
            (_, FileRequest::Unlock) => self.lock = Lock::None,
            (Lock::Held(client, grant), _) => {
                let result = client.ping(is_write).await;
                // A paused process can read a response after its lease has ended.
                if result.is_err() || !self.store.grant.borrow().ptr_eq(&Rc::downgrade(grant)) {
                    self.lock = Lock::Lost;
                    return FileResponse::Failed;
                }
            }
            (_, FileRequest::Lock) => match StoreClient::acquire(host, address, cause).await {
                Ok(Some(client)) => {
                    let grant = Rc::new(client.cause);
                    self.store.grant.replace(Rc::downgrade(&grant));
                    self.lock = Lock::Held(client, grant);
                }
                Ok(None) => return FileResponse::Denied,
                Err(_) => return FileResponse::Failed,
            },
            (Lock::Lost, _) => return FileResponse::Failed,
            (Lock::None, _) => StoreClient::ping_without_lock(host, address, is_write, cause).await,
        }
        FileResponse::Done
    }
}
