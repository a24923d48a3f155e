//! Lists the host names and ports by which programs reach each other, stubs and servers.

use crate::{Caller, Endpoint, HttpUrl, Plan, Problem, StubPreset};

impl Plan {
    /// All endpoints, in the order in which they get their IP addresses.
    pub fn endpoints(&self) -> Vec<Endpoint> {
        let mut endpoints = Vec::new();
        for stub in &self.stubs {
            let endpoint = Endpoint::http(&stub.name, &stub.aliases, Some(stub.port), vec![stub.name.clone()]);
            let is_smtp = matches!(stub.preset, Some(StubPreset::Smtp { .. }));
            let (scheme, suffix) = (if is_smtp { "smtp" } else { "http" }, if stub.tls { "s" } else { "" });
            let url = Some(format!("{scheme}{suffix}://{}:{}", stub.name, stub.port));
            endpoints.push(Endpoint { url, ..endpoint });
        }
        endpoints.extend(self.servers.iter().map(crate::Server::endpoint));
        for program in self.programs() {
            let nodes = self.group(&program.service).unwrap_or_default();
            endpoints.push(Endpoint::http(&program.service, &program.aliases, program.port, nodes));
        }
        endpoints
    }

    /// The endpoint with this name, if any.
    pub fn endpoint(&self, name: &str) -> Option<Endpoint> {
        self.endpoints().into_iter().find(|endpoint| endpoint.name == name)
    }
}

impl Caller {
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
