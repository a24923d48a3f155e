//! Responds for a stub with `preset = "schema-registry"`.

use formats::Unsupported;
use host::CloseReason;
use http1::{self as http, Request};
use trace::EventId;

use super::Server;

impl Server {
    /// The schemas are in the run's state, so they outlive the stub's process, as a real registry's do in their topic.
    pub(super) async fn respond_as_registry(&self, request: &Request, cause: EventId) -> Result<EventId, CloseReason> {
        let response =
            self.run.state.contents.schemas.borrow_mut().respond(&request.method, &request.target, &request.body);
        let (requested, method) = self.record_request(request, response.status, cause);
        if let Some(unsupported) = response.unsupported {
            let problem = match unsupported {
                Unsupported::Route => "unknown-registry-route",
                Unsupported::Compatibility => "unchecked-compatibility",
            };
            let path = request.target.split('?').next().unwrap_or_default();
            self.warn(requested, problem, &format!("{method} {path}"));
        }
        if let Some(reason) = &response.unreadable_schema {
            self.warn(requested, "unreadable-schema", reason);
        }
        self.connection.sender.send(requested, http::response(Some(request), response.status, &response.body)).await
    }
}
