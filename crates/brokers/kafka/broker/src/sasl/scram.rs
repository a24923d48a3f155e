//! The server's side of SCRAM (RFC 5802), like Kafka's `ScramSaslServer`: without channel binding and SASLprep.

use std::num::NonZeroU32;

use base64::Engine;
use base64::engine::general_purpose::STANDARD as BASE64;
use ring::{digest, hmac, pbkdf2};
use trace::Name;

use super::mechanism::{Hash, LoginError};

/// The default and minimum of Kafka.
pub const ITERATIONS: NonZeroU32 = NonZeroU32::new(4_096).unwrap();

/// The keys that a server derives from a password.
#[derive(Clone)]
pub struct Keys {
    salt: Vec<u8>,
    algorithm: hmac::Algorithm,
    stored_key: digest::Digest,
    server_key: hmac::Tag,
}

impl Keys {
    pub fn derive(hash: Hash, password: &str, salt: &[u8]) -> Keys {
        let (derivation, algorithm) = match hash {
            Hash::Sha256 => (pbkdf2::PBKDF2_HMAC_SHA256, hmac::HMAC_SHA256),
            Hash::Sha512 => (pbkdf2::PBKDF2_HMAC_SHA512, hmac::HMAC_SHA512),
        };
        let mut salted = vec![0; algorithm.digest_algorithm().output_len()];
        pbkdf2::derive(derivation, ITERATIONS, salt, password.as_bytes(), &mut salted);
        let stored_key = digest::digest(algorithm.digest_algorithm(), sign(algorithm, &salted, "Client Key").as_ref());
        Keys { salt: salt.to_vec(), algorithm, stored_key, server_key: sign(algorithm, &salted, "Server Key") }
    }
}

fn sign(algorithm: hmac::Algorithm, key: &[u8], message: &str) -> hmac::Tag {
    hmac::sign(&hmac::Key::new(algorithm, key), message.as_bytes())
}

/// A `client-first-message`.
pub struct ClientFirst<'a> {
    pub name: String,
    /// Empty if the client names none.
    pub authorization_id: String,
    nonce: &'a str,
    /// The message without its GS2 header.
    bare: &'a str,
}

impl<'a> ClientFirst<'a> {
    pub fn parse(token: &'a [u8]) -> Result<ClientFirst<'a>, LoginError> {
        let first = ascii(token).and_then(ClientFirst::parse_text).ok_or(LoginError::MalformedScram)?;
        match first.bare.split(',').any(|attribute| attribute.eq_ignore_ascii_case("tokenauth=true")) {
            true => Err(LoginError::DelegationToken),
            false => Ok(first),
        }
    }

    fn parse_text(text: &'a str) -> Option<ClientFirst<'a>> {
        let (authorization, bare) = text.strip_prefix("n,")?.split_once(',')?;
        let authorization_id =
            if authorization.is_empty() { String::new() } else { unescape(authorization.strip_prefix("a=")?)? };
        let mut attributes = bare.split(',');
        let name = unescape(attributes.next()?.strip_prefix("n=")?)?;
        let nonce = attributes.next()?.strip_prefix("r=")?;
        let is_valid =
            !nonce.is_empty() && nonce.bytes().all(|it| it.is_ascii_graphic()) && attributes.all(is_extension);
        is_valid.then_some(ClientFirst { name, authorization_id, nonce, bare })
    }
}

fn ascii(token: &[u8]) -> Option<&str> {
    str::from_utf8(token).ok().filter(|text| text.is_ascii() && !text.contains('\0'))
}

/// Decodes a `saslname`, in which `=2C` is a comma and `=3D` an equals sign.
fn unescape(name: &str) -> Option<String> {
    let is_valid = name.split('=').skip(1).all(|rest| rest.starts_with("2C") || rest.starts_with("3D"));
    (is_valid && !name.is_empty()).then(|| name.replace("=2C", ",").replace("=3D", "="))
}

fn is_extension(attribute: &str) -> bool {
    let (name, value) = attribute.split_once('=').unwrap_or_default();
    !name.is_empty() && name.bytes().all(|it| it.is_ascii_alphabetic()) && !value.is_empty()
}

/// An exchange that waits for the `client-final-message`.
pub struct Exchange {
    pub user: Name,
    pub server_first: String,
    keys: Keys,
    client_first_bare: String,
    client_nonce: String,
    /// The client's nonce, followed by the server's.
    nonce: String,
}

impl Exchange {
    pub fn new(first: &ClientFirst<'_>, user: Name, keys: Keys, server_nonce: &str) -> Exchange {
        let nonce = format!("{}{server_nonce}", first.nonce);
        let server_first = format!("r={nonce},s={},i={ITERATIONS}", BASE64.encode(&keys.salt));
        let (client_first_bare, client_nonce) = (first.bare.to_owned(), first.nonce.to_owned());
        Exchange { user, server_first, keys, client_first_bare, client_nonce, nonce }
    }

    /// Verifies the client's proof, and returns the `server-final-message`. librdkafka before 2.6.1 sends its own nonce
    /// twice, which `allows_repeated_nonce` accepts.
    pub fn finish(&self, token: &[u8], allows_repeated_nonce: bool) -> Result<String, LoginError> {
        let (without_proof, nonce, proof) = parse_client_final(token).ok_or(LoginError::MalformedScram)?;
        match nonce.strip_suffix(&self.nonce) {
            Some("") => {}
            Some(prefix) if prefix == self.client_nonce && allows_repeated_nonce => {}
            Some(prefix) if prefix == self.client_nonce => return Err(LoginError::RepeatedNonce),
            _ => return Err(LoginError::WrongNonce),
        }
        let Keys { algorithm, stored_key, server_key, .. } = &self.keys;
        let message = format!("{},{},{without_proof}", self.client_first_bare, self.server_first);
        let signature = sign(*algorithm, stored_key.as_ref(), &message);
        let client_key: Vec<u8> = proof.iter().zip(signature.as_ref()).map(|(proof, byte)| proof ^ byte).collect();
        // A client cannot choose the digest, so the time of the comparison reveals nothing.
        let is_proven = digest::digest(algorithm.digest_algorithm(), &client_key).as_ref() == stored_key.as_ref();
        if !is_proven || proof.len() != signature.as_ref().len() {
            return Err(LoginError::WrongPassword(self.user));
        }
        Ok(format!("v={}", BASE64.encode(sign(*algorithm, server_key.as_ref(), &message))))
    }
}

/// Returns the message without its proof, the nonce and the proof. As in Kafka, any channel binding data is accepted.
fn parse_client_final(token: &[u8]) -> Option<(&str, &str, Vec<u8>)> {
    let (without_proof, proof) = ascii(token)?.rsplit_once(",p=")?;
    let (channel_binding, nonce) = without_proof.strip_prefix("c=")?.split_once(",r=")?;
    BASE64.decode(channel_binding).ok()?;
    Some((without_proof, nonce, BASE64.decode(proof).ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The example in section 3 of RFC 7677.
    #[test]
    fn the_exchange_of_rfc_7677_gives_its_messages() {
        let keys = Keys::derive(Hash::Sha256, "pencil", &BASE64.decode("W22ZaJ0SNY7soEsUEjb6gQ==").unwrap());
        let first = ClientFirst::parse(b"n,,n=user,r=rOprNGfwEbeRWgbNEkqO").unwrap();
        let exchange = Exchange::new(&first, Name::new("user"), keys, "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0");
        let nonce = "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
        assert_eq!(exchange.server_first, format!("{nonce},s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096"));
        let finish = |proof: &str| exchange.finish(format!("c=biws,{nonce},p={proof}").as_bytes(), false);
        let verifier = finish("dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=");
        assert_eq!(verifier.as_deref(), Ok("v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="));
        // The second proof is the right one with a further byte.
        for wrong in
            ["eHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=", "dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQA", ""]
        {
            assert_eq!(finish(wrong), Err(LoginError::WrongPassword(Name::new("user"))));
        }
    }

    #[test]
    fn a_first_message_is_parsed_by_kafkas_grammar() {
        let name = |token: &str| ClientFirst::parse(token.as_bytes()).map(|first| first.name);
        assert_eq!(name("n,a=x,n=a=2Cb=3D2C,r=1,future=yes").as_deref(), Ok("a,b=2C"));
        assert_eq!(name("n,,n=a,r=1,tokenauth=true"), Err(LoginError::DelegationToken));
        for token in ["", "y,,n=a,r=1", "n,,n=a=b,r=1", "n,,n=,r=1", "n,,n=a,r=", "n,,n=ä,r=1", "n,,n=a,r=1,"] {
            assert_eq!(name(token), Err(LoginError::MalformedScram), "{token}");
        }
    }
}
