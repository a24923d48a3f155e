create table orders (id text primary key, amount int not null, paid int not null default 0, status text not null default 'placed', due timestamptz, paid_at timestamptz);
create table inbox (id text primary key);
create table outbox (queue text, body text, primary key (queue, body));
create table stock (units int not null);
create table counted (id text primary key);
create table totals (name text primary key, total int not null);
create table latest (customer text primary key, amount int not null, version bigint not null);
insert into stock values (10000);
