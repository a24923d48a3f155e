//! Responds for a stub with `preset = "smtp"`, which accepts every mail, and records each as a fact.

use std::time::Duration;

use bytes::Bytes;
use host::{CloseReason, Connection};
use stubs::smtp::{ACCEPTED, Action, GREETING, Session, TLS_REFUSED, UNREADABLE};
use trace::{EventKind, Name};

use super::Server;
use crate::HasPrograms;

/// The temporary failures at the end of a mail's data (RFC 5321, section 4.3.2), the default of `error-response` first.
const ERRORS: [u16; 3] = [451, 450, 452];

impl Server {
    /// Serves one connection. Each mail becomes the fact `fact`, and is accepted after `latency`.
    pub(super) async fn serve_smtp(self, fact: Name, latency: Duration) -> Result<(), CloseReason> {
        let Server { host, run, connection: Connection { sender, mut receiver, peer, .. }, .. } = self;
        let send = |cause, reply: &str| sender.send(cause, Bytes::from(format!("{reply}\r\n")));
        let warn_of_tls = |cause| run.programs().warn(&host, cause, "mail-over-tls", peer.as_str());
        let warn_of_refusal = |cause, reply| run.programs().warn(&host, cause, "bad-mail", &format!("{peer}: {reply}"));
        let (mut session, mut cause) = (Session::default(), receiver.last_event());
        send(cause, GREETING).await?;
        loop {
            let (cause, reply) = match session.next_action() {
                None => {
                    let frame = receiver.next().await?;
                    session.push(&frame.bytes);
                    cause = frame.cause;
                    continue;
                }
                Some(Action::Reply(reply)) => (cause, reply),
                Some(Action::Refuse(reply)) => (warn_of_refusal(cause, reply), reply),
                Some(Action::RefuseStartTls) => (warn_of_tls(cause), TLS_REFUSED),
                Some(Action::RefuseHandshake) => {
                    warn_of_tls(cause);
                    return Ok(());
                }
                Some(Action::Close(reply)) => return send(cause, reply).await.map(drop),
                Some(Action::Deliver(_))
                    if let Some(code) = run.state.request_faults.refuse((peer, host.name()), "SMTP", &ERRORS) =>
                {
                    send(cause, &format!("{code} Try again later")).await?;
                    continue;
                }
                Some(Action::Deliver(mail)) => match mail.to_json() {
                    None => (warn_of_refusal(cause, UNREADABLE), UNREADABLE),
                    Some(id) => {
                        // The mail counts at once, so that a client that is killed during the latency never learns of it.
                        let did = host.emit(cause, EventKind::Did { what: fact, id: id.into() });
                        host.sleep(latency).await;
                        (did, ACCEPTED)
                    }
                },
            };
            send(cause, reply).await?;
        }
    }
}
