//! Encodes an identity in the formats that clients and `serve` read.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use ring::digest::{SHA1_FOR_LEGACY_USE_ONLY, digest};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivatePkcs8KeyDer};

use crate::Identity;

/// The password of the trust store, which is Java's customary one. It only guards a checksum.
pub const TRUSTSTORE_PASSWORD: &str = "changeit";
const PEM_LINE_BYTES: usize = 48;
const JKS_MAGIC: u32 = 0xFEED_FEED;
const JKS_VERSION: u32 = 2;
const JKS_TRUSTED_CERTIFICATE: u32 = 2;
/// The constant that `JavaKeyStore` hashes after the password.
const JKS_SALT: &[u8] = b"Mighty Aphrodite";

impl Identity {
    /// The authority's certificate in PEM.
    pub fn authority_pem(&self) -> String {
        pem("CERTIFICATE", &self.authority)
    }

    /// The authority's certificate in a Java key store (JKS), which Java also opens as the type PKCS12.
    pub fn truststore(&self) -> Vec<u8> {
        let text = |text: &str| [&(text.len() as u16).to_be_bytes(), text.as_bytes()].concat();
        let (entries, created_ms) = (1, 0_u64);
        let mut store = [JKS_MAGIC, JKS_VERSION, entries, JKS_TRUSTED_CERTIFICATE].map(u32::to_be_bytes).concat();
        store.extend(text("odradek"));
        store.extend(created_ms.to_be_bytes());
        store.extend(text("X.509"));
        store.extend((self.authority.len() as u32).to_be_bytes());
        store.extend(&self.authority);
        let password: Vec<u8> = TRUSTSTORE_PASSWORD.encode_utf16().flat_map(u16::to_be_bytes).collect();
        store.extend(digest(&SHA1_FOR_LEGACY_USE_ONLY, &[&password, JKS_SALT, &store].concat()).as_ref());
        store
    }

    /// The private key and both certificates in PEM.
    pub fn to_pem(&self) -> String {
        [pem("PRIVATE KEY", &self.key), pem("CERTIFICATE", &self.certificate), self.authority_pem()].concat()
    }

    /// Reads the text of [`Identity::to_pem`]. Returns `None` if a part is missing or malformed.
    pub fn from_pem(text: &str) -> Option<Identity> {
        let key = PrivatePkcs8KeyDer::from_pem_slice(text.as_bytes()).ok()?.secret_pkcs8_der().to_vec();
        let mut certificates = CertificateDer::pem_slice_iter(text.as_bytes());
        let mut next = || Some(certificates.next()?.ok()?.to_vec());
        Some(Identity { certificate: next()?, authority: next()?, key })
    }
}

fn pem(label: &str, der: &[u8]) -> String {
    let lines: String = der.chunks(PEM_LINE_BYTES).map(|chunk| STANDARD.encode(chunk) + "\n").collect();
    format!("-----BEGIN {label}-----\n{lines}-----END {label}-----\n")
}
