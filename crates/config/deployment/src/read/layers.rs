//! Finds the files with which an environment overrides shared ones: Terraform's variables, and Helm's values.

use crate::formats::unknown::detection::mentions_broker;
use crate::formats::{File, is_helm_values};
use crate::{Input, Message};

/// Returns the files that are read as if the user had named them, in rising precedence.
///
/// # Errors
/// If a file evidently overrides a chart's values, and cannot be applied to that chart alone.
pub(super) fn find<'a>(own: &[&'a Input], shared: &[File<'a>]) -> Result<Vec<&'a Input>, Message> {
    let is_module = |input: &Input| input.path.extension().is_some_and(|it| it == "tf") && mentions_broker(&input.text);
    let has_module = |layer: &Input| shared.iter().any(|base| is_module(base.input) && is_above(base.input, layer));
    let variables = own.iter().copied().filter(|input| is_variables(input) && has_module(input));
    Ok(variables.chain(values(own, shared)?).collect())
}

fn values<'a>(own: &[&'a Input], shared: &[File<'a>]) -> Result<Vec<&'a Input>, Message> {
    // A file in a folder needs a key that only a broker's chart has, and a named one does not.
    let is_evident = |input: &Input| is_helm_values(&File::new(input));
    let is_possible = |input: &Input| is_values(input) && is_evident(&as_named(input));
    let mut bases: Vec<&Input> = shared.iter().filter(|file| is_helm_values(file)).map(|file| file.input).collect();
    let overrides = |layer: &Input, base: &Input| {
        let is_umbrella = base.text.lines().any(|line| line.starts_with("kafka:") || line.starts_with("rabbitmq:"));
        let is_beside = base.path.parent() == layer.path.parent() && is_values(layer) && !is_umbrella;
        is_beside || (is_above(base, layer) && is_possible(layer))
    };
    let is_layer = |layer: &&Input| is_evident(layer) || bases.iter().any(|base| overrides(layer, base));
    let layers: Vec<&Input> = own.iter().copied().filter(is_layer).collect();
    if let ([], [layer]) = (&bases[..], &layers[..]) {
        let beside = layer.path.with_file_name("values.yaml");
        bases.extend(shared.iter().map(|file| file.input).filter(|input| input.path == beside && is_possible(input)));
    }
    match (&bases[..], &layers[..]) {
        // The chart itself may be in a folder below the layer.
        (&[base], &[layer]) if (is_above(base, layer) || is_above(layer, base)) && is_evident(&as_named(layer)) => {
            Ok(vec![base, layer])
        }
        _ => layers.iter().find(|layer| !is_evident(layer)).map_or(Ok(Vec::new()), |layer| {
            let text = "these values override those of a broker's chart, and cannot be applied from a folder";
            let help = "name the values of one release in the order of Helm's -f, or run \
                        `helm template ... | odradek assess -`";
            Err(Message::new(layer.at(1), text).help(help))
        }),
    }
}

/// Whether the folder of `upper` has `lower`, at any depth.
fn is_above(upper: &Input, lower: &Input) -> bool {
    upper.path.parent().is_some_and(|folder| lower.path.starts_with(folder))
}

pub(super) fn as_named(input: &Input) -> Input {
    Input { is_from_folder: false, ..input.clone() }
}

pub(super) fn is_variables(input: &Input) -> bool {
    input.path.extension().is_some_and(|it| it == "tfvars")
}

pub(super) fn is_values(input: &Input) -> bool {
    input.path.iter().rev().take(2).any(|name| name.to_string_lossy().contains("values"))
}
