//! Holds the text that `cluster.from` gives, and finds the line of the deployment's files for each part of it.

use plan::FileLine;

use crate::options::ImportedDeployment;
use crate::syntax::span::Span;

/// A deployment with its text, into which the spans of [`Span::DEPLOYMENT`] point.
#[derive(Debug, PartialEq)]
pub(crate) struct Imported {
    pub(crate) deployment: ImportedDeployment,
    pub(crate) text: String,
    /// The first byte of each of the deployment's lines in the text.
    starts: Vec<usize>,
}

impl Imported {
    pub(super) fn new(deployment: ImportedDeployment) -> Imported {
        let mut text = String::new();
        let mut starts = Vec::new();
        for (line, _) in &deployment.lines {
            starts.push(text.len());
            text.extend([line, "\n"]);
        }
        Imported { deployment, text, starts }
    }

    /// The line of the files that gives the text at `span`. `None` for a default or an assumption.
    pub(crate) fn line_of(&self, span: Span) -> Option<&FileLine> {
        let index = self.starts.partition_point(|start| *start <= span.start).checked_sub(1)?;
        self.deployment.lines[index].1.as_ref()
    }
}
