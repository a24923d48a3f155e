//! Words the problems that end a run with programs.

use std::io;
use std::path::Path;

use plan::{InputError, Problem};
use state::printed::PrintedError;
use tracer::ListeningPort;

use crate::environment::SPIN_VARIABLE;
use crate::lines::truncate;
use crate::log::{OutputLine, ProgramLog};
use crate::repeats::REPEATS;

/// The oracle that a violation by a program itself names.
pub const ORACLE: &str = "program";
/// The number of lines that a message quotes.
const QUOTED_LINES: usize = 3;
/// The length at which a quoted line is cut, in bytes.
const MAX_QUOTED_BYTES: usize = 200;
const SERVE: &str = "start a cluster with `odradek serve`, and run the program against it in real time";

/// The reason why a run ends early.
#[derive(Clone, Debug)]
pub enum Failure {
    /// A program cannot be started, or a record cannot be encoded.
    Start(InputError),
    /// A program that has started decides the verdict.
    Run {
        /// The kind of failure, as its signature names it.
        problem: &'static str,
        /// The effect on the verdict.
        severity: Severity,
        /// The failure as a sentence.
        message: String,
    },
}

/// The meaning of a failure for the verdict.
#[derive(Clone, Debug)]
pub enum Severity {
    /// The program has misbehaved, which fails the run.
    Violation {
        /// The start of the message, without remedies and quoted lines.
        headline: String,
    },
    /// The run could not be carried out.
    Error,
}

impl Failure {
    fn of_service(service: &str, problem: Problem) -> Failure {
        Failure::Start(InputError { service: Some(service.to_owned()), problem })
    }

    /// A failure that fails the run. `detail` is empty, or a suffix with further sentences.
    pub fn violation(problem: &'static str, headline: String, detail: &str) -> Failure {
        Failure::Run { problem, message: format!("{headline}{detail}"), severity: Severity::Violation { headline } }
    }

    /// The texts in which a secret may stand.
    pub fn texts_mut(&mut self) -> Vec<&mut String> {
        match self {
            Failure::Start(InputError { problem: Problem { message, help }, .. }) => {
                [message].into_iter().chain(help).collect()
            }
            Failure::Run { message, severity: Severity::Violation { headline }, .. } => vec![message, headline],
            Failure::Run { message, .. } => vec![message],
        }
    }

    /// The failure as text.
    pub fn message(&self) -> String {
        match self {
            Failure::Start(error) => error.describe("service"),
            Failure::Run { message, .. } => message.clone(),
        }
    }

    /// The failure for a program that the tracer cannot start.
    pub fn of_start(program: &plan::Program, error: &tracer::Error) -> Failure {
        let has_slash = program.command.first().is_some_and(|name| name.contains('/'));
        let help: String = match error {
            tracer::Error::NotFound(_) | tracer::Error::NotExecutable { .. } if program.container.is_some() => {
                "the image needs this program, executable for its user, and the interpreter or C library that it was built for; \
                 correct the image, `entrypoint` or `command`".into()
            }
            tracer::Error::NotFound(_) if has_slash => {
                format!("build it, or correct `command`; a relative path starts at {}", program.dir)
            }
            tracer::Error::NotFound(_) => {
                "install it or add its folder to PATH; for a file beside the scenario, write `./NAME` in `command`"
                    .into()
            }
            // The file exists, so the kernel has missed its interpreter.
            tracer::Error::NotExecutable { source, .. } if source.kind() == std::io::ErrorKind::NotFound => {
                "install the interpreter that its first line names, and save a script with LF line endings, not CRLF"
                    .into()
            }
            tracer::Error::NotExecutable { .. } => {
                "make it executable (`chmod +x`), or begin `command` with its interpreter, such as `python`".into()
            }
            tracer::Error::Forbidden { .. } => format!(
                "in a container, use the default seccomp profile or `--cap-add SYS_PTRACE`; elsewhere, set \
                 kernel.yama.ptrace_scope to 1, and do not run under a debugger or strace. Or {SERVE}"
            ),
            _ => SERVE.into(),
        };
        Failure::of_service(&program.service, Problem::with_help(error.to_string(), help))
    }

    /// The failure for a job that has not finished, or for a program whose `health` has not succeeded. `check` describes its last result.
    pub fn never_ready(node: &str, seconds: u64, check: Option<&str>, log: &ProgramLog) -> Failure {
        let problem =
            check.map_or("it is a job, and has not exited with status 0".into(), |it| format!("in `health`, {it}"));
        let headline = format!("{node} is not ready after {seconds} s: {problem}");
        Failure::violation("never-ready", headline, &quote_last_lines(log, node, 0))
    }

    /// The failure for a working folder that cannot be created.
    pub fn of_folder(program: &plan::Program, error: &io::Error) -> Failure {
        let plan::Program { service, dir, .. } = program;
        if error.get_ref().is_some_and(|inner| inner.is::<super::folder::InvalidFolder>()) {
            return Failure::of_service(service, Problem::new(error.to_string()));
        }
        let help = match Path::new(dir).is_dir() {
            true => {
                "set TMPDIR to a folder with free space, and `dir` to a readable folder with only the program's files"
            }
            false => "set `dir` to the folder with the program's files, relative to the scenario file",
        };
        Failure::of_service(
            service,
            Problem::with_help(format!("cannot copy {dir} to a working folder: {error}"), help),
        )
    }

    /// The failure for a program that the tracer cannot continue, which says nothing about the service's correctness.
    pub fn of_step(node: &str, error: &tracer::Error, log: &ProgramLog) -> Failure {
        let allow_more = format!("If the computation or the wait ends later, allow more seconds with {SPIN_VARIABLE}");
        let (problem, help) = match error {
            tracer::Error::Spins(spin) => (
                "spins",
                if spin.stack.is_empty() {
                    allow_more
                } else {
                    format!("Its thread was in {}. {allow_more}", crate::describe_stack(&spin.stack))
                },
            ),
            tracer::Error::Blocked(_) => (
                "blocks",
                "Keep its locks, pipes and other files inside its working folder, which each node has for itself"
                    .into(),
            ),
            _ => ("tracer", format!("If no other process killed it, {SERVE}")),
        };
        let message = format!("{node}: {error}. {help}{}", quote_last_lines(log, node, 0));
        Failure::Run { problem, severity: Severity::Error, message }
    }

    /// `exits` ends the sentence "it exited ...", and `started` is the start of the last process that exited.
    pub fn crash_loop(node: &str, exits: &str, started: u64, log: &ProgramLog) -> Failure {
        let (obstacles, lines) = (describe_obstacles(log, node), quote_last_lines(log, node, started));
        Failure::violation("crash-loop", format!("{node} is in a crash loop: it exited {exits}{obstacles}"), &lines)
    }

    /// `ports` are those on which the node's program listens instead.
    pub fn never_listened(
        node: &str,
        (port, seconds): (u16, u64),
        ports: &[ListeningPort],
        log: &ProgramLog,
    ) -> Failure {
        let others: Vec<String> = ports.iter().filter(|it| it.is_reachable).map(|it| it.port.to_string()).collect();
        let (problem, remedy) = if ports.iter().any(|it| it.port == port) {
            (
                format!("listens on port {port} only at 127.0.0.1, which other nodes cannot reach"),
                "Let it bind to 0.0.0.0",
            )
        } else if others.is_empty() {
            let obstacles = describe_obstacles(log, node);
            (
                format!("has not listened on port {port} within {seconds} s{obstacles}"),
                "If it needs longer, raise `warmup`",
            )
        } else {
            (format!("listens on port {}, not on {port}", others.join(" and ")), "Correct its `port`")
        };
        let detail = format!(". {remedy}{}", quote_last_lines(log, node, 0));
        Failure::violation("never-listened", format!("{node} {problem}"), &detail)
    }

    /// The failure for a program whose connections or threads have grown by more than the limit, if they have.
    pub fn growth(node: &str, growth: crate::Growth, limit: u32) -> Option<Failure> {
        let (headline, detail) = growth.describe_excess(node, limit)?;
        Some(Failure::violation("grows", headline, &detail))
    }

    /// The failure for a program that has not got the setting of its key `librdkafka`.
    pub fn setting_not_applied(node: &str, setting: &str) -> Failure {
        let message = format!(
            "{node} has loaded no shared library of librdkafka that accepts `{setting}`. Correct the key `librdkafka`, or \
             set it in the program"
        );
        Failure::Run { problem: "tracer", severity: Severity::Error, message }
    }

    /// The failure for a program that repeats one error without a pause.
    pub fn error_loop(node: &str, error: &str) -> Failure {
        let headline = format!(
            "{node} printed the same error {REPEATS} times within a simulated second, before any fault: \"{}\"",
            truncate(error, MAX_QUOTED_BYTES)
        );
        let detail = ". If it cannot read its input, give the producer the format that it expects";
        Failure::violation("error-loop", headline, detail)
    }

    /// The failure for a program that has got the same error `count` times in `seconds`.
    pub fn request_loop(node: &str, error: &steps::Step, count: u32, seconds: f64) -> Failure {
        let headline = format!(
            "{node} is in a request loop: it got {} as the {} {count} times in {seconds:.1} s, although \
             no fault was active",
            error.detail, error.name
        );
        Failure::violation("request-loop", headline, "")
    }

    /// `address` is the placeholder for the brokers' address.
    pub fn never_connected(service: &str, node: &str, (address, port): (&str, u16), log: &ProgramLog) -> Failure {
        let obstacles = describe_obstacles(log, node);
        let lines = if obstacles.is_empty() { quote_last_lines(log, node, 0) } else { String::new() };
        // These problems have remedies of their own, and concern an address that the program has already.
        let is_explained = |problem: &str| ["openwire", "tls-port", "tls-failed", "bad-protocol"].contains(&problem);
        let explained = log.warnings.iter().find(|it| it.node == node && is_explained(&it.problem));
        let help = match explained.and_then(|it| state::program_warning_help(&it.problem)) {
            Some(help) => help.trim_end_matches('.').to_owned(),
            None => format!("Give it the address {address} in `env` or `command`, or use localhost:{port}"),
        };
        let headline = format!("the run proved nothing: {service} never sent a request to a broker{obstacles}");
        Failure::violation("never-connected", headline, &format!(". {help}{lines}"))
    }

    /// The failure for a producer or consumer that has used only an unobserved port of an original.
    pub fn never_observed(service: &str, port: u16, address: &str) -> Failure {
        let headline = format!(
            "the run proved nothing: {service} used only port {port} of the brokers, whose frames are not observed"
        );
        let detail =
            format!(". Give it the address {address}, or make it a [[service]] and check its facts with a flow");
        Failure::violation("never-connected", headline, &detail)
    }
}

/// Describes the first warning of each kind that may explain why a program does not work, as a suffix for a sentence.
pub fn describe_obstacles(log: &ProgramLog, node: &str) -> String {
    let kinds = [
        ("address-refused", "it was refused at", ", which no node of the scenario has"),
        ("unserved-protocol", "it was refused at", ", which needs --original"),
        ("tls-port", "it was refused at", ", a port of TLS, which needs `tls = true`"),
        ("loopback-only", "it was refused at", ", which listens only at 127.0.0.1"),
        ("bad-protocol", "it sent", ""),
        ("tls-failed", "it could not connect to", ""),
        ("openwire", "it uses OpenWire at an address that does not serve it", ""),
        ("unknown-call", "it made the system call", ", which is not simulated"),
    ];
    let describe = |(problem, before, after)| {
        let mut warnings = log.warnings.iter().filter(|it| it.node == node && it.problem == problem);
        let warning = warnings.find(|it| problem != "unknown-call" || may_have_failed_at(log, node, &it.subject))?;
        Some(match problem {
            "openwire" => format!("; {before}"),
            _ => format!("; {before} {}{after}", warning.subject),
        })
    };
    kinds.into_iter().filter_map(describe).collect()
}

/// Whether a system call that is not simulated may be the reason for a failure. Runtimes try many calls and do without them, so
/// the program must have printed nothing, or have named the call or its error.
fn may_have_failed_at(log: &ProgramLog, node: &str, call: &str) -> bool {
    let mut lines = lines_of(log, node).peekable();
    let is_mention = |line: &OutputLine| [call, "ENOSYS", "not implemented"].iter().any(|it| line.text.contains(it));
    lines.peek().is_none() || lines.any(is_mention)
}

/// The node's lines, or only its last ones if it printed more than the log keeps.
fn lines_of<'a>(log: &'a ProgramLog, node: &'a str) -> Box<dyn Iterator<Item = &'a OutputLine> + 'a> {
    match log.nodes.get(node).filter(|output| output.omitted > 0) {
        Some(output) => Box::new(output.last_lines.iter()),
        None => Box::new(log.lines.iter().filter(move |line| line.node == node)),
    }
}

/// Whether a line is empty or part of a stack trace. Most languages indent their frames, and PHP numbers them.
fn is_frame(text: &str) -> bool {
    let is_numbered = text.strip_prefix('#').is_some_and(|rest| rest.starts_with(|it: char| it.is_ascii_digit()));
    text.is_empty() || text.starts_with(char::is_whitespace) || is_numbered || text == "Stack trace:"
}

/// Quotes the node's error from the time `since` on, or else its last lines without stack frames, as a suffix for a sentence.
fn quote_last_lines(log: &ProgramLog, node: &str, since: u64) -> String {
    let mut lines: Vec<_> = lines_of(log, node).filter(|line| line.at_ns >= since).collect();
    if let Some(error) = PrintedError::last_in(lines.iter().map(|line| line.text.as_str())) {
        return format!(". Its last error: {error}");
    }
    lines.retain(|line| !is_frame(&line.text));
    let last = &lines[lines.len().saturating_sub(QUOTED_LINES)..];
    let quoted: Vec<String> =
        last.iter().map(|line| format!("\"{}\"", truncate(&line.text, MAX_QUOTED_BYTES))).collect();
    match quoted.as_slice() {
        [] => String::new(),
        last => format!(". Its last lines: {}", last.join(", ")),
    }
}
