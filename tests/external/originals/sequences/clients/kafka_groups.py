"""Sequences on one classic group: its members, and its offsets."""

import struct
from dataclasses import dataclass

from kafka import errors
from kafka_connection import Fields
from kafka_log import Log

# A member that does not rejoin within this time is removed, so one connection can stand for all members.
REBALANCE_TIMEOUT_MS = 100


@dataclass
class Member:
    instance_id: str | None
    id: str = ""
    generation: int = -1


def fetch_offsets(log: Log, group: str) -> None:
    version = log.broker.version("OffsetFetch")
    topics: list[Fields] | None = [{"name": log.topic, "partition_indexes": [log.partition()]}]
    if version >= 2 and log.draw.chance(0.4):
        topics = None
    fields: Fields = {"group_id": group, "topics": topics}
    fields = {"groups": [fields]} if version >= 8 else fields
    log.broker.call("OffsetFetch", version, require_stable=log.draw.chance(0.5), **fields)


def offsets_to_commit(log: Log, may_be_too_long: bool = True) -> list[Fields]:
    draw = log.draw
    offset = {
        "partition_index": log.partition(),
        "committed_offset": draw.mostly(draw.pick(*range(9)), -1, -5),
        "committed_leader_epoch": draw.pick(-1, 0, 3),
        "committed_metadata": draw.mostly("", None, "note", "long" * (26 if may_be_too_long else 1)),
    }
    return [{"name": log.topic + draw.mostly("", "-missing"), "partitions": [offset]}]


class Groups(Log):
    def run(self) -> None:
        self.create_topic({})
        self.group = self.draw.prefix + "g"
        self.members = [Member(self.draw.pick(None, None, name)) for name in ("i0", "i1")]
        members = {self.join: 4, self.sync: 2, self.heartbeat: 2, self.leave: 1.5}
        offsets = {self.commit: 6, self.fetch_offsets: 4, self.delete_offsets: 1}
        self.draw.perform(45, members | offsets | {self.describe: 2, self.list_groups: 1, self.delete: 1})

    def identity(self, member: Member | None = None, generation_field: str = "generation_id") -> Fields:
        member = member or self.draw.pick(*self.members)
        return {
            "group_id": self.group,
            "member_id": self.draw.mostly(member.id, "", "unknown"),
            "group_instance_id": member.instance_id,
            generation_field: member.generation + self.draw.mostly(0, -1, 1),
        }

    def join(self) -> None:
        draw, member = self.draw, self.draw.pick(*self.members)
        # Version 0 has no rebalance timeout, and version 5 is the first with an instance id.
        version = self.broker.version("JoinGroup", first=5 if member.instance_id else 1)
        topics = draw.mostly([self.topic], [])
        names = b"".join(struct.pack(">h", len(it)) + it.encode() for it in topics)
        subscription = struct.pack(">hi", 0, len(topics)) + names + struct.pack(">i", -1)
        fields = {
            "group_id": self.group,
            "group_instance_id": member.instance_id,
            "session_timeout_ms": draw.mostly(600_000, 600_000, 10),
            "rebalance_timeout_ms": REBALANCE_TIMEOUT_MS,
            "protocol_type": draw.mostly("consumer", "connect", ""),
            "protocols": [{"name": it, "metadata": subscription} for it in draw.mostly(["range"], ["sticky"], [])],
        }
        response = self.broker.call("JoinGroup", version, member_id=draw.mostly(member.id, "", "unknown"), **fields)
        if response["error_code"] == errors.MemberIdRequiredError.errno:
            response = self.broker.call("JoinGroup", version, member_id=response["member_id"], **fields)
        if response["error_code"] == errors.UnknownMemberIdError.errno:
            member.id = ""
        if response["error_code"] == 0:
            member.id, member.generation = response["member_id"], response["generation_id"]
            self.sync(member, is_valid=True)

    def sync(self, member: Member | None = None, is_valid: bool = False) -> None:
        member = member or self.draw.pick(*self.members)
        fields = self.identity(member) | {"protocol_type": "consumer", "protocol_name": self.draw.mostly("range", "x")}
        if is_valid:
            fields |= {"member_id": member.id, "generation_id": member.generation}
            fields |= {"protocol_type": None, "protocol_name": None}
        self.broker.call("SyncGroup", assignments=[{"member_id": member.id, "assignment": bytes(10)}], **fields)

    def heartbeat(self) -> None:
        self.broker.call("Heartbeat", **self.identity())

    def leave(self) -> None:
        fields = self.identity()
        members = [{"member_id": fields["member_id"], "group_instance_id": fields["group_instance_id"]}]
        self.broker.call("LeaveGroup", group_id=self.group, member_id=fields["member_id"], members=members)

    def commit(self) -> None:
        member = self.draw.pick(Member(None), *self.members)
        fields = self.identity(member, "generation_id_or_member_epoch")
        # Kafka lists a group that a refused commit has created only after the next write of any other group.
        topics = offsets_to_commit(self, may_be_too_long=fields["generation_id_or_member_epoch"] >= 0)
        self.broker.call("OffsetCommit", topics=topics, **fields)

    def fetch_offsets(self) -> None:
        fetch_offsets(self, self.group)

    def delete_offsets(self) -> None:
        topic = {"name": self.topic + self.draw.mostly("", "-missing")}
        topics = [topic | {"partitions": [{"partition_index": self.partition()}]}]
        self.broker.call("OffsetDelete", group_id=self.group, topics=topics)

    def describe(self) -> None:
        self.broker.call("DescribeGroups", groups=[self.group])

    def list_groups(self) -> None:
        states = self.draw.pick([], [], ["Stable"], ["empty"], ["none"])
        self.broker.call("ListGroups", states_filter=states, types_filter=self.draw.mostly([], ["Classic"], ["share"]))

    def delete(self) -> None:
        self.broker.call("DeleteGroups", groups_names=[self.group])
