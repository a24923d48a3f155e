//! Turns a mail into the id of its fact.

use mailparse::{DispositionType, MailHeaderMap, ParsedMail};
use serde_json::json;
use sorted::Map;

/// A mail with the addresses of its envelope.
#[derive(Default, PartialEq, Eq, Debug)]
pub struct Mail {
    /// The sender.
    pub from: String,
    /// All recipients, including those of `Cc` and `Bcc`.
    pub to: Vec<String>,
    /// The headers and the body (RFC 5322).
    pub content: Vec<u8>,
}

impl Mail {
    /// A JSON object with `from`, `to`, `subject`, `headers` and `body`, or `None` if the content cannot be decoded.
    pub fn to_json(&self) -> Option<String> {
        let content = with_separator(&self.content);
        let message = mailparse::parse_mail(&content).ok()?;
        let mut values: Map<String, Vec<String>> = Map::default();
        for header in &message.headers {
            values.entry(header.get_key().to_ascii_lowercase()).or_default().push(header.get_value());
        }
        let headers: serde_json::Map<_, _> =
            values.iter().map(|(name, values)| (name.clone(), values.join(", ").into())).collect();
        let subject = message.headers.get_first_value("subject").unwrap_or_default();
        let body = text(&message)?.replace("\r\n", "\n");
        let body = body.trim_end_matches('\n');
        Some(
            json!({ "from": self.from, "to": self.to, "subject": subject, "headers": headers, "body": body })
                .to_string(),
        )
    }
}

/// Adds the empty line after the headers if it is missing. The first line that is no header begins the body.
fn with_separator(content: &[u8]) -> Vec<u8> {
    let is_header = |(index, line): &(usize, &[u8])| {
        let name = line.iter().position(|byte| *byte == b':').map(|colon| line[..colon].trim_ascii_end());
        let is_continuation = *index > 0 && matches!(line[0], b' ' | b'\t');
        is_continuation || name.is_some_and(|name| !name.is_empty() && name.iter().all(u8::is_ascii_graphic))
    };
    let lines = content.split_inclusive(|byte| *byte == b'\n').enumerate();
    match content.split_at(lines.take_while(is_header).map(|(_, line)| line.len()).sum()) {
        (_, [] | [b'\n', ..] | [b'\r', b'\n', ..]) => content.to_vec(),
        (headers, body) => [headers, b"\r\n", body].concat(),
    }
}

/// The first part in plain text that is no attachment, else the first in another text format such as HTML.
fn text(message: &ParsedMail<'_>) -> Option<String> {
    let find = |prefix: &str| {
        let mut parts = message.parts().filter(|part| part.ctype.mimetype.starts_with(prefix));
        parts.find(|part| part.get_content_disposition().disposition != DispositionType::Attachment)
    };
    match find("text/plain").or_else(|| find("text/")) {
        None => Some(String::new()),
        Some(part) if part.ctype.params.contains_key("charset") => part.get_body().ok(),
        // The default is ASCII, and clients that name no character set send UTF-8.
        Some(part) => part.get_body_raw().ok().map(|bytes| String::from_utf8_lossy(&bytes).into_owned()),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;

    fn fields(content: &str) -> Option<Value> {
        let mail = Mail { from: "a@x".into(), to: vec!["b@y".into()], content: content.replace('\n', "\r\n").into() };
        Some(serde_json::from_str(&mail.to_json()?).unwrap())
    }

    #[test]
    fn headers_are_decoded_and_named_in_lower_case() {
        let subject = "Grüße";
        let headers = json!({ "subject": subject, "x-order-id": "7, 8" });
        assert_eq!(
            fields("Subject: =?utf-8?q?Gr=C3=BC=C3=9Fe?=\nX-Order-Id: 7\nx-order-id: 8\n\nä\nb\n").unwrap(),
            json!({ "from": "a@x", "to": ["b@y"], "subject": subject, "headers": headers, "body": "ä\nb" })
        );
    }

    #[test]
    fn the_body_is_the_plain_text_if_there_is_one_and_never_an_attachment() {
        let attachment = "--b\nContent-Disposition: attachment\n\nfile\n";
        let html = "--b\nContent-Type: text/html\n\n<p>\n";
        let plain = "--b\nContent-Type: text/plain; charset=latin1\nContent-Transfer-Encoding: base64\n\n5A==\n";
        for (parts, body) in [(&[attachment, html, plain][..], "ä"), (&[attachment, html], "<p>"), (&[attachment], "")]
        {
            let content = format!("Content-Type: multipart/mixed; boundary=b\n\n{}--b--\n", parts.concat());
            assert_eq!(fields(&content).unwrap()["body"], body);
        }
    }

    #[test]
    fn the_first_line_that_is_no_header_begins_the_body() {
        for (headers, body) in [("", "parcel p-2: sent"), ("", "  Subject: a\n\n  p-3"), ("Subject: a\n b\n", "p-4")] {
            let fields = fields(&format!("{headers}{body}\n")).unwrap();
            assert_eq!((&fields["body"], fields["subject"] == ""), (&json!(body), headers.is_empty()));
        }
    }

    #[test]
    fn a_body_with_a_broken_encoding_has_no_fact() {
        assert_eq!(fields("Content-Transfer-Encoding: base64\n\n!\n"), None);
    }
}
