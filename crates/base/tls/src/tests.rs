use std::io::{Read, Write};
use std::sync::Arc;

use host::{Entropy, TlsSession};
use rustls::version::{TLS12, TLS13};
use rustls::{ClientConfig, ClientConnection, RootCertStore, SupportedProtocolVersion};

use crate::{Identity, SimulatedServer, real_server, seeded};

fn names() -> Vec<String> {
    vec!["broker-1".into(), "127.0.0.1".into()]
}

/// Sends `ping`, and lets the server send a large response. Returns all bytes from the server.
fn exchange(
    mut server: Box<dyn TlsSession>,
    trusted: &Identity,
    version: &'static SupportedProtocolVersion,
    name: &'static str,
) -> Result<Vec<u8>, String> {
    let mut roots = RootCertStore::empty();
    roots.add(trusted.authority.clone().into()).unwrap();
    let builder = ClientConfig::builder_with_provider(Arc::new(seeded::provider())).with_protocol_versions(&[version]);
    let config = Arc::new(builder.unwrap().with_root_certificates(roots).with_no_client_auth());
    let mut entropy = Some(Entropy::new(7, &["client"]));
    let client = seeded::with_entropy(&mut entropy, || ClientConnection::new(config, name.try_into().unwrap()));
    let (mut client, response) = (client.unwrap(), vec![7; 100_000]);
    client.writer().write_all(b"ping").unwrap();
    server.encrypt(&response);
    let (mut transcript, mut at_server, mut at_client) = (Vec::new(), Vec::new(), Vec::new());
    for _ in 0..4 {
        let mut sent = Vec::new();
        client.write_tls(&mut sent).unwrap();
        for piece in sent.chunks(50) {
            server.decrypt(piece, &mut at_server)?;
        }
        let output = server.take_output();
        let mut rest = &output[..];
        while !rest.is_empty() {
            client.read_tls(&mut rest).unwrap();
            if seeded::with_entropy(&mut entropy, || client.process_new_packets()).is_err() {
                break;
            }
            let _ = client.reader().read_to_end(&mut at_client); // ends with `WouldBlock`
        }
        transcript.extend(output);
    }
    assert_eq!((&at_server[..], at_client), (&b"ping"[..], response));
    Ok(transcript)
}

#[test]
fn a_simulated_handshake_depends_only_on_the_seed() {
    for version in [&TLS12, &TLS13] {
        let transcript = |seed| {
            let server = SimulatedServer::new(&names()).unwrap();
            exchange(server.accept(Entropy::new(seed, &["tls"])), server.identity(), version, "broker-1").unwrap()
        };
        assert!(transcript(1) == transcript(1));
        assert!(transcript(1) != transcript(2));
    }
}

#[test]
fn a_real_server_repeats_neither_its_keys_nor_a_handshake() {
    let identity = Identity::generate(&names()).unwrap();
    assert_ne!(identity.to_pem(), Identity::generate(&names()).unwrap().to_pem());
    let server = real_server(&Identity::from_pem(&identity.to_pem()).unwrap()).unwrap();
    let transcript = || exchange(server(), &identity, &TLS13, "127.0.0.1").unwrap();
    assert!(transcript() != transcript());
}

#[test]
fn a_client_that_refuses_the_certificate_is_told_to_trust_the_authority() {
    let (identity, other) = (Identity::generate(&names()).unwrap(), SimulatedServer::new(&names()).unwrap());
    let server = real_server(&identity).unwrap();
    for (trusted, name) in [(other.identity(), "broker-1"), (&identity, "broker-2")] {
        let error = exchange(server(), trusted, &TLS13, name).unwrap_err();
        assert!(error.contains("give the client Odradek's certificate authority"), "{error}");
    }
}

#[test]
fn a_client_without_tls_is_named_by_its_protocol() {
    let server = real_server(&Identity::generate(&names()).unwrap()).unwrap();
    let error = server().decrypt(b"AMQP\0\0\x09\x01", &mut Vec::new()).unwrap_err();
    assert_eq!(error, "the client speaks AMQP without TLS, which this port requires");
}

#[test]
fn a_key_that_is_not_that_of_the_certificate_is_refused() {
    let key = Identity::generate(&names()).unwrap().key;
    assert!(real_server(&Identity { key, ..Identity::generate(&names()).unwrap() }).is_err());
}
