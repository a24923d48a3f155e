//! Polls nodes from outside, as a client would, until they are ready.

use std::io::{self, Read};
use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use std::time::Duration;

use host::real::OwnStream;

/// The pause between two rounds of requests.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Applies to connecting, and to each read and write.
const TIMEOUT: Duration = Duration::from_secs(2);

/// One round of requests. Returns the warnings, or the reasons why the nodes are not ready.
pub(crate) type Round = Box<dyn FnMut() -> Result<Vec<String>, Vec<String>> + Send>;

/// The result of the last round of requests.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Readiness {
    /// Not ready, for these reasons. Each names a node or a partition.
    Waiting(Vec<String>),
    /// The nodes serve, and everything that was committed can be read.
    Ready {
        /// A line for each partition in which an open transaction holds `read_committed` readers back.
        warnings: Vec<String>,
    },
}

/// Polls nodes on a background thread until they are ready.
pub struct Probe {
    readiness: Arc<Mutex<Readiness>>,
    stop: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl Probe {
    /// Repeats `round` until it succeeds.
    pub(crate) fn spawn(mut round: Round) -> Probe {
        let readiness = Arc::new(Mutex::new(Readiness::Waiting(vec!["no node has responded yet".to_owned()])));
        let stop = Arc::new(AtomicBool::new(false));
        let (shared, stopped) = (readiness.clone(), stop.clone());
        let thread = std::thread::spawn(move || {
            while !stopped.load(Ordering::Relaxed) {
                let polled = round();
                let is_ready = polled.is_ok();
                *shared.lock().expect("no thread panics with this lock") =
                    polled.map_or_else(Readiness::Waiting, |warnings| Readiness::Ready { warnings });
                if is_ready {
                    return;
                }
                std::thread::sleep(POLL_INTERVAL);
            }
        });
        Probe { readiness, stop, thread: Some(thread) }
    }

    /// Whether all polled nodes are ready.
    pub fn is_ready(&self) -> bool {
        matches!(self.readiness(), Readiness::Ready { .. })
    }

    /// The result of the last round, with the reasons if the nodes are not ready.
    pub fn readiness(&self) -> Readiness {
        self.readiness.lock().expect("no thread panics with this lock").clone()
    }
}

impl Drop for Probe {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
        if let Some(thread) = self.thread.take() {
            let _ = thread.join(); // a round ends at its first timeout
        }
    }
}

/// Opens a blocking connection with timeouts.
pub(crate) fn connect(socket: SocketAddr) -> io::Result<OwnStream> {
    OwnStream::connect(socket, TIMEOUT)
}

/// Waits for the next bytes of a stream from [`connect`]. The end of the stream is an error.
pub(crate) fn read_some(stream: &mut OwnStream) -> io::Result<Vec<u8>> {
    let mut bytes = [0; 1024];
    match stream.read(&mut bytes) {
        Ok(0) => Err(io::Error::other("the connection was closed")),
        Ok(count) => Ok(bytes[..count].to_vec()),
        Err(error) if error.kind() == io::ErrorKind::WouldBlock => Err(io::ErrorKind::TimedOut.into()),
        Err(error) => Err(error),
    }
}
