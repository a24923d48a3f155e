//! Finds the thread that makes a step or waits for it, and returns the user's frames of its stack.

use outcome::causes::{Action, Code, Mark, SourceLine};
use steps::StepName;
use tracer::Runtime;

use crate::calls::{called_in, is_call_of, is_loop, resemblance};
use crate::{Inspected, Process, Project, Thread};

/// The number of the user's frames that are kept of a stack.
const MAX_FRAMES: usize = 3;
/// The number of threads that are kept.
const MAX_THREADS: usize = 3;
/// The number of a library's frames, from the one that the user's code has called, whose names say what the call is for.
const CALL_DEPTH: usize = 3;

/// A thread that is inside the user's code.
struct Candidate<'a> {
    runtime: Runtime,
    is_acting: bool,
    lines: Vec<SourceLine>,
    /// The functions of libraries that the innermost line has called, the outermost first.
    calls: Vec<&'a str>,
}

impl Candidate<'_> {
    /// A function in C has no frame, so the line's text counts too. It may also have a call that returned the awaited future.
    fn is_in_call_of(&self, action: Action) -> bool {
        self.calls.iter().copied().chain(called_in(&self.lines[0].text)).any(|name| is_call_of(action, name))
    }

    fn makes_step(&self, action: Action) -> bool {
        let first_call = self.calls.first().copied().or_else(|| called_in(&self.lines[0].text).next());
        self.is_acting && (!first_call.is_some_and(is_loop) || self.is_in_call_of(action))
    }
}

impl Project {
    /// The code at a mark. `inspected` is `None` if the further run did not reach it.
    pub fn code_at(&self, mark: &Mark, inspected: Option<&Inspected>) -> Code {
        self.code_except(mark, inspected, &[])
    }

    /// The places at which a service waits in the end, without those at which it also waited while it was `idle` and able to work.
    pub fn unusual_waits(&self, mark: &Mark, inspected: Option<&Inspected>, idle: Option<&Inspected>) -> Code {
        let usual: Vec<SourceLine> = self.candidates(&processes_of(idle)).into_iter().flat_map(|it| it.lines).collect();
        let mut code = self.code_except(mark, inspected, &usual);
        if code.stacks.is_empty() {
            code.note = "each thread waits where it also waits while the service works".to_owned();
        } else if usual.is_empty() {
            (code.is_guess, code.note) = (true, "the service may wait here while it works too".to_owned());
        }
        code
    }

    fn code_except(&self, mark: &Mark, inspected: Option<&Inspected>, usual: &[SourceLine]) -> Code {
        let processes = processes_of(inspected);
        let mut candidates = self.candidates(&processes);
        candidates.retain(|it| !usual.contains(&it.lines[0]));
        let is_made_directly = candidates.iter().any(|it| it.makes_step(mark.action));
        if mark.action != Action::Wait {
            candidates
                .retain(|it| if is_made_directly { it.makes_step(mark.action) } else { it.is_in_call_of(mark.action) });
        }
        let mut code = Code::default();
        for Candidate { lines, runtime, .. } in candidates {
            if code.stacks.len() < MAX_THREADS && code.stacks.iter().all(|known| known[0] != lines[0]) {
                code.stacks.push(lines);
            }
            if runtime == Runtime::Java && !self.has_classes() {
                (code.is_guess, code.note) = (true, "the service's folder has no source files".to_owned());
            }
        }
        if code.stacks.len() > 1 && mark.action != Action::Wait {
            (code.is_guess, code.note) = (true, "several threads are in such a call".to_owned());
        } else if let [stack] = &code.stacks[..]
            && mark.has_similar_steps
            && !is_made_directly
            && !names_destination(mark, stack)
        {
            code.is_guess = true;
            code.note = "a library sends this by itself, and your code may be waiting for another step".to_owned();
            if let Some(line) =
                self.guess(mark, &processes).filter(|line| names_destination(mark, std::slice::from_ref(line)))
            {
                code.stacks = vec![vec![line]];
            }
        } else if code.stacks.is_empty() {
            code.note = reason_for_no_line(mark, inspected, &processes).to_owned();
            code.stacks.extend(self.guess(mark, &processes).map(|line| vec![line]));
            code.is_guess = !code.stacks.is_empty();
        }
        code
    }

    fn candidates<'a>(&self, processes: &[&'a Process]) -> Vec<Candidate<'a>> {
        let threads =
            processes.iter().flat_map(|process| process.threads.iter().map(|thread| (process.runtime, thread)));
        threads.filter_map(|(runtime, thread)| self.candidate(runtime, thread)).collect()
    }

    fn candidate<'a>(&self, runtime: Runtime, thread: &'a Thread) -> Option<Candidate<'a>> {
        let first = thread.frames.iter().position(|frame| self.owns(runtime, frame))?;
        let own = thread.frames[first..].iter().filter(|frame| self.owns(runtime, frame));
        // The package or the class of a function says little about its purpose.
        let name = |function: &'a str| {
            if runtime == Runtime::Go { function.rsplit(['/', '(']).next() } else { function.rsplit('.').next() }
        };
        Some(Candidate {
            runtime,
            is_acting: thread.is_acting,
            lines: own.take(MAX_FRAMES).map(|frame| self.source_line(frame)).collect(),
            calls: thread.frames[..first]
                .iter()
                .rev()
                .take(CALL_DEPTH)
                .filter_map(|frame| name(&frame.function))
                .collect(),
        })
    }

    /// The line of the project that resembles the step more than any other does.
    fn guess(&self, mark: &Mark, processes: &[&Process]) -> Option<SourceLine> {
        let step = StepName::parse(&mark.step);
        let rate = |line: &str| resemblance(mark.action, &step, line);
        let mut lines = self.search(|line| rate(line) > 0);
        // Services in several languages may share a folder.
        if !processes.is_empty() && processes.iter().all(|process| process.runtime == Runtime::Java) {
            lines.retain(|line| [".java", ".kt", ".scala", ".groovy"].iter().any(|suffix| line.file.ends_with(suffix)));
        }
        let best = lines.iter().map(|line| rate(&line.text)).max()?;
        lines.retain(|line| rate(&line.text) == best);
        lines.pop().filter(|_| lines.is_empty())
    }
}

fn processes_of(inspected: Option<&Inspected>) -> Vec<&Process> {
    inspected.iter().flat_map(|it| &it.nodes).flat_map(|(_, processes)| processes).collect()
}

/// Whether a line of a stack has the topic or the queue of a step.
fn names_destination(mark: &Mark, stack: &[SourceLine]) -> bool {
    let step = StepName::parse(&mark.step);
    let Some(destination) = step.destination() else { return false };
    stack
        .iter()
        .any(|line| line.text.contains(&format!("{destination}\"")) || line.text.contains(&format!("{destination}'")))
}

/// Gives each step a line of its own if it has one, and makes a guess of one that it has not.
pub fn separate_shared_lines(marks: &mut [Mark]) {
    skip_shared_helpers(marks);
    doubt_shared_lines(marks);
}

/// Removes the innermost frames that a step shares with another step, if their callers differ. Those are of a function that makes any step.
fn skip_shared_helpers(marks: &mut [Mark]) {
    let stack_of = |mark: &Mark| Some((mark.step.clone(), mark.code.as_ref()?.stacks.first()?.clone()));
    let stacks: Vec<(String, Vec<SourceLine>)> = marks.iter().filter_map(stack_of).collect();
    for mark in marks {
        let Some(stack) = mark.code.as_mut().and_then(|code| code.stacks.first_mut()) else { continue };
        let others = stacks.iter().filter(|(step, _)| *step != mark.step);
        let shared =
            others.filter_map(|(_, other)| stack.iter().zip(other).position(|(ours, theirs)| ours != theirs)).max();
        stack.drain(..shared.unwrap_or(0));
    }
}

/// Makes a guess of each line that steps of two kinds share. It is probably the caller of the code that makes them.
fn doubt_shared_lines(marks: &mut [Mark]) {
    let line_of = |mark: &Mark| Some((mark.action, mark.code.as_ref()?.stacks.first()?.first()?.clone()));
    let lines: Vec<(Action, SourceLine)> = marks.iter().filter_map(line_of).collect();
    for mark in marks {
        let Some((action, line)) = line_of(mark) else { continue };
        let is_shared = lines.iter().any(|(other_action, other)| *other_action != action && *other == line);
        if is_shared
            && let Some(code) = &mut mark.code
            && !code.is_guess
        {
            code.is_guess = true;
            code.note = "another step has the same line".to_owned();
        }
    }
}

fn reason_for_no_line(mark: &Mark, inspected: Option<&Inspected>, processes: &[&Process]) -> &'static str {
    match inspected {
        None => "a further run did not reach this step",
        Some(inspected) if inspected.nodes.is_empty() => "the program was not running",
        _ if processes.iter().all(|it| it.threads.is_empty() || it.runtime == Runtime::Node) => {
            reason_for_no_stacks(processes)
        }
        _ if mark.action == Action::Wait => "no thread is inside your code",
        _ => "a library sends this by itself, and no thread of your code waits in such a call",
    }
}

/// Explains why these processes of a node have shown none of the user's code.
pub fn reason_for_no_stacks(processes: &[&Process]) -> &'static str {
    match processes {
        [] => "stacks are read only from Python, Java, Go and Node.js",
        _ if processes.iter().any(|it| it.runtime == Runtime::Node) => {
            "Node.js keeps no stack for a pending callback or `await`"
        }
        _ => "the program printed no stacks; its output may be redirected",
    }
}
