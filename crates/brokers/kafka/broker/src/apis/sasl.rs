//! SaslHandshake and SaslAuthenticate on a connection that needs no login, or has one. As in Kafka, both get
//! `ILLEGAL_SASL_STATE`, and the connection stays open.

use host::Host;
use trace::EventKind;
use wire::kafka::messages::{SaslAuthenticateResponse, SaslHandshakeResponse};
use wire::kafka::{ErrorCode, Response, StrBytes};

use crate::request::{Context, Reply};

pub fn handle_handshake(host: &Host, context: Context) -> Reply {
    refuse(host, context, SaslHandshakeResponse::default().with_error_code(ErrorCode::IllegalSaslState.code()).into())
}

pub fn handle_authenticate(host: &Host, context: Context) -> Reply {
    let message = StrBytes::from_static_str("SaslAuthenticate request received after successful authentication");
    let response = SaslAuthenticateResponse::default().with_error_code(ErrorCode::IllegalSaslState.code());
    refuse(host, context, response.with_error_message(Some(message)).into())
}

fn refuse(host: &Host, context: Context, response: Response) -> Reply {
    let reason = match context.user {
        Some(_) => "SASL re-authentication (KIP-368) is not served; a login lasts as long as its connection",
        None => "the client uses SASL, and this cluster has no user; add one with [[user]] or `serve --user`",
    };
    (response, host.emit(context.cause, EventKind::RequestRefused { peer: context.peer, reason: reason.into() }))
}
