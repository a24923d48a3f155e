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
        let public = ["ca.pem", "truststore.jks"].map(|name| folder.join(name));
        let earlier = stored
            .as_deref()
            .map(|text| Identity::from_pem(text).ok_or_else(|| invalid("a key or certificate is missing".into())));
        let earlier = earlier.transpose()?;
        for (index, path) in public.iter().enumerate() {
            check_own(path, earlier.as_ref().map(public_contents).as_ref().map(|contents| &contents[index][..]))?;
        }
        let is_replaced = stored.is_some_and(|text| !text.starts_with(&heading));
        let identity = match earlier.filter(|_| !is_replaced) {
            Some(identity) => identity,
            None => {
                let generated = Identity::generate(&names).map_err(io::Error::other);
                let identity = generated.map_err(ServeError::file("generate", &path))?;
                // Without the earlier key file, its public files could not be recognised after an interruption.
                for path in public.iter().filter(|path| path.exists()) {
                    fs::remove_file(path).map_err(ServeError::file("replace", path))?;
                }
                write(&path, (heading.clone() + &identity.to_pem()).as_bytes(), Access::Owner)?;
                identity
            }
        };
        for (path, content) in public.iter().zip(public_contents(&identity)).filter(|(path, _)| !path.exists()) {
            write(path, &content, Access::Everyone)?;
        }
        let [authority, truststore] = public;
        let certificates =
            Certificates { authority, truststore, truststore_password: tls::TRUSTSTORE_PASSWORD, is_replaced };
        Ok((certificates, tls::real_server(&identity).map_err(invalid)?))
    }
}

/// The contents of `ca.pem` and `truststore.jks`.
fn public_contents(identity: &Identity) -> [Vec<u8>; 2] {
    [identity.authority_pem().into_bytes(), identity.truststore()]
}

/// Refuses a file that exists without the content that an earlier start has `written`.
fn check_own(path: &Path, written: Option<&[u8]>) -> Result<(), ServeError> {
    let Ok(metadata) = path.symlink_metadata() else { return Ok(()) };
    let has = |content: &[u8]| metadata.len() == content.len() as u64 && fs::read(path).is_ok_and(|it| it == content);
    if written.is_some_and(has) {
        return Ok(());
    }
    let reason = "Odradek did not write this file, or it was changed; move it out of the folder";
    Err(ServeError::file("replace", path)(io::Error::other(reason)))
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
    fn a_foreign_authority_or_truststore_is_refused_and_kept() {
        for (name, has_keys) in
            [("ca.pem", false), ("ca.pem", true), ("truststore.jks", false), ("truststore.jks", true)]
        {
            let data = tempfile::tempdir().unwrap();
            if has_keys {
                authority(data.path(), "kafka:1");
            }
            let path = data.path().join(FOLDER).join(name);
            write(&path, b"my own", Access::Everyone).unwrap();
            let error = Certificates::open(data.path(), "localhost:1").err().unwrap().to_string();
            assert!(error.contains(name) && error.contains("did not write"), "{error}");
            assert_eq!(fs::read(&path).unwrap(), b"my own");
            assert_eq!(path.with_file_name(SERVER).exists(), has_keys);
        }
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
