//! Holds a sample request, and writes its keys.

use std::collections::BTreeSet;

use base64::Engine;
use indexmap::IndexMap;
use plan::input::Placeholders;
use plan::write::{inline_table, key, text};

use super::json::Json;
use super::template::{self, encode_where, with_literal_words};
use super::unique::{self, Uniqueness};
use crate::ids::regex;
use crate::names::has_any;

/// The headers that a caller writes itself, or whose responses it could not read.
const LEFT_OUT: [&str; 5] = ["content-length", "transfer-encoding", "connection", "accept-encoding", "expect"];
pub(super) const FORM: &str = "application/x-www-form-urlencoded";
pub(super) const JSON: &str = "application/json";
/// The headers whose values are no lists, and so cannot be joined.
const SINGLE: [&str; 5] = ["authorization", "content-type", "host", "referer", "user-agent"];

/// An HTTP request whose texts are templates.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Request {
    pub(crate) method: String,
    pub(crate) url: String,
    pub(crate) headers: IndexMap<String, String>,
    pub(crate) body: String,
    /// The fields and parameters that a schema limits too much for unique values.
    pub(crate) constrained: BTreeSet<String>,
    /// Whether the last segment of the path is one of them.
    pub(crate) has_constrained_path: bool,
}

/// The value of `Authorization` for `USER:PASSWORD`.
pub(super) fn basic(account: &str) -> Result<String, String> {
    let braces = regex(r"\{\{[^{}]*\}\}|\{[^{}]*\}");
    match braces
        .find_iter(account)
        .map(|it| it.as_str())
        .find(|it| it.starts_with("{{") || template::is_placeholder(it))
    {
        Some(name) => {
            Err(format!("{name} has no value when the account is encoded\nhelp: write the value in its place"))
        }
        None => Ok(format!("Basic {}", base64::engine::general_purpose::STANDARD.encode(account))),
    }
}

/// Whether a media type means one JSON value.
pub(super) fn is_json(media_type: &str) -> bool {
    let essence = media_type.split(';').next().unwrap_or_default().trim();
    essence.ends_with("/json") || essence.ends_with("+json")
}

impl Request {
    /// The port of the URL.
    pub fn port(&self) -> Option<u16> {
        plan::HttpUrl::parse(&self.url).ok().map(|url| url.port)
    }

    pub(super) fn header(&self, name: &str) -> Option<&String> {
        self.headers.iter().find(|it| it.0.eq_ignore_ascii_case(name)).map(|it| it.1)
    }

    pub(crate) fn set_default_header(&mut self, name: &str, value: &str) {
        if self.header(name).is_none() {
            self.headers.insert(name.to_owned(), value.to_owned());
        }
    }

    /// The content type in lower case, without its parameters.
    pub(super) fn media_type(&self) -> String {
        self.header("content-type").and_then(|it| it.split(';').next()).unwrap_or_default().trim().to_lowercase()
    }

    /// Joins the values of a repeated header, which keeps their meaning (RFC 9110, section 5.3).
    pub(super) fn add_header(&mut self, line: &str) -> Result<(), String> {
        let is_name = |name: &str| {
            !name.is_empty() && name.bytes().all(|it| it.is_ascii_alphanumeric() || b"!#$%&'*+-.^_`|~".contains(&it))
        };
        let parts = line.split_once(':').map(|(name, value)| (name.trim(), value.trim())).filter(|it| is_name(it.0));
        let (name, value) =
            parts.ok_or_else(|| format!("`{}` is no header; write NAME: VALUE", plan::hide_secrets(line.trim())))?;
        let lower = name.to_lowercase();
        match self.headers.iter_mut().find(|it| it.0.eq_ignore_ascii_case(name)) {
            _ if LEFT_OUT.contains(&lower.as_str()) => {}
            None => _ = self.headers.insert(name.to_owned(), value.to_owned()),
            Some((_, earlier)) if !SINGLE.contains(&lower.as_str()) => {
                earlier.extend([if lower == "cookie" { "; " } else { ", " }, value])
            }
            Some((_, earlier)) if earlier == value => {}
            Some(_) => {
                return Err(format!("the header `{name}` has two values\nhelp: remove one"));
            }
        }
        Ok(())
    }

    /// Turns the remaining variables into placeholders, and the URL into one of plain HTTP.
    pub(super) fn finish(mut self, follows_another: bool) -> Result<Request, String> {
        for text in self.headers.values_mut().chain([&mut self.url, &mut self.body]) {
            *text = template::without_variables(text, follows_another)?;
        }
        if self.media_type().starts_with("multipart/") && self.body.contains('\n') && !self.body.contains("\r\n") {
            return Err(
                "a multipart body needs CRLF, and its lines were read with LF\nhelp: write the request in a .http file"
                    .to_owned(),
            );
        }
        let url = regex("(?i)^https?://").replace(self.url.split('#').next().unwrap_or_default(), "").into_owned();
        let (authority, target) = url.split_at(url.find(['/', '?']).unwrap_or(url.len()));
        let (account, host) = authority.rsplit_once('@').unwrap_or(("", authority));
        if !account.is_empty() {
            let account = strings::percent_decode(account) + if account.contains(':') { "" } else { ":" };
            self.set_default_header("Authorization", &basic(&account)?);
        }
        let host = if host.is_empty() { self.header("host").map_or("localhost", String::as_str) } else { host };
        if host.ends_with(':') && target.starts_with("//") {
            return Err(format!("the scheme {host}// is not supported\nhelp: a caller speaks only HTTP"));
        } else if !regex(r"^[\w.-]+(:\d+)?$").is_match(host) {
            return Err(format!("`{host}` is no host\nhelp: write a URL such as localhost:8080/orders"));
        }
        let host = regex(r"^0\.0\.0\.0\b").replace(host, "localhost").into_owned();
        self.url =
            format!("http://{host}{}", encode_where(target, |it| !it.starts_with(|it: char| it.is_ascii_graphic())));
        plan::HttpUrl::parse(&self.url).map_err(|problem| format!("the sample's {}", problem.message))?;
        Ok(self)
    }

    pub(crate) fn with_unique_values(&self, uniqueness: Uniqueness) -> Request {
        let mut request = self.clone();
        let keys =
            request.headers.iter_mut().filter(|(name, value)| has_any(name, "idempotency") && !value.contains('{'));
        keys.for_each(|(_, value)| "{uuid}".clone_into(value));
        let (path, query) = self.url.split_once('?').unwrap_or((&self.url, ""));
        let subject =
            path.rsplit('/').find(|it| !it.is_empty() && !["create", "new", "add"].contains(it)).unwrap_or_default();
        let is_form = self.media_type() == FORM && !self.body.trim_start().starts_with(['{', '[']);
        match () {
            () if unique::is_marked(&self.url) || unique::is_marked(&self.body) => {}
            () if uniqueness == Uniqueness::Path && !self.has_constrained_path && uniqueness.in_path(path) != path => {
                request.url = self.url.replacen(path, &uniqueness.in_path(path), 1)
            }
            () if self.body.is_empty() && !query.is_empty() => {
                request.url = format!("{path}?{}", uniqueness.in_form(query, subject, &self.constrained))
            }
            () if is_form => request.body = uniqueness.in_form(&self.body, subject, &self.constrained),
            () => request.body = uniqueness.in_body_except(&self.body, subject, &self.constrained),
        }
        request
    }

    pub(crate) fn keys(&self) -> String {
        let is_object = matches!(Json::parse(&self.body), Some(Json::Object(_)));
        let is_implied =
            |name: &str, value: &str| name.eq_ignore_ascii_case("content-type") && value == JSON && is_object;
        let template = |template: &str| text(&with_literal_words(template, &Placeholders::NAMES));
        let headers = self.headers.iter().filter(|(name, value)| !is_implied(name, value));
        let headers = Vec::from_iter(headers.map(|(name, value)| format!("{} = {}", key(name), template(value))));
        let mut keys = format!("method = {}\nurl = {}\n", text(&self.method), template(&self.url));
        keys.extend((!headers.is_empty()).then(|| format!("headers = {}\n", inline_table(&headers))));
        if !self.body.is_empty() {
            keys += &format!("body = {}\n", template(&self.body));
        }
        keys
    }
}
