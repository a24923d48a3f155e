//! The settings of a connection, its login and its virtual host.

use std::time::Duration;

use amqp::v10::{AmqpError, Config, Fields, Login, Open, Value, error};
use amqp::v091::{AMQPValue, Properties};

use super::Connection;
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
    pub(super) fn on_login(&mut self, ctx: &Context, login: &Login) {
        let settings = ctx.settings();
        if credentials(login).is_some_and(|it| it.0 == settings.default_user && it.1 == settings.default_pass) {
            self.core.accept_login(core_time(ctx));
        } else {
            self.core.refuse_login();
        }
    }

    pub(super) fn on_open(&mut self, ctx: &Context, open: &Open) {
        let default = &ctx.settings().default_vhost;
        let vhost = open.hostname.as_ref().and_then(|name| name.strip_prefix("vhost:")).unwrap_or(default);
        if ctx.config.virtual_hosts.iter().chain([default]).any(|known| known == vhost) {
            self.vhost = ctx.config.stored_vhost(vhost).into();
            self.core.accept_open(core_time(ctx));
        } else {
            let text = format!("AMQP 1.0 connection failed: virtual host '{vhost}' does not exist");
            self.core.close(Some(error(AmqpError::UnauthorizedAccess, text)), core_time(ctx));
        }
    }
}

/// The user and the password.
fn credentials(login: &Login) -> Option<(String, String)> {
    match login.mechanism.as_str() {
        // The defaults of `anonymous_login_user` and `anonymous_login_pass`.
        "ANONYMOUS" => Some(("guest".into(), "guest".into())),
        "AMQPLAIN" => {
            // The response is a field table without its length. These flags announce properties with only such a table.
            let length = u32::try_from(login.response.len()).ok()?.to_be_bytes();
            let table = Properties::decode(&[&[0x20, 0][..], &length, &login.response].concat())?.headers?;
            let field = |name: &str| Some(table.inner().get(name)?.as_long_string()?.to_string());
            field("LOGIN").zip(field("PASSWORD"))
        }
        _ => login.plain().map(|(user, password)| (user.into(), password.into())),
    }
}
