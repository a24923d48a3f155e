//! Responds for a stub with `preset = "schema-registry"`.

use crate::HasPrograms;
use formats::Unsupported;
use host::CloseReason;
use http1::{self as http, Request};
use trace::{EventId, EventKind, Name};

use super::{Server, recorded, truncate};

impl Server {
    /// The schemas are in the run's state, so they outlive the stub's process, as a real registry's do in their topic.
    pub(super) async fn respond_as_registry(&self, request: &Request, cause: EventId) -> Result<EventId, CloseReason> {
        let response =
            self.state.contents.schemas.borrow_mut().respond(&request.method, &request.target, &request.body);
        let (client, method, status) =
            (self.connection.peer, Name::new(&truncate(&request.method, 20)), response.status);
        let kind = EventKind::HttpRequested { client, method, path: recorded(&request.target).into(), status };
        let requested = self.host.emit(cause, kind);
        if let Some(unsupported) = response.unsupported {
            let problem = match unsupported {
                Unsupported::Route => "unknown-registry-route",
                Unsupported::Compatibility => "unchecked-compatibility",
            };
            let path = request.target.split('?').next().unwrap_or_default();
            self.state.programs().warn(&self.host, requested, problem, &format!("{method} {path}"));
        }
        if let Some(reason) = &response.unreadable_schema {
            self.state.programs().warn(&self.host, requested, "unreadable-schema", reason);
        }
        self.connection.sender.send(requested, http::response(Some(request), status, &response.body)).await
    }
}
