//! Sorts the runs of a sweep into tables of figures: one for each scenario with variants, and one for all other scenarios.

use std::collections::BTreeMap;

use figures::table::{Figures, Series, Table};

use super::{Extent, Line, Varied};
use crate::Key;

/// The configurations of a sweep so far, by scenario.
#[derive(Default, Debug)]
pub struct Tables {
    /// The inner key has the variant and the options. A folder may have the results of several commands, which share no row.
    scenarios: BTreeMap<String, BTreeMap<(Option<String>, String), Configuration>>,
    /// See [`Tables::order_as`].
    order: Vec<Key>,
}

#[derive(Default, Debug)]
struct Configuration {
    varied: Option<Varied>,
    /// The latest entry in [`Extent::scenarios`].
    key: Option<Key>,
    series: Series,
}

impl Tables {
    /// Adds a run that has not been added before.
    pub fn add(&mut self, line: &Line) {
        let name = (line.record.variant.clone(), line.run_command().options.clone());
        let configuration = self.scenarios.entry(line.scenario()).or_default().entry(name).or_default();
        configuration.varied.clone_from(&line.varied);
        configuration.key = line.position.and_then(|position| line.extent.scenarios.get(position.scenario).copied());
        let figures = Figures::of_variant(&line.record, line.measures.as_ref());
        configuration.series.add(&figures, &format!("run {}", line.run_arguments()));
        if let Some(guarantees) = &line.guarantees {
            configuration.series.add_guarantees(line.system(), guarantees);
        }
    }

    /// Orders the rows as this sweep has its variants and values. Other rows come last.
    pub fn order_as(&mut self, extent: &Extent) {
        self.order.clone_from(&extent.scenarios);
    }

    /// Returns the tables.
    pub fn finish(&self) -> Vec<Table> {
        let (mut tables, mut without_variants) = (Vec::new(), Vec::new());
        for (scenario, configurations) in &self.scenarios {
            let mut configurations: Vec<_> = configurations.iter().collect();
            if let [((None, _), only)] = configurations[..] {
                without_variants.push((scenario.clone(), &only.series));
                continue;
            }
            let index = |it: &Configuration| self.order.iter().position(|key| Some(*key) == it.key);
            sorted::sort_by_key(&mut configurations, |(_, it)| index(it).unwrap_or(usize::MAX));
            let mut paths = configurations.iter().map(|(_, it)| it.varied.as_ref().map(|varied| &varied.path));
            let first_path = paths.next().flatten();
            let varied = if paths.all(|path| path == first_path) { first_path.cloned() } else { None };
            let mut rows = Vec::new();
            for ((variant, options), configuration) in &configurations {
                let is_ambiguous = configurations.iter().filter(|((other, _), _)| other == variant).count() > 1;
                let name = match &configuration.varied {
                    _ if is_ambiguous => format!("{scenario}{options}"),
                    Some(Varied { value, variant: Some(variant), .. }) if varied.is_some() => {
                        format!("{variant} {value}")
                    }
                    Some(Varied { value, .. }) if varied.is_some() => value.clone(),
                    _ => variant.as_ref().unwrap_or(scenario).clone(),
                };
                rows.push((name, &configuration.series));
            }
            tables.push(Table { scenario: Some(scenario.clone()), varied, ..Table::new(&rows) });
        }
        if !without_variants.is_empty() {
            tables.push(Table::new(&without_variants));
        }
        tables
    }
}
