//! Models callers: built-in clients that send HTTP requests to a service.

mod url;
mod write;

use indexmap::IndexMap;

pub use self::url::HttpUrl;
use crate::input::Fields;
use crate::program::Endpoint;
use crate::{Duration, Plan, Problem, Rate};

/// A built-in client that sends HTTP/1.1 requests at a fixed rate, until the producers stop.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Caller {
    /// The client's name.
    pub name: String,
    /// The number of nodes.
    pub count: u32,
    /// The template of the URL.
    pub url: String,
    /// The method in upper case.
    pub method: String,
    /// The requests of each node.
    pub rate: Rate,
    /// The time for which the caller waits after its target has first listened.
    pub delay: Duration,
    /// The body as a JSON object. Excludes `body`.
    pub fields: Option<Fields>,
    /// The template of the body.
    pub body: Option<String>,
    /// The templates of the headers, by name.
    pub headers: IndexMap<String, String>,
    /// The limit for one attempt, from its connect to the end of its response.
    pub timeout: Duration,
    /// The number of attempts that may follow the first.
    pub retries: u32,
    /// The time between two attempts.
    pub backoff: Duration,
    /// The name of the fact that each accepted request reports.
    pub fact: String,
    /// The statuses with which the target accepts a request. Empty for 200 to 299.
    pub accepted: Vec<u16>,
    /// The requests before the first. Only their URL, method, headers and body count.
    pub setup: Vec<Caller>,
}

impl Caller {
    /// A caller of one node that sends GET requests, with the default of each other key.
    #[doc(hidden)]
    pub fn new(name: String, url: String, rate: Rate) -> Caller {
        Caller {
            fact: name.clone(),
            name,
            count: 1,
            url,
            method: "GET".to_owned(),
            rate,
            delay: Duration::ZERO,
            fields: None,
            body: None,
            headers: IndexMap::new(),
            timeout: Duration::from_secs(5),
            retries: 0,
            backoff: Duration::from_secs(1),
            accepted: Vec::new(),
            setup: Vec::new(),
        }
    }

    /// Whether a response with this status means that the target has accepted the request.
    pub fn accepts(&self, status: u16) -> bool {
        if self.accepted.is_empty() { matches!(status, 200..300) } else { self.accepted.contains(&status) }
    }

    /// The parts of the URL. Its path keeps the placeholders that differ between requests.
    ///
    /// # Errors
    /// If the URL is not one of plain HTTP. The reader refuses such a scenario.
    pub fn parse_url(&self, plan: &Plan) -> Result<HttpUrl, Problem> {
        HttpUrl::parse(&plan.expand(&self.url, ""))
    }

    /// The service, server or stub that gets the requests.
    pub fn target(&self, plan: &Plan) -> Option<Endpoint> {
        let url = self.parse_url(plan).ok()?;
        plan.endpoints().into_iter().find(|endpoint| url.names(endpoint))
    }
}

impl Plan {
    /// The caller with this name, if any.
    pub fn caller(&self, name: &str) -> Option<&Caller> {
        self.callers.iter().find(|caller| caller.name == name)
    }
}
