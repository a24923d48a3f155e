//! Evaluates expressions with three-valued logic.

use std::cmp::Ordering;
use std::collections::BTreeSet;

use regex_lite::Regex;

use crate::like::Pattern;

/// The value of a header, a property or an expression.
#[derive(Clone, PartialEq, Debug, Default)]
pub enum Value {
    /// A missing property, or an unknown result.
    #[default]
    Null,
    /// A boolean.
    Bool(bool),
    /// A whole number of any width.
    Integer(i64),
    /// A floating-point number of any width.
    Float(f64),
    /// A string.
    Text(String),
}

impl Value {
    fn as_float(&self) -> Option<f64> {
        match *self {
            Value::Integer(number) => Some(number as f64),
            Value::Float(number) => Some(number),
            _ => None,
        }
    }

    /// Converts a string to the type of `other`, as Java's `valueOf` does.
    fn converted_like(&self, other: &Value) -> Option<Value> {
        match (self, other) {
            (Value::Text(text), Value::Bool(_)) => Some(Value::Bool(text.eq_ignore_ascii_case("true"))),
            (Value::Text(text), Value::Integer(_)) => text.parse().ok().map(Value::Integer),
            (Value::Text(text), Value::Float(_)) => text.trim().parse().ok().map(Value::Float),
            _ => None,
        }
    }

    fn into_text(self) -> Option<String> {
        match self {
            Value::Null => None,
            Value::Bool(value) => Some(value.to_string()),
            Value::Integer(number) => Some(number.to_string()),
            Value::Float(number) => Some(format!("{number:?}")),
            Value::Text(text) => Some(text),
        }
    }

    /// Values of different types have no order, except numbers.
    fn order(&self, other: &Value) -> Option<Ordering> {
        match (self, other) {
            (Value::Bool(left), Value::Bool(right)) => Some(left.cmp(right)),
            (Value::Integer(left), Value::Integer(right)) => Some(left.cmp(right)),
            (Value::Text(left), Value::Text(right)) => Some(left.encode_utf16().cmp(right.encode_utf16())),
            _ => self.as_float()?.partial_cmp(&other.as_float()?),
        }
    }
}

#[derive(Clone, Debug)]
pub enum Expression {
    Literal(Value),
    Property(String),
    /// The operator is one of `+ - * / %`.
    Arithmetic(&'static str, Box<Expression>, Box<Expression>),
    Equal(Box<Expression>, Box<Expression>),
    /// True if the order of the operands satisfies the function.
    Compare(fn(Ordering) -> bool, Box<Expression>, Box<Expression>),
    Like(Box<Expression>, Pattern),
    /// True if the pattern matches a part of the operand.
    Regex(Box<Expression>, Regex),
    In(String, Vec<String>),
    Not(Box<Expression>),
    And(Vec<Expression>),
    Or(Vec<Expression>),
}

/// The message and the options of one evaluation.
#[derive(Clone, Copy)]
pub struct Scope<'a> {
    pub property: &'a dyn Fn(&str) -> Value,
    pub converts_strings: bool,
}

impl Scope<'_> {
    /// ActiveMQ converts a string to a boolean only on the left side.
    fn order(self, left: &Value, right: &Value) -> Option<Ordering> {
        match (left, right) {
            (Value::Text(_), Value::Text(_)) | (Value::Bool(_), _) => left.order(right),
            (Value::Text(_), _) if self.converts_strings => left.converted_like(right)?.order(right),
            (_, Value::Text(_)) if self.converts_strings => left.order(&right.converted_like(left)?),
            _ => left.order(right),
        }
    }
}

impl Expression {
    /// Whether the value is always a boolean or unknown.
    pub fn is_boolean(&self) -> bool {
        match self {
            Expression::Literal(value) => matches!(value, Value::Bool(_)),
            Expression::Property(_) | Expression::Arithmetic(..) => false,
            _ => true,
        }
    }

    fn operands(&self) -> Vec<&Expression> {
        use Expression::{And, Arithmetic, Compare, Equal, In, Like, Literal, Not, Or, Property};
        match self {
            Literal(_) | Property(_) | In(..) => Vec::new(),
            Arithmetic(_, left, right) | Equal(left, right) | Compare(_, left, right) => vec![left, right],
            Like(operand, _) | Expression::Regex(operand, _) | Not(operand) => vec![operand],
            And(operands) | Or(operands) => operands.iter().collect(),
        }
    }

    pub fn depth(&self) -> usize {
        1 + self.operands().into_iter().map(Expression::depth).max().unwrap_or(0)
    }

    pub fn names(&self) -> BTreeSet<&str> {
        match self {
            Expression::Property(name) | Expression::In(name, _) => [name.as_str()].into(),
            _ => self.operands().into_iter().flat_map(Expression::names).collect(),
        }
    }

    pub fn truth(&self, scope: Scope) -> Option<bool> {
        match self.value(scope) {
            Value::Null => None,
            value => Some(value == Value::Bool(true)),
        }
    }

    fn value(&self, scope: Scope) -> Value {
        let truth = match self {
            Expression::Literal(value) => return value.clone(),
            Expression::Property(name) => return (scope.property)(name),
            Expression::Arithmetic(operator, left, right) => {
                return calculate(operator, left.value(scope), right.value(scope));
            }
            // ActiveMQ departs from SQL if the right operand is null, and defines `IS NULL` by this rule.
            Expression::Equal(left, right) => match (left.value(scope), right.value(scope)) {
                (Value::Null, right) => (right == Value::Null).then_some(true),
                (left, right) => Some(scope.order(&left, &right) == Some(Ordering::Equal)),
            },
            Expression::Compare(accepts, left, right) => match (left.value(scope), right.value(scope)) {
                (Value::Null, _) | (_, Value::Null) => None,
                (left, right) => Some(scope.order(&left, &right).is_some_and(accepts)),
            },
            Expression::Like(operand, pattern) => match operand.value(scope) {
                Value::Null => None,
                value => Some(matches!(value, Value::Text(text) if pattern.matches(&text))),
            },
            Expression::Regex(operand, pattern) => {
                Some(operand.value(scope).into_text().is_some_and(|text| pattern.is_match(&text)))
            }
            Expression::In(name, choices) => match (scope.property)(name) {
                Value::Text(text) => Some(choices.contains(&text)),
                _ => None,
            },
            Expression::Not(operand) => operand.truth(scope).map(|truth| !truth),
            Expression::And(operands) => combine(operands, false, scope),
            Expression::Or(operands) => combine(operands, true, scope),
        };
        truth.map_or(Value::Null, Value::Bool)
    }
}

/// Returns `decisive` if any operand has that value, and otherwise unknown if any operand is unknown.
fn combine(operands: &[Expression], decisive: bool, scope: Scope) -> Option<bool> {
    let mut result = Some(!decisive);
    for operand in operands {
        match operand.truth(scope) {
            Some(truth) if truth == decisive => return Some(decisive),
            Some(_) => {}
            None => result = None,
        }
    }
    result
}

/// As in ActiveMQ, `+` joins strings, and `/` and `%` always give a floating-point number.
fn calculate(operator: &str, left: Value, right: Value) -> Value {
    use Value::{Float, Integer, Null, Text};
    match (operator, left, right) {
        ("+", Text(left), Text(right)) => Text(left + &right),
        ("+", Text(left), Integer(right)) => Text(format!("{left}{right}")),
        ("+", Integer(left), Integer(right)) => Integer(left.wrapping_add(right)),
        ("-", Integer(left), Integer(right)) => Integer(left.wrapping_sub(right)),
        ("*", Integer(left), Integer(right)) => Integer(left.wrapping_mul(right)),
        (_, left, right) => left.as_float().zip(right.as_float()).map_or(Null, |(left, right)| {
            Float(match operator {
                "+" => left + right,
                "-" => left - right,
                "*" => left * right,
                "/" => left / right,
                _ => left % right,
            })
        }),
    }
}
