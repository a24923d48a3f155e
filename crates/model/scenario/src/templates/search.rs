//! Writes the variant `search`, which `odradek new` adds to every scenario.

use plan::write::string_array;
use plan::{Plan, System};

use crate::draw::swarm::{MARK_FAMILIES, families};
use crate::help::templates::SearchVariant;
use crate::systems;

/// Returns two variants to append to a new scenario: its default, and `search`, in which each seed draws faults and
/// settings in place of the written faults. With `keeps_cluster`, no setting of the brokers is drawn.
pub fn search_variant(system: System, keeps_cluster: bool) -> String {
    render(system, keeps_cluster, "", "")
}

/// The variant `search` for a scenario with programs, whose clients have their libraries' timeouts.
pub fn search_variant_for_programs(plan: &Plan, keeps_cluster: bool) -> String {
    let outages = plan.system().catalogue().long_outages;
    let seconds = outages.request.max(outages.session).millis() / 1000 + 110;
    let mut set =
        format!("\"phases.chaos\"      = \"{seconds}s\"        # longer than the usual timeouts of clients\n");
    for consumer in plan.consumers.iter().filter(|it| it.count == 1 && it.program.is_some()) {
        let table = if consumer.output.is_some() { "processor" } else { "consumer" };
        set +=
            &format!("\"{table}.{}.count\" = 2        # remove this if only one instance ever runs\n", consumer.name);
    }
    for producer in plan.producers.iter().filter(|it| it.program.is_none()) {
        set += &format!("\"producer.{}.rate\" = \"1/s\"\n", producer.name);
    }
    let chaos = "at_steps  = \"70%\"                   # in this share of the seeds, faults hit the requests of your services\n";
    render(plan.system(), keeps_cluster, &set, chaos)
}

/// `set` and `chaos` are further lines of the two tables.
fn render(system: System, keeps_cluster: bool, set: &str, chaos: &str) -> String {
    let dialect = systems::of_system(system);
    let families = families(dialect).into_iter().filter(|family| !MARK_FAMILIES.contains(family));
    let drawn = families.filter(|family| !keeps_cluster || *family == "clients");
    let swarm = string_array(&drawn.map(str::to_owned).collect::<Vec<_>>());
    let SearchVariant { settle, max_down, allow } = dialect.search_variant();
    let allow = allow
        .map_or(String::new(), |it| format!("\"expect.allow+\"     = [\"{it}\"]   # adds to `allow` under [expect]\n"));
    format!(
        r#"
[[variant]]                         # runs the faults above, unless you choose another variant
name    = "written"
default = true

[[variant]]                         # odradek sweep THIS-FILE --variant search --seeds 200
name = "search"

[variant.set]                       # removes the faults above, and allows more time to recover
fault               = []
note                = []
"chaos.weights"     = {{}}            # the default mix of faults
"phases.settle"     = "{settle}"
"expect.sometimes"  = []
"expect.eventually" = []
{allow}{set}
[variant.chaos]                     # random faults, which differ with each seed
max_down  = {max_down}
{chaos}at_events = "40%"                   # this share of the faults follows a protocol event, such as a vote
holds     = "all"                   # requests of any API may be delayed
outages   = "long"                  # some outages outlast every timeout
# Each seed also varies these groups of settings. Settings that you write in this file never change.
swarm     = {swarm}
"#
    )
}
