//! The settings of a connection, its login and its virtual host.

use std::time::Duration;

use amqp::v10::{AmqpError, Config, Fields, Login, Open, Value, error};
use amqp::v091::{AMQPValue, Properties};

use super::Connection;
use crate::access::{ANONYMOUS, Authorizer, VhostRefusal};
use crate::connection::{core_time, server_config};
use crate::context::Context;

/// RabbitMQ's `session_max_per_connection`, `link_max_per_session` and `max_incoming_window`.
const MAX_SESSIONS: u16 = 64;
const MAX_LINKS: u32 = 256;
const INCOMING_WINDOW: u32 = 400;

pub fn config(ctx: &Context) -> Config {
    let (settings, mut properties) = (ctx.settings(), Fields::new());
    properties.insert("node".into(), Value::String(ctx.node_name()));
    for (name, value) in &server_config(ctx).properties {
        if let AMQPValue::LongString(text) = value {
            properties.insert(name.as_str().into(), Value::String(text.to_string()));
        }
    }
    Config {
        max_frame_size: settings.frame_max,
        channel_max: MAX_SESSIONS - 1,
        idle_timeout: (settings.heartbeat > 0).then(|| Duration::from_secs(settings.heartbeat.into())),
        min_peer_idle_timeout: Duration::from_secs(1),
        offered_capabilities: vec!["LINK_PAIR_V1_0".into(), "ANONYMOUS-RELAY".into()],
        properties,
        mechanisms: vec!["PLAIN".into(), "AMQPLAIN".into(), "ANONYMOUS".into()],
        handshake_timeout: settings.handshake_timeout,
        incoming_window: INCOMING_WINDOW,
        outgoing_window: u32::MAX,
        handle_max: MAX_LINKS - 1,
        max_message_size: settings.max_message_size,
        reports_available: true,
        ..Config::default()
    }
}

impl Connection {
    pub(super) fn on_login(&mut self, authorizer: Authorizer, login: &Login) {
        let mechanism = &login.mechanism;
        let credentials = credentials(login).ok_or_else(|| format!("malformed {mechanism} login"));
        match credentials.and_then(|(name, password)| authorizer.accounts().authenticate(mechanism, &name, &password)) {
            Ok(user) => {
                self.login.user = user.name.as_str().into();
                self.core.accept_login(core_time(authorizer.ctx));
            }
            Err(reason) => {
                self.refusal = Some(reason);
                self.core.refuse_login();
            }
        }
    }

    pub(super) fn on_open(&mut self, authorizer: Authorizer, open: &Open) {
        let (default, now) = (&authorizer.ctx.settings().default_vhost, core_time(authorizer.ctx));
        let vhost = open.hostname.as_ref().and_then(|name| name.strip_prefix("vhost:")).unwrap_or(default);
        match authorizer.open(&self.login, vhost) {
            Ok(stored) => {
                self.vhost = stored.into();
                self.core.accept_open(now);
            }
            Err(refusal) => {
                let text = match refusal {
                    VhostRefusal::Missing => {
                        format!("AMQP 1.0 connection failed: virtual host '{vhost}' does not exist")
                    }
                    VhostRefusal::NoPermission => {
                        format!("access to vhost '{vhost}' refused for user '{}'", self.login.user)
                    }
                };
                self.refusal = Some(format!("{text}; {}", refusal.help()));
                self.core.close(Some(error(AmqpError::UnauthorizedAccess, text)), now);
            }
        }
    }
}

/// The user and the password.
fn credentials(login: &Login) -> Option<(Vec<u8>, Vec<u8>)> {
    match login.mechanism.as_str() {
        "ANONYMOUS" => Some((ANONYMOUS.0.into(), ANONYMOUS.1.into())),
        "AMQPLAIN" => {
            // The response is a field table without its length. These flags announce properties with only such a table.
            let length = u32::try_from(login.response.len()).ok()?.to_be_bytes();
            let table = Properties::decode(&[&[0x20, 0][..], &length, &login.response].concat())?.headers?;
            let field = |name: &str| Some(table.inner().get(name)?.as_long_string()?.as_bytes().to_vec());
            field("LOGIN").zip(field("PASSWORD"))
        }
        _ => login.plain().map(|(user, password)| (user.into(), password.into())),
    }
}
