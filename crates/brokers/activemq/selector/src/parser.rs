//! A recursive-descent parser, with one function for each level of precedence.

use std::cmp::Ordering;

use regex_lite::RegexBuilder;

use crate::expression::Expression;
use crate::like::Pattern;
use crate::token::Token;
use crate::{MAX_DEPTH, ParseError, Value};

/// The limit for a compiled pattern of `REGEX`, in bytes.
const MAX_REGEX_SIZE: usize = 64 << 10;

type Parsed = Result<Expression, ParseError>;

pub fn parse(tokens: Vec<(usize, Token)>) -> Parsed {
    let mut parser = Parser { tokens, next: 0, nesting: 0 };
    let start = parser.position();
    let expression = parser.or()?;
    match parser.peek() {
        Token::End => require_condition(expression, start),
        _ => Err(parser.error("expected an operator or the end")),
    }
}

struct Parser {
    tokens: Vec<(usize, Token)>,
    next: usize,
    nesting: usize,
}

impl Parser {
    fn peek(&self) -> &Token {
        &self.tokens[self.next].1
    }

    fn position(&self) -> usize {
        self.tokens[self.next].0
    }

    fn error(&self, problem: impl Into<String>) -> ParseError {
        ParseError::new(self.position(), problem)
    }

    /// Consumes the next token if it is one of `choices`.
    fn take(&mut self, choices: &[&str]) -> Option<&'static str> {
        let Token::Fixed(text) = *self.peek() else { return None };
        choices.contains(&text).then(|| {
            self.next += 1;
            text
        })
    }

    fn expect(&mut self, text: &str) -> Result<(), ParseError> {
        self.take(&[text]).map(drop).ok_or_else(|| self.error(format!("expected `{text}`")))
    }

    fn string(&mut self) -> Result<String, ParseError> {
        let Token::Literal(Value::Text(text)) = self.peek().clone() else {
            return Err(self.error("expected a string in single quotes"));
        };
        self.next += 1;
        Ok(text)
    }

    fn check_depth(&self, depth: usize) -> Result<(), ParseError> {
        match depth > MAX_DEPTH {
            true => Err(self.error(format!("the selector is nested more than {MAX_DEPTH} levels deep"))),
            false => Ok(()),
        }
    }

    fn or(&mut self) -> Parsed {
        self.logical("OR", Parser::and, Expression::Or)
    }

    fn and(&mut self) -> Parsed {
        self.logical("AND", Parser::equality, Expression::And)
    }

    fn logical(
        &mut self,
        word: &str,
        operand: fn(&mut Parser) -> Parsed,
        join: fn(Vec<Expression>) -> Expression,
    ) -> Parsed {
        let mut operands = Vec::new();
        loop {
            let (start, next) = (self.position(), operand(self)?);
            let is_last = self.take(&[word]).is_none();
            if is_last && operands.is_empty() {
                return Ok(next);
            }
            operands.push(require_condition(next, start)?);
            if is_last {
                return Ok(join(operands));
            }
        }
    }

    fn equality(&mut self) -> Parsed {
        let mut left = self.comparison()?;
        while let Some(operator) = self.take(&["=", "<>", "IS"]) {
            let (is_negated, right) = if operator == "IS" {
                let is_negated = self.take(&["NOT"]).is_some();
                self.expect("NULL")?;
                (is_negated, Expression::Literal(Value::Null))
            } else {
                (operator == "<>", self.comparison()?)
            };
            left = negate_if(is_negated, Expression::Equal(left.into(), right.into()));
            self.check_depth(left.depth())?;
        }
        Ok(left)
    }

    fn comparison(&mut self) -> Parsed {
        let (start, left) = (self.position(), self.sum()?);
        let is_negated = self.take(&["NOT"]).is_some();
        match self.take(&["LIKE", "IN", "BETWEEN"]) {
            Some("LIKE") => return Ok(negate_if(is_negated, self.like(left)?)),
            Some("IN") => return Ok(negate_if(is_negated, self.list(left, start)?)),
            Some(_) => return self.between(require_ordered(left, start)?, is_negated),
            None if is_negated => return Err(self.error("expected LIKE, IN or BETWEEN")),
            None => {}
        }
        let accepts = match self.take(&["<", "<=", ">", ">="]) {
            Some("<") => Ordering::is_lt,
            Some("<=") => Ordering::is_le,
            Some(">") => Ordering::is_gt,
            Some(_) => Ordering::is_ge,
            None => return Ok(left),
        };
        self.compare(require_ordered(left, start)?, accepts)
    }

    /// Parses the right operand of a comparison.
    fn compare(&mut self, left: Expression, accepts: fn(Ordering) -> bool) -> Parsed {
        let (start, right) = (self.position(), self.sum()?);
        Ok(Expression::Compare(accepts, left.into(), require_ordered(right, start)?.into()))
    }

    fn between(&mut self, left: Expression, is_negated: bool) -> Parsed {
        let lower = self.compare(left.clone(), if is_negated { Ordering::is_lt } else { Ordering::is_ge })?;
        self.expect("AND")?;
        let bounds = vec![lower, self.compare(left, if is_negated { Ordering::is_gt } else { Ordering::is_le })?];
        Ok(if is_negated { Expression::Or(bounds) } else { Expression::And(bounds) })
    }

    fn like(&mut self, left: Expression) -> Parsed {
        let (pattern, mut escape) = (self.string()?, None);
        if self.take(&["ESCAPE"]).is_some() {
            let start = self.position();
            let character = self.string()?.parse();
            escape = Some(character.map_err(|_| ParseError::new(start, "ESCAPE takes exactly one character"))?);
        }
        Ok(Expression::Like(left.into(), Pattern::new(&pattern, escape)))
    }

    fn list(&mut self, left: Expression, start: usize) -> Parsed {
        let Expression::Property(name) = left else {
            return Err(ParseError::new(start, "expected a property before IN"));
        };
        self.expect("(")?;
        let mut choices = vec![self.string()?];
        while self.take(&[","]).is_some() {
            choices.push(self.string()?);
        }
        self.expect(")")?;
        Ok(Expression::In(name, choices))
    }

    fn sum(&mut self) -> Parsed {
        self.arithmetic(&["+", "-"], |parser| parser.arithmetic(&["*", "/", "%"], Parser::unary))
    }

    fn arithmetic(&mut self, operators: &[&str], operand: fn(&mut Parser) -> Parsed) -> Parsed {
        let (start, mut left) = (self.position(), operand(self)?);
        while let Some(operator) = self.take(operators) {
            left = calculation(operator, left, operand(self)?, start)?;
            self.check_depth(left.depth())?;
        }
        Ok(left)
    }

    /// In ActiveMQ, unlike SQL, `NOT` binds as tightly as a sign.
    fn unary(&mut self) -> Parsed {
        self.nesting += 1;
        self.check_depth(self.nesting)?;
        let (operator, start) = (self.take(&["+", "-", "NOT", "("]), self.position());
        let expression = match operator {
            Some("+") => self.unary()?,
            Some("-") => calculation("*", Expression::Literal(Value::Integer(-1)), self.unary()?, start)?,
            Some("NOT") => Expression::Not(require_condition(self.unary()?, start)?.into()),
            Some(_) => {
                let inner = self.or()?;
                self.expect(")")?;
                inner
            }
            None => self.primary()?,
        };
        self.nesting -= 1;
        Ok(expression)
    }

    /// Parses `REGEX('pattern', operand)`.
    fn regex(&mut self) -> Parsed {
        self.next += 2;
        let start = self.position();
        let pattern = RegexBuilder::new(&self.string()?).size_limit(MAX_REGEX_SIZE).build();
        let pattern = pattern
            .map_err(|error| ParseError::new(start, format!("the pattern is invalid or not modelled: {error}")))?;
        self.expect(",")?;
        let operand = self.unary()?;
        self.expect(")")?;
        Ok(Expression::Regex(operand.into(), pattern))
    }

    fn primary(&mut self) -> Parsed {
        let expression = match self.peek().clone() {
            Token::Literal(value) => Expression::Literal(value),
            Token::Identifier(name) if self.tokens[self.next + 1].1 == Token::Fixed("(") => {
                return match name.as_str() {
                    "REGEX" => self.regex(),
                    _ => Err(self.error(format!("the function `{name}` is not modelled; only REGEX is"))),
                };
            }
            Token::Identifier(name) => Expression::Property(name),
            Token::Fixed("NULL") => return Err(self.error("NULL cannot be compared; write IS NULL")),
            Token::Fixed(word @ ("XPATH" | "XQUERY")) => return Err(self.error(format!("{word} is not modelled"))),
            _ => return Err(self.error("expected a property, a literal or `(`")),
        };
        self.next += 1;
        Ok(expression)
    }
}

fn negate_if(is_negated: bool, expression: Expression) -> Expression {
    if is_negated { Expression::Not(expression.into()) } else { expression }
}

/// Refusing conditions here also keeps `BETWEEN`, which copies its operand, from nesting.
fn calculation(operator: &'static str, left: Expression, right: Expression, start: usize) -> Parsed {
    match left.is_boolean() || right.is_boolean() {
        true => Err(ParseError::new(start, "arithmetic does not apply to a condition")),
        false => Ok(Expression::Arithmetic(operator, left.into(), right.into())),
    }
}

fn require_condition(expression: Expression, start: usize) -> Parsed {
    match expression.is_boolean() || matches!(expression, Expression::Property(_)) {
        true => Ok(expression),
        false => Err(ParseError::new(start, "expected a condition")),
    }
}

fn require_ordered(expression: Expression, start: usize) -> Parsed {
    match expression.is_boolean() || matches!(expression, Expression::Literal(Value::Text(_))) {
        true => Err(ParseError::new(start, "strings and conditions can only be compared with `=` and `<>`")),
        false => Ok(expression),
    }
}
