//! Finds the values of `{response:PATH}` in the responses to a caller's set-up requests.

use serde_json::Value;

/// The response to a set-up request.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SetupResponse {
    /// The names and values.
    pub headers: Vec<(String, String)>,
    /// The body as text.
    pub body: String,
}

/// Splits `response2:PATH` into the number, if there is one, and the path.
fn parse(name: &str) -> Option<(Option<usize>, &str)> {
    let (number, path) = name.strip_prefix("response")?.split_once(':')?;
    Some((if number.is_empty() { None } else { Some(number.parse().ok()?) }, path))
}

impl SetupResponse {
    /// The placeholders of a template that name a response, without their braces.
    pub fn placeholders(template: &str) -> impl Iterator<Item = &str> {
        template
            .split('{')
            .skip(1)
            .filter_map(|part| Some(part.split_once('}')?.0))
            .filter(|name| parse(name).is_some())
    }

    /// The value of a placeholder in the response that it numbers, or else in the latest that has one.
    pub(super) fn find(responses: &[SetupResponse], name: &str) -> Option<String> {
        let (number, path) = parse(name)?;
        let mut numbered =
            responses.iter().enumerate().rev().filter(|(index, _)| number.is_none_or(|it| it == index + 1));
        // A line break would end a header.
        numbered.find_map(|(_, response)| response.value(path)).map(|value| value.trim().replace(char::is_control, " "))
    }

    fn value(&self, path: &str) -> Option<String> {
        if let Some(name) = path.strip_prefix("header(").and_then(|rest| rest.strip_suffix(')')) {
            return self.headers.iter().find(|it| it.0.eq_ignore_ascii_case(name)).map(|it| it.1.clone());
        }
        let json = serde_json::from_str(&self.body).unwrap_or_else(|_| Value::from(self.body.as_str()));
        let pointer: String = path.split_terminator('.').flat_map(|name| ["/", name]).collect();
        json.pointer(&pointer).filter(|it| !it.is_null()).map(|it| it.as_str().map_or(it.to_string(), str::to_owned))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_placeholder_takes_the_latest_response_with_its_path_unless_it_has_a_number() {
        let response =
            |body: &str| SetupResponse { headers: vec![("Location".into(), "/a".into())], body: body.into() };
        let responses = [r#"{"id":1,"a":["x\r\ny"]}"#, r#"{"id":2}"#, "plain\n"].map(response);
        let names =
            ["response:id", "response1:id", "response:a.0", "response:", "response:header(location)", "response4:id"];
        let values = names.map(|name| SetupResponse::find(&responses, name).unwrap_or_default());
        assert_eq!(values, ["2", "1", "x  y", "plain", "/a", ""]);
    }
}
