//! Runs `odradek` as a child process and collects its output.

use std::io::{BufRead, BufReader, Read, Write};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::thread;
use std::time::{Duration, Instant};

use results::{ErrorLine, ProgressLine, WarningLine};

use super::{FinishedRun, FinishedTest, Job};

/// The path of `odradek`: next to this executable if it is there, and otherwise looked up on the `PATH`.
pub fn program() -> PathBuf {
    let name = format!("odradek{}", std::env::consts::EXE_SUFFIX);
    let beside = std::env::current_exe().map(|current_exe_path| current_exe_path.with_file_name(&name)).ok();
    beside.filter(|program| program.is_file()).unwrap_or_else(|| name.into())
}

/// A running job. Dropping it kills the process.
pub struct Running {
    /// The job that the process runs.
    pub job: Job,
    /// The runs finished so far.
    pub ran: Vec<FinishedRun>,
    /// The tests finished so far.
    pub(crate) tests: Vec<FinishedTest>,
    /// The last line of standard output that does not describe a run.
    pub answer: Option<String>,
    /// The last report of progress.
    progress: Option<ProgressLine>,
    /// The errors that the program has reported.
    reported_errors: Vec<String>,
    /// The other lines of standard error.
    stderr_lines: Vec<String>,
    started_at: Instant,
    child: Child,
    lines: Receiver<String>,
    errors: Receiver<String>,
}

impl Running {
    /// Starts a job.
    ///
    /// # Errors
    /// When the program is missing or cannot start.
    pub fn start(program: &std::path::Path, job: Job) -> Result<Running, String> {
        let mut command = Command::new(program);
        command
            .args(&job.arguments)
            .env("ODRADEK_PROGRESS_SECONDS", "1")
            .env("ODRADEK_PROGRESS_JSON", "1")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        let mut child = command.spawn().map_err(|error| {
            let name = program.display();
            format!("{name} cannot start: {error}. It belongs beside odradek-visualizer, or on the PATH.")
        })?;
        let (input, plan) = (child.stdin.take(), job.input.clone());
        let (output, stderr_pipe) = (child.stdout.take(), child.stderr.take());
        thread::spawn(move || {
            if let (Some(mut input), Some(plan)) = (input, plan) {
                // A write fails if the process has exited, and then the process reports the reason itself.
                let _ = input.write_all(plan.as_bytes());
            }
        });
        let (lines, errors) = (lines_of(output), lines_of(stderr_pipe));
        Ok(Running {
            job,
            ran: Vec::new(),
            tests: Vec::new(),
            answer: None,
            progress: None,
            reported_errors: Vec::new(),
            stderr_lines: Vec::new(),
            started_at: Instant::now(),
            child,
            lines,
            errors,
        })
    }

    /// The progress as text, or before any the last line of standard error.
    pub fn last_message(&self) -> Option<&str> {
        self.progress.as_ref().map(|line| &line.progress).or(self.stderr_lines.last()).map(String::as_str)
    }

    /// The share of a single run that is simulated.
    pub(crate) fn fraction(&self) -> Option<f32> {
        self.progress.as_ref()?.fraction
    }

    fn handle_error_line(&mut self, line: String) {
        if let Ok(progress) = serde_json::from_str(&line) {
            self.progress = Some(progress);
        } else if let Ok(ErrorLine { error }) = serde_json::from_str(&line) {
            self.reported_errors.push(error);
        } else if serde_json::from_str::<WarningLine>(&line).is_err() {
            self.stderr_lines.push(line);
        }
    }

    fn handle_line(&mut self, line: String) {
        self.tests.extend(FinishedTest::read(&line));
        match FinishedRun::read(&line) {
            Some(run) => self.ran.push(run),
            None => self.answer = Some(line),
        }
    }

    /// The time since the process started.
    pub fn lasted(&self) -> Duration {
        self.started_at.elapsed()
    }

    /// Collects new output. Returns `None` while the process runs, and afterwards success or the error message.
    pub fn poll(&mut self) -> Option<Result<(), String>> {
        self.lines.try_iter().collect::<Vec<_>>().into_iter().for_each(|line| self.handle_line(line));
        self.errors.try_iter().collect::<Vec<_>>().into_iter().for_each(|line| self.handle_error_line(line));
        let status = match self.child.try_wait() {
            Ok(None) => return None,
            Ok(Some(status)) => status,
            Err(error) => return Some(Err(error.to_string())),
        };
        // Both channels close when the process exits.
        self.lines.iter().collect::<Vec<_>>().into_iter().for_each(|line| self.handle_line(line));
        self.errors.iter().collect::<Vec<_>>().into_iter().for_each(|line| self.handle_error_line(line));
        // A panic reports no error, and has only its text.
        let lines = if self.reported_errors.is_empty() { &self.stderr_lines } else { &self.reported_errors };
        let error_text = lines.join("\n").trim().to_owned();
        // Exit status 1 means that a run failed, which is a valid result.
        Some(match status.code() {
            Some(0 | 1) if !self.ran.is_empty() || !self.tests.is_empty() => Ok(()),
            Some(0) if self.job.about.is_some() && self.answer.is_some() => Ok(()),
            _ if error_text.is_empty() => Err(format!("odradek ended without a run: {status}")),
            _ => Err(error_text),
        })
    }
}

/// Reads a stream's lines on a background thread.
fn lines_of(stream: Option<impl Read + Send + 'static>) -> Receiver<String> {
    let (sender, lines) = channel();
    thread::spawn(move || {
        let Some(stream) = stream else { return };
        for line in BufReader::new(stream).split(b'\n').map_while(Result::ok) {
            if sender.send(String::from_utf8_lossy(&line).trim_end().to_owned()).is_err() {
                return;
            }
        }
    });
    lines
}

impl Drop for Running {
    fn drop(&mut self) {
        // Killing fails harmlessly if the process has already exited.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

#[cfg(all(test, unix))]
mod tests {
    use std::path::Path;

    use super::*;

    /// Runs a shell script instead of `odradek`.
    fn start(script: &str, input: Option<String>) -> Running {
        let arguments = vec!["-c".to_owned(), script.to_owned()];
        Running::start(Path::new("/bin/sh"), Job { arguments, input, ..Job::default() }).unwrap()
    }

    fn wait_for_exit(running: &mut Running) -> Result<(), String> {
        loop {
            match running.poll() {
                Some(result) => return result,
                None => thread::sleep(Duration::from_millis(5)),
            }
        }
    }

    #[test]
    fn a_job_receives_its_plan_on_stdin_and_reports_its_runs() {
        let script = r#"read plan; echo '{"type":"run","scenario":"'$plan'","seed":4,"verdict":"fail"}'; exit 1"#;
        let mut running = start(script, Some("mail\n".into()));
        assert_eq!(wait_for_exit(&mut running), Ok(()));
        assert_eq!((running.ran[0].scenario.as_str(), running.ran[0].seed), ("mail", 4));
    }

    #[test]
    fn a_failed_job_returns_its_error() {
        assert_eq!(
            wait_for_exit(&mut start("echo unknown scenario >&2; exit 2", None)),
            Err("unknown scenario".into())
        );
        assert!(wait_for_exit(&mut start("exit 0", None)).unwrap_err().contains("without a run"));
        let missing = Running::start(Path::new("/no/such/odradek"), Job::default());
        assert!(missing.err().unwrap().contains("cannot start"));
    }

    #[test]
    fn progress_gives_the_fraction_and_is_no_part_of_an_error() {
        let script = r#"echo '{"progress":"a: b","fraction":0.25}' >&2; echo no such seed >&2; exit 2"#;
        let mut running = start(script, None);
        assert_eq!(wait_for_exit(&mut running), Err("no such seed".into()));
        assert_eq!((running.last_message(), running.fraction()), (Some("a: b"), Some(0.25)));
    }

    #[test]
    fn a_reported_error_is_returned_without_the_warnings() {
        let script = r#"echo warning: a >&2; echo '{"error":"a.toml:4: no key"}' >&2; exit 2"#;
        assert_eq!(wait_for_exit(&mut start(script, None)), Err("a.toml:4: no key".into()));
    }

    #[test]
    fn dropping_a_job_kills_its_process() {
        let started_at = Instant::now();
        drop(start("exec sleep 600", None));
        assert!(started_at.elapsed() < Duration::from_secs(60));
    }
}
