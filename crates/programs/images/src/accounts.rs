//! Looks up a container's user in its `/etc/passwd` and `/etc/group`, as Docker does.

#[derive(PartialEq, Eq, Debug)]
pub struct Account {
    /// The user and the group.
    pub ids: [u32; 2],
    pub groups: Vec<u32>,
    pub home: String,
}

fn rows(text: &str) -> impl Iterator<Item = Vec<&str>> {
    text.lines().map(|line| line.split(':').collect::<Vec<_>>()).filter(|row| row.len() >= 4)
}

/// Finds a name or a number in a file. A number needs no row.
fn find<'a>(text: &'a str, wanted: &str) -> Option<(u32, Option<Vec<&'a str>>)> {
    let number = wanted.parse().ok();
    let row = rows(text).find(|row| row[if number.is_some() { 2 } else { 0 }] == wanted);
    Some((number.or_else(|| row.as_ref()?[2].parse().ok())?, row))
}

impl Account {
    /// Looks up `USER` or `USER:GROUP`. The error is the part that is unknown.
    pub fn find(wanted: &str, passwd: &str, groups: &str) -> Result<Account, String> {
        let (user, group) = wanted.split_once(':').unwrap_or((wanted, ""));
        let (id, row) =
            find(passwd, if user.is_empty() { "0" } else { user }).ok_or_else(|| format!("user `{user}`"))?;
        let field = |index: usize| row.as_ref()?.get(index).copied().filter(|text| !text.is_empty());
        let primary = match group {
            "" => field(3).and_then(|id| id.parse().ok()).unwrap_or(0),
            _ => find(groups, group).ok_or_else(|| format!("group `{group}`"))?.0,
        };
        let has_user = |row: &Vec<&str>| group.is_empty() && row[3].split(',').any(|member| Some(member) == field(0));
        let further = rows(groups).filter(has_user).filter_map(|row| row[2].parse().ok());
        let groups = std::collections::BTreeSet::from_iter(further.chain([primary])).into_iter().collect();
        Ok(Account { ids: [id, primary], groups, home: field(5).unwrap_or("/").to_owned() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_user_has_its_listed_groups_unless_one_is_named_and_a_number_needs_no_account() {
        let find = |user| Account::find(user, "root:x:0:0::/root:\napp:x:7:8::/app:\n", "app:x:8:\nmail:x:9:a,app\n");
        let account = |ids, groups: &[u32], home: &str| Ok(Account { ids, groups: groups.into(), home: home.into() });
        assert_eq!(find(""), account([0, 0], &[0], "/root"));
        assert_eq!([find("app"), find("7")], [(); 2].map(|()| account([7, 8], &[8, 9], "/app")));
        assert_eq!([find("app:mail"), find("55")], [account([7, 9], &[9], "/app"), account([55, 0], &[0], "/")]);
        assert_eq!([find("x"), find("7:y")], [Err("user `x`".into()), Err("group `y`".into())]);
    }
}
