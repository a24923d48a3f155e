//! Tests the map's geometry on hand-made content.

use trace::{Name, Partition};

use super::content::*;
use super::text::{elide, text_width};
use super::*;

const SECOND: u64 = 1_000_000_000;
const PANE: (f32, f32) = (860.0, 440.0);

fn channel() -> Channel {
    Channel::Partition(Partition::new("email", 0))
}

fn node(name: &str) -> Node {
    Node { name: Name::new(name), status: Status::Up, role: None, trouble: None, duration: None }
}

fn client(service: &str, index: usize) -> Client {
    let node = node(&format!("{service}-{index}"));
    Client { node, service: Name::new(service), rate: 20.0, backlog: 3, wait: None, brief_trouble: None }
}

/// A cluster in which broker-1 took `email/0` over from broker-2 at 10 s.
fn cluster(brokers: usize, consumers: usize) -> MapContent {
    let key = ChipKey::Channel(channel());
    let broker = |id: usize| {
        let (role, text) = if id == 1 { (ChipRole::Leader, "leader") } else { (ChipRole::Follower, "in sync") };
        let (name, figure) = ("email/0".into(), "1,204".into());
        let chip = Chip { key, name, role, role_text: text.into(), was_leader: false, figure, details: Vec::new() };
        Broker {
            node: node(&format!("broker-{id}")),
            zone: None,
            leads: 0,
            chips: (id <= 3).then_some(chip).into_iter().collect(),
        }
    };
    let consumers: Vec<Client> = (0..consumers).map(|index| client("mail", index)).collect();
    let leader = End::Chip("broker-1".into(), key);
    let flow = |from, to, kind| Flow { from, to, kind, rate: 20.0, is_stalled: false, label: String::new() };
    let reads = consumers.iter().map(|client| flow(leader, End::Node(client.node.name), FlowKind::Consume));
    MapContent {
        metadata: vec![node("zk-1"), node("zk-2"), node("zk-3")],
        producers: vec![client("shop", 0)],
        brokers: (1..=brokers).map(broker).collect(),
        flows: reads.chain([flow(End::Node("shop-0".into()), leader, FlowKind::Produce)]).collect(),
        consumers,
        moves: vec![LeaderMove { channel: channel(), from: "broker-2".into(), to: "broker-1".into(), at: 10 * SECOND }],
        ..MapContent::default()
    }
}

fn options(size: (f32, f32), time: u64) -> MapOptions {
    MapOptions { size, time, selected: Some(channel()), reduced_motion: false, can_inject: true }
}

fn lay_out(content: &MapContent) -> MapLayout {
    arrange(content, &options(PANE, 20 * SECOND), "exchanges", &Parts::new())
}

fn has_label(map: &MapLayout, text: &str) -> bool {
    map.labels.iter().any(|label| label.text == text)
}

/// Gives every node long texts and trouble.
fn add_trouble(content: &mut MapContent) {
    for client in content.producers.iter_mut().chain(&mut content.consumers) {
        (client.backlog, client.wait) = (1_234_567, Some(("waits for a-long-topic-name/117".into(), 123 * SECOND)));
    }
    for broker in &mut content.brokers {
        (broker.node.role, broker.node.trouble) = (Some("metadata leader".into()), Some("crashed".into()));
        broker.node.duration = Some("40 s ago".into());
        broker.node.status = Status::Down;
        let nodes = (broker.node.name, "zk-1".into());
        content.cuts.push(Cut { nodes, text: "cut one way", is_blocked: true });
    }
}

#[test]
fn no_labels_overlap_at_any_size_with_many_nodes_and_long_or_korean_names() {
    for (brokers, consumers, others) in [(0, 0, 0), (3, 2, 0), (5, 9, 2), (9, 40, 0), (64, 3, 30)] {
        let mut content = cluster(brokers, consumers);
        for i in 0..others {
            let name = format!("회원-가입-알림-service-with-a-long-name-{i}");
            content.producers.push(client(&name, 0));
            content.exchanges.push(Exchange { name: Name::new(&name), kind: "fanout".into() });
            let (from, to) = (End::Exchange(Name::new(&name)), End::Node("broker-1".into()));
            content.flows.push(Flow { from, to, kind: FlowKind::Binding, rate: 1.0, is_stalled: true, label: name });
        }
        add_trouble(&mut content);
        for size in [(0.0, 0.0), (40.0, 900.0), (900.0, 40.0), (300.0, 200.0), (630.0, 300.0), PANE, (1300.0, 640.0)] {
            let map = arrange(&content, &options(size, 10 * SECOND), "exchanges", &Parts::new());
            assert_eq!(overlaps(&map), [], "{brokers} brokers at {size:?}");
            let mut points = map.wires.iter().flat_map(|wire| &wire.path.0);
            assert!(points.all(|at| at.x.is_finite() && at.y.is_finite()), "{brokers} brokers at {size:?}");
        }
    }
}

#[test]
fn labels_that_overlap_or_leave_the_pane_are_reported() {
    let mut map = lay_out(&cluster(3, 1));
    map.labels.retain(|label| ["zk-1", "zk-2"].contains(&label.text.as_str()));
    map.labels[1].rect = map.labels[0].rect;
    assert_eq!(overlaps(&map), [("zk-1".to_owned(), "zk-2".to_owned())]);
    map.labels[1].rect.left = -1.0;
    assert!(overlaps(&map).contains(&("zk-2".to_owned(), "the edge of the pane".to_owned())));
}

#[test]
fn trouble_moves_no_card_and_no_chip() {
    let rects = |map: MapLayout| -> Vec<Rect> {
        map.cards.iter().map(|card| card.rect).chain(map.chips.iter().map(|chip| chip.rect)).collect()
    };
    for mut content in [cluster(3, 2), cluster(64, 40)] {
        let healthy = rects(lay_out(&content));
        add_trouble(&mut content);
        assert_eq!(rects(lay_out(&content)), healthy);
    }
}

#[test]
fn the_crown_travels_for_a_second_and_the_previous_leader_stays_named() {
    let content = cluster(3, 1);
    let at = |millis: u64| arrange(&content, &options(PANE, millis * 1_000_000), "", &Parts::new());
    let (early, late, after) = (at(10_300), at(10_700), at(11_000));
    assert!(early.crowns[0].0.y > late.crowns[0].0.y && late.chips[0].crown == Crown::Outlined);
    assert!(after.crowns.is_empty() && after.chips[0].crown == Crown::Filled);
    assert!(has_label(&after, "leader, from broker-2"));
    assert!(after.wires.iter().any(|wire| wire.style == WireStyle::Move && wire.name == "broker-2 to broker-1"));
    let still = MapOptions { reduced_motion: true, ..options(PANE, 10 * SECOND) };
    assert_eq!(arrange(&content, &still, "", &Parts::new()).crowns, []);
}

#[test]
fn a_small_backlog_has_a_pile_only_while_its_client_waits() {
    let mut content = cluster(3, 1);
    assert_eq!(lay_out(&content).piles, []);
    content.producers[0].wait = Some(("waits for email/0".into(), 4_200_000_000));
    content.consumers[0].backlog = 244;
    let map = lay_out(&content);
    assert!(["waits for email/0, 4.2 s", "3 queued", "lag 244"].iter().all(|text| has_label(&map, text)));
    assert_eq!(map.piles.iter().map(|pile| pile.tone).collect::<Vec<_>>(), [Tone::Waiting, Tone::Muted]);
}

#[test]
fn with_64_brokers_and_40_consumers_the_leader_is_readable_and_the_flows_are_bundled() {
    let map = lay_out(&cluster(64, 40));
    assert!(["64", "email/0", "broker-1", "leader, from broker-2", "mail (40)"].iter().all(|it| has_label(&map, it)));
    let reads: Vec<&Wire> = map.wires.iter().filter(|wire| wire.name.ends_with("mail (40)")).collect();
    assert_eq!((reads.len(), reads[0].state.as_str()), (1, "800/s"));
}

#[test]
fn services_that_do_not_fit_share_the_last_card() {
    let mut content = cluster(3, 0);
    content.consumers = (0..12).map(|i| client(&format!("service{i}"), 0)).collect();
    assert!(has_label(&lay_out(&content), "and 5 more"));
}

#[test]
fn a_cut_has_one_cross_whether_or_not_its_link_carries_a_flow() {
    let mut content = cluster(3, 1);
    let cut = |one: &str, other: &str| Cut { nodes: (one.into(), other.into()), text: "cut", is_blocked: true };
    content.cuts = vec![cut("broker-1", "shop-0"), cut("broker-3", "broker-1"), cut("broker-2", "zk-3")];
    let map = lay_out(&content);
    let crossed: Vec<&str> = map.wires.iter().filter(|it| it.cross.is_some()).map(|it| it.name.as_str()).collect();
    assert_eq!(crossed, ["shop-0 to email/0 on broker-1", "broker-1 to broker-3", "zk-3 to broker-2"]);
}

#[test]
fn an_elided_name_keeps_both_ends() {
    assert_eq!(elide("notification-service-12", 12.0, 70.0).as_deref(), Some("notifi\u{2026}ce-12"));
    assert_eq!(elide("broker-1", 12.0, 10.0), None);
}

#[test]
fn measured_widths_are_a_close_upper_bound_of_the_painted_widths() {
    let texts = ["waits for email/0, 14.2 s", "leader, from broker-2", "WWW_TOPIC.mmm/111", "__consumer_offsets/0"];
    let repeated = (' '..='~').chain(['\u{2026}']).map(|character| format!("n{character}").repeat(4));
    let texts: Vec<String> = repeated.chain(texts.map(str::to_owned)).collect();
    let context = egui::Context::default();
    crate::app::fonts::install_builtin(&context);
    let mut output = context.run_ui(egui::RawInput::default(), |ui| {
        for (size, scale) in [(text::SMALL, 0.8), (text::BODY, 1.0), (text::TITLE, 1.5)] {
            for text in &texts {
                let font = egui::FontId::proportional(size * scale);
                let painted = ui.painter().layout_no_wrap(text.clone(), font, egui::Color32::WHITE).size().x / scale;
                let measured = text_width(text, size);
                assert!(painted <= measured && measured < painted * 1.25, "{text}: {painted} against {measured}");
            }
        }
    });
    output.textures_delta.clear();
}

#[test]
fn a_long_name_is_shortened_until_the_role_fits() {
    let mut content = cluster(3, 1);
    let chip = &mut content.brokers[1].chips[0];
    (chip.name, chip.role_text) =
        ("payments.eu-central-1.customer-order-confirmations.v2/0".into(), "thinks it leads".into());
    // Several chips in each broker leave no room for a second line.
    let filler = Chip { key: ChipKey::Others, role_text: "in sync".into(), ..chip.clone() };
    content.brokers[0].chips.extend([filler.clone(), filler.clone(), filler]);
    assert!(has_label(&lay_out(&content), "thinks it leads"));
}

#[test]
fn callers_services_and_servers_have_their_own_captions_status_lines_and_connections() {
    use crate::model::tests::{TraceBuilder, frame};
    use trace::{EventKind, FrameInfo, Header, Protocol};

    const PLAN: &str = r#"
        schema = 1
        name = "shop"
        intent = "Requests reach the database."
        seed = 1
        schedule_seed = 1
        service = [{ name = "api", command = ["api"], port = 80 }]
        server = [{ name = "db", preset = "postgres" }]
        caller = [{ name = "buyers", url = "{url:api}/", rate = "1/s" }]
        phases = { warmup = "5s", chaos = "20s", settle = "30s" }
    "#;
    let mut builder = TraceBuilder::new();
    for (node, incarnation) in [("buyers-0", 0), ("api-0", 0), ("db", 1)] {
        builder.emit(node, 0, EventKind::NodeStarted { incarnation });
    }
    builder.emit("api-0", 0, EventKind::FrameSent(FrameInfo { protocol: Protocol::Tcp, ..frame("db", 0) }));
    builder.emit("buyers-0", 0, EventKind::FrameSent(FrameInfo { protocol: Protocol::Http, ..frame("api-0", 0) }));
    builder.emit("buyers-0", 0, EventKind::CallSent { call: 0, attempt: 1, method: "GET".into(), url: "/".into() });
    builder.emit("db", 0, EventKind::ServerReady);
    builder.fault("cut", "partition", "api-0 <-> db");
    let unplanned = builder.model();
    scenario::parse_plan("plan.toml", PLAN).expect("failed to parse the plan");
    let model = Model::new(Header { plan: PLAN.into(), ..unplanned.header().clone() }, unplanned.events().into(), None);
    let at = |event| map_at(&model, &model.state_at(event), event, &options(PANE, model.at(event)));

    for text in ["callers", "services", "servers and stubs", "0.5 requests/s", "postgres, recovering"] {
        assert!(has_label(&at(5), text), "no label `{text}`");
    }
    assert_eq!(overlaps(&at(5)), []);
    assert!(has_label(&at(6), "postgres, ready"));
    let wires: Vec<_> = at(7).wires.into_iter().map(|wire| (wire.name, wire.cross.is_some())).collect();
    assert_eq!(wires, [("buyers-0 to api-0".to_owned(), false), ("api-0 to db".to_owned(), true)]);
}
