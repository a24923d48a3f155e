//! Reads `expect.crash_points`.

use plan::Problem;

use crate::syntax::document::{Item, Node};
use crate::table::report::Report;
use crate::table::values::Read;

/// The table of crash points that `odradek test` fills.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum CrashPoints {
    #[default]
    None,
    Quick,
    Whole,
}

impl Read for CrashPoints {
    const EXPECTED: &'static str = r#"true, false or "quick""#;

    fn read(item: &Item, report: &mut Report) -> Option<Self> {
        match item.node {
            Node::Boolean(false) => Some(CrashPoints::None),
            Node::Boolean(true) => Some(CrashPoints::Whole),
            _ if item.text().is_some_and(|text| text.eq_ignore_ascii_case("quick")) => Some(CrashPoints::Quick),
            _ => {
                let help = r#"write true for the whole table, or "quick" for its likeliest cells"#;
                report.error(item.span, Problem::with_help(format!("expected {}", Self::EXPECTED), help));
                None
            }
        }
    }
}
