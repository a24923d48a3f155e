//! Finds the secrets of a caller's request. A request may be copied from production, so its headers and parameters are secret unless
//! their names are known to be harmless.

use std::ops::Range;

use crate::diagnostics::secrets::find::{self, is_among, is_secret_name, words};

const HARMLESS_HEADERS: &str = "accept accept-charset accept-encoding accept-language api-version cache-control content-disposition \
    content-encoding content-language content-type date dnt host idempotency-key if-match if-modified-since if-none-match \
    if-unmodified-since origin pragma prefer priority range soapaction te traceparent upgrade-insecure-requests user-agent \
    x-api-version x-correlation-id x-forwarded-host x-forwarded-proto x-http-method-override x-idempotency-key x-request-id x-requested-with";
/// The beginnings of the headers with which a browser describes itself.
const BROWSER_HEADERS: [&str; 2] = ["sec-ch-", "sec-fetch-"];
/// The last words in the names of harmless parameters.
const HARMLESS_PARAMETERS: &str = "id ids page size limit offset count sort order by direction fields include expand filter format lang \
    language locale version v type kind status mode action category currency amount price total quantity qty sku item product topic queue";
/// The words that mean a secret in a request, but not in a program's settings, as `JWT_ISSUER` shows.
const SECRET_WORDS: &str = "jwt session sessionid sid sig signature hmac otp pin cvv cvc";

pub(crate) fn is_harmless_header(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    is_among(&name, HARMLESS_HEADERS) || BROWSER_HEADERS.iter().any(|start| name.starts_with(start))
}

pub(crate) fn is_secret_field(name: &str) -> bool {
    is_secret_name(name) || words(name).last().is_some_and(|word| is_among(word, SECRET_WORDS))
}

fn is_harmless_parameter(name: &str) -> bool {
    let words = words(name);
    let is_secret = |word: &String| is_among(word, SECRET_WORDS) || is_secret_name(word) || word == "key";
    words.last().is_some_and(|word| is_among(word, HARMLESS_PARAMETERS)) && !words.iter().any(is_secret)
}

/// The value, and the parts that a service may log alone: the credentials after any scheme, and each cookie or parameter.
pub(crate) fn in_header(value: &str) -> Vec<Range<usize>> {
    let is_scheme = |word: &str| word.chars().all(|it| it.is_ascii_alphanumeric() || it == '-');
    let credentials = value.split_once(' ').filter(|(word, _)| is_scheme(word)).map(|(_, rest)| rest.trim());
    let parts = value.split([';', ',']).map(|part| match part.split_once('=') {
        // Base64 ends with `=`.
        Some((_, value)) if !value.trim_matches('=').is_empty() => value,
        _ => part,
    });
    let parts = parts.map(|part| part.trim().trim_matches('"')).filter(|part| part.len() < value.len());
    parts.chain(credentials).map(|part| range_in(value, part)).chain([find::in_value(value)]).collect()
}

/// The values of a URL's parameters, except the harmless ones.
pub(crate) fn in_query(url: &str) -> Vec<Range<usize>> {
    let pairs = url.split_once('?').into_iter().flat_map(|(_, query)| query.split('&'));
    let pairs = pairs.map(|pair| pair.split_once('=').unwrap_or(("", pair)));
    pairs.filter(|(name, _)| !is_harmless_parameter(name)).map(|(_, value)| range_in(url, value)).collect()
}

/// The values of the secret fields in JSON or in a form.
pub(crate) fn in_body(body: &str) -> Vec<Range<usize>> {
    let parts = body.match_indices("; name=\"").filter_map(|(at, start)| {
        let (name, rest) = body[at + start.len()..].split_once('"')?;
        let value = rest.strip_prefix("\r\n\r\n")?.split("\r\n").next()?;
        is_secret_field(name).then(|| range_in(body, value))
    });
    find::in_assignments_to(body, is_secret_field).chain(parts).collect()
}

/// The range of `part`, which is a slice of `text`.
fn range_in(text: &str, part: &str) -> Range<usize> {
    let start = part.as_ptr().addr() - text.as_ptr().addr();
    start..start + part.len()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parts(find: fn(&str) -> Vec<Range<usize>>, text: &str) -> Vec<&str> {
        find(text).into_iter().map(|range| &text[range]).collect()
    }

    #[test]
    fn each_cookie_and_the_credentials_after_any_scheme_are_secrets() {
        assert_eq!(parts(in_header, "sid=\"a\"; b=c=="), ["a", "c==", "sid=\"a\"; b=c=="]);
        assert_eq!(parts(in_header, "bEARER  a"), ["a", "a"]);
        assert_eq!(parts(in_header, "DPoP a=="), ["a==", "DPoP a=="]);
    }

    #[test]
    fn a_parameter_is_secret_unless_its_name_is_harmless() {
        assert_eq!(
            parts(in_query, "/a?key=1&sig=2&pageSize=3&order_id=4&session_id=5&code=6&7"),
            ["1", "2", "5", "6", "7"]
        );
    }

    #[test]
    fn secret_fields_are_found_in_json_and_in_both_kinds_of_form() {
        for body in ["{\"jwt\": \"a\", \"id\": \"b\"}", "id=b&otp=a", "X: form-data; name=\"password\"\r\n\r\na\r\n--B"]
        {
            assert_eq!(parts(in_body, body), ["a"]);
        }
    }
}
