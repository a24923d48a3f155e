//! Holds the parts of the scenario of `odradek new --command` that are the same for all queue brokers.

use plan::write::text;

use crate::help::templates::Lines;

pub(crate) const VARIABLE: &str = "AMQP_URL = \"{url}\"";

pub(crate) const FLOW_COMMENT: &str = "# Each input needs an output with the same JSON field `id`. If your service keeps another field,\n\
                                       # name that one in `fields` and in `by`.";

pub(crate) fn input_fields(queue: &str, shares_keys: bool, out: &mut Lines) {
    let (keys, customer) = if shares_keys { ("keys   = 3\n", ", customer = \"customer-{k}\"") } else { ("", "") };
    out.add(format!("{keys}fields = {{ id = {}{customer} }}", text(&format!("{queue}-{{n}}"))));
}
