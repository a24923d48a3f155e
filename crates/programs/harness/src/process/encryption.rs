//! Ends TLS at the sockets of a process, so that the network, the observers and the step readers get plain bytes.

use std::mem::take;

use host::TlsSession;
use processes::CloseKind;
use tracer::{ConnectionId, Input, Output};

use super::Process;

/// The server's side of one connection. A session outlives its connection until the program closes the socket.
pub(super) struct Session {
    tls: Box<dyn TlsSession>,
    /// The address as the program named it.
    address: String,
    /// The encrypted bytes that have not been counted against the program's send buffer.
    written: usize,
    has_failed: bool,
}

impl Process<'_> {
    pub(super) fn start_tls(&mut self, id: ConnectionId, address: String) {
        let entropy = self.host.entropy(&format!("tls/{id:?}"));
        let tls = crate::tls::server(self.run).accept(entropy);
        self.sessions.insert(id, Session { tls, address, written: 0, has_failed: false });
    }

    /// Forgets the session of a socket that the program has closed. A process that has never used TLS for a request, and
    /// leaves a session unused, has probably refused the certificate.
    pub(super) fn end_tls(&mut self, id: ConnectionId) {
        let Some(Session { tls, address, has_failed: false, .. }) = self.sessions.remove(&id) else { return };
        if let Some(reason) = tls.explain_early_close().filter(|_| !self.has_used_tls) {
            self.warn("tls-failed", format!("{address}: {reason}"));
        }
    }

    /// Replaces the bytes of a write by the application data that they complete, which may be none.
    pub(super) fn decrypt(&mut self, output: Output) -> Output {
        let Output::Wrote(id, bytes) = &output else { return output };
        let (id, Some(session)) = (*id, self.sessions.get_mut(id)) else { return output };
        session.written += bytes.len();
        if session.has_failed {
            return Output::Wrote(id, Vec::new());
        }
        let mut data = Vec::new();
        let result = session.tls.decrypt(bytes, &mut data);
        self.has_used_tls |= !data.is_empty();
        // The response takes its place among the inputs, since the records of TLS must keep their order.
        if session.tls.has_output() {
            self.connections.add_input(Input::Received(id, Vec::new()), self.connections.cause());
        }
        if let Err(reason) = result {
            session.has_failed = true;
            let subject = format!("{}: {reason}", session.address);
            let cause = self.warn("tls-failed", subject);
            self.connections.add_input(Input::PeerClosed(id), cause);
        }
        Output::Wrote(id, data)
    }

    /// Queues the application data of a write, and then the end of the stream if TLS has ended.
    pub(super) fn send(&mut self, id: ConnectionId, data: &[u8]) {
        let (written, close) = match self.sessions.get_mut(&id) {
            Some(Session { has_failed: true, written, .. }) => (take(written), Some(CloseKind::Close)),
            Some(Session { tls, written, .. }) => {
                (take(written), tls.has_peer_closed().then_some(CloseKind::HalfClose))
            }
            None => (data.len(), None),
        };
        let substitute = self.steps.intercept_write(id, data);
        if let Err(description) = self.connections.write(id, substitute.as_deref().unwrap_or(data), written) {
            self.warn("bad-protocol", description);
        }
        close.into_iter().for_each(|close| self.connections.end(id, close));
    }

    /// The inputs that the program gets for this one: records, if its connection has TLS.
    pub(super) fn encrypt(&mut self, input: Input) -> Vec<Input> {
        let (Input::Received(id, _) | Input::PeerClosed(id)) = input else { return vec![input] };
        if !self.sessions.contains_key(&id) {
            return vec![input];
        }
        // A read returns at most one record, so short reads need several.
        let records = match (&input, self.active_short_reads()) {
            (Input::Received(_, data), Some(short_reads)) => short_reads.cut(data),
            (Input::Received(_, data), None) => vec![&data[..]],
            _ => Vec::new(),
        };
        let tls = &mut self.sessions.get_mut(&id).expect("the connection has a session").tls;
        records.into_iter().for_each(|data| tls.encrypt(data));
        let is_end = matches!(input, Input::PeerClosed(_));
        if is_end {
            tls.close();
        }
        let mut inputs = Vec::new();
        if tls.has_output() {
            inputs.push(Input::Received(id, tls.take_output()));
        }
        if is_end {
            inputs.push(input);
        }
        inputs
    }
}
