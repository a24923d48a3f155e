//! `tls-client HOST PORT [CA_FILE]` sends its standard input over TLS, and prints the response until the server closes the
//! connection. The authority is that of `SSL_CERT_FILE` by default. With the variable `HALF_CLOSE`, `close_notify` follows the
//! input, and with `LEAVE` the client exits after the handshake.

#![allow(clippy::disallowed_methods, clippy::disallowed_types)]

use std::error::Error;
use std::io::{self, Write};
use std::net::TcpStream;
use std::sync::Arc;

use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use rustls::{ClientConfig, ClientConnection, RootCertStore, StreamOwned};

fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<String> = std::env::args().skip(1).chain(std::env::var("SSL_CERT_FILE")).collect();
    let [host, port, rest @ ..] = &arguments[..] else { return Err("usage: tls-client HOST PORT [CA_FILE]".into()) };
    let mut roots = RootCertStore::empty();
    if let Some(authority) = rest.first().filter(|path| !path.is_empty()) {
        roots.add(CertificateDer::from_pem_file(authority)?)?;
    }
    #[allow(deprecated)] // the provider of crate `tls`
    let config = ClientConfig::builder_with_provider(Arc::new(rustls::crypto::ring::default_provider()));
    let config = config.with_safe_default_protocol_versions()?.with_root_certificates(roots).with_no_client_auth();
    let connection = ClientConnection::new(Arc::new(config), host.clone().try_into()?)?;
    let mut stream = StreamOwned::new(connection, TcpStream::connect((host.as_str(), port.parse()?))?);
    if std::env::var_os("LEAVE").is_some() {
        return Ok(stream.conn.complete_io(&mut stream.sock).map(drop)?);
    }
    io::copy(&mut io::stdin(), &mut stream)?;
    if std::env::var_os("HALF_CLOSE").is_some() {
        stream.conn.send_close_notify();
    }
    stream.flush()?;
    io::copy(&mut stream, &mut io::stdout())?;
    Ok(())
}
