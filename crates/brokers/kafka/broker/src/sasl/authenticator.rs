//! Handles a connection's frames until its client has logged in, like Kafka's `SaslServerAuthenticator`.

use bytes::Bytes;
use trace::Name;
use wire::kafka::messages::{ApiVersionsResponse, SaslAuthenticateResponse, SaslHandshakeResponse};
use wire::kafka::{self, Api, ErrorCode, Request, RequestHeader, Response, StrBytes, decode_request, encode_response};

use super::credentials::Credentials;
use super::mechanism::{LoginError, Mechanism};
use super::plain;
use super::scram::Exchange;

/// The longest frame before a login, with its prefix: the default of `sasl.server.max.receive.size`.
pub const MAX_LOGIN_FRAME: usize = 512 * 1024 + wire::PREFIX;

/// The maximum length of a mechanism's name (RFC 4422).
const MAX_MECHANISM_LENGTH: usize = 20;

/// The server's next action after a frame. Each response is a whole frame.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Step {
    /// Handle the frame, which is an ApiVersions request, as after a login.
    ServeApiVersions,
    /// Send the response, and wait for the next frame.
    Continue(Bytes),
    /// Send the response, and serve all further requests as this user's.
    Authenticated(Bytes, Name),
    /// Send the response, if any, and close the connection. The text is the reason for the log.
    Refused(Option<Bytes>, String),
}

/// The login of one connection.
pub struct Authenticator<'a> {
    credentials: &'a Credentials,
    state: State,
}

enum State {
    HandshakeOrVersions,
    Handshake,
    /// After SaslHandshake version 0 the tokens are raw: frames without a request header.
    Token {
        mechanism: Mechanism,
        is_raw: bool,
        exchange: Option<Box<Exchange>>,
    },
    /// The login has succeeded or failed.
    Ended,
}

impl<'a> Authenticator<'a> {
    /// Begins the login of a new connection.
    pub fn new(credentials: &'a Credentials) -> Authenticator<'a> {
        Authenticator { credentials, state: State::HandshakeOrVersions }
    }

    /// Handles a frame with its prefix. No request is decoded but those of the login.
    pub fn on_frame(&mut self, frame: &Bytes) -> Step {
        let state = std::mem::replace(&mut self.state, State::Ended);
        if frame.len() > MAX_LOGIN_FRAME {
            return Step::Refused(None, format!("a frame before the login exceeds {MAX_LOGIN_FRAME} bytes"));
        }
        let key = kafka::describe_request(frame).api;
        match (state, key.and_then(Api::from_key)) {
            (State::Ended, _) => Step::Refused(None, "the login has ended".to_owned()),
            (State::Token { mechanism, is_raw: true, exchange }, _) => {
                self.on_token(None, mechanism, exchange, frame.get(wire::PREFIX..).unwrap_or_default())
            }
            (State::HandshakeOrVersions, Some(Api::ApiVersions)) => {
                // A client repeats the request if its version is not supported.
                let is_served = decode_request(frame.clone()).is_ok();
                self.state = if is_served { State::Handshake } else { State::HandshakeOrVersions };
                Step::ServeApiVersions
            }
            (state, Some(Api::ApiVersions | Api::SaslHandshake | Api::SaslAuthenticate)) => {
                match decode_request(frame.clone()) {
                    Ok((header, request)) => self.on_request(state, &header, &request),
                    Err(error) => Step::Refused(None, error.to_string()),
                }
            }
            _ => {
                let request = key.map_or("Unknown", kafka::api_name);
                let remedy = "set its `security.protocol` to SASL_PLAINTEXT, or to SASL_SSL with TLS";
                Step::Refused(None, format!("the client sent {request} before a SASL login; {remedy}"))
            }
        }
    }

    fn on_request(&mut self, state: State, header: &RequestHeader, request: &Request) -> Step {
        let illegal_state = ErrorCode::IllegalSaslState.code();
        let response: Option<Response> = match (state, request) {
            (State::HandshakeOrVersions | State::Handshake, Request::SaslHandshake(request)) => {
                return self.on_handshake(header, &request.mechanism);
            }
            (State::Token { mechanism, exchange, .. }, Request::SaslAuthenticate(request)) => {
                return self.on_token(Some(header), mechanism, exchange, &request.auth_bytes);
            }
            (State::Token { .. }, Request::SaslHandshake(_)) => {
                Some(SaslHandshakeResponse::default().with_error_code(illegal_state).into())
            }
            (State::Token { .. }, _) => Some(ApiVersionsResponse::default().with_error_code(illegal_state).into()),
            _ => None,
        };
        let reason = format!("the client sent {} out of order during its SASL login", request.api().name());
        Step::Refused(response.map(|response| encode(header, &response)), reason)
    }

    fn on_handshake(&mut self, header: &RequestHeader, name: &str) -> Step {
        let enabled = &self.credentials.mechanisms;
        let names: Vec<&str> = enabled.iter().map(|mechanism| mechanism.name()).collect();
        let response = SaslHandshakeResponse::default()
            .with_mechanisms(names.iter().map(|name| StrBytes::from_static_str(name)).collect());
        let problem = match Mechanism::from_name(name) {
            Some(mechanism) if enabled.contains(&mechanism) => {
                self.state = State::Token { mechanism, is_raw: header.api_version == 0, exchange: None };
                return Step::Continue(encode(header, &response.into()));
            }
            Some(_) => "is not in `sasl.enabled.mechanisms`",
            None => "is not served",
        };
        let name: String = name.escape_debug().take(MAX_MECHANISM_LENGTH).collect();
        let remedy = match names.is_empty() {
            true => "add PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512 to `sasl.enabled.mechanisms`".to_owned(),
            false => format!("set the client's `sasl.mechanism` to {}", names.join(" or ")),
        };
        let response = response.with_error_code(ErrorCode::UnsupportedSaslMechanism.code());
        Step::Refused(Some(encode(header, &response.into())), format!("the SASL mechanism {name} {problem}; {remedy}"))
    }

    /// `header` is that of the SaslAuthenticate request, and `None` for a raw token.
    fn on_token(
        &mut self,
        header: Option<&RequestHeader>,
        mechanism: Mechanism,
        exchange: Option<Box<Exchange>>,
        token: &[u8],
    ) -> Step {
        let result = match (mechanism, exchange) {
            (Mechanism::Plain, _) => plain::verify(&self.credentials.users, token)
                .map(|user| Step::Authenticated(encode_token(header, String::new()), user)),
            (Mechanism::Scram(hash), None) => self.credentials.begin_scram(hash, token).map(|exchange| {
                let response = encode_token(header, exchange.server_first.clone());
                self.state = State::Token { mechanism, is_raw: header.is_none(), exchange: Some(Box::new(exchange)) };
                Step::Continue(response)
            }),
            (Mechanism::Scram(_), Some(exchange)) => exchange
                .finish(token, self.credentials.allows_repeated_nonce)
                .map(|server_final| Step::Authenticated(encode_token(header, server_final), exchange.user)),
        };
        result.unwrap_or_else(|error| refuse_token(header, mechanism, error))
    }
}

/// A raw token gets no response, since that could not carry an error.
fn refuse_token(header: Option<&RequestHeader>, mechanism: Mechanism, error: LoginError) -> Step {
    let response: Response = SaslAuthenticateResponse::default()
        .with_error_code(ErrorCode::SaslAuthenticationFailed.code())
        .with_error_message(Some(StrBytes::from_string(error.message(mechanism))))
        .into();
    Step::Refused(header.map(|header| encode(header, &response)), error.reason(mechanism))
}

/// The session lifetime stays 0, so that no client authenticates again (KIP-368).
fn encode_token(header: Option<&RequestHeader>, token: String) -> Bytes {
    match header {
        Some(header) => encode(header, &SaslAuthenticateResponse::default().with_auth_bytes(token.into()).into()),
        None => [&(token.len() as u32).to_be_bytes(), token.as_bytes()].concat().into(),
    }
}

fn encode(header: &RequestHeader, response: &Response) -> Bytes {
    encode_response(header.api_key, header.api_version, header.correlation_id, response)
        .expect("all versions have the fields that a login sets")
        .join()
}
