create table orders (id text primary key, total integer not null);

-- Debezium's outbox event router expects these columns.
create table outbox (
    id            uuid primary key default gen_random_uuid(),
    aggregatetype text not null,
    aggregateid   text not null,
    payload       text not null
);
