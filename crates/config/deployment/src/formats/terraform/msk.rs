//! Describes a cluster of Amazon MSK. The defaults are those of "Default Amazon MSK configuration" in AWS's guide.

use super::settings;
use super::value::{Data, Failure, Outcome, Value};
use crate::kafka::{Node, Part, Platform, Role, Storage};
use crate::{EditKind, EditSite, Location, Message, Origin, Settings, Sourced};

const OWNER: &str = "Amazon MSK";
/// AWS runs this many members of ZooKeeper or KRaft controllers for each cluster.
const METADATA_NODES: u32 = 3;
/// The maximum number of brokers. MSK's own quota is lower.
const MAX_BROKERS: u32 = 1000;

/// The block that declares a cluster.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Declaration {
    /// `aws_msk_cluster`.
    Resource,
    /// The module terraform-aws-modules/msk-kafka-cluster.
    CommunityModule,
    /// The module cloudposse/msk-apache-kafka-cluster.
    CloudPosseModule,
}

impl Declaration {
    pub fn of_module(source: &str) -> Option<Declaration> {
        let has = |owner, name| source.contains(owner) && source.contains(name) && !source.contains("//modules/");
        let community = has("terraform-aws-modules", "msk-kafka-cluster").then_some(Declaration::CommunityModule);
        community.or(has("cloudposse", "msk-apache-kafka-cluster").then_some(Declaration::CloudPosseModule))
    }

    /// The name of an instance's cluster, if it is known.
    pub fn name(self, block: &Value, at: &Location) -> Option<String> {
        let name = block.required(if self == Declaration::Resource { "cluster_name" } else { "name" }, at);
        name.and_then(|name| name.text(at)).ok().map(|name| name.to_string()).filter(|name| !name.is_empty())
    }

    /// Reads an instance of the block; `None` if it is switched off.
    pub fn read(self, block: &Value, at: &Location, warnings: &mut Vec<Message>) -> Result<Option<Part>, Message> {
        if is_off(block, "create", at)? || is_off(block, "enabled", at)? {
            return Ok(None);
        }
        self.describe(block, at, warnings).map(Some)
    }

    /// The size of each broker's volume, if the files give it. It is written in GiB.
    fn volume_bytes(self, block: &Value, at: &Location) -> Option<Sourced<u64>> {
        let path: &[&str] = match self {
            Declaration::Resource => &["broker_node_group_info", "storage_info", "ebs_storage_info", "volume_size"],
            Declaration::CommunityModule => &["broker_node_storage_info", "ebs_storage_info", "volume_size"],
            Declaration::CloudPosseModule => &["broker_volume_size"],
        };
        // A resource has nested blocks, and a module takes objects.
        let child = |parent: Value, name: &&str| nested(&parent, name).ok()?.or(parent.argument(name).ok()?);
        let size = path.iter().try_fold(block.clone(), child)?;
        let value = size.text(at).ok()?.parse::<u64>().ok()?.checked_mul(1 << 30)?;
        Some(Sourced { value, origin: Origin::Line(size.location(at).clone()), site: None })
    }

    fn describe(self, block: &Value, at: &Location, warnings: &mut Vec<Message>) -> Result<Part, Message> {
        let group = || nested(block, "broker_node_group_info")?.ok_or_else(|| Failure::error(at, "no brokers"));
        let (subnets, instance_type) = match self {
            Declaration::Resource => {
                let argument = |name| group()?.required(name, at);
                (argument("client_subnets"), argument("instance_type"))
            }
            Declaration::CommunityModule => {
                (block.required("broker_node_client_subnets", at), block.required("broker_node_instance_type", at))
            }
            Declaration::CloudPosseModule => {
                (block.required("subnet_ids", at), block.required("broker_instance_type", at))
            }
        };
        let (zones, brokers) = self.size(block, subnets, at, warnings)?;
        let version = block.required("kafka_version", at)?;
        let text = version.text(at)?;
        let numbers: Vec<u32> = text.split('.').map_while(|part| part.parse().ok()).take(3).collect();
        if numbers.len() < 2 {
            return Err(Message::new(version.location(at).clone(), "`kafka_version` is not a version of MSK")
                .help("write a version such as 3.6.0, 3.9.x or 3.9.x.kraft"));
        }
        let mut settings = self.configuration(block, at)?;
        let is_express = instance_type.and_then(|it| it.text(at)).is_ok_and(|it| it.starts_with("express."));
        if is_express {
            let text = "Express brokers are simulated as standard brokers, although their storage is shared";
            warnings.push(Message::new(at.clone(), text));
        }
        let is_tiered = block.argument("storage_mode")?.is_some_and(|it| it.text(at).is_ok_and(|it| &*it == "TIERED"));
        let has_three_zones = zones.value > 2;
        for (name, value) in [
            ("auto.create.topics.enable", "false"),
            ("default.replication.factor", if has_three_zones { "3" } else { "2" }),
            ("min.insync.replicas", if has_three_zones { "2" } else { "1" }),
            ("num.replica.fetchers", "2"),
            ("unclean.leader.election.enable", if is_tiered || is_express { "false" } else { "true" }),
        ] {
            settings.entries.entry(name.to_owned()).or_insert(Sourced::default_of(value.to_owned(), OWNER));
        }
        // AWS's guide lists no default for the offsets topic. Kafka's 3 would stop all groups, and they do work.
        if brokers.value < 3 {
            let replicas = Sourced::assumed(brokers.value.to_string(), "consumer groups work on MSK with two brokers");
            settings.entries.entry("offsets.topic.replication.factor".to_owned()).or_insert(replicas);
        }
        // Tiered storage and Express brokers keep most records elsewhere.
        let volume_bytes = if is_tiered || is_express { None } else { self.volume_bytes(block, at) };
        let rack = |index: u32, zones: &Sourced<u32>| {
            zones.clone().map(|zones| crate::formats::zones::name((index % zones) as usize))
        };
        let broker = |index| Node {
            name: format!("b-{}", index + 1),
            origin: brokers.origin.clone(),
            id: Some(index + 1),
            role: Role::Broker,
            rack: Some(rack(index, &zones)),
            storage: Sourced::default_of(Storage::Persistent, OWNER),
            pod: None,
            volume_bytes: volume_bytes.clone(),
            settings: settings.clone(),
            count_site: brokers.site.clone(),
        };
        let is_kraft = text.ends_with("kraft") || numbers[0] >= 4;
        // AWS spreads these nodes over the zones of the region, even if the brokers use only two.
        let metadata_node = |index| Node {
            name: format!("{}-{}", if is_kraft { "c" } else { "z" }, index + 1),
            origin: Origin::Default(OWNER.to_owned()),
            id: None,
            role: if is_kraft { Role::Controller } else { Role::ZooKeeper },
            rack: Some(rack(index, &Sourced::default_of(METADATA_NODES, OWNER))),
            storage: Sourced::default_of(Storage::Persistent, OWNER),
            pod: None,
            volume_bytes: None,
            settings: if is_kraft { settings.clone() } else { Settings::default() },
            count_site: None,
        };
        let number = numbers.iter().map(u32::to_string).collect::<Vec<_>>().join(".");
        Ok(Part {
            platform: Some(Platform::Msk),
            version: Some(version.source(number, at)),
            nodes: (0..brokers.value).map(broker).chain((0..METADATA_NODES).map(metadata_node)).collect(),
            ..Part::default()
        })
    }

    /// The numbers of zones and of brokers.
    fn size(
        self,
        block: &Value,
        subnets: Outcome,
        at: &Location,
        warnings: &mut Vec<Message>,
    ) -> Result<(Sourced<u32>, Sourced<u32>), Message> {
        let is_per_zone = self == Declaration::CloudPosseModule;
        let count = match is_per_zone {
            true => block.argument("broker_per_zone")?.unwrap_or(Value::number(1.0)),
            false => block.required("number_of_broker_nodes", at)?,
        };
        let location = count.location(at);
        let mut brokers = count.source(count.to_count(location)?, at);
        let known = subnets.ok().and_then(|it| Some(it.source(it.items(at).ok()?.len() as u32, at).with_site(None)));
        let zones = known.filter(|zones| zones.value > 0).unwrap_or_else(|| {
            // MSK has two or three zones, with the same number of brokers in each.
            let zones = if !is_per_zone && brokers.value % 3 != 0 { 2 } else { 3 };
            let text = format!("the subnets are not known, so {zones} zones are assumed");
            warnings.push(Message::new(at.clone(), text).help("list the subnets, under any names"));
            Sourced::assumed(zones, "the subnets are not known")
        });
        if is_per_zone {
            brokers.value = brokers.value.saturating_mul(zones.value);
        }
        if !(1..=MAX_BROKERS).contains(&brokers.value) {
            return Err(Message::new(
                location.clone(),
                format!("the number of brokers must be from 1 to {MAX_BROKERS}"),
            ));
        }
        if brokers.value % zones.value != 0 {
            let text = "MSK refuses a number of brokers that is not a multiple of the number of zones";
            warnings.push(Message::new(location.clone(), text));
        }
        if is_per_zone || zones.value != 3 {
            let template = "run at least {value} brokers, with the same number in each zone".to_owned();
            brokers.site = Some(EditSite::new(location.clone(), EditKind::Instruction, template));
        }
        Ok((zones, brokers))
    }

    /// The settings of the configuration that is attached to the cluster.
    fn configuration(self, block: &Value, at: &Location) -> Result<Settings, Message> {
        let arn = match self {
            Declaration::CloudPosseModule => return settings::from_map(block, "properties", at),
            Declaration::CommunityModule if !is_off(block, "create_configuration", at)? => {
                return settings::from_map(block, "configuration_server_properties", at);
            }
            Declaration::CommunityModule => block.argument("configuration_arn")?,
            Declaration::Resource => nested(block, "configuration_info")?.map_or(Ok(None), |it| it.argument("arn"))?,
        };
        match arn {
            Some(configuration) if matches!(configuration.data, Data::Resource(_)) => {
                settings::from_text(&configuration.required("server_properties", at)?, at)
            }
            Some(arn) => Err(Message::new(arn.location(at).clone(), "the cluster's configuration is not in the files")
                .help("refer to an `aws_msk_configuration` with the cluster's `server_properties`")),
            None => {
                let template = "attach an aws_msk_configuration with {name} = {value}".to_owned();
                let site = EditSite::new(at.clone(), EditKind::Instruction, template);
                Ok(Settings { site: Some(site), ..Settings::default() })
            }
        }
    }
}

fn is_off(block: &Value, switch: &str, at: &Location) -> Result<bool, Failure> {
    block.argument(switch)?.map_or(Ok(false), |value| Ok(!value.to_bool(at)?))
}

/// The first nested block with this name.
fn nested(block: &Value, name: &str) -> Result<Option<Value>, Failure> {
    match block.argument(name)?.map(|blocks| blocks.data) {
        Some(Data::List(blocks)) => blocks.first().cloned().transpose(),
        _ => Ok(None),
    }
}
