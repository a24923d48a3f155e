//! Finds the lines that may hold a secret, in any syntax. A false alarm costs only a line of context.

/// Parts of names that introduce a secret, in lower case and without `-`, `_` and `.`.
const WORDS: [&str; 22] = [
    "pass",
    "pwd",
    "secret",
    "token",
    "credential",
    "jaas",
    "cookie",
    "apikey",
    "accesskey",
    "privatekey",
    "storekey",
    "sslkey",
    "tlskey",
    "licensekey",
    "userinfo",
    "connectionstring",
    "authorization",
    "bearer",
    "adduser",
    "scram",
    "loginmodule",
    "htpasswd",
];
/// Keys whose value only names something, such as a queue `password-reset` or a variable `DB_PASSWORD`.
const NAMING_KEYS: [&str; 4] = ["name", "topicname", "destination", "xdeadletterroutingkey"];
/// The length from which letters and digits without a space look like a key, a hash or a line of a certificate.
const KEY_LENGTH: usize = 20;

/// Returns for each line whether it may hold a secret.
pub fn secret_lines(lines: &[&[u8]]) -> Vec<bool> {
    let lines: Vec<_> = lines.iter().map(|line| String::from_utf8_lossy(line)).collect();
    let has_word: Vec<bool> = lines.iter().map(|line| has_word(line)).collect();
    let mut secrets = vec![false; lines.len()];
    // The indentation of the line whose value the following lines continue.
    let mut open: Option<usize> = None;
    let mut is_continued = false;
    for document in documents(&lines) {
        let is_secret_resource = lines[document.clone()].iter().any(|line| normalized(line).contains("kind:secret"));
        for index in document {
            let (line, content) = (&lines[index], lines[index].trim());
            let indentation = line.len() - line.trim_start().len();
            let is_item = |depth: usize| indentation == depth && content.starts_with("- ");
            open = open.filter(|depth| content.is_empty() || indentation > *depth || is_item(*depth));
            // Kubernetes writes a variable as `name` and `value`, in either order.
            let is_value = key(content) == "value" && has_word[index.saturating_sub(1)..].iter().take(3).any(|it| *it);
            let is_named = (has_word[index] && !is_only_name(content)) || is_value;
            let is_data = is_secret_resource && ["data", "stringdata"].contains(&&*key(content));
            secrets[index] = is_named || is_data || open.is_some() || is_continued || has_key_or_user(content);
            is_continued = secrets[index] && content.ends_with(['\\', '=', ':']) || is_named && is_option(content);
            if open.is_none() && (is_named || is_data) {
                // The next item of a list has the indentation of this one, and does not continue it.
                open = Some(indentation + usize::from(content.starts_with("- ")) * 2);
            }
        }
    }
    secrets
}

/// The ranges of lines between YAML's `---`.
fn documents(lines: &[impl AsRef<str>]) -> Vec<std::ops::Range<usize>> {
    let separators = (0..lines.len()).filter(|index| lines[*index].as_ref().starts_with("---"));
    let bounds: Vec<usize> = [0].into_iter().chain(separators).chain([lines.len()]).collect();
    bounds.windows(2).map(|pair| pair[0]..pair[1]).collect()
}

fn normalized(text: &str) -> String {
    text.chars().filter(|it| !"-_.\"' \t".contains(*it)).flat_map(char::to_lowercase).collect()
}

fn has_word(line: &str) -> bool {
    let words: Vec<String> = line.split_whitespace().map(normalized).collect();
    words.iter().any(|word| WORDS.iter().any(|part| word.contains(part)))
}

fn key(content: &str) -> String {
    content.split_once([':', '=']).map(|(key, _)| normalized(key)).unwrap_or_default()
}

/// Whether a line has nothing but a name.
fn is_only_name(content: &str) -> bool {
    let value = content.split_once([':', '=']).map_or("", |(_, value)| value).trim().trim_end_matches(',');
    NAMING_KEYS.contains(&&*key(content)) && !value.contains([' ', ',', ':', '=', '#'])
}

/// Whether a line is an option such as `--password` in a list of arguments, whose value is the next line.
fn is_option(content: &str) -> bool {
    content.contains("--") && !content.contains('=')
}

/// Whether a line has something like a key, or a user with a password: `amqp://user:password@host`, `-u user:password`.
fn has_key_or_user(content: &str) -> bool {
    let is_key = |word: &str| {
        word.len() >= KEY_LENGTH && word.contains(|it: char| it.is_ascii_digit()) && word.contains(char::is_alphabetic)
    };
    let words: Vec<&str> = content.split_whitespace().collect();
    let has_user = |word: &&str| word.split_once("://").is_some_and(|(_, rest)| rest.contains('@'));
    content.split(|it: char| !it.is_ascii_alphanumeric() && it != '+').any(is_key)
        || content.contains("-----BEGIN")
        || words.iter().any(has_user)
        || words.iter().any(|word| ["-u", "--user", "-p"].contains(word))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_line_with_the_secret_is_found_and_ordinary_lines_are_not() {
        let texts = [
            "ssl.keystore.password=hunter2",
            "sasl.jaas.config=Module required \\\n  user=\"a\" \\\nuser_b=\"hunter2\";",
            "env:\n- name: DB_PASSWORD\n  value: hunter2\n- value: hunter2\n  name: API_TOKEN",
            "env: [{ name: DB_PASSWORD, value: hunter2 }]",
            "key.pem: |\n  -----BEGIN RSA KEY-----\n  hunter2hunter2hunter2hunter2",
            "passwords:\n- hunter2\n- hunter2",
            "- KAFKA_JAAS: >\n    Module required\n    user_b=hunter2",
            "data:\n  a: hunter2\n  b: hunter2\nkind: Secret",
            "args:\n  - --password\n  - hunter2",
            "url: amqp://user:hunter2@host",
            "command: rabbitmqctl add_user a hunter2",
            "# The password is hunter2.",
        ];
        for text in texts {
            let text = format!("{text}\nreplicas: 1\nlog.dirs=/var/lib/kafka\n\"name\": \"password-reset\",");
            let lines: Vec<&[u8]> = text.lines().map(str::as_bytes).collect();
            let secrets = secret_lines(&lines);
            assert!(
                text.lines().zip(&secrets).all(|(line, is_secret)| *is_secret || !line.contains("hunter2")),
                "{text}"
            );
            assert_eq!(secrets[secrets.len() - 3..], [false; 3], "{text}");
        }
    }
}
