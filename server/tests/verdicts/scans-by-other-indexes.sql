-- Each statement locks both rows in the order of the index that it uses, and the two orders are opposite.
-- @database postgres
-- @setup
create table task (id int primary key, rank int not null unique, done int not null default 0);
insert into task (id, rank) values (1, 2), (2, 1);
-- @session by_id
begin;
update task set done = done + 1 where id in (1, 2);
commit;
-- @session by_rank
begin;
update task set done = done + 1 where rank in (1, 2);
commit;
-- @invariant both committed
select bool_and(done = 2) from task;
