//! Writes `[[stub]]`.

use crate::keys::{ToToml, Writer};
use crate::tables::stub::{keys, route};
use crate::values::toml::text;
use crate::{Stub, StubPreset, StubRoute};

pub(super) fn write(out: &mut Writer, stub: &Stub) {
    out.header("stub");
    out.keys(stub, &[keys::NAME, keys::PORT, keys::ALIASES]);
    if stub.preset.is_some() {
        out.omit(keys::ROUTES);
    }
    out.fields(stub);
    out.literal(keys::PRESET, stub.preset.as_ref().map(|preset| text(preset.name())));
    if let Some(StubPreset::Smtp { fact, latency }) = &stub.preset {
        out.key(keys::FACT, fact);
        out.key(keys::LATENCY, latency);
    }
}

impl ToToml for StubRoute {
    const HAS_OWN_LINE: bool = true;

    fn to_toml(&self) -> String {
        super::inline("stub.routes", |out| {
            out.fields_except(self, &[route::ACCEPTED, route::IDEMPOTENCY_HEADER]);
            out.fields(self);
        })
    }
}
