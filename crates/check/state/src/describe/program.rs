//! Describes the events of the user's own programs and of HTTP stubs, and says what to do about their warnings.

use trace::EventKind;

use crate::describe::truncate_text;

/// Describes the position of a program at one of its steps.
pub(crate) fn describe_step(step: trace::Name, is_before: bool) -> String {
    format!("{} `{step}`", if is_before { "before" } else { "after" })
}

/// The name of a commit in an event has the form `COMMIT to SERVER (LAST WRITE)`, as in a scenario.
pub(crate) fn without_last_write(step: trace::Name) -> trace::Name {
    step.as_str().split_once(" (").map_or(step, |(commit, _)| trace::Name::new(commit))
}

/// Describes one of [`trace::program_events`].
pub(crate) fn describe(kind: &EventKind) -> String {
    use EventKind as K;
    match kind {
        K::ProgramPrinted { is_stderr: false, line } => format!("prints: {line}"),
        K::ProgramPrinted { is_stderr: true, line } => format!("prints to stderr: {line}"),
        K::ProgramExited { status, was_requested } => {
            format!("ends {}", describe_exit(status.as_str(), *was_requested))
        }
        K::ProgramWarned { problem, subject } => describe_program_warning(problem.as_str(), subject.as_str()),
        K::ProgramFailed { message, .. } => message.to_string(),
        K::HttpRequested { client, method, path, status } => {
            format!("responds {status} to {method} {} of {client}", truncate_text(path))
        }
        K::ProgramListening { port } => format!("listens on port {port}"),
        K::ReleaseStarted { release } => format!("runs {release}"),
        K::ServerReady => "is ready".to_owned(),
        K::QueryRan { query, rows: 1 } => format!("returns 1 row for the query {query}"),
        K::QueryRan { query, rows } => format!("returns {rows} rows for the query {query}"),
        K::CallSent { call, attempt: 1, method, url } => {
            format!("sends request {call}: {method} {}", truncate_text(url))
        }
        K::CallSent { call, attempt, .. } => format!("sends request {call} again, attempt {attempt}"),
        K::CallEnded { call, status: 0, error } => format!("gets no response to request {call}: {error}"),
        K::CallEnded { call, status, .. } => format!("gets status {status} for request {call}"),
        K::MayHaveDone { what, id } => format!("may have {what} {}", truncate_text(id)),
        K::StepReached { step, is_before } => format!("is {}", describe_step(*step, *is_before)),
        K::JourneyTraced { journey } => {
            let id = journey.messages.first().map_or("", |message| &message.id);
            let mistake = journey.mistake.as_ref().map(|it| format!(": {}", it.text)).unwrap_or_default();
            format!("journey of {} in the flow {}{mistake}", truncate_text(id), journey.flow)
        }
        other => unreachable!("{} is no event of a program", other.name()),
    }
}

pub(crate) fn describe_exit(status: &str, was_requested: bool) -> String {
    format!("with {status}{}", if was_requested { " after SIGTERM" } else { "" })
}

/// Describes a `ProgramWarned` event. The text follows the name of the node.
pub fn describe_program_warning(problem: &str, subject: &str) -> String {
    match problem {
        "address-refused" => format!("was refused a connection to {subject}"),
        "unserved-protocol" => format!("was refused a connection to {subject}, which needs --original"),
        "loopback-only" => format!("was refused a connection to {subject}, which listens only at 127.0.0.1"),
        "unreachable" => format!("cannot reach {subject}"),
        "unknown-call" => format!("got ENOSYS for the system call {subject}"),
        "unseeded-random" => format!("may read random numbers from the processor, in {subject}"),
        "not-repeatable" => format!("does not repeat from here on, because a thread spins in {subject}"),
        "bad-protocol" => format!("sent {subject}"),
        "tls-port" => format!("was refused a connection to {subject}, a port of TLS"),
        "tls-failed" => format!("could not connect to {subject}"),
        "openwire" if subject.starts_with("OpenWire") => format!("sent {subject}"),
        "openwire" => format!("was refused a connection to {subject}, the port of OpenWire"),
        "repeated-error" => format!("printed the same error hundreds of times in a second: {subject}"),
        "bad-request" => format!("got a malformed or oversized request from {subject}, and responded 400"),
        "unreadable-body" => format!("cannot decode a request's body with the Content-Encoding {subject}"),
        "unreadable-schema" => format!("cannot read the schema of the subject {subject}"),
        "bad-mail" => format!("refused a command of {subject}"),
        "mail-over-tls" => format!("refused TLS to {subject}"),
        "hidden-path" => format!("looked for {subject}, which is hidden from programs"),
        "old-temporary-file" => format!("continues from a temporary file that is older than the run: {subject}"),
        // Only stored traces have this warning.
        "writes-outside" => format!("writes outside its working folder, to {subject}"),
        "mapped-file" => format!("lost power, but kept all unsynced data of the mapped file {subject}"),
        "output-omitted" => "printed too much, so its later lines are not kept".to_owned(),
        "unused-port" => format!("does not listen on its port {subject}, which nothing has tried to reach"),
        "killed-after-grace" => format!("was killed {subject} after SIGTERM"),
        "sigterm-not-forwarded" => format!("ended at SIGTERM without passing it on to its child {subject}"),
        "removed-request" => format!("was refused {subject}, which Kafka 4.0 removed"),
        "unserved-request" => format!("was refused {subject}, which these brokers do not serve"),
        "not-persistent" => format!("sends messages that are not persistent to {subject}"),
        "expiration" => format!("sends messages with a time to live to {subject}"),
        "ignored-setting" => format!("sets `{subject}`, which the simulated client ignores"),
        "selector" => format!("subscribes to {subject} with a selector"),
        "unchecked-compatibility" => {
            format!("accepted a new version of a schema without checking its compatibility: {subject}")
        }
        "unknown-route" | "unknown-registry-route" => format!("has no route for {subject}, and responded 404"),
        other => format!("{other}: {subject}"),
    }
}

/// Says what to do about a `ProgramWarned` event with this problem.
pub fn program_warning_help(problem: &str) -> Option<&'static str> {
    Some(match problem {
        "address-refused" => {
            "Only the scenario's nodes exist. Add a [[server]], a [[service]] or a [[stub]], and pass {url:NAME} in `env`. \
             If the node exists under another name or port, add HOST:PORT to its `aliases`, or to those of [cluster]."
        }
        "unserved-protocol" => {
            "No built-in broker serves this protocol. Run with --original, and enable the plugin or connector in \
             [original]. If the program means another server, add a [[server]]."
        }
        "loopback-only" => "Other nodes cannot reach a loopback address. Let the program bind to 0.0.0.0.",
        "unreachable" => {
            "UDP leads nowhere, and a Unix socket only to the same node. That is harmless for metrics and logs; \
             otherwise use TCP."
        }
        "unknown-call" => {
            "Most libraries fall back to an older call. If the program fails here, report the call's name, and test with \
             `odradek serve` meanwhile."
        }
        "unseeded-random" => {
            "This processor cannot hide RDRAND, and the file has no unwind data with which to replace it. If `odradek \
             check` finds a difference, use a machine with `cpuid_fault` in /proc/cpuinfo."
        }
        "not-repeatable" => {
            "Odradek cannot count the passes of this loop, so real time decides when other threads run, and the same seed may give \
             another run. Add a sleep to a loop that waits. For a long computation, raise ODRADEK_SPIN_SECONDS."
        }
        "not-persistent" => {
            "A classic queue or ActiveMQ loses them when its broker stops. Set `delivery_mode` to 2, `durable` in AMQP 1.0, or `persistent:true` in STOMP."
        }
        "expiration" => {
            "An original broker does not report expiry, so the program's missing messages count as expired."
        }
        "selector" => {
            "The selector is not evaluated, so a message that stays in the queue is not held against the program."
        }
        "bad-protocol" => {
            "Check that the address is that of the right broker or stub. TLS needs `tls = true` there, HTTP/2 must be \
             switched off, and a protocol that is not built in needs --original."
        }
        "tls-port" => {
            "Write `tls = true` in [cluster] or in the [[stub]]. Its `aliases` need the host, without the port."
        }
        "tls-failed" => {
            "A program needs TLS where the scenario has `tls = true`, with the authority in {ca} or {truststore}."
        }
        "openwire" => {
            "On ActiveMQ, pass {openwire} in `env`. The port of an alias HOST:PORT leads to AMQP, so write only the host."
        }
        "repeated-error" => "Such a loop makes the run slow. Let the program wait between its attempts.",
        "hidden-path" => {
            "Odradek's own outputs and `.git` change between runs, so they are absent from `dir`. If the program needs this \
             path, keep a copy outside `dir`. A folder named `runs` is visible once it has a file of your own."
        }
        "old-temporary-file" => "Each node changes its own copy. If the file is left from an earlier start, delete it.",
        "mail-over-tls" => {
            "Switch off STARTTLS and SSL in the mail client's settings, such as `mail.smtp.starttls.enable` or \
             `EMAIL_USE_TLS`."
        }
        "mapped-file" => {
            "Writes to a shared mapping are invisible, so the run cannot find a missing `msync` or `fsync` of this file. If \
             the program has a setting for it, let it write the file without `mmap`."
        }
        "output-omitted" => "Lower the program's log level.",
        "unused-port" => "Remove its `port`.",
        "killed-after-grace" => {
            "Let the program exit on SIGTERM, or raise `grace`. Process 1 of a container needs a handler for that, or `init_process = true`."
        }
        "sigterm-not-forwarded" => {
            "The child was killed before its handler could run. In a shell, start it with `exec`."
        }
        "removed-request" => {
            "Upgrade the client library or raise its protocol version. If your cluster is older, set \
             inter.broker.protocol.version in `config` of [cluster]."
        }
        "unserved-request" => "Check the client library's protocol version. If Kafka serves it, run with --original.",
        "unchecked-compatibility" => "A real registry may refuse it. Use the same schema in every writer of the topic.",
        "unknown-registry-route" => "The stub has only the routes that serializers call. Avoid this call in the test.",
        "unreadable-body" => "The fact has the encoded bytes. Send the body plain, or with gzip or deflate.",
        "unreadable-schema" => "Flows cannot read values with this schema. Correct it, or match them by key or header.",
        "unknown-route" => "Add the request to the stub's `routes`.",
        _ => return None,
    })
}
