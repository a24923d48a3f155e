//! Implements [`TlsSession`] with rustls.

use std::io::{Read, Write};
use std::sync::Arc;

use host::{Entropy, Greeting, NewTlsSession, TlsSession};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::PrivatePkcs8KeyDer;
use rustls::server::NoServerSessionStorage;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{AlertDescription, Error, ServerConfig, ServerConnection};

use crate::Identity;
use crate::seeded::{self, DeterministicKey};

/// The number of bytes by which a client without TLS is described.
const GREETING_BYTES: usize = 16;
const REMEDY: &str = "give the client Odradek's certificate authority, or correct the host name";

/// Returns the sessions for real sockets, whose keys come from the operating system.
///
/// # Errors
/// If the identity's key is invalid, or is not that of its certificate.
pub fn real_server(identity: &Identity) -> Result<NewTlsSession, String> {
    #[allow(deprecated)] // ring has no post-quantum key exchange; aws-lc-rs would add minutes to the first build
    let provider = rustls::crypto::ring::default_provider();
    let (chain, key) = (vec![identity.certificate.clone().into()], PrivatePkcs8KeyDer::from(identity.key.clone()));
    let key = CertifiedKey::from_der(chain, key.into(), &provider).map_err(|error| error.to_string())?;
    let config = config(provider, key);
    Ok(Arc::new(move || Session::start(&config, None)))
}

/// The server of all listeners of a simulation.
pub struct SimulatedServer {
    identity: Identity,
    config: Arc<ServerConfig>,
}

impl SimulatedServer {
    /// Creates a server with a certificate for these host names and IP addresses.
    ///
    /// # Errors
    /// If a name cannot be in a certificate.
    pub fn new(names: &[String]) -> Result<SimulatedServer, String> {
        let identity = Identity::simulated(names)?;
        let key = Arc::new(DeterministicKey::new(&identity.key));
        let key = CertifiedKey::new(vec![identity.certificate.clone().into()], key);
        Ok(SimulatedServer { identity, config: config(seeded::provider(), key) })
    }

    /// The keys and certificates.
    pub fn identity(&self) -> &Identity {
        &self.identity
    }

    /// Starts a session whose output depends only on its input and on `entropy`.
    pub fn accept(&self, entropy: Entropy) -> Box<dyn TlsSession> {
        Session::start(&self.config, Some(entropy))
    }
}

fn config(provider: CryptoProvider, key: CertifiedKey) -> Arc<ServerConfig> {
    let builder = ServerConfig::builder_with_provider(Arc::new(provider)).with_safe_default_protocol_versions();
    let builder = builder.expect("ring has cipher suites for TLS 1.2 and 1.3").with_no_client_auth();
    let mut config = builder.with_cert_resolver(Arc::new(SingleCertAndKey::from(key)));
    // Resumption would read the real clock, and share state between the nodes.
    config.session_storage = Arc::new(NoServerSessionStorage {});
    config.send_tls13_tickets = 0;
    Arc::new(config)
}

struct Session {
    connection: ServerConnection,
    entropy: Option<Entropy>,
    first_bytes: Vec<u8>,
    has_data: bool,
    has_peer_closed: bool,
}

impl Session {
    fn start(config: &Arc<ServerConfig>, entropy: Option<Entropy>) -> Box<dyn TlsSession> {
        let mut connection = ServerConnection::new(config.clone()).expect("the default size of fragments is valid");
        // The caller limits the data that waits.
        connection.set_buffer_limit(None);
        Box::new(Session { connection, entropy, first_bytes: Vec::new(), has_data: false, has_peer_closed: false })
    }

    fn describe(&self, error: &Error) -> String {
        use AlertDescription::{BadCertificate, CertificateUnknown, UnknownCA};
        match (Greeting::of(&self.first_bytes), error) {
            (Some(Greeting::Tls), Error::AlertReceived(alert @ (BadCertificate | CertificateUnknown | UnknownCA))) => {
                format!("the client refused the certificate ({alert:?}); {REMEDY}")
            }
            // OpenSSL sends this alert of TLS 1.3 without encryption.
            (Some(Greeting::Tls), Error::DecryptError) if self.connection.is_handshaking() => {
                format!("the client ended the TLS handshake, probably at the certificate; {REMEDY}")
            }
            (Some(Greeting::Tls), _) => format!("TLS failed: {error}"),
            (Some(Greeting::Unknown) | None, _) => "the client does not use TLS, which this port requires".to_owned(),
            (Some(other), _) => format!("the client speaks {} without TLS, which this port requires", other.name()),
        }
    }
}

impl TlsSession for Session {
    fn decrypt(&mut self, mut bytes: &[u8], data: &mut Vec<u8>) -> Result<(), String> {
        self.first_bytes.extend(bytes.iter().take(GREETING_BYTES - self.first_bytes.len()));
        while !bytes.is_empty() && !self.has_peer_closed {
            self.connection.read_tls(&mut bytes).map_err(|error| format!("TLS failed: {error}"))?;
            let state = seeded::with_entropy(&mut self.entropy, || self.connection.process_new_packets());
            // Reading ends with `WouldBlock` unless the client has closed the session.
            self.has_peer_closed = self.connection.reader().read_to_end(data).is_ok();
            self.has_data |= !data.is_empty();
            state.map_err(|error| self.describe(&error))?;
        }
        Ok(())
    }

    fn explain_early_close(&self) -> Option<String> {
        let is_early =
            Greeting::of(&self.first_bytes) == Some(Greeting::Tls) && !self.has_data && !self.has_peer_closed;
        is_early.then(|| {
            format!("the client closed the connection before any request, probably at the certificate; {REMEDY}")
        })
    }

    fn has_peer_closed(&self) -> bool {
        self.has_peer_closed
    }

    fn encrypt(&mut self, data: &[u8]) {
        self.connection.writer().write_all(data).expect("the buffer has no limit");
    }

    fn close(&mut self) {
        self.connection.send_close_notify();
    }

    fn has_output(&self) -> bool {
        self.connection.wants_write()
    }

    fn take_output(&mut self) -> Vec<u8> {
        let mut output = Vec::new();
        while self.connection.wants_write() {
            self.connection.write_tls(&mut output).expect("writing to a vector cannot fail");
        }
        output
    }
}
