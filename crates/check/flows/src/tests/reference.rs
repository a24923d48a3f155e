//! Tests the comparison with the undisturbed run.

use plan::Reference;

use crate::collect::SourceInput;
use crate::describe::behaviour_of;
use crate::ids::flatten_body;
use crate::reference::{Effects, Kind, Place, compare};

/// A run of four inputs with two amounts. Each place has its label and its items for one input, in which `ID` is the input's id, `CENTS` its
/// amount, and `TOKEN` a value that is generated for it. The second input has `changed` instead. Tables begin with `db.`.
fn run(seed: u32, usual: &[(&str, &str)], changed: &[(&str, &str)]) -> Effects {
    let mut effects = Effects::default();
    for number in 0..4 {
        let fill = |text: &str| {
            let token = format!("k{seed}f{number}e77a90b3");
            let text = text.replace("ID", &format!("o-{number}")).replace("CENTS", ["120", "75"][number % 2]);
            flatten_body(text.replace("TOKEN", &token).replace('\'', "\"").as_bytes())
        };
        effects.inputs.push(SourceInput {
            source: "shop".into(),
            fields: fill("{'id':'ID','cents':CENTS}"),
            is_accepted: true,
        });
        for (label, item) in if number == 1 { changed } else { usual } {
            let kind = if label.starts_with("db.") { Kind::Rows } else { Kind::Requests };
            let empty = Place { kind, items: Vec::new(), finished: Default::default() };
            let place = effects.places.entry((*label).to_owned()).or_insert(empty);
            if label.contains("wait") && !item.contains("unread") {
                place.finished.insert(place.items.len());
            }
            place.items.push(fill(item));
        }
    }
    effects
}

/// As release 0.5.0 has learned them, without `except_words`.
fn settings(except: &[&str]) -> Reference {
    Reference { inputs: 4, except: except.iter().map(|entry| (*entry).to_owned()).collect(), except_words: None }
}

fn differences(usual: &[(&str, &str)], changed: &[(&str, &str)], except: &[&str]) -> Vec<String> {
    let compared = compare(&run(1, usual, usual), &run(2, usual, changed), &settings(except));
    assert!(compared.differences.iter().all(|difference| difference.input == 1));
    compared.differences.iter().map(behaviour_of).collect()
}

const ROW: (&str, &str) = ("db.orders", "{'id':'ID','cents':CENTS,'token':'TOKEN','at':'2027-01-04T10:00:00Z'}");
const MAIL: (&str, &str) = ("mail", "{'text':'Order ID: https://a.org/?t=TOKEN'}");

#[test]
fn ids_times_generated_tokens_and_repeats_are_no_differences() {
    let later = ("db.orders", "{'id':'ID','cents':CENTS,'token':'TOKEN','at':'2027-01-05 11:30:00+00','attempts':2}");
    assert_eq!(differences(&[ROW, MAIL], &[later, MAIL, MAIL], &[]), [""; 0]);
}

#[test]
fn an_equal_element_once_more_is_no_difference_only_in_a_batch_that_is_sent() {
    let count = |place, template: &str, first: &str, second: &str| {
        let once = template.replace("LIST", first);
        let twice = template.replace("LIST", &format!("{first},{second}"));
        differences(&[(place, &once)], &[(place, &twice)], &[]).len()
    };
    let order = "{'id':'ID','cents':CENTS}";
    assert_eq!(count("charges", "{'orders':[LIST]}", order, order), 0);
    assert_eq!(count("charges", "{'data':{'ids':[LIST]},'v':1}", "'ID'", "'ID'"), 0);
    assert_ne!(count("charges", "{'orders':[LIST]}", order, "{'id':'ID','cents':0}"), 0);
    assert_ne!(count("charges", "{'id':'ID','lines':[LIST]}", order, order), 0);
    assert_ne!(count("db.carts", "{'orders':[LIST]}", order, order), 0);
}

#[test]
fn another_amount_a_missing_item_and_a_further_item_differ() {
    let free = ("db.orders", "{'id':'ID','cents':0,'token':'TOKEN','at':'2027-01-04T10:00:00Z'}");
    let changed = [free, ("alerts", "{'text':'ID failed'}")];
    let expected = ["alerts: a further output with text", "db.orders: cents is lower", "mail: no output with text"];
    assert_eq!(differences(&[ROW, MAIL], &changed, &[]), expected);
    assert_eq!(differences(&[ROW, MAIL], &changed, &["alerts", "db.orders: cents", "mail"]), [""; 0]);
}

#[test]
fn a_token_that_no_table_has_differs_from_one_that_is_stored() {
    let dangling = ("mail", "{'text':'Order ID: https://a.org/?t=other9token77'}");
    assert_eq!(differences(&[ROW, MAIL], &[ROW, MAIL, dangling], &[]).len(), 1);
}

#[test]
fn an_item_without_the_id_belongs_to_the_input_that_has_its_token() {
    let line = ("db.lines", "{'order':'TOKEN','cents':CENTS}");
    assert_eq!(
        differences(&[ROW, line], &[ROW], &[]),
        ["db.lines: no row with cents, order", "db.orders: token is `<generated, in db.orders>`"]
    );
}

#[test]
fn a_repeat_must_keep_its_idempotency_key_but_may_have_another_generated_id() {
    let charge = |body| [("payments", body)];
    let first = charge("{'order':'ID','idempotency_key':'TOKEN','event':'TOKEN'}");
    let with_repeat = |body| differences(&first, &[first, charge(body)].concat(), &[]);
    assert_eq!(with_repeat("{'order':'ID','idempotency_key':'TOKEN','event':'other9token77'}"), [""; 0]);
    assert_eq!(
        with_repeat("{'order':'ID','idempotency_key':'other9token77','event':'TOKEN'}"),
        ["payments: a repeat has another idempotency_key"]
    );
}

#[test]
fn a_finished_retry_and_an_input_without_any_effect_are_left_to_the_flows() {
    assert_eq!(differences(&[ROW], &[ROW, ("orders.wait", "{'id':'ID'}")], &[]), [""; 0]);
    assert_eq!(differences(&[ROW], &[], &[]), [""; 0]);
    for (queue, count) in [("wait", 0), ("invoices", 1)] {
        let (first, again) = ((queue, "{'id':'ID'}"), (queue, "{'id':'ID','due':5}"));
        assert_eq!(differences(&[first], &[first, again], &[]).len(), count, "{queue}");
    }
}

#[test]
fn a_failed_request_may_have_asked_a_stub_but_must_not_leave_a_part_of_its_rows() {
    let shipment = ("db.shipments", "{'id':'ID'}");
    let usual = [MAIL, ROW, shipment];
    let count = |changed: &[_]| {
        let mut failed = run(2, &usual, changed);
        failed.inputs[1].is_accepted = false;
        compare(&run(1, &usual, &usual), &failed, &settings(&[])).differences.len()
    };
    assert_eq!([count(&[MAIL]), count(&[MAIL, ROW]), count(&usual)], [0, 1, 0]);
}

#[test]
fn the_id_of_a_lost_response_is_no_difference_but_a_null_in_its_place_is() {
    let ticket = [("db.tickets", "{'id':'ID','ticket':'TOKEN'}")];
    let with_responses = |seed: u32, changed: &[_]| {
        let mut effects = run(seed, &ticket, changed);
        for (number, input) in effects.inputs.iter_mut().enumerate() {
            input.fields.insert("response.ticket".into(), format!("k{seed}f{number}e77a90b3"));
        }
        effects
    };
    let count = |row| {
        let mut lost = with_responses(2, &[("db.tickets", row)]);
        lost.inputs[1].fields.remove("response.ticket");
        compare(&with_responses(1, &ticket), &lost, &settings(&[])).differences.len()
    };
    assert_eq!([ticket[0].1, "{'id':'ID','ticket':17}", "{'id':'ID','ticket':null}"].map(count), [0, 0, 1]);
}

#[test]
fn without_except_words_a_duration_is_compared_only_if_the_inputs_have_one() {
    let video = |seconds: &str| format!("{{'id':'ID','duration':{seconds},'attempts':{seconds}}}");
    let count = |input_field: &str| {
        let with_field = |mut effects: Effects| {
            effects.inputs.iter_mut().for_each(|input| _ = input.fields.insert(input_field.into(), "30".into()));
            effects
        };
        let complete = video("30");
        let usual = [("db.videos", complete.as_str())];
        let changed = with_field(run(2, &usual, &[("db.videos", &video("0"))]));
        compare(&with_field(run(1, &usual, &usual)), &changed, &settings(&[])).differences.len()
    };
    assert_eq!([count("size"), count("duration_seconds"), count("attempts")], [0, 1, 0]);
}

#[test]
fn with_except_words_only_those_words_hide_a_field_or_a_place() {
    let usual = [("db.videos", "{'id':'ID','duration':30,'attempts':1}"), ("db.instances", "{'id':'ID','size':1}")];
    let changed = [("db.videos", "{'id':'ID','duration':0,'attempts':2}"), ("db.instances", "{'id':'ID','size':2}")];
    let count = |words: Option<&[&str]>| {
        let except_words = words.map(|words| words.iter().map(|word| (*word).to_owned()).collect());
        let settings = Reference { except_words, ..settings(&[]) };
        compare(&run(1, &usual, &usual), &run(2, &usual, &changed), &settings).differences.len()
    };
    assert_eq!([count(None), count(Some(&[])), count(Some(&["attempts"]))], [0, 3, 2]);
}

#[test]
fn a_finished_retry_is_no_difference_even_if_its_queue_has_other_traffic() {
    let ping = ("wait", "{'ping':'unread'}");
    assert_eq!(differences(&[ROW, ping], &[ROW, ping, ("wait", "{'id':'ID'}")], &[]), [""; 0]);
    let parked = ("wait", "{'id':'ID','state':'unread'}");
    assert_eq!(differences(&[ROW, ping], &[ROW, ping, parked], &[]).len(), 1);
}
