//! The SASL mechanisms that are served, and the ways in which a login fails.

use trace::Name;

/// A mechanism of SASL.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Mechanism {
    Plain,
    Scram(Hash),
}

/// The hash function of SCRAM, with its code in DescribeUserScramCredentials.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Hash {
    Sha256 = 1,
    Sha512 = 2,
}

impl Mechanism {
    /// PLAIN is first, because `serve` suggests the first, and Kafka 4 refuses the SCRAM of a kcat with librdkafka before 2.6.1.
    pub const ALL: [Mechanism; 3] = [Mechanism::Plain, Mechanism::Scram(Hash::Sha256), Mechanism::Scram(Hash::Sha512)];

    pub fn name(self) -> &'static str {
        match self {
            Mechanism::Plain => "PLAIN",
            Mechanism::Scram(Hash::Sha256) => "SCRAM-SHA-256",
            Mechanism::Scram(Hash::Sha512) => "SCRAM-SHA-512",
        }
    }

    /// As in Kafka, the letter case matters.
    pub fn from_name(name: &str) -> Option<Mechanism> {
        Mechanism::ALL.into_iter().find(|mechanism| mechanism.name() == name)
    }
}

/// The reason why a token is refused.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LoginError {
    /// A PLAIN token has this number of parts in place of three.
    PartCount(usize),
    EmptyName,
    EmptyPassword,
    /// The name is not kept, since it may be a password in the wrong field.
    UnknownUser,
    WrongPassword(Name),
    OtherAuthorizationId,
    MalformedScram,
    DelegationToken,
    WrongNonce,
    RepeatedNonce,
}

impl LoginError {
    /// Kafka's `error_message`, which does not reveal whether a user exists.
    pub fn message(self, mechanism: Mechanism) -> String {
        let failed = |reason: &str| format!("Authentication failed: {reason}");
        match self {
            LoginError::PartCount(count) => format!("Invalid SASL/PLAIN response: expected 3 tokens, got {count}"),
            LoginError::EmptyName => failed("username not specified"),
            LoginError::EmptyPassword => failed("password not specified"),
            LoginError::OtherAuthorizationId => {
                failed("Client requested an authorization id that is different from username")
            }
            _ if mechanism == Mechanism::Plain => failed("Invalid username or password"),
            _ => format!(
                "Authentication failed during authentication due to invalid credentials with SASL mechanism {}",
                mechanism.name()
            ),
        }
    }

    /// The reason for the broker's log, which repeats nothing of the token but the name of a known user.
    pub fn reason(self, mechanism: Mechanism) -> String {
        let reason = match self {
            LoginError::PartCount(_) => "the token is malformed",
            LoginError::EmptyName => "the user name is empty",
            LoginError::EmptyPassword => "the password is empty",
            LoginError::UnknownUser => "the user is unknown; add it with [[user]] or `serve --user`",
            LoginError::WrongPassword(user) => &format!("wrong password for the user `{user}`"),
            LoginError::OtherAuthorizationId => "the authorization id differs from the user name",
            LoginError::MalformedScram => "the token is malformed, asks for channel binding, or is not ASCII",
            LoginError::DelegationToken => "delegation tokens are not served; log in with a user's password",
            LoginError::WrongNonce => "the nonce is wrong",
            LoginError::RepeatedNonce => {
                "the client repeats its nonce, which Kafka 4 refuses; use librdkafka 2.6.1 or later, or PLAIN"
            }
        };
        format!("the login with SASL {} failed: {reason}", mechanism.name())
    }
}
