//! Serializes a caller as TOML.

use super::Caller;
use crate::Duration;
use crate::input::Fields;
use crate::write::{Writer, quoted, text};

impl Writer {
    pub(crate) fn caller(&mut self, caller: &Caller, bursts: &[crate::Burst]) {
        self.header("[[caller]]");
        self.key("name", text(&caller.name));
        self.key("count", caller.count);
        self.key("url", text(&caller.url));
        self.key("method", text(&caller.method));
        self.key("rate", quoted(caller.rate));
        crate::bursts::write(self, bursts);
        self.optional("delay", (caller.delay != Duration::ZERO).then(|| quoted(caller.delay)));
        self.request_content(caller);
        self.key("timeout", quoted(caller.timeout));
        self.key("retries", caller.retries);
        self.key("backoff", quoted(caller.backoff));
        self.key("fact", text(&caller.fact));
        self.optional("accepted", (!caller.accepted.is_empty()).then(|| format!("{:?}", caller.accepted)));
        for request in &caller.setup {
            self.header("[[caller.setup]]");
            self.key("url", text(&request.url));
            self.key("method", text(&request.method));
            self.request_content(request);
        }
    }

    fn request_content(&mut self, request: &Caller) {
        self.optional("fields", request.fields.as_ref().map(Fields::to_toml));
        self.optional("body", request.body.as_deref().map(text));
        self.texts("headers", &request.headers);
    }
}
