//! Arranges the listed scenarios for the gallery, and searches them.

/// A scenario as `odradek scenarios` lists it: its name or file, and its intent.
pub(crate) type Listed = (String, String);

/// The scenario whose notes are the lessons.
pub(crate) const LESSONS: &str = "basics";

/// The scenario to begin with.
pub(crate) const FIRST: &str = "mail";

/// The scenarios that follow [`FIRST`] as cards.
const FEATURED: [&str; 6] =
    ["acks-one-loses", "rabbitmq/mail", "activemq/mail", "exactly-once", "rebalance-storm", "split-brain"];

/// The shipped folders in the order shown, each with its title and whether it is open at first.
const FOLDERS: [(&str, &str, bool); 10] = [
    ("", "More scenarios", true),
    ("rabbitmq", "RabbitMQ", true),
    ("activemq", "ActiveMQ", true),
    ("hazards", "Hazards: losses that a legal configuration permits", true),
    ("capacity", "Capacity: limits of networks and disks", true),
    ("flaws", "Flaws: historical bugs, switched on", false),
    ("history", "History: bugs that old releases of Kafka have", false),
    ("chaos", "Chaos: random faults", false),
    ("regressions", "Odradek's own regressions", true),
    ("search", "Odradek's own search plans", true),
];

/// The built-in folders that test Odradek itself.
const INTERNAL_FOLDERS: [&str; 2] = ["regressions", "search"];

/// The scenarios of one folder.
pub(crate) struct Group<'a> {
    pub title: &'a str,
    pub is_open_at_first: bool,
    pub scenarios: Vec<&'a Listed>,
}

/// The name without `scenarios/` and `.toml`, such as `rabbitmq/mail`.
pub(crate) fn short_name(listed: &str) -> &str {
    let name = listed.strip_prefix("scenarios").and_then(|rest| rest.strip_prefix(['/', '\\'])).unwrap_or(listed);
    name.strip_suffix(".toml").unwrap_or(name)
}

/// Whether the scenario is a file of the user. Built-in scenarios are listed by name.
fn is_own(listed: &str) -> bool {
    folder(listed) == "scenarios"
}

/// Whether the scenario is a built-in test of Odradek itself.
fn is_internal(listed: &str) -> bool {
    INTERNAL_FOLDERS.contains(&folder(listed))
}

/// The scenario with this short name.
pub(crate) fn find<'a>(all: &'a [Listed], name: &str) -> Option<&'a Listed> {
    all.iter().find(|(listed, _)| short_name(listed) == name)
}

/// The featured scenarios that the program has.
pub(crate) fn featured(all: &[Listed]) -> Vec<&Listed> {
    FEATURED.iter().filter_map(|name| find(all, name)).collect()
}

/// The user's scenarios, and then the user's regression tests. No group is empty.
pub(crate) fn own_groups(all: &[Listed]) -> Vec<Group<'_>> {
    let own = all.iter().filter(|(listed, _)| is_own(listed));
    let (regressions, others) = own.partition(|(listed, _)| folder(short_name(listed)) == "regressions");
    let groups = [("Your scenarios", others), ("Your regression tests", regressions)];
    let groups = groups.map(|(title, scenarios)| Group { title, is_open_at_first: true, scenarios });
    groups.into_iter().filter(|group| !group.scenarios.is_empty()).collect()
}

/// The built-in scenarios without a card, by folder: either those for users or the internal plans.
pub(crate) fn groups(all: &[Listed], internal: bool) -> Vec<Group<'_>> {
    let mut groups: Vec<(Option<usize>, Group)> = Vec::new();
    for scenario in all {
        let name = short_name(&scenario.0);
        if [FIRST, LESSONS].contains(&name)
            || FEATURED.contains(&name)
            || is_own(&scenario.0)
            || is_internal(name) != internal
        {
            continue;
        }
        let index = folder_index(name);
        let (title, is_open_at_first) = index.map_or((folder(name), true), |it| (FOLDERS[it].1, FOLDERS[it].2));
        match groups.iter_mut().find(|(_, group)| group.title == title) {
            Some((_, group)) => group.scenarios.push(scenario),
            None => groups.push((index, Group { title, is_open_at_first, scenarios: vec![scenario] })),
        }
    }
    groups.sort_by_key(|(index, _)| *index);
    groups.into_iter().map(|(_, group)| group).collect()
}

fn folder(name: &str) -> &str {
    name.split_once(['/', '\\']).map_or("", |(folder, _)| folder)
}

fn folder_index(name: &str) -> Option<usize> {
    FOLDERS.iter().position(|(known, ..)| *known == folder(name))
}

/// The scenarios that have every typed word in their name or intent, the best match first. Typing the folder of
/// internal plans includes them, like `with_internal`.
pub(crate) fn search<'a>(all: &'a [Listed], typed: &str, with_internal: bool) -> Vec<&'a Listed> {
    let typed = short_name(typed.trim()).to_lowercase();
    let is_shown = |(listed, _): &&Listed| with_internal || is_internal(&typed) || !is_internal(listed);
    let rank = |(listed, intent): &Listed| {
        let name = short_name(listed).to_lowercase();
        let last = name.rsplit(['/', '\\']).next().unwrap_or(&name);
        let has_words = |text: &str| typed.split_whitespace().all(|word| text.contains(word));
        let tests = [
            name == typed,
            last == typed,
            last.starts_with(&typed),
            has_words(&name),
            has_words(&format!("{name} {}", intent.to_lowercase())),
        ];
        Some((tests.iter().position(|passes| *passes)?, !is_own(listed), name != FIRST, folder_index(&name)))
    };
    let mut matches: Vec<_> =
        all.iter().filter(is_shown).filter_map(|scenario| Some((rank(scenario)?, scenario))).collect();
    matches.sort_by_key(|(rank, _)| *rank);
    matches.into_iter().map(|(_, scenario)| scenario).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn listed() -> Vec<Listed> {
        let names = ["activemq/mail", "chaos/groups", "mail-on-three-brokers", "scenarios/mail.toml", "own/a", "queue"];
        names.map(|name| (name.to_owned(), "No mail is lost.".to_owned())).into()
    }

    #[test]
    fn an_exact_name_is_the_first_match_and_intents_come_last() {
        let all = listed();
        let names = |typed| search(&all, typed, false).into_iter().map(|it| short_name(&it.0)).collect::<Vec<_>>();
        assert_eq!(names("Mail"), ["mail", "activemq/mail", "mail-on-three-brokers", "own/a", "queue", "chaos/groups"]);
        assert_eq!(names("lost active"), ["activemq/mail"]);
        assert_eq!(names("")[0], "mail");
        assert!(names("nothing").is_empty());
    }

    #[test]
    fn scenarios_without_a_card_are_grouped_by_folder_and_chaos_is_folded() {
        let all = listed();
        let groups: Vec<_> =
            groups(&all, false).iter().map(|it| (it.title, it.scenarios.len(), it.is_open_at_first)).collect();
        assert_eq!(groups, [("own", 1, true), ("More scenarios", 2, true), ("Chaos: random faults", 1, false)]);
    }

    #[test]
    fn internal_plans_appear_on_request_and_the_users_regressions_always() {
        let all = ["regressions/a", "search/a", "a", "scenarios/regressions/a.toml", "scenarios/b.toml"];
        let all = all.map(|name| (name.to_owned(), String::new()));
        let titles = |groups: Vec<Group>| groups.iter().map(|it| it.title.to_owned()).collect::<Vec<_>>();
        assert_eq!(titles(own_groups(&all)), ["Your scenarios", "Your regression tests"]);
        assert_eq!(titles(groups(&all, false)), ["More scenarios"]);
        assert_eq!(groups(&all, true).len(), 2);
        assert_eq!(search(&all, "", false), [&all[4], &all[3], &all[2]]);
        assert_eq!((search(&all, "", true).len(), search(&all, "search/", false)), (5, vec![&all[1]]));
    }
}
