//! Evaluates arithmetic, comparisons and logic.

use hcl::edit::expr::{BinaryOp, BinaryOperator, UnaryOp, UnaryOperator};

use super::evaluator::Evaluator;
use super::value::{Failure, Outcome, Value};
use crate::Location;

impl Evaluator<'_> {
    pub fn unary(&self, operation: &UnaryOp, at: &Location) -> Outcome {
        let operand = self.evaluate(&operation.expr)?;
        Ok(match *operation.operator {
            UnaryOperator::Neg => Value::number(0.0 - operand.to_number(at)?),
            UnaryOperator::Not => Value::bool(!operand.to_bool(at)?),
        })
    }

    pub fn binary(&self, operation: &BinaryOp, at: &Location) -> Outcome {
        let (left, right) = (self.evaluate(&operation.lhs_expr), self.evaluate(&operation.rhs_expr));
        let numbers = || Ok::<_, Failure>((left.clone()?.to_number(at)?, right.clone()?.to_number(at)?));
        let compare = |test: fn(&f64, &f64) -> bool| numbers().map(|(left, right)| Value::bool(test(&left, &right)));
        let calculate = |function: fn(f64, f64) -> f64| {
            let (left, right) = numbers()?;
            Value::number(function(left, right)).to_number(at).map(Value::number)
        };
        match *operation.operator {
            operator @ (BinaryOperator::And | BinaryOperator::Or) => {
                // One operand can decide the result while the other is unknown.
                let decisive = operator == BinaryOperator::Or;
                match [left, right].map(|operand| operand?.to_bool(at)) {
                    [Ok(value), _] | [_, Ok(value)] if value == decisive => Ok(Value::bool(decisive)),
                    [left, right] => left.and(right).map(Value::bool),
                }
            }
            operator @ (BinaryOperator::Eq | BinaryOperator::NotEq) => {
                let (left, right) = (left?, right?);
                self.budget.spend(left.size.min(right.size) / 16, at)?;
                Ok(Value::bool(left.equals(&right)? == (operator == BinaryOperator::Eq)))
            }
            BinaryOperator::Less => compare(f64::lt),
            BinaryOperator::LessEq => compare(f64::le),
            BinaryOperator::Greater => compare(f64::gt),
            BinaryOperator::GreaterEq => compare(f64::ge),
            BinaryOperator::Plus => calculate(|left, right| left + right),
            BinaryOperator::Minus => calculate(|left, right| left - right),
            BinaryOperator::Mul => calculate(|left, right| left * right),
            BinaryOperator::Div => calculate(|left, right| left / right),
            BinaryOperator::Mod => calculate(|left, right| left % right),
        }
    }
}
