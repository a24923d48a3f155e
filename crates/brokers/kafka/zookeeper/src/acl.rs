//! Access control lists (ACLs) and authentication, for the schemes `world`, `digest` and `auth`.

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use bytes::Bytes;
use sha1_smol::Sha1;
use sorted::Set;
use wire::jute::{Acl, Id, permission};

use crate::codec::{Decoder, Encoder, Malformed};
use crate::types::ErrorCode;

/// The identities that a client has authenticated as, besides `world:anyone`. They belong to the connection, not the
/// session.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Credentials(Vec<Id>);

impl Credentials {
    /// Adds the identity that `auth` proves. For the `digest` scheme, `auth` is `user:password` and the identity is
    /// `user:digest`.
    ///
    /// # Errors
    /// `AuthFailed` if the scheme is not `digest`, or `auth` is missing.
    pub fn authenticate(&mut self, scheme: &str, auth: Option<&Bytes>) -> Result<(), ErrorCode> {
        let (true, Some(auth)) = (scheme == "digest", auth) else { return Err(ErrorCode::AuthFailed) };
        let id = Id { scheme: scheme.to_owned(), id: digest(&String::from_utf8_lossy(auth)) };
        if !self.0.contains(&id) {
            self.0.push(id);
        }
        Ok(())
    }

    /// Whether the client is unauthenticated.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Writes the identities as a list.
    pub fn encode(&self, encoder: &mut Encoder) {
        encoder.list(&self.0, |encoder, id| {
            encoder.text(&id.scheme).text(&id.id);
        });
    }

    /// Reads what [`Credentials::encode`] wrote.
    pub fn decode(decoder: &mut Decoder) -> Result<Credentials, Malformed> {
        let id = |decoder: &mut Decoder| Ok(Id { scheme: decoder.text()?, id: decoder.text()? });
        decoder.list(id).map(Credentials)
    }
}

/// Hashes `user:password` as ZooKeeper does, to `user:base64(sha1(user:password))`.
fn digest(user_and_password: &str) -> String {
    let user = user_and_password.split(':').next().expect("split gives at least one");
    let hash = Sha1::from(user_and_password.as_bytes()).digest().bytes();
    format!("{user}:{}", BASE64_STANDARD.encode(hash))
}

/// A znode's ACL. The open ACL (all permissions for `world:anyone`) is stored as an empty list.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct AccessControl(Vec<Acl>);

impl AccessControl {
    /// Normalizes a requested ACL: removes duplicates and replaces `auth` entries with the client's identities.
    ///
    /// # Errors
    /// `InvalidAcl` if the list is empty, or has an identity that this server cannot authenticate.
    pub fn resolve(requested: &[Acl], credentials: &Credentials) -> Result<AccessControl, ErrorCode> {
        let mut seen = Set::new();
        let mut list = Vec::new();
        for acl in requested.iter().filter(|acl| seen.insert(*acl)) {
            match acl.id.scheme.as_str() {
                "world" if acl.id.id == "anyone" => list.push(acl.clone()),
                "auth" if !credentials.is_empty() => {
                    let entry_for = |id: &Id| Acl { permissions: acl.permissions, id: id.clone() };
                    list.extend(credentials.0.iter().map(entry_for));
                }
                "digest" if is_digest(&acl.id.id) => list.push(acl.clone()),
                _ => return Err(ErrorCode::InvalidAcl),
            }
        }
        if list.is_empty() {
            return Err(ErrorCode::InvalidAcl);
        }
        Ok(AccessControl(if list == Acl::open() { Vec::new() } else { list }))
    }

    /// Whether the ACL grants at least one of these [`permission`]s to a client with these credentials.
    pub fn permits(&self, permissions: i32, credentials: &Credentials) -> bool {
        let matches_client = |id: &Id| id.scheme == "world" || credentials.0.contains(id);
        self.is_open() || self.0.iter().any(|acl| acl.permissions & permissions != 0 && matches_client(&acl.id))
    }

    /// Like [`AccessControl::permits`], but fails with `NoAuth`.
    pub(crate) fn check(&self, permissions: i32, credentials: &Credentials) -> Result<(), ErrorCode> {
        if self.permits(permissions, credentials) { Ok(()) } else { Err(ErrorCode::NoAuth) }
    }

    /// Whether the ACL grants all permissions to everyone.
    pub fn is_open(&self) -> bool {
        self.0.is_empty()
    }

    /// The ACL as `getACL` returns it to this client. Digests are masked unless the client has `ADMIN` permission.
    ///
    /// # Errors
    /// `NoAuth` if the client has neither `READ` nor `ADMIN` permission.
    pub fn visible(&self, credentials: &Credentials) -> Result<Vec<Acl>, ErrorCode> {
        self.check(permission::READ | permission::ADMIN, credentials)?;
        if self.is_open() {
            return Ok(Acl::open());
        }
        let mut list = self.0.clone();
        if !self.permits(permission::ADMIN, credentials) {
            for id in list.iter_mut().map(|acl| &mut acl.id).filter(|id| id.scheme == "digest") {
                let user = id.id.split(':').next().expect("split gives at least one");
                id.id = format!("{user}:x");
            }
        }
        Ok(list)
    }

    /// Writes the entries as a list.
    pub fn encode(&self, encoder: &mut Encoder) {
        encoder.list(&self.0, |encoder, acl| {
            encoder.i32(acl.permissions).text(&acl.id.scheme).text(&acl.id.id);
        });
    }

    /// Reads what [`AccessControl::encode`] wrote.
    pub fn decode(decoder: &mut Decoder) -> Result<AccessControl, Malformed> {
        let acl = |decoder: &mut Decoder| {
            let permissions = decoder.i32()?;
            Ok(Acl { permissions, id: Id { scheme: decoder.text()?, id: decoder.text()? } })
        };
        decoder.list(acl).map(AccessControl)
    }
}

/// Whether an id has the form `user:digest`. As in ZooKeeper, trailing empty parts are ignored.
fn is_digest(id: &str) -> bool {
    id.trim_end_matches(':').split(':').count() == 2
}

#[cfg(test)]
mod tests {
    use super::*;

    fn acl(permissions: i32, scheme: &str, id: &str) -> Acl {
        Acl { permissions, id: Id { scheme: scheme.into(), id: id.into() } }
    }

    fn credentials_of(auths: &[&str]) -> Credentials {
        let mut credentials = Credentials::default();
        for auth in auths {
            credentials.authenticate("digest", Some(&Bytes::copy_from_slice(auth.as_bytes()))).expect("known");
        }
        credentials
    }

    const SUPER_DIGEST: &str = "super:UdxDQl4f9v5oITwcAsO9bmWgHSI=";

    #[test]
    fn digest_matches_zookeepers_documented_example() {
        assert_eq!(digest("super:test"), "super:D/InIHSb7yEEbrWz8b9l71RjZJU=");
        assert_eq!(digest("user"), format!("user:{}", BASE64_STANDARD.encode(Sha1::from("user").digest().bytes())));
    }

    #[test]
    fn authentication_fails_for_schemes_other_than_digest() {
        let mut credentials = Credentials::default();
        for (scheme, auth) in [("world", Some("anyone")), ("sasl", Some("x")), ("", None), ("digest", None)] {
            let auth = auth.map(|auth| Bytes::from_static(auth.as_bytes()));
            assert_eq!(credentials.authenticate(scheme, auth.as_ref()), Err(ErrorCode::AuthFailed), "{scheme}");
        }
        assert!(credentials.is_empty());
        assert_eq!(credentials_of(&["a:1", "b:2", "a:1"]).0.len(), 2, "a repeated identity is stored once");
    }

    #[test]
    fn acl_is_resolved_or_rejected_as_in_zookeeper() {
        let open = acl(31, "world", "anyone");
        let me = credentials_of(&["a:1", "b:2"]);
        let entry_for = |index: usize| Acl { permissions: 3, id: me.0[index].clone() };
        let resolved: [(&[Acl], &[Acl]); 5] = [
            (std::slice::from_ref(&open), &[]),
            (&[open.clone(), open.clone()], &[]),
            (&[acl(1, "world", "anyone")], &[acl(1, "world", "anyone")]),
            (&[open.clone(), acl(31, "digest", SUPER_DIGEST)], &[open.clone(), acl(31, "digest", SUPER_DIGEST)]),
            (&[acl(3, "auth", "")], &[entry_for(0), entry_for(1)]),
        ];
        for (requested, expected) in resolved {
            assert_eq!(AccessControl::resolve(requested, &me), Ok(AccessControl(expected.to_vec())), "{requested:?}");
        }
        let invalid_acls = [
            vec![],
            vec![acl(31, "world", "me")],
            vec![acl(31, "digest", "nobody")],
            vec![acl(31, "digest", "nobody:")],
            vec![acl(31, "digest", "a:b:c")],
            vec![acl(31, "", "")],
            vec![open, acl(31, "kerberos", "me")],
        ];
        for requested in invalid_acls {
            assert_eq!(AccessControl::resolve(&requested, &me), Err(ErrorCode::InvalidAcl), "{requested:?}");
        }
        let anonymous = Credentials::default();
        assert_eq!(AccessControl::resolve(&[acl(31, "auth", "")], &anonymous), Err(ErrorCode::InvalidAcl));
    }

    #[test]
    fn permission_is_granted_only_to_matching_identities() {
        let (me, other) = (credentials_of(&["a:1"]), credentials_of(&["b:2"]));
        let list = [acl(permission::READ, "world", "anyone"), acl(permission::WRITE, "auth", "")];
        let list = AccessControl::resolve(&list, &me).unwrap();
        for (permissions, credentials, permitted) in [
            (permission::READ, &other, true),
            (permission::WRITE, &me, true),
            (permission::WRITE, &other, false),
            (permission::ADMIN, &me, false),
            (permission::READ | permission::ADMIN, &other, true),
        ] {
            assert_eq!(list.permits(permissions, credentials), permitted, "{permissions} {credentials:?}");
        }
        assert!(AccessControl::default().permits(permission::ALL, &Credentials::default()));
    }

    #[test]
    fn digests_are_masked_without_admin_permission() {
        let me = credentials_of(&["a:1"]);
        let list = [acl(permission::READ, "world", "anyone"), acl(permission::ADMIN, "auth", "")];
        let list = AccessControl::resolve(&list, &me).unwrap();
        assert_eq!(list.visible(&me).unwrap()[1].id.id, digest("a:1"));
        assert_eq!(list.visible(&Credentials::default()).unwrap()[1].id.id, "a:x");
        let admin_only = AccessControl::resolve(&[acl(permission::ADMIN, "auth", "")], &me).unwrap();
        assert_eq!(admin_only.visible(&Credentials::default()), Err(ErrorCode::NoAuth));
        assert_eq!(AccessControl::default().visible(&me), Ok(Acl::open()));
    }
}
