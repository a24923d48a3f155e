//! DescribeUserScramCredentials: each user has a credential for both SCRAM mechanisms.

use wire::kafka::messages::describe_user_scram_credentials_response::{
    CredentialInfo, DescribeUserScramCredentialsResult,
};
use wire::kafka::messages::{DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse};
use wire::kafka::{ErrorCode, StrBytes};

use crate::sasl::credentials::ITERATIONS;
use crate::sasl::mechanism::Hash;
use crate::sasl::users::Users;

/// Describes the requested users, or all if the request names none.
pub fn handle(users: &Users, request: &DescribeUserScramCredentialsRequest) -> DescribeUserScramCredentialsResponse {
    let mut names: Vec<&str> = request.users.iter().flatten().map(|user| user.name.as_str()).collect();
    if names.is_empty() {
        names = users.names().map(|name| name.as_str()).collect();
    }
    sorted::sort(&mut names);
    let results = names.chunk_by(|a, b| a == b).map(|same| describe(users, same[0], same.len() > 1));
    DescribeUserScramCredentialsResponse::default().with_results(results.collect())
}

fn describe(users: &Users, name: &str, is_repeated: bool) -> DescribeUserScramCredentialsResult {
    let result = DescribeUserScramCredentialsResult::default().with_user(StrBytes::from_string(name.to_owned()));
    let (error, message) = if is_repeated {
        (ErrorCode::DuplicateResource, "Cannot describe SCRAM credentials for the same user twice in a single request")
    } else if users.find(name.as_bytes()).is_none() {
        (ErrorCode::ResourceNotFound, "Attempt to describe a user credential that does not exist")
    } else {
        let info = |hash| CredentialInfo::default().with_mechanism(hash as i8).with_iterations(ITERATIONS.get() as i32);
        return result.with_credential_infos([Hash::Sha256, Hash::Sha512].map(info).into());
    };
    result.with_error_code(error.code()).with_error_message(Some(StrBytes::from_string(format!("{message}: {name}"))))
}

#[cfg(test)]
mod tests {
    use wire::kafka::messages::describe_user_scram_credentials_request::UserName;

    use super::*;

    #[test]
    fn known_users_are_described_and_unknown_or_repeated_ones_get_an_error() {
        let users = Users::default().with("alice", "a").with("bob", "b");
        let describe = |names: &[&'static str]| -> Vec<String> {
            let names = names.iter().map(|name| UserName::default().with_name(StrBytes::from_static_str(name)));
            let request = DescribeUserScramCredentialsRequest::default().with_users(Some(names.collect()));
            let results = handle(&users, &request).results.into_iter();
            results.map(|it| format!("{} {} {}", it.user.as_str(), it.error_code, it.credential_infos.len())).collect()
        };
        assert_eq!(describe(&[]), ["alice 0 2", "bob 0 2"]);
        assert_eq!(describe(&["bob", "carol", "alice", "bob"]), ["alice 0 2", "bob 92 0", "carol 91 0"]);
    }
}
