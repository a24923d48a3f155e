-- The tables that the evidence queries. `events` has the whole trace, and `at` is in simulated seconds.
-- A record or message is identified by its producer's node and its `number` there, which counts from 0.

create table log as select at, node, fields ->> 'line' as line from events where kind = 'ProgramPrinted';
create table phases as select at, fields ->> 'phase' as phase from events where kind = 'PhaseBegan';
create table starts as select at, node from events where kind = 'NodeStarted';
create table failed_connects as select at, node, fields ->> 'peer' as peer from events where kind = 'ConnectFailed';

-- Kafka

create table sent as
  select id, at, node as producer, fields ->> 'sequence' as number, fields ->> '$.text.value' as value
  from events where kind = 'RecordSent';
create table acked as
  select at, node as producer, fields ->> 'sequence' as number, fields ->> 'partition' as partition,
    fields ->> 'offset' as offset
  from events where kind = 'RecordAcked';
create table failed as
  select at, node as producer, fields ->> 'sequence' as number, fields ->> 'partition' as partition,
    fields ->> 'error' as error
  from events where kind in ('RecordFailed', 'RecordUnknown');
create table epochs as
  select at, node as producer, fields ->> 'producer_id' as producer_id, fields ->> 'producer_epoch' as epoch
  from events where kind = 'ProducerInitialized';
create table polled as
  select at, node, fields ->> 'producer' as producer, fields ->> 'sequence' as number,
    fields ->> 'partition' as partition, fields ->> 'offset' as offset, fields ->> 'delivery_count' as delivery_count
  from events where kind in ('RecordPolled', 'ShareRecordReceived');
-- The records that the final read found.
create table stored as select * from polled where node = 'auditor';
create table processed as
  select at, node, fields ->> 'producer' as producer, fields ->> 'sequence' as number, fields ->> 'offset' as offset
  from events where kind = 'RecordProcessed' or kind = 'ShareRecordProcessed' and fields ->> 'succeeded';
create table commits as
  select at, node, fields ->> 'partition' as partition, fields ->> 'offset' as offset
  from events where kind = 'CommitAcked';
create table resets as
  select at, node, fields ->> 'to' as offset, fields ->> 'reason' as reason from events where kind = 'PositionReset';
create table assigned as
  select at, node, value as partition from events, json_each(fields, '$.partitions') where kind = 'PartitionsAssigned';
create table leaders as
  select at, fields ->> 'partition' as partition, fields ->> 'leader' as leader
  from events where kind = 'LeadershipDecided';
create table isrs as
  select at, fields ->> 'partition' as partition, fields ->> 'isr' as isr
  from events where kind in ('LeadershipDecided', 'IsrChanged');
-- The transaction of each record, with the result that its producer got. `ended` is null if the producer got none.
create table transactions as
  with marks as materialized (
    select id, at, node, fields ->> 'committed' as committed
    from events where kind in ('TransactionBegan', 'TransactionEnded'))
  select producer, number, (select max(id) from marks where node = producer and id < sent.id) as transaction_id,
    iif(committed is null, null, next.at) as ended, committed
  from sent left join marks as next on next.id = (select min(id) from marks where node = producer and id > sent.id)
  where transaction_id is not null;
-- The requests that have reached a node.
create table requests as
  select at, node, fields ->> 'peer' as peer, fields ->> 'api' as api
  from events where kind = 'FrameDelivered' and not fields ->> 'response';

-- RabbitMQ and ActiveMQ

create table published as
  select min(at) as at, node as producer, fields ->> 'sequence' as number, fields ->> 'routing_key' as routing_key,
    fields ->> 'message' as message
  from events where kind = 'MessagePublished' group by message;
-- Includes the messages that a publisher without confirms has written to its connection.
create table confirmed as
  select events.at, producer, number, routing_key, message from events join published on message = fields ->> 'message'
  where kind in ('MessageConfirmed', 'MessageSentUnconfirmed');
create table messages as
  select events.at, node, kind, fields, fields ->> 'queue' as queue, producer, number, message
  from events join published on message = fields ->> 'message';
create view received as select * from messages where kind = 'MessageReceived';
create view finished as select * from messages where kind = 'MessageProcessed' and fields ->> 'succeeded';
create view settled as select *, fields ->> 'outcome' as outcome from messages where kind = 'MessageSettled';
-- The messages that the final read found.
create view drained as select * from messages where kind = 'MessageDrained';
create table emptied as
  select fields ->> 'queue' as queue from events where kind = 'QueueDrained' and fields ->> 'outcome' = 'complete';
-- For each queue that the final read emptied, the confirmed messages of any producer that it did not have or deliver.
create table missing as
  select queue, confirmed.* from emptied, confirmed
  where (queue, message) not in (select queue, message from received union select queue, message from drained);
-- The messages that a consumer received and did not finish, and that are no longer in its queue.
create table unfinished as
  select distinct node, queue, producer, number, message from received join emptied using (queue)
  where (queue, message) not in (select queue, message from finished union select queue, message from drained);
