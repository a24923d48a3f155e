//! The server's side of an SMTP session (RFC 5321), without I/O.

use bytes::BytesMut;

use crate::mail::Mail;

/// The limit for a mail, in bytes. [`EXTENSIONS`] states it too.
const MAX_MAIL_BYTES: usize = 16 << 20;
/// The limit for a command, which is that of a line of `AUTH` (RFC 4954, section 4).
const MAX_COMMAND_BYTES: usize = 12_288;
const MAX_RECIPIENTS: usize = 1000;
/// The first bytes of a TLS connection: a handshake record, and the major version.
const TLS_HANDSHAKE: &[u8] = b"\x16\x03";

/// The first reply on a connection.
pub const GREETING: &str = "220 odradek ESMTP";
/// The reply to a delivered mail.
pub const ACCEPTED: &str = "250 Accepted";
/// The reply to a mail that cannot be decoded.
pub const UNREADABLE: &str = "554 The message is not valid MIME";
/// The reply to STARTTLS.
pub const TLS_REFUSED: &str = "454 TLS is not available: switch off STARTTLS in the client";
/// `STARTTLS` is left out, so that clients for which it is optional continue in plain text.
const EXTENSIONS: &str =
    "250-odradek\r\n250-PIPELINING\r\n250-8BITMIME\r\n250-SMTPUTF8\r\n250-SIZE 16777216\r\n250 AUTH PLAIN LOGIN";
const OK: &str = "250 OK";
const TOO_LARGE: &str = "552 The message exceeds the limit of 16777216 bytes";
/// The prompts `Username:` and `Password:` of `AUTH LOGIN`, in Base64.
const LOGIN_PROMPTS: &[&str] = &["334 VXNlcm5hbWU6", "334 UGFzc3dvcmQ6"];

/// The server's next step. A reply lacks its last line break.
#[derive(PartialEq, Eq, Debug)]
pub enum Action {
    /// Sends this reply.
    Reply(&'static str),
    /// Replies, and warns that a mail or a recipient was not accepted.
    Refuse(&'static str),
    /// Sends [`TLS_REFUSED`], and warns.
    RefuseStartTls,
    /// Closes a connection that begins with TLS.
    RefuseHandshake,
    /// Records a complete mail, and replies.
    Deliver(Mail),
    /// Replies, and closes the connection.
    Close(&'static str),
}

/// The meaning of the next line.
#[derive(Default)]
enum Expected {
    #[default]
    Command,
    /// A response to a prompt of `AUTH`, after which these prompts remain.
    Credentials(&'static [&'static str]),
    Content(Mail),
    /// The rest of a mail that is too large.
    Discarded,
}

/// The state of one connection.
#[derive(Default)]
pub struct Session {
    bytes: BytesMut,
    /// The length of the beginning of `bytes` that is known to have no line break.
    searched: usize,
    expected: Expected,
    is_greeted: bool,
    /// The envelope, between `MAIL` and `DATA`.
    envelope: Option<Mail>,
}

impl Session {
    /// Adds received bytes.
    pub fn push(&mut self, bytes: &[u8]) {
        self.bytes.extend_from_slice(bytes);
    }

    /// Reads lines until one needs an action. Returns `None` if that takes more bytes.
    pub fn next_action(&mut self) -> Option<Action> {
        loop {
            if !self.is_greeted && self.bytes.starts_with(TLS_HANDSHAKE) {
                return Some(Action::RefuseHandshake);
            }
            let is_content = matches!(self.expected, Expected::Content(_) | Expected::Discarded);
            let end = self.bytes[self.searched..].iter().position(|byte| *byte == b'\n').map(|it| self.searched + it);
            if end.unwrap_or(self.bytes.len()) > if is_content { MAX_MAIL_BYTES } else { MAX_COMMAND_BYTES } {
                return Some(Action::Close("500 Line too long"));
            }
            self.searched = if end.is_some() { 0 } else { self.bytes.len() };
            let line = self.bytes.split_to(end? + 1);
            if let Some(action) = self.on_line(&line) {
                return Some(action);
            }
        }
    }

    fn on_line(&mut self, line: &[u8]) -> Option<Action> {
        let is_end = matches!(line, b".\r\n" | b".\n");
        match std::mem::take(&mut self.expected) {
            Expected::Command => return Some(self.on_command(String::from_utf8_lossy(line).trim())),
            Expected::Credentials(_) if line.trim_ascii() == b"*" => return Some(Action::Reply("501 Cancelled")),
            Expected::Credentials(prompts) => return Some(self.prompt(prompts)),
            Expected::Content(mail) if is_end => return Some(Action::Deliver(mail)),
            Expected::Discarded if is_end => return Some(Action::Refuse(TOO_LARGE)),
            Expected::Content(mut mail) => {
                // The client doubles a dot at the start of a line (section 4.5.2).
                mail.content.extend(line.strip_prefix(b".").unwrap_or(line));
                let is_too_large = mail.content.len() > MAX_MAIL_BYTES;
                self.expected = if is_too_large { Expected::Discarded } else { Expected::Content(mail) };
            }
            Expected::Discarded => self.expected = Expected::Discarded,
        }
        None
    }

    fn on_command(&mut self, line: &str) -> Action {
        let (verb, arguments) = line.split_once(' ').unwrap_or((line, ""));
        match verb.to_ascii_uppercase().as_str() {
            verb @ ("EHLO" | "HELO") => {
                (self.is_greeted, self.envelope) = (true, None);
                Action::Reply(if verb == "EHLO" { EXTENSIONS } else { "250 odradek" })
            }
            "MAIL" | "AUTH" if !self.is_greeted => Action::Refuse("503 Send EHLO first"),
            "AUTH" => self.on_auth(arguments),
            "MAIL" => self.on_mail(arguments),
            "RCPT" => self.on_recipient(arguments),
            "DATA" => match self.envelope.take_if(|mail| !mail.to.is_empty()) {
                Some(mail) => {
                    self.expected = Expected::Content(mail);
                    Action::Reply("354 End the message with a line that has only a dot")
                }
                None => Action::Refuse("503 Send MAIL and RCPT first"),
            },
            "RSET" => {
                self.envelope = None;
                Action::Reply(OK)
            }
            "NOOP" => Action::Reply(OK),
            "VRFY" => Action::Reply("252 Every address is accepted"),
            "STARTTLS" => Action::RefuseStartTls,
            "QUIT" => Action::Close("221 Bye"),
            _ => Action::Refuse("500 Unknown command"),
        }
    }

    fn on_auth(&mut self, arguments: &str) -> Action {
        let mut words = arguments.split_ascii_whitespace();
        let prompts = match words.next().unwrap_or_default().to_ascii_uppercase().as_str() {
            "PLAIN" => &["334 "],
            "LOGIN" => LOGIN_PROMPTS,
            _ => return Action::Reply("504 Use PLAIN or LOGIN"),
        };
        // An initial response replaces the first prompt.
        self.prompt(&prompts[usize::from(words.next().is_some())..])
    }

    /// Sends the next prompt. After the last one, any credentials are accepted.
    fn prompt(&mut self, prompts: &'static [&'static str]) -> Action {
        let Some((prompt, rest)) = prompts.split_first() else { return Action::Reply("235 Authenticated") };
        self.expected = Expected::Credentials(rest);
        Action::Reply(prompt)
    }

    fn on_mail(&mut self, arguments: &str) -> Action {
        let Some((from, parameters)) = parse_path(arguments, "FROM:") else {
            return Action::Refuse("501 Write MAIL FROM:<address>");
        };
        let size = parameters.split(' ').find_map(|it| strip_keyword(it, "SIZE=")?.parse::<u64>().ok());
        if self.envelope.is_some() {
            Action::Refuse("503 A mail has begun already")
        } else if size.is_some_and(|size| size > MAX_MAIL_BYTES as u64) {
            Action::Refuse(TOO_LARGE)
        } else {
            self.envelope = Some(Mail { from: from.to_owned(), ..Mail::default() });
            Action::Reply(OK)
        }
    }

    fn on_recipient(&mut self, arguments: &str) -> Action {
        match (&mut self.envelope, parse_path(arguments, "TO:")) {
            (None, _) => Action::Refuse("503 Send MAIL first"),
            (_, None | Some(("", _))) => Action::Refuse("501 Write RCPT TO:<address>"),
            (Some(mail), _) if mail.to.len() == MAX_RECIPIENTS => Action::Reply("452 Too many recipients"),
            (Some(mail), Some((to, _))) => {
                mail.to.push(to.to_owned());
                Action::Reply(OK)
            }
        }
    }
}

/// Splits `KEYWORD<address> parameters`. Like most servers, it accepts a space after the keyword, and no brackets.
fn parse_path<'a>(arguments: &'a str, keyword: &str) -> Option<(&'a str, &'a str)> {
    let rest = strip_keyword(arguments.trim_start(), keyword)?.trim_start();
    match rest.strip_prefix('<') {
        Some(rest) => rest.split_once('>'),
        None => (!rest.is_empty()).then(|| rest.split_once(' ').unwrap_or((rest, ""))),
    }
}

fn strip_keyword<'a>(text: &'a str, keyword: &str) -> Option<&'a str> {
    text.split_at_checked(keyword.len()).filter(|(start, _)| start.eq_ignore_ascii_case(keyword)).map(|(_, rest)| rest)
}

#[cfg(test)]
mod tests {
    use host::Entropy;

    use super::*;

    const ENVELOPE: &str = "EHLO c\r\nMAIL FROM:<a@x> BODY=8BITMIME\r\nrcpt to: <ü@y>\r\nRCPT TO:c@z\r\nDATA\r\n";

    /// Feeds the bytes in pieces of `size`, until the session closes.
    fn actions(bytes: &[u8], size: usize) -> Vec<Action> {
        let (mut session, mut actions) = (Session::default(), Vec::new());
        for piece in bytes.chunks(size) {
            session.push(piece);
            while let Some(action) = session.next_action() {
                actions.push(action);
                if matches!(actions.last(), Some(Action::Close(_) | Action::RefuseHandshake)) {
                    return actions;
                }
            }
        }
        actions
    }

    fn codes(text: &str) -> String {
        let code = |action| match action {
            Action::Reply(reply) | Action::Refuse(reply) | Action::Close(reply) => &reply[..3],
            Action::RefuseStartTls | Action::RefuseHandshake => "tls",
            Action::Deliver(_) => "mail",
        };
        actions(text.as_bytes(), 4096).into_iter().map(code).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn a_mail_has_its_envelope_and_loses_doubled_dots() {
        let mail =
            Mail { from: "a@x".into(), to: vec!["ü@y".into(), "c@z".into()], content: b"\r\n.\r\nb.\r\n".into() };
        let text = format!("{ENVELOPE}\r\n..\r\nb.\r\n.\r\n");
        assert_eq!(actions(text.as_bytes(), 1).last(), Some(&Action::Deliver(mail)));
    }

    #[test]
    fn commands_out_of_order_are_refused_and_the_session_continues() {
        let text = "MAIL FROM:<>\nHELO c\nRCPT TO:<b>\nMAIL\nMAIL FROM:<>\nMAIL FROM:<>\nRCPT TO:<>\nDATA\n\
                    RCPT TO:<b>\nRSET\nDATA\nWHAT\nSTARTTLS\nNOOP\nQUIT\nNOOP\n";
        assert_eq!(codes(text), "503 250 503 501 250 503 501 503 250 250 503 500 tls 250 221");
        assert_eq!(codes("\x16\x03\x01"), "tls");
    }

    #[test]
    fn any_credentials_are_accepted_with_or_without_an_initial_response() {
        let text = "EHLO c\nAUTH PLAIN x\nAUTH plain\nx\nAUTH LOGIN\nu\np\nAUTH LOGIN u\np\nAUTH LOGIN\n*\nAUTH X\n";
        assert_eq!(codes(text), "250 235 334 235 334 334 235 334 235 334 501 504");
    }

    #[test]
    fn input_beyond_a_limit_is_refused() {
        assert_eq!(codes("EHLO c\nMAIL FROM:<a> size=16777217\nMAIL FROM:<a> SIZE=16777216\n"), "250 552 250");
        assert_eq!(codes(&"x".repeat(MAX_COMMAND_BYTES + 1)), "500");
        let half = "x".repeat(MAX_MAIL_BYTES / 2);
        assert_eq!(codes(&format!("{ENVELOPE}{half}\n{half}\nNOOP\n.\nNOOP\n")), "250 250 250 250 354 552 250");
    }

    #[test]
    fn random_sessions_are_the_same_however_the_bytes_are_split() {
        let pieces =
            [ENVELOPE, ".\r\n", ".", "\n", "ü", "AUTH LOGIN", "MAIL FROM:", "<", " ", "a: =?utf-8?b?", "RSET\n"];
        let mut entropy = Entropy::new(1, &["smtp"]);
        for _ in 0..300 {
            let text: String = (0..20).map(|_| pieces[entropy.below(pieces.len() as u64) as usize]).collect();
            let whole = actions(text.as_bytes(), text.len());
            assert_eq!(actions(text.as_bytes(), 1 + entropy.below(9) as usize), whole, "{text}");
            for action in whole {
                if let Action::Deliver(mail) = action {
                    assert!(mail.to_json().is_none_or(|json| json.contains("a@x")), "{text}");
                }
            }
        }
    }
}
