//! A variable of a container's environment, and the syntax in which it is written.

use std::rc::Rc;

use super::declaration::{BlockId, quoted};
use super::variables::Text;
use crate::edit::Operation;
use crate::syntax::yaml::Node;
use crate::{EditKind, EditSite, Input, Location, Sourced};

#[derive(Clone)]
pub(super) struct Variable {
    pub text: Text,
    pub style: Style,
    pub file: Rc<Input>,
    /// The first line of the block or file that has the variable.
    pub block: Location,
    pub block_id: BlockId,
    /// The value or the item, and the block around it; `None` in an `env_file`.
    pub nodes: Option<(Node, Node)>,
}

/// The syntax of a variable.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Style {
    Map,
    List,
    File,
}

impl Style {
    /// The text that precedes the value of the variable `name`.
    pub fn prefix(self, name: &str) -> String {
        match self {
            Style::Map => format!("{name}: "),
            Style::List => format!("- {name}="),
            Style::File => format!("{name}="),
        }
    }
}

impl Variable {
    /// The value, with a site that a person has to edit.
    pub fn sourced(&self, name: &str) -> Sourced<String> {
        self.text.sourced(&self.style.prefix(name))
    }

    /// The site of [`Variable::sourced`].
    pub fn site(&self, name: &str) -> EditSite {
        self.text.site(&self.style.prefix(name))
    }

    /// Replaces the value where it is written.
    pub fn replace(&self, name: &str, value: &str) -> Operation {
        match (&self.nodes, self.style) {
            (Some((item, _)), Style::List) => Operation::set(item, &[], &quoted(&format!("{name}={value}"))),
            (Some((node, _)), _) => Operation::set(node, &[], &quoted(value)),
            (None, _) => Operation::set_property(&self.text.location, value),
        }
    }

    /// The place to add the variable `name` to the block of this one.
    pub fn sibling_site(&self, name: &str) -> EditSite {
        let assignment = format!("{name}={{value}}");
        let operation = match (&self.nodes, self.style) {
            (Some((_, list)), Style::List) => Operation::set(list, &[&format!("{name}=")], &quoted(&assignment)),
            (Some((_, map)), _) => Operation::set(map, &[name], &quoted("{value}")),
            (None, _) => Operation::insert_line(&self.text.location, &assignment),
        };
        EditSite::new(self.block.clone(), EditKind::Add, self.style.prefix(name) + "{value}").edited_by([operation])
    }
}
