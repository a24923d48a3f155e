//! Keeps the responses and cookies of a caller's set-up requests.

use std::collections::BTreeMap;

use http1::Response;
use plan::input::{Placeholders, SetupResponse};

/// The state that a caller's later requests use.
#[derive(Default)]
pub struct Session {
    responses: Vec<SetupResponse>,
    cookies: BTreeMap<String, String>,
}

impl Session {
    /// Whether the set-up request with this index has ever succeeded.
    pub fn has_response(&self, index: usize) -> bool {
        index < self.responses.len()
    }

    /// Stores the response to the set-up request with this index. The attributes of cookies are ignored.
    pub fn store(&mut self, index: usize, response: &Response) {
        let headers =
            response.headers.iter().map(|(name, value)| (name.clone(), String::from_utf8_lossy(value).into_owned()));
        let headers: Vec<(String, String)> = headers.collect();
        let cookies = headers.iter().filter(|(name, _)| name.eq_ignore_ascii_case("set-cookie"));
        let cookies = cookies.filter_map(|(_, value)| value.split(';').next()?.split_once('='));
        self.cookies.extend(cookies.map(|(name, value)| (name.trim().to_owned(), value.trim().to_owned())));
        self.responses.resize_with(self.responses.len().max(index + 1), SetupResponse::default);
        self.responses[index] = SetupResponse { headers, body: String::from_utf8_lossy(&response.body).into_owned() };
    }

    pub(crate) fn extend(&self, values: &Placeholders) -> Placeholders {
        values.clone().with_responses(self.responses.clone())
    }

    /// The value of the header `Cookie`: the cookies of the scenario's own header that no response has set, and the session's.
    pub(crate) fn cookie(&self, own: &str) -> Option<String> {
        let is_kept = |cookie: &&str| {
            !cookie.is_empty() && !self.cookies.contains_key(cookie.split('=').next().unwrap_or(cookie))
        };
        let own = own.split(';').map(str::trim).filter(is_kept).map(str::to_owned);
        own.chain(self.cookies.iter().map(|(name, value)| format!("{name}={value}")))
            .reduce(|all, next| format!("{all}; {next}"))
    }

    /// Explains the first placeholder of a request for which no response has a value.
    pub fn find_missing(&self, request: &crate::Request) -> Option<String> {
        let text = String::from_utf8_lossy(&request.bytes);
        let name = SetupResponse::placeholders(&text).next()?;
        let last =
            self.responses.last().map(|it| format!("; the last one came{}", crate::calls::quote(it.body.as_bytes())));
        Some(format!("no response to `setup` has a value for {{{name}}}{}", last.unwrap_or_default()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cookie_of_the_login_replaces_only_the_scenarios_cookie_of_that_name() {
        let session = Session { cookies: [("id".into(), "new".into())].into(), ..Session::default() };
        assert_eq!(session.cookie("id=old; lang=en").unwrap(), "lang=en; id=new");
    }
}
