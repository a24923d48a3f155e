//! Defines the rows that both timelines stack: a name, an optional chart, and bars with their texts.

use figures::text::counted;
use trace::Name;

use crate::layout::{OperationColumn, QueueLane, Span};
use crate::model::{CaptionKind, Severity};
use crate::run::timing::Timing;

/// The height of a plain row, in points.
pub const ROW_HEIGHT: f32 = 15.0;

/// The meaning of a bar, which decides its look.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum Style {
    /// A node has a role, such as leader.
    Role(Name),
    /// A healthy period. Neighbours with different numbers get different tones.
    Neutral(usize),
    /// Only text, without a fill.
    Plain,
    /// Something waits or is missing.
    Waiting,
    /// Something works, but with less redundancy or capacity.
    Degraded,
    /// Several nodes claim one role. Holds the node that had it first.
    Contested(Option<Name>),
    /// An injected fault.
    Fault,
    /// A stopped node.
    Down,
    /// An aborted transaction.
    Aborted,
    /// The glyph of a note or a violation.
    Caption(CaptionKind),
    /// The glyph of a program's problem.
    Problem(Severity),
    /// The glyph of the first difference from the run beside this one.
    Divergence,
}

impl Style {
    /// Whether a label that does not fit into the bar is put beside it.
    pub fn has_outer_label(self) -> bool {
        matches!(self, Style::Fault | Style::Aborted | Style::Caption(CaptionKind::Violation))
    }
}

/// A period or an instant on a row.
#[derive(Clone, PartialEq, Debug)]
pub struct Bar {
    pub span: Span,
    pub style: Style,
    /// Alternative labels, longest first.
    pub labels: Vec<String>,
    /// The tooltip.
    pub description: String,
    /// The kind of bar, for those who cannot see its colour and row.
    pub noun: Option<&'static str>,
    /// The id and the times of a fault that can be dragged.
    pub fault: Option<(Name, Timing)>,
}

impl Bar {
    /// The width of a glyph, in points.
    pub const GLYPH_WIDTH: f32 = 13.0;
    /// The least width of a fault or an abort, in points.
    const MIN_TROUBLE_WIDTH: f32 = 4.0;

    /// The label for screen readers.
    pub fn accessible_name(&self) -> String {
        self.noun.map_or_else(|| self.description.clone(), |noun| format!("{noun} {}", self.description))
    }

    pub fn new(mut span: Span, style: Style, labels: impl Into<Vec<String>>, description: String) -> Bar {
        if style.has_outer_label() {
            span.width = span.width.max(Bar::MIN_TROUBLE_WIDTH);
        }
        Bar { span, style, labels: labels.into(), description, noun: None, fault: None }
    }

    /// A glyph that is centred on `x` and stands for the event `index`.
    pub fn glyph(x: f32, index: usize, style: Style, description: String) -> Bar {
        let span = Span { x: x - Bar::GLYPH_WIDTH / 2.0, width: Bar::GLYPH_WIDTH, index, lasted: 0 };
        Bar::new(span, style, [], description)
    }

    /// The bars of a role that one node should have: its holders, the gaps between them, and their overlaps. Gaps and
    /// overlaps each come with a label and the beginning of a description.
    pub fn of_role(holders: Vec<Bar>, gaps: (&[Span], [&str; 2]), overlaps: (&[Span], [&str; 2])) -> Vec<Bar> {
        let contested: Vec<Bar> = overlaps.0.iter().map(|span| Bar::contested(*span, &holders, overlaps.1)).collect();
        holders.into_iter().chain(gaps.0.iter().map(|span| Bar::gap(*span, gaps.1))).chain(contested).collect()
    }

    /// A period in which something is missing, labelled like `no leader, 7.1 s`.
    fn gap(span: Span, [label, description]: [&str; 2]) -> Bar {
        let lasted = span.seconds();
        let description = format!("{description} for {lasted}");
        Bar::new(span, Style::Waiting, [format!("{label}, {lasted}"), format!("none, {lasted}"), lasted], description)
    }

    /// A period in which several of `holders` claim one role, labelled like `two leaders, 7.1 s`.
    fn contested(span: Span, holders: &[Bar], [label, description]: [&str; 2]) -> Bar {
        let middle = span.x + span.width / 2.0;
        let holders = holders.iter().filter(|bar| (bar.span.x..=bar.span.end()).contains(&middle));
        let nodes = holders.filter_map(|bar| if let Style::Role(node) = bar.style { Some(node) } else { None });
        let (nodes, lasted): (Vec<Name>, String) = (nodes.collect(), span.seconds());
        let mut description = format!("{description} for {lasted}");
        if let [first, second] = nodes[..] {
            description += &format!(": {first} and {second}");
        }
        let labels = [format!("{label}, {lasted}"), label.to_owned(), "two at once".to_owned(), "two".to_owned()];
        Bar::new(span, Style::Contested(nodes.first().copied()), labels, description)
    }
}

/// The labels of a node's bar: its name, or else the end of its name. A broker is known by its id and colour.
pub fn node_labels(node: Name) -> Vec<String> {
    let short = match trace::broker_id(node) {
        Some(id) => Some(id.to_string()),
        None => trace::NodeName::of(node).suffix().map(|number| format!("\u{2026}-{number}")),
    };
    std::iter::once(node.to_string()).chain(short).collect()
}

/// The chart behind a row's bars. Columns are equally wide and fill the row.
#[derive(Clone, PartialEq, Debug, Default)]
pub enum Chart {
    #[default]
    None,
    /// A line that shows that a node runs.
    Uptime(Name),
    /// Each column's share of the row's height.
    Activity(Vec<f32>),
    /// Each column's greatest lag.
    Lag(Vec<i64>),
    /// Each column's share of a machine's resource.
    Usage(Vec<f32>),
    Depth(QueueLane),
    Outcomes(Vec<OperationColumn>),
}

impl Chart {
    /// An activity chart. A square root keeps normal traffic visible beside a backlog that is read at once.
    pub fn activity(counts: impl Iterator<Item = usize> + Clone) -> Chart {
        let peak = counts.clone().max().unwrap_or(0).max(1) as f32;
        Chart::Activity(counts.map(|count| (count as f32 / peak).sqrt()).collect())
    }

    /// The greatest lag or depth.
    pub fn peak(&self) -> u64 {
        match self {
            Chart::Lag(columns) => columns.iter().copied().max().unwrap_or(0).max(0) as u64,
            Chart::Depth(lane) => lane.peak(),
            _ => 0,
        }
    }
}

/// The kinds of rows, in the order in which they are stacked.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub enum Section {
    #[default]
    Phases,
    /// The rows of faults, by number.
    Faults(usize),
    Programs,
    Services,
    Transactions,
    /// A group's generations and owners, by group id.
    Group(Name),
    Lags,
    /// The controller, or ActiveMQ's primary and lock.
    Control,
    Alarms,
    /// The leaders of partitions, or the depths and leaders of queues.
    Leaders,
    Nodes,
    /// The network cards and disks of machines.
    Resources,
    Replicas,
    Outcomes,
}

/// The thing that a click on a row's name selects.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum Target {
    Service(Name),
    Group(Name),
    Partition(trace::Partition),
    Queue(Name),
}

/// One row of a timeline. Its section and name identify it.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Row {
    pub section: Section,
    pub name: String,
    /// In points.
    pub height: f32,
    pub target: Option<Target>,
    pub chart: Chart,
    /// The text at the right end of the row.
    pub summary: String,
    /// Later bars cover earlier ones.
    pub bars: Vec<Bar>,
    /// Whether nothing happens on the row in the whole run, so that it may be folded away.
    pub is_quiet: bool,
    /// Whether the row's subject is selected or pinned, so that the row is always shown.
    pub is_selected: bool,
    /// In a comparison, a number that the row shares with the same row of the other run.
    pub pair: Option<usize>,
}

impl Row {
    pub fn new(section: Section, name: impl Into<String>, bars: Vec<Bar>) -> Row {
        Row { section, name: name.into(), height: ROW_HEIGHT, bars, ..Row::default() }
    }

    /// The last row of a section whose other rows are left out.
    pub fn more(section: Section, count: usize, noun: &str) -> Row {
        Row::new(section, format!("and {}", counted(count as u64, &format!("more {noun}"))), Vec::new())
    }
}
