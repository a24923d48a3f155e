//! Writes `[[caller]]`.

use crate::Caller;
use crate::keys::Writer;
use crate::tables::caller::keys;

pub(super) fn write(out: &mut Writer, caller: &Caller) {
    out.header("caller");
    out.fields(caller);
    for request in &caller.setup {
        out.nested_header(keys::SETUP);
        out.keys(request, Caller::REQUEST_KEYS);
    }
}
