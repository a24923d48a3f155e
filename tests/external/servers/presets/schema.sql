create table orders (id integer primary key);
create table versions (version integer);
insert into versions values (1);
