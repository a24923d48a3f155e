//! An authenticated request, with the parts that all handlers use.

use amqp::v091::Method;
use rabbitmq_metadata::User;
use serde_json::Value;

use crate::session::{Job, Session};
use crate::view::Vhost;
use crate::{Action, Response, View, body, listing};

/// A handler's result. An error is a response too.
pub type Handled = Result<Action, Response>;

pub const ADMINISTRATORS: &[&str] = &["administrator"];
pub const MONITORS: &[&str] = &["administrator", "monitoring"];

pub struct Call<'a> {
    pub view: &'a View<'a>,
    pub user: &'a User,
    /// The decoded segments of the path, by the names that the route gives them.
    pub segments: Vec<(&'static str, String)>,
    pub query: Vec<(String, String)>,
    pub body: &'a [u8],
}

impl<'a> Call<'a> {
    /// A segment that only some of a handler's routes have.
    pub fn optional(&self, name: &str) -> Option<&str> {
        let value = self.segments.iter().find(|it| it.0 == name)?.1.as_str();
        Some(if value == "amq.default" && matches!(name, "exchange" | "source" | "to_exchange") { "" } else { value })
    }

    pub fn segment(&self, name: &str) -> &str {
        self.optional(name).expect("each route of the handler has the segment")
    }

    pub fn parameter(&self, name: &str) -> Option<&str> {
        self.query.iter().find(|it| it.0 == name).map(|it| it.1.as_str())
    }

    pub fn is_set(&self, parameter: &str) -> bool {
        self.parameter(parameter) == Some("true")
    }

    /// The virtual host of the path, for reading or deleting.
    pub fn vhost(&self) -> Result<Vhost<'a>, Response> {
        self.view.vhost(self.segment("vhost")).ok_or_else(Response::missing)
    }

    /// The virtual host of the path, for adding something to it.
    pub fn target_vhost(&self) -> Result<Vhost<'a>, Response> {
        self.vhost().map_err(|_| Response::not_found("vhost_not_found"))
    }

    pub fn may_open(&self, vhost: Vhost) -> bool {
        self.view.accounts.may_open(&self.user.name, vhost.stored.name())
    }

    /// The virtual hosts in which the user has a permission, or all if the user has one of the `tags`.
    pub fn visible_vhosts(&self, tags: &[&str]) -> Vec<Vhost<'a>> {
        self.view.vhosts().into_iter().filter(|vhost| self.user.has_any_tag(tags) || self.may_open(*vhost)).collect()
    }

    /// The virtual hosts whose objects a list has: that of the path, or else all that the user may see.
    pub fn listed_vhosts(&self, tags: &[&str]) -> Result<Vec<Vhost<'a>>, Response> {
        if self.optional("vhost").is_some() { Ok(vec![self.vhost()?]) } else { Ok(self.visible_vhosts(tags)) }
    }

    pub fn body(&self, required: &[&str]) -> Result<Value, Response> {
        body::parse(self.body, required)
    }

    pub fn object(&self, object: Value) -> Handled {
        Ok(Response::json(200, listing::select_columns(self, object)).into())
    }

    pub fn list(&self, items: Vec<Value>) -> Handled {
        Ok(Response::json(200, listing::arrange(self, items)?).into())
    }

    /// Does a job as the user's AMQP client.
    pub fn connect(&self, vhost: Vhost, job: Job) -> Handled {
        Ok(Action::Connect(Box::new(Session::new(&self.user.name, body::short(vhost.name)?, job))))
    }

    /// Sends a method as the user's AMQP client, and `response` if it succeeds.
    pub fn send(&self, vhost: Vhost, method: Method, response: Response) -> Handled {
        self.connect(vhost, Job::Call(Some(method), response))
    }
}
