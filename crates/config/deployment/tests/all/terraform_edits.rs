//! Edits of Terraform's files give the expected text, and the value is read back.

use odradek_deployment::Deployment;

use crate::editing::apply;
use crate::spring_messaging::edit_of;
use crate::support::{kafka, read};

const MIN_ISR: &str = "min.insync.replicas";

fn topic(arguments: &str) -> String {
    format!("resource \"kafka_topic\" \"t\" {{\n  name = \"t\"\n{arguments}}}\n")
}

/// Gives the topic two settings in one step.
#[track_caller]
fn assert_settings_edit(before: &str, after: &str) {
    let changes = [(MIN_ISR, "2"), ("retention.ms", "-1")];
    let edits = |it: &Deployment| changes.map(|(name, value)| kafka(it).topics[0].settings.edit(name, value).unwrap());
    let (texts, deployment) = apply(&[("main.tf", &topic(before))], &[], |it| edits(it).into());
    assert_eq!(texts, [topic(after)]);
    assert!(changes.iter().all(|(name, value)| kafka(&deployment).topics[0].settings.value(name) == Some(value)));
}

#[track_caller]
fn replicated(inputs: &[(&str, &str)], others: &[(&str, &str)]) -> Vec<String> {
    let (texts, deployment) = apply(inputs, others, |it| vec![edit_of(&kafka(it).topics[0].replication, "3")]);
    assert_eq!(kafka(&deployment).topics[0].replication.value, 3);
    texts
}

#[test]
fn settings_are_replaced_or_added_with_their_map() {
    let whole = "  config = {\n    \"min.insync.replicas\" = \"2\"\n    \"retention.ms\" = \"-1\"\n  }\n";
    assert_settings_edit("", whole);
    assert_settings_edit("  config = {\n    \"min.insync.replicas\" = \"1\"\n  }\n", whole);
    assert_settings_edit(
        "  config = { \"retention.ms\" = (60 * 1000) * 2 } # é\n",
        "  config = { \"min.insync.replicas\" = \"2\", \"retention.ms\" = -1 } # é\n",
    );
    assert_settings_edit(
        "  config = merge({ \"retention.ms\" = 1 + 1 }, {})\n",
        "  config = merge({ \"retention.ms\" = -1 }, { \"min.insync.replicas\" = \"2\", })\n",
    );
}

#[test]
fn only_the_chosen_branch_of_an_expression_is_replaced() {
    for (before, after) in
        [("1", "3"), ("1 > 2 ? 5 : 1", "1 > 2 ? 5 : 3"), ("lookup({}, \"a\", 1)", "lookup({}, \"a\", 3)")]
    {
        let text = |expression| topic(&format!("  replication_factor = {expression}\n"));
        assert_eq!(replicated(&[("main.tf", &text(before))], &[]), [text(after)]);
    }
}

#[test]
fn a_variable_is_changed_where_only_this_environment_or_call_gets_it() {
    let main = format!("variable \"copies\" {{ default = 1 }}\n{}", topic("  replication_factor = var.copies\n"));
    assert_eq!(replicated(&[("main.tf", &main)], &[]), [main.replace("= 1", "= 3")]);
    assert_eq!(replicated(&[("main.tf", &main)], &[("terraform.tfvars", "copies = 2\n")]), ["copies = 3\n"]);
    assert_eq!(replicated(&[("main.tf", &main), ("prod.tfvars", "a = 1\n")], &[]), ["a = 1\ncopies = 3\n"]);
    let call = "module \"m\" {\n  source = \"./m\"\n}\n";
    assert_eq!(replicated(&[("main.tf", call), ("m/main.tf", &main)], &[]), [call.replace("}", "  copies = 3\n}")]);
}

#[test]
fn a_value_of_a_decoded_file_is_changed_in_that_file() {
    let main = topic("  for_each = yamldecode(file(\"t.yml\"))\n  replication_factor = each.value.copies\n");
    assert_eq!(replicated(&[("main.tf", &main)], &[("t.yml", "t:\n  copies: 1 # few\n")]), ["t:\n  copies: 3 # few\n"]);
}

#[test]
fn a_computed_value_or_one_with_two_meanings_is_edited_by_hand() {
    for arguments in [
        "replication_factor = local.n + 1",
        "replication_factor = local.n\nconfig = { \"min.insync.replicas\" = local.n }",
    ] {
        let deployment = read(&[("main.tf", &format!("locals {{ n = 1 }}\n{}", topic(&format!("{arguments}\n"))))]);
        assert!(edit_of(&kafka(&deployment).topics[0].replication, "3").operations.is_empty(), "{arguments}");
    }
}

#[test]
fn lines_of_a_heredoc_are_replaced_and_added() {
    let text = |lines: &str| {
        format!(
            r#"resource "aws_msk_cluster" "a" {{
  kafka_version          = "3.6.0"
  number_of_broker_nodes = 3
  configuration_info {{ arn = aws_msk_configuration.c.arn }}
}}
resource "aws_msk_configuration" "c" {{
  server_properties = <<-END
    num.partitions = 2
{lines}  END
}}
"#
        )
    };
    let changes = [(MIN_ISR, "2"), ("unclean.leader.election.enable", "false")];
    let (texts, deployment) = apply(&[("main.tf", &text("    min.insync.replicas=1\n"))], &[], |deployment| {
        let brokers = kafka(deployment).nodes.iter().filter(|node| node.role.is_broker());
        brokers.flat_map(|node| changes.map(|(name, value)| node.settings.edit(name, value).unwrap())).collect()
    });
    assert_eq!(texts, [text("    min.insync.replicas=2\n    unclean.leader.election.enable = false\n")]);
    assert!(changes.iter().all(|(name, value)| kafka(&deployment).nodes[0].settings.value(name) == Some(value)));
}
