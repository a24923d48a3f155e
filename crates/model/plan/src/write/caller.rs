//! Writes `[[caller]]`.

use crate::Caller;
use crate::keys::Writer;
use crate::tables::caller::keys;
use crate::tables::input::Fields;

pub(super) fn write(out: &mut Writer, caller: &Caller) {
    out.header("caller");
    out.key(keys::NAME, &caller.name);
    out.key(keys::COUNT, &caller.count);
    out.key(keys::URL, &caller.url);
    out.key(keys::METHOD, &caller.method);
    out.key(keys::RATE, &caller.rate);
    super::service::write_bursts(out, keys::BURSTS, &caller.bursts);
    out.key(keys::DELAY, &caller.delay);
    write_content(out, caller);
    out.fields(caller);
    out.key(keys::FACT, &caller.fact);
    out.key(keys::ACCEPTED, &caller.accepted.iter().copied().map(u32::from).collect());
    for request in &caller.setup {
        out.nested_header(keys::SETUP);
        out.key(keys::URL, &request.url);
        out.key(keys::METHOD, &request.method);
        write_content(out, request);
    }
}

fn write_content(out: &mut Writer, request: &Caller) {
    out.literal(keys::FIELDS, request.fields.as_ref().map(Fields::to_toml));
    out.optional(keys::BODY, request.body.as_ref());
    out.key(keys::HEADERS, &request.headers);
}
