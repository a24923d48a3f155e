//! Collects errors while a document is read, so that all are reported at once.

use std::sync::Arc;

use plan::limits::REPORTED_ERRORS;
use plan::location::{Location, SourceText, locate};
use plan::secrets::hide_secrets;
use plan::{Diagnostic, Encoders, FileLine, Problem, ScenarioError, System};

use super::files::Files;
use super::imported::Imported;
use crate::help::dialect::Help;
use crate::syntax::document::ErrorSink;
use crate::syntax::span::Span;

/// The values that error messages give as examples. They differ in a scenario without a cluster.
#[derive(Clone, Copy, Default)]
pub(crate) struct Examples {
    pub(crate) selector: &'static str,
    pub(crate) condition: &'static str,
}

/// The errors so far.
pub(crate) struct Report {
    /// The scenario's kind of broker, which decides the names that are known and the help for others.
    pub(crate) system: System,
    /// The help of that kind of broker.
    pub(crate) help: &'static dyn Help,
    pub(crate) examples: Examples,
    /// The variant that is being read, if errors should name it.
    pub(crate) variant: Option<String>,
    /// The source of the files that the scenario names.
    pub(crate) files: Files,
    /// See [`Options::encoders`](crate::Options::encoders).
    pub(crate) encoders: Option<&'static dyn Encoders>,
    /// The tables that `cluster.from` has given, and the span of that key's value.
    pub(crate) imported: Option<(Arc<Imported>, Span)>,
    file: String,
    text: Arc<SourceText>,
    flags: Vec<String>,
    errors: Vec<(Span, Diagnostic)>,
}

impl Report {
    /// `help` applies until `[cluster]` has been read.
    pub(crate) fn new(file: &str, text: &str, flags: &[String], files: &Files, help: &'static dyn Help) -> Self {
        let flags = flags.iter().map(|flag| format!("--set {}", hide_secrets(flag))).collect();
        Report {
            system: help.system(),
            help,
            examples: Examples::default(),
            variant: None,
            files: files.clone(),
            encoders: None,
            imported: None,
            file: file.into(),
            text: SourceText::new(text),
            flags,
            errors: Vec::new(),
        }
    }

    /// Records an error.
    pub(crate) fn error(&mut self, span: Span, mut problem: Problem) {
        if self.errors.len() > REPORTED_ERRORS {
            return;
        }
        if let Some(variant) = &self.variant {
            problem.message = format!("{} (variant `{variant}`)", problem.message);
        }
        self.add(span, self.diagnostic(span, problem));
    }

    fn diagnostic(&self, span: Span, problem: Problem) -> Diagnostic {
        if let Some(location) = self.location(span) {
            return locate(&self.file, location, problem);
        }
        match (span.source, &self.imported) {
            (Span::DEPLOYMENT, Some((imported, from))) => match imported.line_of(span) {
                Some(at) => Diagnostic::of_line(&at.file, at.line, problem.message, problem.help.as_deref()),
                None => self.diagnostic(*from, problem),
            },
            (Span::BUILT_IN, _) => Diagnostic::of_file("--variant search", problem.message, problem.help.as_deref()),
            (flag, _) => Diagnostic::of_file(&self.flags[flag - 1], problem.message, problem.help.as_deref()),
        }
    }

    /// Records an error that has its location already. `span` decides its place among the others.
    pub(crate) fn add(&mut self, span: Span, diagnostic: Diagnostic) {
        if self.errors.iter().any(|(_, known)| *known == diagnostic) {
            return;
        }
        if self.errors.len() < REPORTED_ERRORS {
            self.errors.push((span, diagnostic));
        } else {
            let message = format!("there are more errors than these {REPORTED_ERRORS}");
            self.errors.push((Span::new(usize::MAX, 0..0), Diagnostic::of_file(&self.file, message, None)));
        }
    }

    /// Records an error about a flag other than `--set`.
    pub(crate) fn flag_error(&mut self, flag: &str, problem: Problem) {
        let diagnostic = Diagnostic::of_file(flag, problem.message, problem.help.as_deref());
        self.errors.push((Span::new(usize::MAX, 0..0), diagnostic));
    }

    /// Returns the value, or records the problem and returns `None`.
    pub(crate) fn check<T>(&mut self, span: Span, result: Result<T, Problem>) -> Option<T> {
        result.map_err(|problem| self.error(span, problem)).ok()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.errors.is_empty()
    }

    /// All errors, in the order of the file, then of the flags.
    pub(crate) fn into_error(mut self) -> ScenarioError {
        self.errors.sort_by_key(|(span, _)| *span);
        ScenarioError { diagnostics: self.errors.into_iter().map(|(_, diagnostic)| diagnostic).collect() }
    }

    /// The line of a span, in the file or in those of the deployment.
    pub(crate) fn line_of(&self, span: Span) -> Option<FileLine> {
        match &self.imported {
            Some((imported, _)) if span.source == Span::DEPLOYMENT => imported.line_of(span).cloned(),
            _ => Some(FileLine { file: self.file.as_str().into(), line: self.location(span)?.line() }),
        }
    }

    /// The location of a span in the file; `None` for any other source.
    pub(crate) fn location(&self, span: Span) -> Option<Location> {
        (span.source == 0).then(|| Location { source: self.text.clone(), bytes: span.start..span.end })
    }
}

impl ErrorSink for Report {
    fn error(&mut self, span: Span, problem: Problem) {
        Report::error(self, span, problem);
    }
}
