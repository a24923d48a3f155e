//! Writes `[[stub]]`.

use crate::keys::Writer;
use crate::tables::stub::{keys, route};
use crate::values::toml::{multiline_array, text};
use crate::{Stub, StubPreset, StubRoute};

pub(super) fn write(out: &mut Writer, stub: &Stub) {
    out.header("stub");
    out.key(keys::NAME, &stub.name);
    out.key(keys::PORT, &stub.port);
    out.key(keys::ALIASES, &super::program::alias_texts(&stub.aliases));
    out.fields(stub);
    out.literal(keys::PRESET, stub.preset.as_ref().map(|preset| text(preset.name())));
    match &stub.preset {
        None => {
            let routes = stub.routes.iter().map(|route| out.inline("stub.routes", |out| write_route(out, route)));
            out.literal(keys::ROUTES, multiline_array(routes));
        }
        Some(StubPreset::SchemaRegistry) => {}
        Some(StubPreset::Smtp { fact, latency }) => {
            out.key(keys::FACT, fact);
            out.key(keys::LATENCY, latency);
        }
    }
}

fn write_route(out: &mut Writer, route: &StubRoute) {
    out.key(route::METHOD, &route.method);
    out.key(route::PATH, &route.path);
    out.key(route::STATUS, &route.status);
    out.key(route::BODY, &route.body);
    out.key(route::LATENCY, &route.latency);
    out.key(route::FACT, &route.fact);
    out.fields(route);
}
