//! Connects the harness to an original's process from its own machine.
//!
//! Such a connection does not use the simulated network. So it has no latency and no events, and no fault of a link reaches it.

use std::cell::{Cell, RefCell};
use std::future::poll_fn;
use std::rc::Rc;
use std::task::{Context, Poll, Waker};

use tracer::{ConnectionId, Input, Output};

/// The local connections of one process.
#[derive(Default)]
pub struct LocalSockets {
    sockets: RefCell<Vec<Rc<Socket>>>,
    /// Whether the program has yet to get a connection, bytes or the end of a stream.
    has_inputs: Cell<bool>,
    process: Cell<Option<Waker>>,
}

#[derive(Default)]
struct Socket {
    port: u16,
    /// `None` until the program has got the connection.
    id: Cell<Option<ConnectionId>>,
    unsent: RefCell<Vec<u8>>,
    received: RefCell<Vec<u8>>,
    /// The written bytes that count against the program's send buffer.
    untaken: Cell<usize>,
    is_dropped: Cell<bool>,
    has_ended: Cell<bool>,
    reader: Cell<Option<Waker>>,
}

impl Socket {
    fn wake(&self) {
        self.reader.take().into_iter().for_each(Waker::wake);
    }

    fn end(&self) {
        self.has_ended.set(true);
        self.wake();
    }
}

impl LocalSockets {
    pub(super) fn connect(self: &Rc<Self>, port: u16) -> LocalConnection {
        let socket = Rc::new(Socket { port, ..Socket::default() });
        self.sockets.borrow_mut().push(socket.clone());
        LocalConnection { sockets: self.clone(), socket }
    }

    pub(super) fn wake(&self) {
        self.has_inputs.set(true);
        self.process.take().into_iter().for_each(Waker::wake);
    }

    /// Whether [`LocalSockets::pass_inputs`] has work. Otherwise the task is woken when it has.
    pub fn poll_inputs(&self, cx: &Context<'_>) -> bool {
        self.process.set(Some(cx.waker().clone()));
        self.has_inputs.get()
    }

    /// Passes new connections, bytes and ends of streams to the program, whose machine has the name `host`.
    pub fn pass_inputs(&self, program: &mut tracer::Program, host: &str) {
        if !self.has_inputs.take() {
            return;
        }
        self.sockets.borrow_mut().retain(|socket| {
            let Some(id) = socket.id.get().or_else(|| program.connect_from(host, socket.port)) else {
                socket.end();
                return false;
            };
            socket.id.set(Some(id));
            if socket.untaken.get() > 0 {
                program.input(Input::Taken(id, socket.untaken.take()));
            }
            if !socket.unsent.borrow().is_empty() {
                program.input(Input::Received(id, socket.unsent.take()));
            }
            if socket.is_dropped.get() {
                program.input(Input::PeerClosed(id));
            }
            !socket.is_dropped.get()
        });
    }

    /// Carries out an output that concerns a local connection. Returns any other output.
    pub fn apply(&self, output: Output) -> Option<Output> {
        /// The number of bytes from which the program is told at once that they are taken, so that it can write more.
        const TAKEN_BYTES: usize = 64 << 10;
        let (Output::Wrote(id, _) | Output::HalfClosed(id) | Output::Closed(id)) = &output else { return Some(output) };
        let sockets = self.sockets.borrow();
        let Some(socket) = sockets.iter().find(|socket| socket.id.get() == Some(*id)) else { return Some(output) };
        match output {
            Output::Wrote(_, bytes) => {
                socket.untaken.update(|untaken| untaken + bytes.len());
                socket.received.borrow_mut().extend(bytes);
                socket.wake();
                if socket.untaken.get() >= TAKEN_BYTES {
                    self.wake();
                }
            }
            _ => socket.end(),
        }
        None
    }
}

/// A TCP connection to a process from its own machine. Dropping it closes it.
pub struct LocalConnection {
    sockets: Rc<LocalSockets>,
    socket: Rc<Socket>,
}

impl LocalConnection {
    /// Sends bytes. The first ones open the connection.
    pub fn write(&self, bytes: &[u8]) {
        self.socket.unsent.borrow_mut().extend(bytes);
        self.sockets.wake();
    }

    /// Waits for the next `length` bytes. Returns `None` if the stream ends before them.
    pub async fn read_exact(&self, length: usize) -> Option<Vec<u8>> {
        self.wait_until(|socket| socket.received.borrow().len() >= length).await;
        let mut received = self.socket.received.borrow_mut();
        (received.len() >= length).then(|| received.drain(..length).collect())
    }

    /// Waits for the end of the stream, and returns the bytes before it.
    pub async fn read_to_end(&self) -> Vec<u8> {
        self.wait_until(|_| false).await;
        self.socket.received.take()
    }

    /// Waits until the condition holds or the stream ends.
    async fn wait_until(&self, condition: impl Fn(&Socket) -> bool) {
        poll_fn(|cx| {
            self.socket.reader.set(Some(cx.waker().clone()));
            if self.socket.has_ended.get() || condition(&self.socket) { Poll::Ready(()) } else { Poll::Pending }
        })
        .await;
    }
}

impl Drop for LocalConnection {
    fn drop(&mut self) {
        self.socket.is_dropped.set(true);
        // The next step passes this on. A task that is dropped with its process must not wake another.
        self.sockets.has_inputs.set(true);
    }
}
