//! Reads the mails that a program sends by SMTP (RFC 5321).

use super::requests::Requests;
use super::{Parsed, Protocol, first_line};
use crate::labels::append;
use crate::{Role, Step, StepName};

#[derive(Default)]
pub struct Smtp {
    requests: Requests,
    /// The text so far, between the reply to DATA and the line with one period.
    mail: Option<Vec<u8>>,
    response: Option<Step>,
}

impl Smtp {
    pub fn new(peer: &str) -> Smtp {
        Smtp { requests: Requests::new(peer), ..Smtp::default() }
    }
}

impl Protocol for Smtp {
    fn on_sent(&mut self, bytes: &[u8], steps: &mut Vec<Step>) -> Option<Parsed> {
        let line = first_line(bytes)?;
        let is_command = |name: &[u8]| line.get(..name.len()).is_some_and(|it| it.eq_ignore_ascii_case(name));
        if let Some(mail) = self.mail.take_if(|_| line.trim_ascii_end() == b".") {
            let step = self.requests.step(&StepName::new("mail"), Role::Write, &[&mail]);
            self.response = Some(step.response());
            steps.push(step);
        } else if let Some(mail) = &mut self.mail {
            append(mail, line);
        } else if is_command(b"STARTTLS") || is_command(b"BDAT") {
            return Some(Parsed::Unknown);
        }
        Some(Parsed::Bytes(line.len()))
    }

    fn on_received(&mut self, bytes: &[u8], steps: &mut Vec<Step>) -> Option<Parsed> {
        let line = first_line(bytes)?;
        if line.starts_with(b"354") {
            self.mail = Some(Vec::new());
        } else if let Some(response) = self.response.take() {
            let error = (!line.starts_with(b"2")).then(|| String::from_utf8_lossy(line.trim_ascii_end()));
            steps.push(response.or_error(error.as_deref()));
        }
        Some(Parsed::Bytes(line.len()))
    }
}
