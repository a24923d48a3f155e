//! Evaluates expressions with three-valued logic.

use std::cmp::Ordering;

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
    In(String, Vec<String>),
    Not(Box<Expression>),
    And(Vec<Expression>),
    Or(Vec<Expression>),
}

type Properties<'a> = &'a dyn Fn(&str) -> Value;

impl Expression {
    /// Whether the value is always a boolean or unknown.
    pub fn is_boolean(&self) -> bool {
        match self {
            Expression::Literal(value) => matches!(value, Value::Bool(_)),
            Expression::Property(_) | Expression::Arithmetic(..) => false,
            _ => true,
        }
    }

    pub fn depth(&self) -> usize {
        use Expression::{And, Arithmetic, Compare, Equal, In, Like, Literal, Not, Or, Property};
        1 + match self {
            Literal(_) | Property(_) | In(..) => 0,
            Arithmetic(_, left, right) | Equal(left, right) | Compare(_, left, right) => {
                left.depth().max(right.depth())
            }
            Like(operand, _) | Not(operand) => operand.depth(),
            And(operands) | Or(operands) => operands.iter().map(Expression::depth).max().unwrap_or(0),
        }
    }

    pub fn truth(&self, properties: Properties) -> Option<bool> {
        match self.value(properties) {
            Value::Null => None,
            value => Some(value == Value::Bool(true)),
        }
    }

    fn value(&self, properties: Properties) -> Value {
        let truth = match self {
            Expression::Literal(value) => return value.clone(),
            Expression::Property(name) => return properties(name),
            Expression::Arithmetic(operator, left, right) => {
                return calculate(operator, left.value(properties), right.value(properties));
            }
            // ActiveMQ departs from SQL if the right operand is null, and defines `IS NULL` by this rule.
            Expression::Equal(left, right) => match (left.value(properties), right.value(properties)) {
                (Value::Null, right) => (right == Value::Null).then_some(true),
                (left, right) => Some(left.order(&right) == Some(Ordering::Equal)),
            },
            Expression::Compare(accepts, left, right) => match (left.value(properties), right.value(properties)) {
                (Value::Null, _) | (_, Value::Null) => None,
                (left, right) => Some(left.order(&right).is_some_and(accepts)),
            },
            Expression::Like(operand, pattern) => match operand.value(properties) {
                Value::Null => None,
                value => Some(matches!(value, Value::Text(text) if pattern.matches(&text))),
            },
            Expression::In(name, choices) => match properties(name) {
                Value::Text(text) => Some(choices.contains(&text)),
                _ => None,
            },
            Expression::Not(operand) => operand.truth(properties).map(|truth| !truth),
            Expression::And(operands) => combine(operands, false, properties),
            Expression::Or(operands) => combine(operands, true, properties),
        };
        truth.map_or(Value::Null, Value::Bool)
    }
}

/// Returns `decisive` if any operand has that value, and otherwise unknown if any operand is unknown.
fn combine(operands: &[Expression], decisive: bool, properties: Properties) -> Option<bool> {
    let mut result = Some(!decisive);
    for operand in operands {
        match operand.truth(properties) {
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
