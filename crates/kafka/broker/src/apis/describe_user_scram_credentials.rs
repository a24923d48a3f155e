//! DescribeUserScramCredentials: there are no users with passwords here. `kafka-configs --entity-type users --describe` asks for them.

use wire::kafka::ErrorCode;
use wire::kafka::messages::describe_user_scram_credentials_response::DescribeUserScramCredentialsResult;
use wire::kafka::messages::{DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse};

/// Answers that there is no such user, for each that is named.
pub fn handle(request: &DescribeUserScramCredentialsRequest) -> DescribeUserScramCredentialsResponse {
    let unknown = request.users.iter().flatten().map(|user| {
        DescribeUserScramCredentialsResult::default()
            .with_user(user.name.clone())
            .with_error_code(ErrorCode::ResourceNotFound.code())
    });
    DescribeUserScramCredentialsResponse::default().with_results(unknown.collect())
}
