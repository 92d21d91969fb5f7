-- Three sessions that each update ten rows, one transaction a row.
-- @database postgres
-- @setup
create table counter (id int primary key, hits int not null);
insert into counter select id, 0 from generate_series(1, 10) id;

-- @session visitor x3
update counter set hits = hits + 1 where id = 1;
update counter set hits = hits + 1 where id = 2;
update counter set hits = hits + 1 where id = 3;
update counter set hits = hits + 1 where id = 4;
update counter set hits = hits + 1 where id = 5;
update counter set hits = hits + 1 where id = 6;
update counter set hits = hits + 1 where id = 7;
update counter set hits = hits + 1 where id = 8;
update counter set hits = hits + 1 where id = 9;
update counter set hits = hits + 1 where id = 10;

-- @invariant every hit counts
select bool_and(hits = 3) from counter;
