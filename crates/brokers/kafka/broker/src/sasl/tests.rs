//! Tests logins frame by frame. The error codes and messages are those that Kafka 4.3.2 sends for the same frames.

use base64::Engine;
use base64::engine::general_purpose::STANDARD as BASE64;
use bytes::Bytes;
use host::Entropy;
use ring::{digest, hmac, pbkdf2};
use trace::Name;
use wire::kafka::messages::{ApiVersionsRequest, MetadataRequest, SaslAuthenticateRequest, SaslHandshakeRequest};
use wire::kafka::{Api, Request, RequestHeader, Response, StrBytes, decode_response, encode_request};

use super::authenticator::{Authenticator, MAX_LOGIN_FRAME, Step};
use super::credentials::{Credentials, ITERATIONS};
use super::mechanism::{Hash, Mechanism};
use super::users::Users;
use crate::config::Settings;

const PASSWORD: &str = "pässword";

fn credentials(settings: &[(&str, &str)]) -> Credentials {
    let settings = settings.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
    let users = Users::default().with("alice", PASSWORD);
    Credentials::new(users, &Settings::parse(&settings).unwrap(), Entropy::new(1, &["sasl"]))
}

fn frame(version: i16, request: impl Into<Request>) -> Bytes {
    let request = request.into();
    encode_request(&RequestHeader::new(request.api(), version, 7, None), &request).unwrap().join()
}

fn handshake(version: i16, mechanism: &'static str) -> Bytes {
    frame(version, SaslHandshakeRequest::default().with_mechanism(StrBytes::from_static_str(mechanism)))
}

fn authenticate(token: &str) -> Bytes {
    frame(2, SaslAuthenticateRequest::default().with_auth_bytes(token.to_owned().into()))
}

/// The error code, the error message and the token of a SaslAuthenticate response.
fn decode_token(response: Bytes) -> (i16, String, String) {
    let Ok((7, Response::SaslAuthenticate(it))) = decode_response(Api::SaslAuthenticate.key(), 2, response) else {
        panic!("not a SaslAuthenticate response");
    };
    (it.error_code, it.error_message.unwrap().to_string(), String::from_utf8(it.auth_bytes.to_vec()).unwrap())
}

/// Logs in as a client does, and returns the last step. `nonce_prefix` comes before the nonce of the final message.
fn log_in(credentials: &Credentials, version: i16, mechanism: Mechanism, password: &str, nonce_prefix: &str) -> Step {
    let mut authenticator = Authenticator::new(credentials);
    assert!(matches!(authenticator.on_frame(&handshake(version, mechanism.name())), Step::Continue(_)));
    let mut send = |token: String| match version {
        0 => authenticator.on_frame(&[&(token.len() as u32).to_be_bytes(), token.as_bytes()].concat().into()),
        _ => authenticator.on_frame(&authenticate(&token)),
    };
    let (derivation, algorithm) = match mechanism {
        Mechanism::Plain => return send(format!("\0alice\0{password}")),
        Mechanism::Scram(Hash::Sha256) => (pbkdf2::PBKDF2_HMAC_SHA256, hmac::HMAC_SHA256),
        Mechanism::Scram(Hash::Sha512) => (pbkdf2::PBKDF2_HMAC_SHA512, hmac::HMAC_SHA512),
    };
    let Step::Continue(response) = send("n,,n=alice,r=abc".into()) else { panic!("no server-first-message") };
    let first =
        if version == 0 { String::from_utf8(response[4..].to_vec()).unwrap() } else { decode_token(response).2 };
    let values: Vec<&str> = first.split(',').map(|attribute| &attribute[2..]).collect();
    let mut salted = vec![0; algorithm.digest_algorithm().output_len()];
    pbkdf2::derive(derivation, ITERATIONS, &BASE64.decode(values[1]).unwrap(), password.as_bytes(), &mut salted);
    let sign = |key: &[u8], text: &str| hmac::sign(&hmac::Key::new(algorithm, key), text.as_bytes());
    let (key, last) = (sign(&salted, "Client Key"), format!("c=biws,r={nonce_prefix}{}", values[0]));
    let stored_key = digest::digest(algorithm.digest_algorithm(), key.as_ref());
    let signature = sign(stored_key.as_ref(), &format!("n=alice,r=abc,{first},{last}"));
    let proof: Vec<u8> = key.as_ref().iter().zip(signature.as_ref()).map(|(a, b)| a ^ b).collect();
    send(format!("{last},p={}", BASE64.encode(proof)))
}

/// The step after the last of these frames.
fn last_step(credentials: &Credentials, frames: &[Bytes]) -> Step {
    let mut authenticator = Authenticator::new(credentials);
    frames.iter().map(|frame| authenticator.on_frame(frame)).collect::<Vec<_>>().pop().unwrap()
}

#[test]
fn the_right_password_authenticates_with_each_mechanism_and_handshake_version() {
    let credentials = credentials(&[]);
    for (mechanism, version) in Mechanism::ALL.into_iter().flat_map(|it| [(it, 0), (it, 1)]) {
        let step = log_in(&credentials, version, mechanism, PASSWORD, "");
        assert!(matches!(step, Step::Authenticated(_, user) if user == Name::new("alice")), "{mechanism:?}: {step:?}");
    }
}

#[test]
fn a_wrong_password_gets_kafkas_error_with_each_mechanism() {
    let credentials = credentials(&[]);
    let scram = "Authentication failed during authentication due to invalid credentials with SASL mechanism SCRAM-SHA";
    let messages =
        ["Authentication failed: Invalid username or password".into(), format!("{scram}-256"), format!("{scram}-512")];
    for (mechanism, message) in Mechanism::ALL.into_iter().zip(messages) {
        let reason = format!("the login with SASL {} failed: wrong password for the user `alice`", mechanism.name());
        assert_eq!(log_in(&credentials, 0, mechanism, "wrong", ""), Step::Refused(None, reason.clone()));
        let Step::Refused(Some(response), logged) = log_in(&credentials, 1, mechanism, "wrong", "") else {
            panic!("{mechanism:?} is not refused");
        };
        assert_eq!((decode_token(response), logged), ((58, message, String::new()), reason));
    }
}

#[test]
fn an_invalid_token_gets_kafkas_message_and_stays_out_of_the_log() {
    for (mechanism, token, message) in [
        ("PLAIN", "\0hunter2\0alice", "Invalid username or password"),
        ("PLAIN", "\0\0hunter2", "username not specified"),
        ("PLAIN", "\0hunter2\0", "password not specified"),
        ("PLAIN", "hunter2", "expected 3 tokens, got 1"),
        ("PLAIN", "\0\0\0\0\0hunter2", "expected 3 tokens, got 4"),
        ("PLAIN", "hunter2\0alice\0pässword", "authorization id that is different from username"),
        ("SCRAM-SHA-256", "n,a=hunter2,n=alice,r=1", "authorization id that is different from username"),
        ("SCRAM-SHA-256", "n,,n=hunter2,r=1", "SASL mechanism SCRAM-SHA-256"),
        ("SCRAM-SHA-512", "\0alice\0hunter2", "SASL mechanism SCRAM-SHA-512"),
    ] {
        let step = last_step(&credentials(&[]), &[handshake(1, mechanism), authenticate(token)]);
        let Step::Refused(Some(response), reason) = step else { panic!("{token:?} is not refused") };
        let (code, text, _) = decode_token(response);
        assert!(code == 58 && text.ends_with(message) && !reason.contains("hunter2"), "{token:?}: {text}; {reason}");
    }
}

#[test]
fn a_repeated_client_nonce_is_accepted_only_before_kafka_4() {
    let step = |version, prefix| {
        let credentials = credentials(&[("inter.broker.protocol.version", version)]);
        log_in(&credentials, 1, Mechanism::Scram(Hash::Sha256), PASSWORD, prefix)
    };
    assert!(matches!(step("3.9", "abc"), Step::Authenticated(..)));
    assert!(matches!(step("4.0", "abc"), Step::Refused(_, reason) if reason.contains("librdkafka 2.6.1")));
    assert!(matches!(step("3.9", "xyz"), Step::Refused(_, reason) if reason.ends_with("the nonce is wrong")));
}

#[test]
fn a_mechanism_that_is_not_enabled_is_refused_with_the_enabled_ones() {
    let credentials = credentials(&[("sasl.enabled.mechanisms", "GSSAPI, SCRAM-SHA-512")]);
    for (mechanism, problem) in [("GSSAPI", "is not served"), ("PLAIN", "is not in `sasl.enabled.mechanisms`")] {
        let Step::Refused(Some(response), reason) = last_step(&credentials, &[handshake(1, mechanism)]) else {
            panic!("{mechanism} is not refused");
        };
        let Ok((_, Response::SaslHandshake(response))) = decode_response(17, 1, response) else { panic!("malformed") };
        assert_eq!((response.error_code, response.mechanisms), (33, vec![StrBytes::from_static_str("SCRAM-SHA-512")]));
        assert!(reason.contains(&format!("{mechanism} {problem}")) && reason.ends_with("SCRAM-SHA-512"), "{reason}");
    }
}

#[test]
fn only_one_api_versions_request_is_served_before_a_login() {
    let credentials = credentials(&[]);
    let (versions, metadata) = (frame(0, ApiVersionsRequest::default()), frame(1, MetadataRequest::default()));
    let too_new = Bytes::from_static(&[0, 0, 0, 8, 0, 18, 0, 9, 0, 0, 0, 7]);
    assert_eq!(last_step(&credentials, &[too_new, versions.clone()]), Step::ServeApiVersions);
    let (plain, token) = (handshake(1, "PLAIN"), authenticate("\0alice\0pässword"));
    for frames in [
        vec![metadata.clone()],
        vec![token.clone()],
        vec![versions.clone(), versions.clone()],
        vec![plain.clone(), metadata],
        vec![plain.clone(), versions],
        vec![plain.clone(), plain.clone()],
        vec![plain, authenticate("\0alice\0wrong"), token],
    ] {
        assert!(matches!(last_step(&credentials, &frames), Step::Refused(..)), "{frames:?}");
    }
}

#[test]
fn an_oversized_frame_is_refused_before_a_login() {
    let step = last_step(&credentials(&[]), &[handshake(1, "PLAIN"), authenticate(&"x".repeat(MAX_LOGIN_FRAME))]);
    assert_eq!(step, Step::Refused(None, "a frame before the login exceeds 524292 bytes".into()));
}

#[test]
fn only_external_clients_and_the_selected_nodes_must_log_in() {
    let users = Users::default().required_of(std::rc::Rc::new(|node| node.as_str() == "billing-1"));
    let must_log_in = |users: &Users| {
        ["127.0.0.1", "::1", "billing-1", "broker-2", "serve"].map(|it| users.must_log_in(Name::new(it)))
    };
    assert_eq!(must_log_in(&users), [false; 5]);
    assert_eq!(must_log_in(&users.with("alice", PASSWORD)), [true, true, true, false, false]);
}
