//! Replaces every use of the operating system's entropy in a handshake, so that a seed repeats its bytes.

// ring's trait for generators is sealed, and only its module for tests has others than the system's.
#![allow(deprecated)]

use std::cell::RefCell;
use std::sync::Arc;

use host::Entropy;
use ring::agreement::{self, EphemeralPrivateKey, PublicKey, UnparsedPublicKey};
use ring::signature::{ECDSA_P256_SHA256_ASN1_SIGNING, EcdsaKeyPair};
use ring::test::rand::{FixedByteRandom, FixedSliceRandom};
use rustls::crypto::{
    ActiveKeyExchange, CryptoProvider, GetRandomFailed, SecureRandom, SharedSecret, SupportedKxGroup,
};
use rustls::sign::{Signer, SigningKey};
use rustls::{Error, NamedGroup, PeerMisbehaved, SignatureAlgorithm, SignatureScheme};

thread_local! {
    /// The stream of the session that is being served. rustls takes only static generators.
    static ENTROPY: RefCell<Option<Entropy>> = const { RefCell::new(None) };
}

/// Runs `work`, in which [`provider`] draws from `entropy`.
pub fn with_entropy<T>(entropy: &mut Option<Entropy>, work: impl FnOnce() -> T) -> T {
    ENTROPY.set(entropy.take());
    let result = work();
    *entropy = ENTROPY.take();
    result
}

/// A generator that returns only this byte.
pub fn constant(byte: u8) -> impl ring::rand::SecureRandom {
    FixedByteRandom { byte }
}

pub fn provider() -> CryptoProvider {
    static X25519: Group = Group(NamedGroup::X25519, &agreement::X25519);
    static P256: Group = Group(NamedGroup::secp256r1, &agreement::ECDH_P256);
    CryptoProvider {
        kx_groups: vec![&X25519, &P256],
        secure_random: &Seeded,
        ..rustls::crypto::ring::default_provider()
    }
}

#[derive(Debug)]
struct Seeded;

impl SecureRandom for Seeded {
    fn fill(&self, bytes: &mut [u8]) -> Result<(), GetRandomFailed> {
        ENTROPY.with_borrow_mut(|entropy| {
            let entropy = entropy.as_mut().ok_or(GetRandomFailed)?;
            bytes.fill_with(|| entropy.below(256) as u8);
            Ok(())
        })
    }
}

#[derive(Debug)]
struct Group(NamedGroup, &'static agreement::Algorithm);

impl SupportedKxGroup for Group {
    fn start(&self) -> Result<Box<dyn ActiveKeyExchange>, Error> {
        let mut bytes = [0; 32];
        Seeded.fill(&mut bytes)?;
        // A scalar of P-256 must be below the order of the group.
        bytes[0] &= 0x7F;
        let private = EphemeralPrivateKey::generate(self.1, &FixedSliceRandom { bytes: &bytes });
        let private = private.map_err(|_| GetRandomFailed)?;
        let public = private.compute_public_key().map_err(|_| GetRandomFailed)?;
        Ok(Box::new(KeyExchange { group: self.0, private, public }))
    }

    fn name(&self) -> NamedGroup {
        self.0
    }
}

struct KeyExchange {
    group: NamedGroup,
    private: EphemeralPrivateKey,
    public: PublicKey,
}

impl ActiveKeyExchange for KeyExchange {
    fn complete(self: Box<Self>, peer: &[u8]) -> Result<SharedSecret, Error> {
        let peer = UnparsedPublicKey::new(self.private.algorithm(), peer);
        agreement::agree_ephemeral(self.private, &peer, |secret| SharedSecret::from(secret))
            .map_err(|_| PeerMisbehaved::InvalidKeyShare.into())
    }

    fn pub_key(&self) -> &[u8] {
        self.public.as_ref()
    }

    fn group(&self) -> NamedGroup {
        self.group
    }
}

/// A key whose signatures depend only on the message. ring derives the nonce from the key and the message too.
#[derive(Clone, Debug)]
pub struct DeterministicKey(Arc<EcdsaKeyPair>);

impl DeterministicKey {
    pub fn new(pkcs8: &[u8]) -> DeterministicKey {
        let pair = EcdsaKeyPair::from_pkcs8(&ECDSA_P256_SHA256_ASN1_SIGNING, pkcs8, &constant(0));
        DeterministicKey(Arc::new(pair.expect("ring reads the keys that it generates")))
    }
}

impl SigningKey for DeterministicKey {
    fn choose_scheme(&self, offered: &[SignatureScheme]) -> Option<Box<dyn Signer>> {
        offered.contains(&self.scheme()).then(|| Box::new(self.clone()) as Box<dyn Signer>)
    }

    fn algorithm(&self) -> SignatureAlgorithm {
        SignatureAlgorithm::ECDSA
    }
}

impl Signer for DeterministicKey {
    fn sign(&self, message: &[u8]) -> Result<Vec<u8>, Error> {
        let signature = self.0.sign(&constant(0), message).map_err(|_| GetRandomFailed)?;
        Ok(signature.as_ref().to_vec())
    }

    fn scheme(&self) -> SignatureScheme {
        SignatureScheme::ECDSA_NISTP256_SHA256
    }
}
