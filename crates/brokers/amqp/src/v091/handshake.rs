//! The server's settings, and its checks of a client's login and limits.

use std::time::Duration;

use amq_protocol_types::{AMQPValue, FieldTable, LongString};

use super::exception::{Exception, ReplyCode};
use super::field::{Field, Reader, Writer};
use super::method::Method;

/// The smallest `frame_max` that RabbitMQ 4.1 and later accept, and the limit before one is negotiated.
pub(super) const MIN_FRAME_MAX: u32 = 8192;
/// The same limit in earlier versions, which is the specification's `frame-min-size`.
pub(super) const FRAME_MIN_SIZE: u32 = 4096;

/// A server's settings for new connections. The defaults are RabbitMQ 4.2's.
#[derive(Clone, Debug, PartialEq)]
pub struct ServerConfig {
    /// The product, version and capabilities that `connection.start` announces.
    pub properties: FieldTable,
    /// The names and passwords of the users.
    pub users: Vec<(String, String)>,
    /// The user of the mechanism ANONYMOUS, which is refused if there is none.
    pub anonymous_user: Option<String>,
    /// The names of the virtual hosts.
    pub virtual_hosts: Vec<String>,
    /// The maximum number of channels of a connection.
    pub channel_max: u16,
    /// The maximum size of a frame, in bytes.
    pub frame_max: u32,
    /// The proposed heartbeat interval, in seconds. The client's choice applies.
    pub heartbeat: u16,
    /// The maximum size of a message's body, in bytes.
    pub max_message_size: u64,
    /// The time from accepting the socket until `connection.open`.
    pub handshake_timeout: Duration,
}

impl Default for ServerConfig {
    fn default() -> ServerConfig {
        ServerConfig {
            properties: FieldTable::default(),
            users: vec![("guest".into(), "guest".into())],
            anonymous_user: Some("guest".into()),
            virtual_hosts: vec!["/".into()],
            channel_max: 2047,
            frame_max: 131_072,
            heartbeat: 60,
            max_message_size: 16 << 20,
            handshake_timeout: Duration::from_secs(10),
        }
    }
}

/// The results of a connection's handshake.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Session {
    /// The authenticated user.
    pub user: String,
    /// The product, version and capabilities that the client announced.
    pub client_properties: FieldTable,
    /// The virtual host that the client opened.
    pub virtual_host: String,
    /// The negotiated maximum number of channels.
    pub channel_max: u16,
    /// The negotiated maximum size of a frame, in bytes.
    pub frame_max: u32,
}

impl Session {
    /// Whether the client announced a capability, such as `consumer_cancel_notify`.
    pub fn has_capability(&self, name: &str) -> bool {
        let Some(AMQPValue::FieldTable(capabilities)) = self.client_properties.inner().get("capabilities") else {
            return false;
        };
        capabilities.inner().get(name) == Some(&AMQPValue::Boolean(true))
    }
}

impl ServerConfig {
    pub(super) fn start(&self) -> Method {
        Method::ConnectionStart {
            version_major: 0,
            version_minor: 9,
            server_properties: self.properties.clone(),
            mechanisms: "ANONYMOUS AMQPLAIN PLAIN".into(),
            locales: "en_US".into(),
        }
    }

    pub(super) fn tune(&self) -> Method {
        Method::ConnectionTune { channel_max: self.channel_max, frame_max: self.frame_max, heartbeat: self.heartbeat }
    }

    /// Checks the limits that a client has chosen. 0 means unlimited, which exceeds the server's.
    pub(super) fn check_limits(&self, channel_max: u16, frame_max: u32, min_frame_max: u32) -> Result<(), Exception> {
        let check = |name: &str, value: u32, min: u32, max: u32| {
            let problem = match value {
                0 => format!("(no limit) is higher than the maximum allowed value ({max})"),
                _ if value > max => format!("is higher than the maximum allowed value ({max})"),
                _ if value < min => format!("is lower than the minimum allowed value ({min})"),
                _ => return Ok(()),
            };
            Err(Exception::new(ReplyCode::NotAllowed, format!("negotiated {name} = {value} {problem}")))
        };
        check("frame_max", frame_max, min_frame_max, self.frame_max)?;
        check("channel_max", channel_max.into(), 1, self.channel_max.into())
    }
}

/// Decides about logins and virtual hosts. [`ServerConfig`] does so with its fixed lists.
pub trait AccessControl {
    /// Returns the name of the user, if the login is right. `credentials` are a name and a password, or `None` for the
    /// mechanism ANONYMOUS.
    fn log_in(&self, mechanism: &str, credentials: Option<(&[u8], &[u8])>) -> Option<String>;

    /// Checks that a user may open a virtual host.
    ///
    /// # Errors
    /// The error with which the server closes the connection.
    fn open(&self, user: &str, virtual_host: &str) -> Result<(), Exception>;
}

impl AccessControl for ServerConfig {
    fn log_in(&self, _: &str, credentials: Option<(&[u8], &[u8])>) -> Option<String> {
        let Some(credentials) = credentials else { return self.anonymous_user.clone() };
        self.users.iter().find(|it| (it.0.as_bytes(), it.1.as_bytes()) == credentials).map(|it| it.0.clone())
    }

    fn open(&self, _: &str, virtual_host: &str) -> Result<(), Exception> {
        if self.virtual_hosts.iter().any(|name| name == virtual_host) {
            return Ok(());
        }
        Err(Exception::new(ReplyCode::NotAllowed, format!("vhost {virtual_host} not found")))
    }
}

/// Returns the user's name, or `None` for wrong credentials.
///
/// # Errors
/// For an unknown mechanism or a malformed response, which are not reported to the client.
pub(super) fn authenticate(
    access: &dyn AccessControl,
    mechanism: &str,
    response: &LongString,
) -> Result<Option<String>, Exception> {
    let refused = |text: String| Exception::new(ReplyCode::AccessRefused, text);
    let malformed = || refused(format!("malformed {mechanism} login"));
    match mechanism {
        "ANONYMOUS" => Ok(access.log_in(mechanism, None)),
        // RFC 4616: an authorization identity, which is ignored, then the name and the password.
        "PLAIN" => match response.as_bytes().split(|byte| *byte == 0).collect::<Vec<_>>()[..] {
            [_, name, password] => Ok(access.log_in(mechanism, Some((name, password)))),
            _ => Err(malformed()),
        },
        "AMQPLAIN" => {
            let (name, password) = amqplain_credentials(response).ok_or_else(malformed)?;
            Ok(access.log_in(mechanism, Some((name.as_bytes(), password.as_bytes()))))
        }
        _ => Err(refused(format!("the SASL mechanism {mechanism} is not served; use PLAIN, or --original"))),
    }
}

/// Reads an AMQPLAIN response, which is a field table without its length.
fn amqplain_credentials(response: &LongString) -> Option<(LongString, LongString)> {
    let mut with_length = Writer::default();
    response.write(&mut with_length);
    let table = FieldTable::read(&mut Reader::new(&with_length.finish()))?;
    let text = |key| table.inner().get(key)?.as_long_string().cloned();
    text("LOGIN").zip(text("PASSWORD"))
}
