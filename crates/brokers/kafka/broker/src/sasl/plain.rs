//! Checks a token of SASL PLAIN (RFC 4616), like Kafka's `PlainSaslServer`.

use ring::digest::{SHA256, digest};
use trace::Name;

use super::mechanism::LoginError;
use super::users::Users;

/// Returns the user that the token authenticates.
pub fn verify(users: &Users, token: &[u8]) -> Result<Name, LoginError> {
    let parts: Vec<&[u8]> = token.splitn(4, |byte| *byte == 0).collect();
    let [authorization_id, name, password] = parts[..] else { return Err(LoginError::PartCount(parts.len())) };
    if name.is_empty() {
        return Err(LoginError::EmptyName);
    }
    if password.is_empty() {
        return Err(LoginError::EmptyPassword);
    }
    let (user, expected) = users.find(name).ok_or(LoginError::UnknownUser)?;
    // The time of a comparison of digests reveals nothing about the password.
    if digest(&SHA256, password).as_ref() != digest(&SHA256, expected.as_bytes()).as_ref() {
        return Err(LoginError::WrongPassword(user));
    }
    if !authorization_id.is_empty() && authorization_id != name {
        return Err(LoginError::OtherAuthorizationId);
    }
    Ok(user)
}
