//! Keeps passwords, keys and JAAS values out of messages, without knowing their values.

pub(crate) mod find;

use std::borrow::Cow;
use std::ops::Range;

pub use self::find::is_secret_name;

/// Parts of the names of settings whose values are secret.
const SECRET_NAMES: [&str; 15] = [
    "password",
    "pasword",
    "passwd",
    "passphrase",
    "secret",
    "jaas",
    "credential",
    "token",
    "user.info",
    "keystore.key",
    "ssl.key",
    "private.key",
    "api.key",
    "access.key",
    "pem",
];
const PEM_BEGIN: &str = "-----BEGIN";
const PEM_END: &str = "-----END";

/// The text up to the first value that may be a secret, with `(hidden)` in place of the rest.
pub fn hide_secrets(text: &str) -> Cow<'_, str> {
    match secret_start(text) {
        Some(start) => format!("{}(hidden)", &text[..start]).into(),
        None => text.into(),
    }
}

/// Replaces the password of each URL by as many asterisks, unless it is a placeholder or RabbitMQ's default.
pub fn hide_url_passwords(mut text: String) -> String {
    find::in_urls(&text).into_iter().for_each(|range| overwrite(&mut text, range));
    text
}

/// Replaces a part of a text by one asterisk for each byte.
pub(crate) fn overwrite(text: &mut String, range: Range<usize>) {
    text.replace_range(range.clone(), &"*".repeat(range.len()));
}

/// The byte at which the first secret begins: a PEM block, or the value after a name such as `ssl.key.password`.
pub(crate) fn secret_start(text: &str) -> Option<usize> {
    let mut name_start = 0;
    let value = text.match_indices(['=', ':']).find_map(|(separator, _)| {
        let before = text[name_start..separator].trim_end_matches([' ', '\t', '"', '\'', '\\']);
        name_start = separator + 1;
        let name = before.rsplit(|c: char| !(c.is_alphanumeric() || matches!(c, '.' | '_' | '-'))).next()?;
        // The placeholders `{password:NAME}` and `{secret:NAME}` have only a name.
        if (before.ends_with("{password") || before.ends_with("{secret")) && text[separator..].starts_with(':') {
            return None;
        }
        mentions_secret(name).then_some(separator + 1)
    });
    value.into_iter().chain(text.find(PEM_BEGIN)).min()
}

/// Whether a name contains one of [`SECRET_NAMES`], in any letter case and with any separator.
fn mentions_secret(name: &str) -> bool {
    let normalize = |byte: u8| if matches!(byte, b'_' | b'-') { b'.' } else { byte.to_ascii_lowercase() };
    let name: Vec<u8> = name.bytes().map(normalize).collect();
    // `str::contains` takes longer to set up than this search takes on a name.
    let contains = |secret: &[u8]| name.windows(secret.len()).any(|part| part[0] == secret[0] && part == secret);
    SECRET_NAMES.iter().any(|secret| contains(secret.as_bytes()))
}

/// For each line, whether it continues a secret that began on an earlier one: inside a PEM block or a JAAS entry, inside a multi-line string of
/// TOML, or after a backslash.
pub fn continuations<'a>(lines: impl Iterator<Item = &'a str>) -> Vec<bool> {
    let mut terminator: Option<&str> = None;
    let mut after_backslash = false;
    let is_continuation = |line: &str| {
        let is_continuation = terminator.is_some() || after_backslash;
        let secret = if is_continuation { Some(line) } else { secret_start(line).map(|start| &line[start..]) };
        let secret = secret.unwrap_or_default();
        after_backslash = secret.trim_end().ends_with('\\');
        terminator = match terminator {
            Some(end) => (!line.contains(end)).then_some(end),
            None if secret.contains(PEM_BEGIN) && !secret.contains(PEM_END) => Some(PEM_END),
            // A JAAS entry ends with a semicolon.
            None if line.contains("jaas") && secret.contains(" required") && !secret.contains(';') => Some(";"),
            None => ["\"\"\"", "'''"].into_iter().find(|quotes| secret.matches(quotes).count() == 1),
        };
        is_continuation
    };
    lines.map(is_continuation).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_value_of_a_secret_setting_is_hidden_however_it_is_written() {
        for (text, shown) in [
            ("ssl.key.password=a=b", "ssl.key.password=(hidden)"),
            (
                "config = { acks = 1, \"sasl.jaas.config\" = \"x\" }",
                "config = { acks = 1, \"sasl.jaas.config\" =(hidden)",
            ),
            ("KAFKA_SSL_KEYSTORE_KEY: x", "KAFKA_SSL_KEYSTORE_KEY:(hidden)"),
            ("a = \"-----BEGIN KEY----- x", "a = \"(hidden)"),
            ("env = { A = \"{password:ops}\" }", "env = { A = \"{password:ops}\" }"),
            ("name = \"password-resets\"", "name = \"password-resets\""),
            ("key = \"größe-{k}\"", "key = \"größe-{k}\""),
        ] {
            assert_eq!(hide_secrets(text), shown);
        }
    }

    #[test]
    fn the_password_of_a_url_is_hidden_unless_it_is_public() {
        let public = "amqp://guest:guest@a amqp://u:{password:u}@b amqp://c:5672/x@y http://u@d?a=b:c@d";
        let text = format!("{public} amqps://u:pä@ss@e/v 'redis://:p@f'");
        assert_eq!(hide_url_passwords(text), format!("{public} amqps://u:******@e/v 'redis://:*@f'"));
    }

    #[test]
    fn the_key_of_a_dsn_and_the_token_of_a_webhook_are_hidden() {
        let public =
            "https://git@a.example/b https://api.example/orders/ORDER-123 https://hooks.a.example/notifications";
        let text = format!("{public} https://0123abcd@a.example/1 https://hooks.a.example/services/T0/X1y2Z3w4?a=b");
        let hidden = format!("{public} https://********@a.example/1 https://hooks.a.example/services/T0/********?a=b");
        assert_eq!(hide_url_passwords(text), hidden);
    }

    #[test]
    fn the_lines_of_a_multi_line_secret_are_continuations() {
        for text in [
            "a=-----BEGIN KEY-----\nx\n-----END KEY-----\nb=1",
            "password=\\\nx\\\ny\nb=1",
            "secret = '''\nx\n'''\nb=1",
        ] {
            assert_eq!(continuations(text.lines()), [false, true, true, false], "{text}");
        }
        assert_eq!(continuations("log.dirs=a,\\\nb".lines()), [false, false]);
    }
}
