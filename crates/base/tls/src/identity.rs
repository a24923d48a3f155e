//! Generates a certificate authority and the one server certificate that it signs.

use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyIdMethod, KeyUsagePurpose,
    PKCS_ECDSA_P256_SHA256, PublicKeyData, SerialNumber, SignatureAlgorithm, SigningKey, date_time_ymd,
};
use ring::digest::{SHA256, digest};
use ring::rand::{SecureRandom, SystemRandom};
use ring::signature::{ECDSA_P256_SHA256_ASN1_SIGNING, EcdsaKeyPair, KeyPair};

use crate::seeded;

/// A server's key and certificate, and the certificate of its authority. The authority's key is not kept, so a client that
/// trusts the authority trusts no other names.
#[derive(Clone)]
pub struct Identity {
    /// In DER.
    pub(crate) authority: Vec<u8>,
    /// In DER.
    pub(crate) certificate: Vec<u8>,
    /// In PKCS #8.
    pub(crate) key: Vec<u8>,
}

impl Identity {
    /// Generates keys from the operating system's entropy. `names` are host names and IP addresses.
    ///
    /// # Errors
    /// If a name cannot be in a certificate, or there is no entropy.
    pub fn generate(names: &[String]) -> Result<Identity, String> {
        let random = SystemRandom::new();
        Identity::issue("Odradek local CA", names, [&random, &random])
    }

    /// Returns an identity whose keys are constants, and therefore no secret.
    pub(crate) fn simulated(names: &[String]) -> Result<Identity, String> {
        let name = "Odradek simulation CA (public key material)";
        Identity::issue(name, names, [&seeded::constant(1), &seeded::constant(2)])
    }

    fn issue(authority_name: &str, names: &[String], random: [&dyn SecureRandom; 2]) -> Result<Identity, String> {
        let (authority_key, key) = (Key::generate(random[0])?, Key::generate(random[1])?);
        let mut authority = parameters(authority_name, &[], &authority_key)?;
        authority.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        authority.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
        let mut server = parameters("Odradek", names, &key)?;
        server.is_ca = IsCa::ExplicitNoCa;
        server.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        server.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
        // Python's default context refuses a certificate without this extension.
        server.use_authority_key_identifier_extension = true;
        let failed = |error: rcgen::Error| format!("cannot sign a certificate: {error}");
        let certificate = server.signed_by(&key, &Issuer::from_params(&authority, &authority_key)).map_err(failed)?;
        Ok(Identity {
            authority: authority.self_signed(&authority_key).map_err(failed)?.der().to_vec(),
            certificate: certificate.der().to_vec(),
            key: key.pkcs8,
        })
    }
}

fn parameters(common_name: &str, names: &[String], key: &Key) -> Result<CertificateParams, String> {
    let mut parameters = CertificateParams::new(names).map_err(|error| format!("invalid host name: {error}"))?;
    let key_id = digest(&SHA256, key.der_bytes()).as_ref()[..16].to_vec();
    parameters.distinguished_name.push(DnType::CommonName, common_name);
    parameters.serial_number = Some(SerialNumber::from_slice(&key_id));
    parameters.key_identifier_method = KeyIdMethod::PreSpecified(key_id);
    // The range covers the simulated clock with its faults.
    (parameters.not_before, parameters.not_after) = (date_time_ymd(2000, 1, 1), date_time_ymd(2099, 12, 31));
    Ok(parameters)
}

/// A key of ECDSA with P-256, which every client supports.
struct Key<'a> {
    pair: EcdsaKeyPair,
    pkcs8: Vec<u8>,
    random: &'a dyn SecureRandom,
}

impl Key<'_> {
    fn generate(random: &dyn SecureRandom) -> Result<Key<'_>, String> {
        let algorithm = &ECDSA_P256_SHA256_ASN1_SIGNING;
        let pkcs8 = EcdsaKeyPair::generate_pkcs8(algorithm, random).map_err(|_| "the system gives no entropy")?;
        let pair = EcdsaKeyPair::from_pkcs8(algorithm, pkcs8.as_ref(), random).map_err(|error| error.to_string())?;
        Ok(Key { pair, pkcs8: pkcs8.as_ref().to_vec(), random })
    }
}

impl PublicKeyData for Key<'_> {
    fn der_bytes(&self) -> &[u8] {
        self.pair.public_key().as_ref()
    }

    fn algorithm(&self) -> &'static SignatureAlgorithm {
        &PKCS_ECDSA_P256_SHA256
    }
}

impl SigningKey for Key<'_> {
    fn sign(&self, message: &[u8]) -> Result<Vec<u8>, rcgen::Error> {
        let signature = self.pair.sign(self.random, message).map_err(|_| rcgen::Error::RemoteKeyError)?;
        Ok(signature.as_ref().to_vec())
    }
}
