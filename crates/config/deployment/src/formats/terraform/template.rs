//! Renders string templates, heredocs and template files.

use hcl::edit::template::{Directive, Element, Template};

use super::evaluator::Evaluator;
use super::text::TextBuilder;
use super::value::{Failure, Outcome};

impl Evaluator<'_> {
    /// Renders a template. The line breaks of a verbatim one are those of its file.
    pub fn template(&self, template: &Template, is_verbatim: bool) -> Outcome {
        let mut text = TextBuilder::new();
        self.render(template, is_verbatim, (false, false), &mut text)?;
        Ok(text.finish())
    }

    /// `strip` says whether a `~` precedes and follows the template.
    fn render(
        &self,
        template: &Template,
        is_verbatim: bool,
        strip: (bool, bool),
        text: &mut TextBuilder,
    ) -> Result<(), Failure> {
        for (index, element) in template.iter().enumerate() {
            let mut at = self.source.location(element);
            match element {
                Element::Literal(literal) => {
                    let mut literal = literal.as_str();
                    self.budget.spend(1 + literal.len() / 16, &at)?;
                    // A `~` removes white space only as far as the nearest line break.
                    if index.checked_sub(1).and_then(|it| template.get(it)).map_or(strip.0, |it| strips(it).1) {
                        literal = literal.trim_start_matches([' ', '\t']);
                        at.line += usize::from(literal.starts_with('\n'));
                        literal = literal.strip_prefix('\n').unwrap_or(literal);
                    }
                    if template.get(index + 1).map_or(strip.1, |next| strips(next).0) {
                        literal = literal.strip_suffix('\n').unwrap_or(literal).trim_end_matches([' ', '\t']);
                    }
                    text.push_literal(literal, is_verbatim.then_some(&at));
                }
                Element::Interpolation(interpolation) => {
                    let value = self.evaluate(&interpolation.expr)?;
                    self.budget.spend(value.size / 16, &at)?;
                    text.push_value(&value, &at)?;
                }
                Element::Directive(directive) => match &**directive {
                    Directive::If(it) => {
                        let end = it.endif_expr.strip;
                        let (body, before, after) = match &it.else_expr {
                            other if self.evaluate(&it.if_expr.cond_expr)?.to_bool(&at)? => {
                                (&it.if_expr.template, it.if_expr.strip, other.as_ref().map_or(end, |it| it.strip))
                            }
                            Some(other) => (&other.template, other.strip, end),
                            None => continue,
                        };
                        self.render(body, is_verbatim, (before.strip_end(), after.strip_start()), text)?;
                    }
                    Directive::For(it) => {
                        let head = &it.for_expr;
                        let strip = (head.strip.strip_end(), it.endfor_expr.strip.strip_start());
                        self.for_each((&head.key_var, &head.value_var), &head.collection_expr, &mut |inner| {
                            inner.render(&head.template, is_verbatim, strip, text)
                        })?;
                    }
                },
            }
        }
        Ok(())
    }
}

/// Whether an element has a `~` at its start and at its end.
fn strips(element: &Element) -> (bool, bool) {
    let (first, last) = match element {
        Element::Literal(_) => return (false, false),
        Element::Interpolation(it) => (it.strip, it.strip),
        Element::Directive(directive) => match &**directive {
            Directive::If(it) => (it.if_expr.strip, it.endif_expr.strip),
            Directive::For(it) => (it.for_expr.strip, it.endfor_expr.strip),
        },
    };
    (first.strip_start(), last.strip_end())
}
