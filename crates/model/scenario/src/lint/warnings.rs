//! Collects the warnings about a plan, each at its place in the file.

use indexmap::IndexMap;
use plan::location::{Location, locate};
use plan::{Diagnostic, FileLine, Plan, Problem};

use super::dialect::Warning;

/// With more warnings about one place, only the first is listed. The parts of a pattern all have its place.
const MAX_LISTED: usize = 6;

/// The warnings so far.
pub(crate) struct Warnings<'p> {
    plan: &'p Plan,
    pub(super) dialect: &'p dyn Warning,
    pub(crate) diagnostics: Vec<Diagnostic>,
    /// The problems that also make a run incomplete, each with its path.
    pub(crate) unapplied: Vec<(String, Problem)>,
}

impl<'p> Warnings<'p> {
    pub(super) fn new(dialect: &'p dyn Warning, plan: &'p Plan) -> Warnings<'p> {
        Warnings { plan, dialect, diagnostics: Vec::new(), unapplied: Vec::new() }
    }

    /// As [`Warnings::add`], for input that a run does not apply as it is written. Such a run is incomplete.
    pub(crate) fn add_unapplied(&mut self, paths: &[String], problem: Problem) {
        self.unapplied.push((paths[0].clone(), problem.clone()));
        self.add(paths, problem);
    }

    /// Adds a warning at the first of `paths` that the file contains. Callers list the value to change, then its
    /// enclosing tables.
    pub(crate) fn add(&mut self, paths: &[String], problem: Problem) {
        let origin = &self.plan.origin;
        let help = problem.help.as_deref();
        let at_path = |path: &String| match origin.locations.get(path) {
            Some(location) => Some(locate(&origin.file, Location::clone(location), problem.clone())),
            None => {
                let FileLine { file, line } = &origin.values.get(path)?.line;
                Some(Diagnostic::of_line(file, *line, &problem.message, help))
            }
        };
        let at_file = || Diagnostic::of_file(&origin.file, format!("{}: {}", paths[0], problem.message), help);
        self.diagnostics.push(paths.iter().find_map(at_path).unwrap_or_else(at_file));
    }

    /// The distinct warnings, with those about one place together. Many of those with the same help are counted.
    pub(crate) fn listed(self) -> Vec<Diagnostic> {
        let mut by_place: IndexMap<_, Vec<Diagnostic>> = IndexMap::new();
        for (index, warning) in self.diagnostics.into_iter().enumerate() {
            // A warning without a line has a place of its own.
            let column = if warning.line == 0 { index } else { warning.column };
            let place = (warning.file.clone(), warning.line, column, warning.suggestion.clone());
            let alike = by_place.entry(place).or_default();
            if !alike.contains(&warning) {
                alike.push(warning);
            }
        }
        for alike in by_place.values_mut().filter(|alike| alike.len() > MAX_LISTED) {
            let further = alike.drain(1..).count();
            alike[0].message += &format!(" (and {further} further warnings about this line)");
        }
        by_place.into_values().flatten().collect()
    }
}

/// The paths at which to report a cluster setting, most specific first.
pub(crate) fn cluster_setting_paths(name: &str) -> Vec<String> {
    vec![format!("cluster.config.{name}"), "cluster.config".into(), "cluster".into()]
}
