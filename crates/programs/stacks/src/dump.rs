//! Reads the stacks that runtimes print. Any other line among them is ignored.

use serde::{Deserialize, Serialize};
use tracer::Runtime;

/// The beginning of each line of the tracer's `dump.py`.
const PYTHON_PREFIX: &str = "odradek-stack ";
/// The functions in which a thread of Go or Java writes to a descriptor. Only the thread that is held can be in one.
const WRITES: [&str; 7] =
    ["syscall.write", "syscall.writev", "poll.writev", ".write0", ".writev0", ".socketWrite0", ".writeBytes"];
/// The number of a stack's innermost frames among which such a function is.
const WRITE_DEPTH: usize = 4;

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Process {
    pub runtime: Runtime,
    pub threads: Vec<Thread>,
}

/// A thread, a goroutine or a task.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Thread {
    pub name: String,
    /// Whether the thread is in the system call of the step.
    pub is_acting: bool,
    /// The innermost first.
    pub frames: Vec<Frame>,
}

#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Frame {
    pub function: String,
    /// The path that the runtime knows. For Java, it begins with the folders of the package.
    pub file: String,
    /// 0 if it is unknown.
    pub line: u32,
    /// The line's text, if the runtime has it.
    pub text: String,
}

impl Process {
    pub fn parse(runtime: Runtime, text: &str) -> Process {
        let mut threads = match runtime {
            Runtime::Python => text.lines().filter_map(python_thread).collect(),
            Runtime::Go => go_threads(text),
            Runtime::Java => java_threads(text),
            _ => vec![Thread {
                name: "main".into(),
                is_acting: true,
                frames: text.lines().filter_map(node_frame).collect(),
            }],
        };
        threads.retain(|thread| !thread.frames.is_empty());
        for thread in threads.iter_mut().filter(|_| matches!(runtime, Runtime::Go | Runtime::Java)) {
            let mut innermost = thread.frames.iter().take(WRITE_DEPTH);
            thread.is_acting = innermost.any(|frame| WRITES.iter().any(|name| frame.function.ends_with(name)));
        }
        Process { runtime, threads }
    }
}

impl Frame {
    /// Reads `FILE:LINE`.
    fn at(function: &str, place: &str) -> Option<Frame> {
        let (file, line) = place.rsplit_once(':')?;
        Some(Frame { function: function.into(), file: file.into(), line: line.parse().ok()?, text: String::new() })
    }
}

fn python_thread(line: &str) -> Option<Thread> {
    type Row = (String, String, u32, String);
    let (name, is_acting, rows): (_, _, Vec<Row>) = serde_json::from_str(line.strip_prefix(PYTHON_PREFIX)?).ok()?;
    let frames = rows.into_iter().map(|(function, file, line, text)| Frame { function, file, line, text });
    Some(Thread { name, is_acting, frames: frames.collect() })
}

/// A goroutine begins with `goroutine 7 gp=... [select]:`. A frame is a line `FUNCTION(ARGUMENTS)` and an indented `FILE:LINE +0x1d`.
fn go_threads(text: &str) -> Vec<Thread> {
    let (mut threads, mut function) = (Vec::<Thread>::new(), None);
    for line in text.lines() {
        if let Some(number) = line.strip_prefix("goroutine ").and_then(|rest| rest.split(' ').next()) {
            threads.push(Thread { name: format!("goroutine {number}"), ..Thread::default() });
        } else if let Some((thread, place)) = threads.last_mut().zip(line.strip_prefix('\t')) {
            let place = place.split(" +0x").next().and_then(|it| it.split(" fp=").next());
            thread.frames.extend(function.take().zip(place).and_then(|(function, place)| Frame::at(function, place)));
        } else {
            function = line.rsplit_once('(').map(|(name, _)| name).filter(|_| !line.starts_with("created by "));
        }
    }
    threads
}

/// A thread begins with its name in quotes. A frame is `at shop.Billing$1.run(module@17/Billing.java:16)`.
fn java_threads(text: &str) -> Vec<Thread> {
    let mut threads: Vec<Thread> = Vec::new();
    for line in text.lines() {
        if let Some((name, _)) = line.strip_prefix('"').and_then(|rest| rest.rsplit_once('"')) {
            threads.push(Thread { name: name.into(), ..Thread::default() });
        } else if let Some((thread, (function, place))) =
            threads.last_mut().zip(line.strip_prefix("\tat ").and_then(|rest| rest.strip_suffix(')')?.split_once('(')))
        {
            let package: String =
                function.rsplitn(3, '.').nth(2).map(|it| it.replace('.', "/") + "/").unwrap_or_default();
            let place = format!("{package}{}", place.rsplit('/').next().unwrap_or_default());
            let without_line = || Frame { function: function.into(), file: place.clone(), ..Frame::default() };
            thread.frames.push(Frame::at(function, &place).unwrap_or_else(without_line));
        }
    }
    threads
}

/// A frame is `FUNCTION (FILE:LINE:COLUMN)` or `FILE:LINE:COLUMN`.
fn node_frame(line: &str) -> Option<Frame> {
    let line = line.trim_start_matches("async ");
    let (function, place) = line.strip_suffix(')').and_then(|it| it.split_once(" (")).unwrap_or(("", line));
    Frame::at(function, place.rsplit_once(':')?.0.trim_start_matches("file://"))
}
