//! Evaluates expressions. A variable, a local or a resource is evaluated when it is first needed.

use std::cell::Cell;

use hcl::edit::expr::{Expression, ForExpr, ObjectKey, Traversal, TraversalOperator};
use hcl::edit::structure::Attribute;
use hcl::edit::template::Element;
use hcl::edit::{Decorated, Ident};

use super::edits::Editor;
use super::module::Module;
use super::source::Source;
use super::value::{Data, Entries, Failure, Outcome, Value};
use crate::{Files, Location, Message};

/// The maximum number of expressions and items that are evaluated for all files.
const MAX_STEPS: usize = 2_000_000;
/// The maximum nesting of expressions, including those that they refer to.
const MAX_DEPTH: usize = 100;
/// The maximum number of `[*]` in a reference. Each adds a level of recursion.
const MAX_SPLATS: usize = 4;

/// Bounds the work of all evaluation.
#[derive(Default)]
pub(super) struct Budget {
    steps: Cell<usize>,
    depth: Cell<usize>,
}

impl Budget {
    pub fn spend(&self, steps: usize, at: &Location) -> Result<(), Message> {
        self.steps.set(self.steps.get().saturating_add(steps));
        if self.steps.get() > MAX_STEPS {
            return Err(Message::new(at.clone(), format!("the evaluation exceeds the limit of {MAX_STEPS} steps"))
                .help("check `count`, `for_each` and `for`"));
        }
        Ok(())
    }
}

/// A name that `for`, `count` or `for_each` introduces.
pub(super) struct Binding<'a> {
    name: &'a str,
    value: Outcome,
    outer: Option<&'a Binding<'a>>,
}

/// Evaluates the expressions of one file.
#[derive(Clone, Copy)]
pub(super) struct Evaluator<'a> {
    pub module: &'a Module,
    pub source: &'a Source,
    pub budget: &'a Budget,
    pub files: &'a dyn Files,
    /// The second argument of `templatefile`, while its file is rendered.
    pub template_variables: Option<&'a Entries>,
    bindings: Option<&'a Binding<'a>>,
}

impl<'a> Evaluator<'a> {
    pub fn new(module: &'a Module, source: &'a Source, budget: &'a Budget, files: &'a dyn Files) -> Evaluator<'a> {
        Evaluator { module, source, budget, files, template_variables: None, bindings: None }
    }

    /// Runs `action` with a further name.
    pub fn with<T>(&self, name: &str, value: Outcome, action: impl FnOnce(&Evaluator<'_>) -> T) -> T {
        action(&Evaluator { bindings: Some(&Binding { name, value, outer: self.bindings }), ..*self })
    }

    /// The value of `key = expression`.
    pub fn attribute(&self, attribute: &Attribute) -> Outcome {
        let assignment = format!("{} = ", attribute.key.as_str());
        Ok(self.evaluate(&attribute.value)?.written(self.source.location(&attribute.key), &assignment))
    }

    pub fn evaluate(&self, expression: &Expression) -> Outcome {
        let (at, depth) = (self.source.location(expression), self.budget.depth.get());
        self.budget.spend(1, &at)?;
        if depth == MAX_DEPTH {
            return Err(Failure::unknown(&at, format!("the references nest beyond the limit of {MAX_DEPTH} levels")));
        }
        self.budget.depth.set(depth + 1);
        let outcome = self.compute(expression, &at);
        self.budget.depth.set(depth);
        outcome?.with_editor(Editor::of(expression, self.source)).checked(&at)
    }

    fn compute(&self, expression: &Expression, at: &Location) -> Outcome {
        match expression {
            Expression::Null(_) => Ok(Value::new(Data::Null)),
            Expression::Bool(value) => Ok(Value::bool(**value)),
            Expression::Number(number) => Ok(Value::number(number.as_f64().unwrap_or(f64::NAN))),
            Expression::String(text) => {
                self.budget.spend(text.len() / 16, at)?;
                Ok(Value::string(text))
            }
            Expression::Array(items) => Ok(Value::list(items.iter().map(|item| self.evaluate(item)))),
            Expression::Object(object) => {
                let entries = object.iter().map(|(key, value)| self.entry(key, value.expr()));
                Ok(Value::map(entries.collect::<Result<_, _>>()?))
            }
            Expression::StringTemplate(template) => match template.as_single_element() {
                Some(Element::Interpolation(only)) => self.evaluate(&only.expr),
                _ => self.template(template, false),
            },
            Expression::HeredocTemplate(heredoc) => self.template(&heredoc.template, true),
            Expression::Parenthesis(inner) => self.evaluate(inner.inner()),
            Expression::Variable(name) => {
                self.bound(name).unwrap_or_else(|| Err(Failure::unknown(at, "this name has no value")))
            }
            Expression::Conditional(it) => {
                self.evaluate(if self.evaluate(&it.cond_expr)?.to_bool(at)? { &it.true_expr } else { &it.false_expr })
            }
            Expression::FuncCall(call) => self.call(call, at),
            Expression::Traversal(traversal) => self.traversal(traversal, at),
            Expression::UnaryOp(operation) => self.unary(operation, at),
            Expression::BinaryOp(operation) => self.binary(operation, at),
            Expression::ForExpr(expression) => self.for_expression(expression, at),
        }
    }

    fn entry(&self, key: &ObjectKey, value: &Expression) -> Result<(String, Outcome), Failure> {
        let location = self.source.location(value);
        let (key, assignment) = match key {
            ObjectKey::Ident(name) => (name.as_str().to_owned(), format!("{} = ", name.as_str())),
            ObjectKey::Expression(key) => {
                let key = self.evaluate(key)?.text(&location)?;
                (key.to_string(), format!("\"{key}\" = "))
            }
        };
        Ok((key, self.evaluate(value).map(|value| value.written(location, &assignment))))
    }

    fn bound(&self, name: &str) -> Option<Outcome> {
        let mut bindings = std::iter::successors(self.bindings, |binding| binding.outer);
        let bound = bindings.find(|binding| binding.name == name).map(|binding| &binding.value);
        bound.or_else(|| self.template_variables?.get(name)).cloned()
    }

    fn traversal(&self, traversal: &Traversal, at: &Location) -> Outcome {
        let operators = &*traversal.operators;
        if operators.iter().filter(|it| matches!(***it, TraversalOperator::FullSplat(_))).count() > MAX_SPLATS {
            return Err(Failure::unknown(at, format!("this expression exceeds the limit of {MAX_SPLATS} `[*]`")));
        }
        match (&traversal.expr, operators.first().map(|first| &**first)) {
            (Expression::Variable(root), Some(TraversalOperator::GetAttr(name))) if self.bound(root).is_none() => {
                self.follow(self.reference(root, name, at)?, &operators[1..], at)
            }
            (start, _) => self.follow(self.evaluate(start)?, operators, at),
        }
    }

    fn follow(&self, mut value: Value, mut operators: &[Decorated<TraversalOperator>], at: &Location) -> Outcome {
        while let Some((operator, rest)) = operators.split_first() {
            self.budget.spend(1, at)?;
            operators = rest;
            value = match &**operator {
                TraversalOperator::GetAttr(name) => value.index(&Value::string(name), at)?,
                TraversalOperator::Index(key) => value.index(&self.evaluate(key)?, at)?,
                TraversalOperator::LegacyIndex(index) => value.index(&Value::number(**index as f64), at)?,
                splat => {
                    // `[*]` applies all further operators to each item, and `.*` only the attributes.
                    let is_full = matches!(splat, TraversalOperator::FullSplat(_));
                    let own = rest.iter().take_while(|it| is_full || matches!(***it, TraversalOperator::GetAttr(_)));
                    let (own, others) = rest.split_at(own.count());
                    operators = others;
                    let single = [Ok(value.clone())];
                    let items = if value.is_null() { &[] } else { value.items(at).unwrap_or(&single) };
                    self.budget.spend(items.len(), at)?;
                    Value::list(items.iter().map(|item| self.follow(item.clone()?, own, at))).checked(at)?
                }
            };
        }
        Ok(value)
    }

    /// The value of `root.name`, such as `var.size`.
    fn reference(&self, root: &str, name: &str, at: &Location) -> Outcome {
        let (module, address) = (self.module, format!("{root}.{name}"));
        match (root, name) {
            ("path", "root" | "cwd") => return Ok(Value::string(".")),
            ("path", "module") => return Ok(Value::string(super::files::MODULE_PATH)),
            _ => {}
        }
        if let Some(outcome) = module.evaluated.borrow().get(&address) {
            return outcome.clone();
        }
        let cycle = Failure::unknown(at, format!("`{address}` depends on itself"));
        module.evaluated.borrow_mut().insert(address.clone(), Err(cycle));
        let declaration = module.folder.declaration(&address);
        let source = declaration.map_or(self.source, |(source, ..)| source);
        let inner = Evaluator::new(module, source, self.budget, self.files);
        let outcome = match (root, declaration) {
            ("var", _) => inner.variable(name, declaration.map(|(_, block, _)| block), at),
            ("local", Some((_, block, index))) => {
                let attribute = block.body.get(index).and_then(|structure| structure.as_attribute());
                inner.attribute(attribute.expect("a local is an attribute"))
            }
            (_, Some((_, block, _))) => inner.resource(block),
            ("data" | "module" | "terraform", None) => {
                Err(Failure::unknown(at, format!("`{address}` is known only when Terraform runs")))
            }
            (_, None) => Err(Message::new(at.clone(), format!("no file declares `{address}`"))
                .help("pass the whole folder of the Terraform module")
                .into()),
        };
        module.evaluated.borrow_mut().insert(address, outcome.clone());
        outcome
    }

    /// Runs `action` for each item of a collection, with the names of a `for`.
    pub fn for_each(
        &self,
        (key_name, item_name): (&Option<Decorated<Ident>>, &str),
        collection: &Expression,
        action: &mut dyn FnMut(&Evaluator<'_>) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        let at = self.source.location(collection);
        let pairs = self.evaluate(collection)?.pairs(&at)?;
        self.budget.spend(pairs.len(), &at)?;
        let key_name = key_name.as_ref().map_or("", |name| name.as_str());
        pairs
            .into_iter()
            .try_for_each(|(key, item)| self.with(key_name, key, |it| it.with(item_name, item, &mut *action)))
    }

    fn for_expression(&self, expression: &ForExpr, at: &Location) -> Outcome {
        let (intro, mut items) = (&expression.intro, Vec::new());
        let mut groups = std::collections::BTreeMap::<String, Vec<Outcome>>::new();
        self.for_each((&intro.key_var, &intro.value_var), &intro.collection_expr, &mut |inner| {
            if let Some(condition) = &expression.cond
                && !inner.evaluate(&condition.expr)?.to_bool(at)?
            {
                return Ok(());
            }
            let list = match &expression.key_expr {
                Some(key) => groups.entry(inner.evaluate(key)?.text(at)?.to_string()).or_default(),
                None => &mut items,
            };
            list.push(inner.evaluate(&expression.value_expr));
            Ok(())
        })?;
        if expression.key_expr.is_none() {
            return Ok(Value::list(items));
        }
        let entries = groups.into_iter().map(|(key, mut group)| match group.len() {
            _ if expression.grouping => Ok((key, Ok(Value::list(group)))),
            1 => Ok((key, group.remove(0))),
            _ => Err(Failure::error(at, "this `for` gives two items the same key")),
        });
        Ok(Value::map(entries.collect::<Result<Entries, _>>()?))
    }
}
