//! Writes guarantees as the lines of a snapshot, and compares the lines of two snapshots.
//!
//! Subjects of one kind with equal guarantees share a line. The line with the most subjects only counts them, and the others
//! name theirs. So a subject cannot get other guarantees without a change of the text.

use state::MAX_ALIKE;

use super::aspects::Aspect;
use super::{Change, Guarantee, Guarantees};

/// The indentation of a subject's line, and half that of a risk.
const INDENT: &str = "   ";

/// The plural of each kind of subject that can share a line.
const KINDS: [&str; 4] = ["topics", "queues", "writers", "readers"];

/// The subjects of one line.
struct Class {
    /// One of [`KINDS`], or `None` for a subject that always has its own line.
    kind: Option<&'static str>,
    /// The subjects that are known by name.
    subjects: Vec<String>,
    /// The number of the other subjects.
    unnamed: usize,
    /// The aspects with their values.
    values: Vec<(String, String)>,
}

fn kind_of(subject: &str) -> Option<&'static str> {
    match subject.split(' ').collect::<Vec<_>>()[..] {
        ["topic", name] if !name.starts_with("__") => Some("topics"),
        ["queue", _] => Some("queues"),
        [_, "writes", _, ..] => Some("writers"),
        [_, "reads", _, ..] => Some("readers"),
        _ => None,
    }
}

impl Guarantees {
    /// A line for the subjects with equal guarantees, and below it one for each value that risks messages.
    pub fn lines(&self) -> Vec<String> {
        let groups: Vec<&[Guarantee]> = self.0.chunk_by(|one, other| one.subject == other.subject).collect();
        let count = |kind: &str| groups.iter().filter(|group| kind_of(&group[0].subject) == Some(kind)).count();
        // A few clients are easier to read with a line each.
        let shared: Vec<&str> =
            KINDS.into_iter().filter(|kind| ["topics", "queues"].contains(kind) || count(kind) > MAX_ALIKE).collect();
        let mut classes: Vec<Class> = Vec::new();
        for group in &groups {
            let subject = group[0].subject.clone();
            let kind = kind_of(&subject).filter(|kind| shared.contains(kind));
            let values: Vec<_> = group.iter().map(|it| (it.aspect.clone(), it.value.clone())).collect();
            match classes.iter_mut().find(|class| kind.is_some() && class.kind == kind && class.values == values) {
                Some(class) => class.subjects.push(subject),
                None => classes.push(Class { kind, subjects: vec![subject], unnamed: 0, values }),
            }
        }
        for kind in KINDS {
            let of_kind = classes.iter_mut().filter(|class| class.kind == Some(kind));
            if let Some(largest) = of_kind.max_by_key(|class| class.subjects.len())
                && largest.subjects.len() > MAX_ALIKE
            {
                largest.unnamed = std::mem::take(&mut largest.subjects).len();
            }
        }
        classes.iter().flat_map(Class::lines).collect()
    }

    /// Lists the guarantees that differ between the [`Guarantees::lines`] of two texts. Empty if a text lacks [`Guarantees::HEADING`].
    pub fn changes_between(earlier: &str, later: &str) -> Vec<Change> {
        let (Some(mut earlier), Some(mut later)) = (parse(earlier), parse(later)) else { return Vec::new() };
        for kind in KINDS {
            identify_unnamed(kind, &mut earlier, &mut later);
        }
        let [earlier, later] = [earlier, later].map(|it| Guarantees(it.iter().flat_map(Class::guarantees).collect()));
        earlier.changes(&later)
    }
}

impl Class {
    fn lines(&self) -> Vec<String> {
        let subjects = match (self.kind, self.subjects.len()) {
            (Some(kind), 0) => format!("{} {kind}", self.unnamed),
            (Some(kind @ ("topics" | "queues")), 2..) => {
                let names = self.subjects.iter().filter_map(|subject| Some(subject.split_once(' ')?.1));
                format!("{kind} {}", Vec::from_iter(names).join(", "))
            }
            _ => self.subjects.join(", "),
        };
        let values: Vec<String> = self.values.iter().map(|(aspect, value)| format!("{aspect}={value}")).collect();
        let mut lines = vec![format!("{INDENT}{subjects}: {}", values.join(", "))];
        let risks = self.values.iter().filter_map(|(aspect, value)| Aspect::named(aspect)?.hazard(value));
        lines.extend(risks.map(|risk| format!("{INDENT}{INDENT}weak: {risk}")));
        lines
    }

    /// Reads the first of [`Class::lines`], without its indentation.
    fn parse(line: &str) -> Option<Class> {
        let (text, values) = line.rsplit_once(": ")?;
        let values = values.split(", ").filter_map(|pair| pair.split_once('='));
        let values = values.map(|(aspect, value)| (aspect.to_owned(), value.to_owned())).collect();
        let (first, rest) = text.split_once(' ').unwrap_or((text, ""));
        if let (Ok(unnamed), Some(kind)) = (first.parse(), KINDS.into_iter().find(|kind| *kind == rest)) {
            return Some(Class { kind: Some(kind), subjects: Vec::new(), unnamed, values });
        }
        let subjects: Vec<String> = match first {
            _ if text.split(", ").all(|subject| kind_of(subject).is_some()) => {
                text.split(", ").map(Into::into).collect()
            }
            "topics" => rest.split(", ").map(|name| format!("topic {name}")).collect(),
            "queues" => rest.split(", ").map(|name| format!("queue {name}")).collect(),
            _ => vec![text.to_owned()],
        };
        Some(Class { kind: kind_of(&subjects[0]), subjects, unnamed: 0, values })
    }

    fn guarantees(&self) -> impl Iterator<Item = Guarantee> {
        self.subjects.iter().flat_map(|subject| {
            let values = self.values.iter().cloned();
            values.map(|(aspect, value)| Guarantee { subject: subject.clone(), aspect, value })
        })
    }
}

/// Reads the lines that follow [`Guarantees::HEADING`] in a text. `None` without that heading.
fn parse(text: &str) -> Option<Vec<Class>> {
    let mut lines = text.lines().skip_while(|line| *line != Guarantees::HEADING);
    lines.next()?;
    let lines = lines.map_while(|line| line.strip_prefix(INDENT)).filter(|line| !line.starts_with(INDENT));
    Some(lines.filter_map(Class::parse).collect())
}

/// Gives names to the subjects of a kind that a text only counts, so that they can be compared.
///
/// A subject that only the other text names is among them, unless that text has more subjects, of which it may be a new one.
/// Those that neither text names become one subject.
fn identify_unnamed(kind: &str, earlier: &mut [Class], later: &mut [Class]) {
    let survey = |classes: &[Class]| {
        let of_kind = || classes.iter().filter(|class| class.kind == Some(kind));
        let names: Vec<String> = of_kind().flat_map(|class| class.subjects.clone()).collect();
        (names.len() + of_kind().map(|class| class.unnamed).sum::<usize>(), names)
    };
    let surveys = [survey(earlier), survey(later)];
    let mut remaining = Vec::new();
    for (side, classes) in [earlier, later].into_iter().enumerate() {
        let ((total, names), (other_total, other_names)) = (&surveys[side], &surveys[1 - side]);
        let Some(class) = classes.iter_mut().find(|class| class.kind == Some(kind) && class.unnamed > 0) else {
            continue;
        };
        let only_there: Vec<String> = other_names.iter().filter(|name| !names.contains(name)).cloned().collect();
        class.unnamed = class.unnamed.saturating_sub(only_there.len());
        if other_total <= total {
            class.subjects = only_there;
        }
        remaining.push(class);
    }
    if let [one, other] = &mut remaining[..]
        && one.unnamed.min(other.unnamed) > 0
    {
        let subject = format!("{} of the {kind}", one.unnamed.min(other.unnamed));
        one.subjects.push(subject.clone());
        other.subjects.push(subject);
    }
}
