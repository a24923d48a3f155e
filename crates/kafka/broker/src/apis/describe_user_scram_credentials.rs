//! DescribeUserScramCredentials: always empty, since there are no SCRAM users here. `kafka-configs --entity-type users
//! --describe` needs this API.

use wire::kafka::ErrorCode;
use wire::kafka::messages::describe_user_scram_credentials_response::DescribeUserScramCredentialsResult;
use wire::kafka::messages::{DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse};

/// Responds with `RESOURCE_NOT_FOUND` for each requested user.
pub fn handle(request: &DescribeUserScramCredentialsRequest) -> DescribeUserScramCredentialsResponse {
    let unknown = request.users.iter().flatten().map(|user| {
        DescribeUserScramCredentialsResult::default()
            .with_user(user.name.clone())
            .with_error_code(ErrorCode::ResourceNotFound.code())
    });
    DescribeUserScramCredentialsResponse::default().with_results(unknown.collect())
}
