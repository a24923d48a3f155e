create table entry (id text primary key, content text not null);
