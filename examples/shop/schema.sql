create table members (id text primary key, email text not null);
create table orders (id text primary key, email text not null, total integer not null check (total > 0));

-- Only the version `outbox` uses these two.
create table outbox (position bigserial primary key, service text not null, mail jsonb not null);
create table sent_mails (id text primary key);
