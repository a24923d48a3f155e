//! Defines the interface to TLS, which ends below the frames: at a real socket, or at the socket of a simulated program.

use std::sync::Arc;

/// The server's side of one TLS connection, without I/O. Crate `tls` implements it.
pub trait TlsSession {
    /// Takes bytes from the client, and appends the application data that they complete to `data`, also before an error.
    ///
    /// # Errors
    /// The reason why the connection must be closed, after [`TlsSession::take_output`] has been sent.
    fn decrypt(&mut self, bytes: &[u8], data: &mut Vec<u8>) -> Result<(), String>;

    /// Explains the end of a connection on which the client has begun a handshake and sent no application data. Node.js
    /// refuses a certificate so, without an alert.
    fn explain_early_close(&self) -> Option<String>;

    /// Whether the client has sent `close_notify`, which stands for the end of its stream.
    fn has_peer_closed(&self) -> bool;

    /// Queues application data for the client. Before the end of the handshake, the session holds it back.
    fn encrypt(&mut self, data: &[u8]);

    /// Queues the alert `close_notify`.
    fn close(&mut self);

    /// Whether bytes are ready for the client.
    fn has_output(&self) -> bool;

    /// Removes the bytes that are ready for the client.
    fn take_output(&mut self) -> Vec<u8>;
}

/// Creates the session for an accepted connection.
pub type NewTlsSession = Arc<dyn Fn() -> Box<dyn TlsSession> + Send + Sync>;
