//! Fuzzes the SASL authenticator with the frames of one connection.

use broker::{Authenticator, Credentials, LoginStep, Settings, Users};
use bytes::Bytes;
use host::Entropy;
use wire::kafka::messages::{ApiVersionsRequest, SaslAuthenticateRequest, SaslHandshakeRequest};
use wire::kafka::{Api, Request, RequestHeader, StrBytes, describe_request, encode_request, frame_length};

const PASSWORD: &str = "pencil";

thread_local! {
    /// Kept between inputs, since deriving a SCRAM key takes milliseconds. No input can know the next nonce.
    static CREDENTIALS: Credentials =
        Credentials::new(Users::default().with("user", PASSWORD), &Settings::default(), Entropy::new(0, &["sasl"]));
}

/// Gives an authenticator the frames of the input, until the login has ended.
///
/// # Panics
/// If a login succeeds without the password, another request than ApiVersions is served, a response is no frame, or a
/// reason has a control character.
pub fn sasl_login(input: &[u8]) {
    CREDENTIALS.with(|credentials| {
        let (mut authenticator, mut rest) = (Authenticator::new(credentials), Bytes::copy_from_slice(input));
        let assert_is_frame = |response: &[u8]| assert_eq!(frame_length(response), Ok(Some(response.len())));
        while let Some(length) = frame_length(&rest).ok().flatten().filter(|length| *length <= rest.len()) {
            let frame = rest.split_to(length);
            match authenticator.on_frame(&frame) {
                LoginStep::ServeApiVersions => assert_eq!(describe_request(&frame).api, Some(Api::ApiVersions.key())),
                LoginStep::Continue(response) => assert_is_frame(&response),
                LoginStep::Authenticated(response, _) => {
                    assert!(frame.windows(PASSWORD.len()).any(|it| it == PASSWORD.as_bytes()), "{frame:?}");
                    return assert_is_frame(&response);
                }
                LoginStep::Refused(response, reason) => {
                    response.inspect(|response| assert_is_frame(response));
                    return assert!(!reason.contains(char::is_control), "{reason:?}");
                }
            }
        }
    });
}

/// A login with each mechanism and version of SaslHandshake.
pub(crate) fn seeds() -> Vec<(String, Bytes)> {
    let frame = |version, request: Request| {
        encode_request(&RequestHeader::new(request.api(), version, 1, None), &request)
            .expect("cannot encode a seed")
            .join()
    };
    let scram: &[&str] = &["n,a=user,n=user,r=abc,x=y", "c=biws,r=abcdef,p=AAAA"];
    let mut seeds = Vec::new();
    for (mechanism, tokens) in [("PLAIN", &["\0user\0pencil"][..]), ("SCRAM-SHA-256", scram), ("SCRAM-SHA-512", scram)]
    {
        for version in Api::SaslHandshake.range().versions() {
            let handshake = SaslHandshakeRequest::default().with_mechanism(StrBytes::from_static_str(mechanism));
            let mut frames = vec![frame(0, ApiVersionsRequest::default().into()), frame(version, handshake.into())];
            frames.extend(tokens.iter().map(|token| match version {
                0 => [&(token.len() as u32).to_be_bytes(), token.as_bytes()].concat().into(),
                _ => frame(2, SaslAuthenticateRequest::default().with_auth_bytes((*token).into()).into()),
            }));
            seeds.push((format!("{mechanism}-v{version:02}"), frames.concat().into()));
        }
    }
    seeds
}
