//! Keeps the keys and certificates of a served cluster in its data directory, so that clients trust it after a restart.

use std::collections::BTreeSet;
use std::fs;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use host::NewTlsSession;
use tls::Identity;

use crate::ServeError;

/// Every release ignores an entry of a data directory that begins with a dot.
const FOLDER: &str = ".tls";
/// The file with the server's key. Its first line has the names in the certificate.
const SERVER: &str = "server.pem";
const HEADING: &str = "# Odradek's key and certificate for";

/// The files with which clients verify a served cluster.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Certificates {
    /// The certificate authority in PEM.
    pub authority: PathBuf,
    /// The same in a Java key store.
    pub truststore: PathBuf,
    /// The password of `truststore`, which is no secret.
    pub truststore_password: &'static str,
    /// Whether an earlier authority was replaced, because its certificate had other host names.
    pub is_replaced: bool,
}

impl Certificates {
    /// Reads or generates the keys for the hosts of `bootstrap`.
    pub(crate) fn open(data: &Path, bootstrap: &str) -> Result<(Certificates, NewTlsSession), ServeError> {
        let hosts = bootstrap.split(',').filter_map(|it| Some(it.rsplit_once(':')?.0.trim_matches(['[', ']'])));
        let names: BTreeSet<&str> = hosts.chain(["localhost", "127.0.0.1", "::1"]).collect();
        let names: Vec<String> = names.into_iter().map(String::from).collect();
        let (folder, heading) = (data.join(FOLDER), format!("{HEADING} {}\n", names.join(" ")));
        let path = folder.join(SERVER);
        let invalid = |reason: String| {
            ServeError::file("use", &path)(io::Error::other(format!("{reason}; remove the folder to get new keys")))
        };
        let stored = match fs::read_to_string(&path) {
            Ok(text) if text.starts_with(HEADING) => Some(text),
            Ok(_) => return Err(invalid("Odradek did not write this file".into())),
            Err(error) if error.kind() == io::ErrorKind::NotFound => None,
            Err(error) => return Err(ServeError::file("read", &path)(error)),
        };
        let kept = stored.as_ref().and_then(|text| text.strip_prefix(&heading));
        let identity = match kept {
            Some(pem) => Identity::from_pem(pem).ok_or_else(|| invalid("a key or certificate is missing".into()))?,
            None => {
                let generated = Identity::generate(&names).map_err(io::Error::other);
                let identity = generated.map_err(ServeError::file("generate", &path))?;
                write(&path, (heading.clone() + &identity.to_pem()).as_bytes(), Access::Owner)?;
                identity
            }
        };
        let certificates = Certificates {
            authority: folder.join("ca.pem"),
            truststore: folder.join("truststore.jks"),
            truststore_password: tls::TRUSTSTORE_PASSWORD,
            is_replaced: stored.is_some() && kept.is_none(),
        };
        write(&certificates.authority, identity.authority_pem().as_bytes(), Access::Everyone)?;
        write(&certificates.truststore, &identity.truststore(), Access::Everyone)?;
        Ok((certificates, tls::real_server(&identity).map_err(invalid)?))
    }
}

/// The users who may read a file.
#[derive(PartialEq)]
enum Access {
    Owner,
    Everyone,
}

fn write(path: &Path, content: &[u8], access: Access) -> Result<(), ServeError> {
    let written = (|| {
        let folder = path.parent().expect("the file is in a folder");
        fs::create_dir_all(folder)?;
        if access == Access::Everyone {
            return fs::write(path, content);
        }
        // Only its owner can read a temporary file.
        let mut file = tempfile::NamedTempFile::new_in(folder)?;
        file.write_all(content)?;
        file.as_file().sync_all()?;
        file.persist(path).map(drop).map_err(io::Error::from)
    })();
    written.map_err(ServeError::file("write", path))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn authority(data: &Path, bootstrap: &str) -> (String, bool) {
        let (certificates, _) = Certificates::open(data, bootstrap).unwrap();
        (fs::read_to_string(certificates.authority).unwrap(), certificates.is_replaced)
    }

    #[test]
    fn the_authority_stays_until_the_host_names_change() {
        let data = tempfile::tempdir().unwrap();
        let first = authority(data.path(), "127.0.0.1:9092,127.0.0.1:9093");
        assert!(!first.1);
        assert_eq!(authority(data.path(), "[::1]:1"), first);
        let (other, is_replaced) = authority(data.path(), "kafka:9092");
        assert!(is_replaced && other != first.0);
    }

    #[test]
    fn a_foreign_or_damaged_key_file_is_refused_and_kept() {
        for text in ["my own key".to_owned(), format!("{HEADING} 127.0.0.1 ::1 localhost\n")] {
            let data = tempfile::tempdir().unwrap();
            let path = data.path().join(FOLDER).join(SERVER);
            write(&path, text.as_bytes(), Access::Owner).unwrap();
            let error = Certificates::open(data.path(), "localhost:1").err().unwrap().to_string();
            assert!(error.contains("remove the folder"), "{error}");
            assert_eq!(fs::read_to_string(path).unwrap(), text);
        }
    }
}
