//! Does the work of a request as an AMQP 0-9-1 client, and makes the response from the replies.

use std::time::Duration;

use amqp::v091::{
    ClientConfig, ClientConnection, ClientOutput, CloseReply, Command, Content, Disconnect, Method, ShortString,
};
use bytes::Bytes;
use serde_json::json;

use crate::Response;
use crate::resources::messages::Fetch;

/// A new connection has no other channel.
const CHANNEL: u16 = 1;

pub(crate) enum Job {
    /// Sends the method, if there is one, and responds when it has succeeded.
    Call(Option<Method>, Response),
    Publish {
        method: Method,
        content: Content,
        is_routed: bool,
    },
    Fetch(Fetch),
}

/// The client of one request. Its password is empty, so the node must accept the login without a check.
pub struct Session {
    connection: ClientConnection,
    /// `None` once there is a response.
    job: Option<Job>,
    response: Option<Response>,
}

impl Session {
    pub(crate) fn new(user: &str, virtual_host: ShortString, job: Job) -> Session {
        let config = ClientConfig { user: user.into(), password: String::new(), virtual_host, heartbeat: Some(0) };
        Session { connection: ClientConnection::new(config), job: Some(job), response: None }
    }

    /// Whether the session fetches messages, and rejects them without a requeue.
    pub fn rejects_fetched(&self) -> bool {
        matches!(&self.job, Some(Job::Fetch(fetch)) if fetch.rejects())
    }

    /// Handles a frame from the node.
    pub fn on_frame(&mut self, frame: &[u8]) {
        // The time matters only for heartbeats, which are off.
        self.connection.on_bytes(frame, Duration::ZERO);
    }

    /// Returns the frames for the node, and the response if the work ends with them.
    pub fn poll(&mut self) -> (Vec<Bytes>, Option<Response>) {
        let mut frames = Vec::new();
        while let outputs = self.connection.take_outputs()
            && !outputs.is_empty()
        {
            for output in outputs {
                match output {
                    ClientOutput::Send(frame) => frames.push(frame),
                    ClientOutput::Opened => _ = self.connection.open_channel(),
                    ClientOutput::Command(CHANNEL, command) => self.on_command(command),
                    ClientOutput::ChannelClosed(_, Some(reply))
                    | ClientOutput::Disconnected(Disconnect::ByServer(reply)) => self.on_error(&reply),
                    ClientOutput::Disconnected(reason) => {
                        self.response = Some(Response::error(500, "internal_server_error", reason));
                    }
                    ClientOutput::Command(..) | ClientOutput::ChannelClosed(_, None) => {}
                }
            }
        }
        (frames, self.response.take())
    }

    fn on_command(&mut self, Command { method: reply, content }: Command) {
        let Some(mut job) = self.job.take() else { return };
        match (&mut job, reply) {
            (Job::Call(method @ Some(_), _), _) => method.take().into_iter().for_each(|it| self.send(it)),
            (Job::Call(None, response), _) => self.response = Some(std::mem::replace(response, Response::empty(204))),
            (Job::Publish { .. }, Method::ChannelOpenOk { .. }) => self.send(Method::ConfirmSelect { nowait: false }),
            (Job::Publish { method, content, .. }, Method::ConfirmSelectOk) => {
                self.connection.send_content(CHANNEL, method.clone(), content);
            }
            (Job::Publish { is_routed, .. }, Method::BasicReturn { .. }) => *is_routed = false,
            (Job::Publish { is_routed, .. }, Method::BasicAck { .. }) => {
                self.response = Some(Response::json(200, json!({"routed": is_routed})));
            }
            (Job::Publish { .. }, _) => {
                self.response = Some(Response::bad_request("rejected Unable to publish message. Check queue limits."));
            }
            (Job::Fetch(fetch), reply) => {
                let (methods, response) = fetch.on_reply(reply, content);
                methods.into_iter().for_each(|method| self.send(method));
                self.response = response;
            }
        }
        self.job = self.response.is_none().then_some(job);
    }

    fn send(&mut self, method: Method) {
        self.connection.send(CHANNEL, method);
    }

    fn on_error(&mut self, CloseReply { code, text }: &CloseReply) {
        let explanation = text.split_once(" - ").map_or(text.as_str(), |(_, explanation)| explanation);
        let Some(job) = self.job.take() else { return };
        self.response = Some(match (job, code) {
            (_, 530) | (Job::Call(..), 403) => Response::not_authorised("Access refused."),
            (Job::Call(..), 404) => Response::not_found(explanation),
            (Job::Call(..), _) => Response::bad_request(explanation),
            (Job::Fetch(_), 403) => Response::not_authorised(text),
            (Job::Fetch(_), 404) => Response::not_found(text),
            _ => Response::bad_request(format!("{code} {text}")),
        });
    }
}
