//! Builds the lists of a grammar at compile time, since `TABLES` and `SERVICE_KEYS` are public statics.
//!
//! A `const fn` cannot use iterators, so the loops take slices apart.

use super::{Declaration, Key, Table, TableForm};

pub(crate) const fn count_tables(mut lists: &[&[Table]]) -> usize {
    let mut count = 0;
    while let [list, rest @ ..] = lists {
        count += list.len();
        lists = rest;
    }
    count
}

pub(crate) const fn tables<const N: usize>(mut lists: &[&[Table]]) -> [Table; N] {
    let mut all = [Table::EMPTY; N];
    let mut unfilled = all.as_mut_slice();
    while let [list, rest @ ..] = lists {
        let (filled, after) = unfilled.split_at_mut(list.len());
        filled.copy_from_slice(list);
        unfilled = after;
        lists = rest;
    }
    all
}

pub(crate) const fn forms<const N: usize>(tables: &[Table]) -> [TableForm; N] {
    let mut forms = [const { TableForm { name: "", header: "", meaning: "" } }; N];
    let mut index = 0;
    while index < N {
        let Table { path, header, meaning, .. } = tables[index];
        forms[index] = TableForm { name: path, header, meaning };
        index += 1;
    }
    forms
}

pub(crate) const fn count_keys(mut tables: &[Table]) -> usize {
    let mut count = 0;
    while let [table, other_tables @ ..] = tables {
        let mut groups = table.groups;
        while let [group, other_groups @ ..] = groups {
            count += group.len();
            groups = other_groups;
        }
        tables = other_tables;
    }
    count
}

pub(crate) const fn keys<const N: usize>(mut tables: &[Table]) -> [Key; N] {
    let mut keys = [const { Key { table: "", name: "", meaning: "", example: "" } }; N];
    let mut index = 0;
    while let [table, other_tables @ ..] = tables {
        let mut groups = table.groups;
        while let [group, other_groups @ ..] = groups {
            let mut declarations = *group;
            while let [declaration, others @ ..] = declarations {
                keys[index] = describe(table, declaration);
                index += 1;
                declarations = others;
            }
            groups = other_groups;
        }
        tables = other_tables;
    }
    keys
}

/// The key in the words of this table.
const fn describe(table: &Table, declaration: &Declaration) -> Key {
    let name = declaration.name;
    let mut lists = table.rewordings;
    while let [list, other_lists @ ..] = lists {
        let mut rewordings = *list;
        while let [rewording, others @ ..] = rewordings {
            // `==` on strings is not `const`, and all keys are in lower case.
            if rewording.name.eq_ignore_ascii_case(name) {
                return Key { table: table.path, name, meaning: rewording.help, example: rewording.example };
            }
            rewordings = others;
        }
        lists = other_lists;
    }
    Key { table: table.path, name, meaning: declaration.help, example: declaration.example }
}
