//! Serializes a plan as TOML, in the grammar of scenarios.

use std::collections::BTreeMap;
use std::fmt::{Display, Write};

use crate::failures::Source;
use crate::fault::ParameterValue;
use crate::input::Input;
use crate::{
    Cluster, Config, Core, Duration, FailurePolicy, Failures, Fault, Latency, Payload, Plan, Producer, Reaction,
    SCHEMA, Selector, System, Trigger, Value,
};

pub(crate) fn plan(plan: &Plan) -> String {
    let mut out = Writer { out: String::new() };
    out.key("schema", SCHEMA);
    out.key("name", text(&plan.name));
    out.key("intent", text(&plan.intent));
    out.key("seed", plan.seed);
    out.key("schedule_seed", plan.schedule_seed);
    if !plan.buggify.is_empty() {
        out.key("buggify", string_array(&plan.buggify));
    }
    if plan.has_cluster() {
        out.cluster(plan);
        out.original(&plan.original);
        out.users(&plan.security.users);
    }
    (plan.system.catalogue().write_deployment)(&mut out, plan);
    plan.services.iter().for_each(|service| out.service(plan, service));
    plan.stubs.iter().for_each(|stub| out.stub(stub));
    plan.servers.iter().for_each(|server| out.server(server));
    plan.callers.iter().for_each(|caller| out.caller(caller, plan.bursts_of(&caller.name)));
    out.header("[network]");
    out.key("latency", latency(&plan.network.latency));
    if let Some(bandwidth) = plan.network.bandwidth {
        out.key("bandwidth", quoted(bandwidth));
    }
    out.key("loss", quoted(plan.network.loss));
    // Only the machines of a cluster have simulated disks.
    if plan.has_cluster() {
        out.header("[disk]");
        out.key("sync", latency(&plan.disk.sync));
    }
    out.header("[phases]");
    out.key("warmup", quoted(plan.phases.warmup));
    out.key("chaos", quoted(plan.phases.chaos));
    match &plan.core {
        Core::All => out.key("settle", quoted(plan.phases.settle)),
        Core::Random => out.key("settle", format!("{{ for = {}, core = \"random\" }}", quoted(plan.phases.settle))),
        Core::Nodes(names) => {
            out.key("settle", format!("{{ for = {}, core = {} }}", quoted(plan.phases.settle), string_array(names)));
        }
    }
    out.optional("ends_early", plan.ends_early.then_some(true));
    out.optional("programs_start", plan.programs_start.map(quoted));
    out.optional("inputs_start", plan.inputs_start.map(quoted));
    out.optional("inputs_pause", plan.inputs_pause.map(|(start, _)| quoted(start)));
    out.optional("inputs_resume", plan.inputs_pause.map(|(_, end)| quoted(end)));
    out.optional("inputs_stop", plan.inputs_stop.map(quoted));
    out.optional("restart_grid", plan.restart_grid.map(quoted));
    out.optional("restart_backoff", plan.restart_backoff.map(quoted));
    out.optional("warmups", plan.warmups);
    out.optional("extension", plan.extension.filter(|_| plan.has_application()).map(quoted));
    plan.faults.iter().for_each(|fault| out.fault(plan, fault));
    for reseed in &plan.reseeds {
        out.header("[[reseed]]");
        out.key("at", quoted(reseed.at));
        out.key("seed", reseed.seed);
        if !reseed.faults {
            out.key("faults", false);
        }
    }
    for note in &plan.notes {
        out.header("[[note]]");
        out.trigger(&note.trigger);
        let texts: Vec<String> = note
            .text
            .iter()
            .map(|(language, translation)| format!("{} = {}", key(language), text(translation)))
            .collect();
        out.key("text", inline_table(&texts));
    }
    out.expect(plan);
    if !plan.control.is_empty() {
        out.header("[control]");
        out.key("set", inline_table(&format_overrides(&plan.control)));
    }
    out.out
}

pub(crate) struct Writer {
    out: String,
}

impl Writer {
    fn line(&mut self, line: impl Display) {
        writeln!(self.out, "{line}").expect("writing to a String cannot fail");
    }

    pub(crate) fn key(&mut self, name: &str, value: impl Display) {
        self.line(format_args!("{name} = {value}"));
    }

    pub(crate) fn optional(&mut self, name: &str, value: Option<impl Display>) {
        value.into_iter().for_each(|value| self.key(name, value));
    }

    pub(crate) fn header(&mut self, header: &str) {
        self.line(format_args!("\n{header}"));
    }

    pub(crate) fn config(&mut self, config: &Config) {
        self.settings("config", config);
    }

    pub(crate) fn settings(&mut self, key: &str, config: &Config) {
        if !config.is_empty() {
            self.key(key, settings(config));
        }
    }

    fn cluster(&mut self, plan: &Plan) {
        let cluster = &plan.cluster;
        self.header("[cluster]");
        // Left out for the default, so that builds without the key can read the plan.
        if plan.system != System::default() {
            self.key("system", quoted(plan.system));
        }
        self.key("brokers", cluster.brokers);
        (plan.system.catalogue().write_cluster_keys)(self, plan);
        self.aliases(&plan.cluster_aliases);
        self.optional("tls", plan.security.tls.then_some(true));
        // Even an empty `flaws` list would change the default Kafka version to 2.6.
        if !cluster.flaws.is_empty() {
            self.key("flaws", string_array(&cluster.flaws));
        }
        if let Some(restart) = cluster.restart.filter(|restart| *restart != Cluster::RESTART) {
            self.key("restart", quoted(restart));
        } else if cluster.restart.is_none() {
            self.key("restart", quoted("never"));
        }
        self.config(&cluster.config);
        for broker in &cluster.overrides {
            self.header("[[cluster.broker]]");
            self.key("id", broker.id);
            if let Some(rack) = &broker.rack {
                self.key("rack", text(rack));
            }
            self.config(&broker.config);
        }
    }

    pub(crate) fn failure_policy(&mut self, policy: &FailurePolicy, source: Source) {
        match &policy.fails {
            Failures::Never => {}
            Failures::Share(share) => self.key("fails", quoted(share)),
            Failures::Messages(numbers) => self.key("fails", format!("{numbers:?}")),
        }
        let duration = |time: Duration| if time == Duration::NEVER { text("ever") } else { quoted(time) };
        self.optional("fails_for", policy.fails_for.map(duration));
        self.optional("retries", Some(policy.retries).filter(|retries| *retries > 0));
        self.optional("backoff", (policy.backoff != Duration::ZERO).then(|| quoted(policy.backoff)));
        let (stages_key, to_key) = source.stage_keys();
        let stages = policy.retry_stages.iter();
        let stages: Vec<String> =
            stages.map(|it| format!("{{ {to_key} = {}, delay = {} }}", text(&it.to), quoted(it.delay))).collect();
        self.optional(stages_key, (!stages.is_empty()).then(|| format!("[{}]", stages.join(", "))));
        self.key("on_failure", text(policy.on_failure.name()));
        if let Reaction::DeadLetter(to) = &policy.on_failure {
            self.key("dead_letter", text(to));
        }
    }

    /// Writes the rate, the keys and the payload.
    pub(crate) fn workload(&mut self, producer: &Producer, input: Option<&Input>) {
        self.key("rate", quoted(producer.rate));
        self.key("keys", producer.keys);
        self.optional("key", (producer.keys > 0).then(|| text(&producer.key)));
        input.into_iter().for_each(|input| crate::input::write(self, input));
        match &producer.payload {
            _ if input.is_some_and(|input| input.fields.is_some() || !input.samples.is_empty()) => {}
            Payload::Bytes(size) => self.key("value", quoted(size)),
            Payload::Template(template) => self.key("template", text(template)),
            Payload::Fields(fields) => {
                let parts: Vec<String> =
                    fields.iter().map(|(name, value)| format!("{} = {}", key(name), text(value))).collect();
                self.key("fields", inline_table(&parts));
            }
        }
    }

    fn trigger(&mut self, trigger: &Trigger) {
        match trigger {
            Trigger::At(at) => self.key("at", quoted(at)),
            Trigger::When { condition, after } => {
                self.key("when", quoted(condition));
                self.key("after", quoted(after));
            }
        }
    }

    fn fault(&mut self, plan: &Plan, fault: &Fault) {
        self.header("[[fault]]");
        self.key("id", text(&fault.id));
        self.trigger(&fault.trigger);
        self.optional("step", plan.fault_steps.get(&fault.id).map(crate::AtStep::to_toml));
        self.key("kind", quoted(fault.kind.name()));
        for (key, value) in fault.kind.values() {
            self.key(key, parameter(&value));
        }
        self.optional("upgrade_to", plan.original.upgrades.get(&fault.id).map(|release| text(release)));
        if fault.optional {
            self.key("optional", true);
        }
        if let Some(limit) = fault.max_down {
            self.key("max_down", limit);
        }
    }

    fn expect(&mut self, plan: &Plan) {
        let expect = &plan.expect;
        self.header("[expect]");
        self.key("always", string_array(&expect.always));
        self.key("never", string_array(&expect.never.iter().map(ToString::to_string).collect::<Vec<_>>()));
        self.key("sometimes", string_array(&expect.sometimes));
        self.key("allow", string_array(&expect.allow));
        let eventually: Vec<String> = expect
            .eventually
            .iter()
            .map(|entry| format!("{{ that = {}, within = {} }}", quoted(&entry.that), quoted(entry.within)))
            .collect();
        self.key("eventually", format!("[{}]", eventually.join(", ")));
        self.key("violation", string_array(&expect.violation));
        if !expect.unchecked.is_empty() {
            self.key("unchecked", string_array(&expect.unchecked));
        }
        self.flows(&plan.flows);
    }
}

/// Quotes and escapes a string for TOML.
pub fn text(value: &str) -> String {
    if value.chars().all(|character| matches!(character, ' '..='~') && character != '#') {
        return toml_writer::ToTomlValue::to_toml_value(value);
    }
    // A basic string on one line: the program prints some characters as `\uXXXX`, which a literal string would not decode.
    let escape = |character: char| match character {
        '"' | '\\' => format!("\\{character}"),
        '\n' => "\\n".to_owned(),
        control if control.is_control() => format!("\\u{:04x}", u32::from(control)),
        other => other.to_string(),
    };
    format!("\"{}\"", value.chars().map(escape).collect::<String>())
}

pub(crate) fn quoted(value: impl Display) -> String {
    text(&value.to_string())
}

/// Strings as an array on one line.
pub fn string_array(values: &[String]) -> String {
    format!("[{}]", values.iter().map(|value| text(value)).collect::<Vec<_>>().join(", "))
}

/// A TOML key, quoted unless it is valid as a bare key.
pub fn key(name: &str) -> String {
    let bare = !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_'));
    if bare { name.to_string() } else { text(name) }
}

/// An inline table of these entries, each of the form `key = value`.
pub fn inline_table(parts: &[String]) -> String {
    if parts.is_empty() { "{}".to_string() } else { format!("{{ {} }}", parts.join(", ")) }
}

fn format_overrides(set: &BTreeMap<String, String>) -> Vec<String> {
    set.iter().map(|(path, literal)| format!("{} = {literal}", text(path))).collect()
}

fn latency(latency: &Latency) -> String {
    format!("{{ p50 = {}, p99 = {} }}", quoted(latency.p50), quoted(latency.p99))
}

/// Settings as an inline table.
pub fn settings(config: &Config) -> String {
    let parts: Vec<String> = config
        .given()
        .map(|(name, value)| match value {
            Value::Text(value) => format!("{name} = {}", text(value)),
            other => format!("{name} = {other}"),
        })
        .collect();
    inline_table(&parts)
}

fn parameter(value: &ParameterValue) -> String {
    match value {
        ParameterValue::Selector(value) => selector(value),
        ParameterValue::Duration(value) => quoted(value),
        ParameterValue::Latency(value) => latency(value),
        ParameterValue::Direction(value) => quoted(value),
        ParameterValue::Keep(value) => quoted(value),
        ParameterValue::Until(value) => quoted(value),
        ParameterValue::Condition(value) => quoted(value),
        ParameterValue::Count(value) => value.to_string(),
        ParameterValue::Counts(values) => format!("{values:?}"),
        ParameterValue::Boolean(value) => value.to_string(),
        ParameterValue::Ratio(value) => quoted(value),
        ParameterValue::Bandwidth(value) => quoted(value),
        ParameterValue::Text(value) => text(value),
        ParameterValue::Partition((topic, index)) => text(&format!("{topic}/{index}")),
        ParameterValue::Settings(config) => settings(config),
    }
}

fn selector(selector: &Selector) -> String {
    match selector {
        Selector::List(parts) => string_array(&parts.iter().map(ToString::to_string).collect::<Vec<_>>()),
        one => quoted(one),
    }
}
