//! Writes results to standard output and to files.

mod screen;

use std::io::{self, IsTerminal, StdoutLock, Write};

pub use runner::files::output::{
    Kind, OutputFile, append, check, create_new, folder_of, is_same_file, is_stream, refuse_input, remove, start_of,
    text_of, write,
};
pub use screen::Screen;

/// Returns standard output for a command whose exit status reports a result. After the pipe is closed (`odradek sweep
/// ... | head -1`), the command continues silently and exits with its true status.
pub fn stdout() -> Printable<IgnoreBrokenPipe<StdoutLock<'static>>> {
    Printable::new(IgnoreBrokenPipe(io::stdout().lock()))
}

/// Prints workflow commands of GitHub Actions, which [`stdout`] would escape. The caller has escaped the users' texts in them.
pub fn print_workflow_commands(commands: &str) -> io::Result<()> {
    IgnoreBrokenPipe(io::stdout().lock()).write_all(commands.as_bytes())
}

/// Returns standard output for a command that only prints, and so stops at a closed pipe.
pub fn listing() -> Printable<StdoutLock<'static>> {
    Printable::new(io::stdout().lock())
}

/// Writes a value as one line of JSON.
pub fn write_json(out: &mut impl Write, value: &impl serde::Serialize) -> io::Result<()> {
    serde_json::to_writer(&mut *out, value)?;
    writeln!(out)
}

/// Whether standard output is a terminal.
pub fn is_terminal() -> bool {
    io::stdout().is_terminal()
}

/// Escapes control characters and commands of CI runners, line by line: see [`state::printable`].
pub struct Printable<W: Write> {
    out: W,
    /// The start of a line whose end has not been written yet.
    pending: Vec<u8>,
}

impl<W: Write> Printable<W> {
    pub fn new(out: W) -> Printable<W> {
        Printable { out, pending: Vec::new() }
    }

    fn write_pending(&mut self) -> io::Result<()> {
        let text = state::printable(&String::from_utf8_lossy(&self.pending));
        self.pending.clear();
        self.out.write_all(text.as_bytes())
    }
}

impl<W: Write> Write for Printable<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let lines = bytes.iter().rposition(|byte| *byte == b'\n').map_or(0, |last| last + 1);
        if lines > 0 {
            self.pending.extend_from_slice(&bytes[..lines]);
            self.write_pending()?;
        }
        self.pending.extend_from_slice(&bytes[lines..]);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.write_pending()?;
        self.out.flush()
    }
}

impl<W: Write> Drop for Printable<W> {
    fn drop(&mut self) {
        // As with `BufWriter`, a caller that needs the error flushes first.
        let _ = self.write_pending();
    }
}

/// A writer that ignores a closed pipe.
pub struct IgnoreBrokenPipe<W>(W);

impl<W: Write> Write for IgnoreBrokenPipe<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        ignore_broken_pipe(self.0.write(bytes), bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        ignore_broken_pipe(self.0.flush(), ())
    }
}

fn ignore_broken_pipe<T>(result: io::Result<T>, otherwise: T) -> io::Result<T> {
    match result {
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(otherwise),
        result => result,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A writer that always fails with this error.
    struct FailingWriter(io::ErrorKind);

    impl Write for FailingWriter {
        fn write(&mut self, _: &[u8]) -> io::Result<usize> {
            Err(self.0.into())
        }

        fn flush(&mut self) -> io::Result<()> {
            Err(self.0.into())
        }
    }

    #[test]
    fn only_broken_pipe_errors_are_ignored() {
        let write = |kind| writeln!(IgnoreBrokenPipe(FailingWriter(kind)), "42 of 42 runs");
        assert!(write(io::ErrorKind::BrokenPipe).is_ok());
        assert!(write(io::ErrorKind::StorageFull).is_err());
    }

    #[test]
    fn a_command_is_escaped_even_if_it_is_written_in_pieces() {
        let mut written = Vec::new();
        let mut out = Printable::new(&mut written);
        "é\n::error::x ##[group]\n\u{1b}".bytes().for_each(|byte| out.write_all(&[byte]).unwrap());
        drop(out);
        assert_eq!(String::from_utf8(written).unwrap(), "é\n\\u003a:error::x \\u0023#[group]\n\\u001b");
    }

    #[test]
    fn escaped_json_decodes_to_the_same_value() {
        let value = serde_json::json!({ "##[key": "\\##[x\n::y\u{7f}\u{9b}\u{202e}" });
        let escaped = state::printable(&value.to_string());
        assert!(escaped.is_ascii() && !escaped.contains("##["), "{escaped}");
        assert_eq!(serde_json::from_str::<serde_json::Value>(&escaped).unwrap(), value);
    }
}
