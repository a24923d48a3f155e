//! Evaluates resources and calls of modules, with `count`, `for_each` and `dynamic`.

use std::collections::BTreeMap;
use std::rc::Rc;

use hcl::edit::structure::{Block, Body};

use super::edits::{BlockEnd, Editor};
use super::evaluator::Evaluator;
use super::value::{Data, Entries, Failure, Outcome, Value};

/// The maximum number of instances of a block.
const MAX_INSTANCES: usize = 10_000;

impl Evaluator<'_> {
    /// The instances of a block with their keys.
    pub fn instances(&self, block: &Block) -> Result<Vec<(String, Value)>, Failure> {
        let at = self.source.location(block);
        let check = |count| {
            let too_many = || Failure::unknown(&at, format!("the instances exceed the limit of {MAX_INSTANCES}"));
            if count > MAX_INSTANCES { Err(too_many()) } else { Ok(self.budget.spend(count, &at)?) }
        };
        if let Some(count) = block.body.get_attribute("count") {
            let count = self.evaluate(&count.value)?.to_count(&at)?;
            check(count as usize)?;
            let instances = (0..count).map(|index| {
                let count = Value::map([("index".to_owned(), Ok(Value::number(index.into())))].into());
                (index.to_string(), self.with("count", Ok(count), |inner| inner.instance(block)))
            });
            return Ok(instances.collect());
        }
        let Some(for_each) = block.body.get_attribute("for_each") else {
            return Ok(vec![(String::new(), self.instance(block))]);
        };
        let pairs = self.evaluate(&for_each.value)?.pairs(&at)?;
        check(pairs.len())?;
        let instances = pairs.into_iter().map(|(key, item)| {
            let name = key.clone()?.text(&at)?.to_string();
            Ok((name, self.with("each", Ok(iterator(key, item)), |inner| inner.instance(block))))
        });
        instances.collect()
    }

    /// The value of a reference to a resource.
    pub fn resource(&self, block: &Block) -> Outcome {
        let mut instances = self.instances(block)?;
        Ok(if block.body.has_attribute("count") {
            Value::list(instances.into_iter().map(|(_, instance)| Ok(instance)))
        } else if block.body.has_attribute("for_each") {
            Value::map(instances.into_iter().map(|(key, instance)| (key, Ok(instance))).collect())
        } else {
            instances.remove(0).1
        })
    }

    fn instance(&self, block: &Block) -> Value {
        let mut arguments = self.arguments(&block.body);
        // A cluster names its configuration by an ARN that AWS chooses, so the configuration itself stands for it.
        if block.labels.first().is_some_and(|kind| kind.as_str() == "aws_msk_configuration") {
            let configuration = Value::new(Data::Resource(Rc::new(arguments.clone())));
            arguments.extend(["arn", "id"].map(|name| (name.to_owned(), Ok(configuration.clone()))));
        }
        Value::new(Data::Resource(Rc::new(arguments))).with_editor(BlockEnd::of(block, self.source).map(Editor::Block))
    }

    /// The attributes of a body, and a list for each kind of nested block.
    fn arguments(&self, body: &Body) -> Entries {
        let attributes = body.attributes().filter(|it| !matches!(it.key.as_str(), "count" | "for_each" | "depends_on"));
        let mut arguments: Entries = attributes.map(|it| (it.key.as_str().to_owned(), self.attribute(it))).collect();
        let mut nested = BTreeMap::<&str, Vec<Outcome>>::new();
        for block in body.blocks() {
            match (block.ident.as_str(), block.labels.first()) {
                ("dynamic", Some(name)) => {
                    nested
                        .entry(name)
                        .or_default()
                        .extend(self.dynamic(name, block).unwrap_or_else(|it| vec![Err(it)]));
                }
                (name, _) => nested.entry(name).or_default().push(Ok(Value::map(self.arguments(&block.body)))),
            }
        }
        arguments.extend(nested.into_iter().map(|(name, blocks)| (name.to_owned(), Ok(Value::list(blocks)))));
        arguments
    }

    fn dynamic(&self, name: &str, block: &Block) -> Result<Vec<Outcome>, Failure> {
        let (at, body) = (self.source.location(block), &block.body);
        let (Some(for_each), Some(content)) = (body.get_attribute("for_each"), body.get_blocks("content").next())
        else {
            return Err(Failure::error(&at, "a `dynamic` block needs `for_each` and `content`"));
        };
        let name = body.get_attribute("iterator").and_then(|it| it.value.as_variable()).map_or(name, |it| it.as_str());
        let pairs = self.evaluate(&for_each.value)?.pairs(&at)?;
        self.budget.spend(pairs.len(), &at)?;
        let expand = |inner: &Evaluator<'_>| Ok(Value::map(inner.arguments(&content.body)));
        Ok(pairs.into_iter().map(|(key, item)| self.with(name, Ok(iterator(key, item)), expand)).collect())
    }
}

fn iterator(key: Outcome, value: Outcome) -> Value {
    Value::map([("key".to_owned(), key), ("value".to_owned(), value)].into())
}
