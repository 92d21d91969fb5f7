-- Park the rejected row
-- The relay goes on, but the next event of the same order overtakes the parked one.
-- @database sqlite

-- @setup
create table outbox (id integer primary key, order_id int, bytes int, state text default 'new', attempts int default 0);
create table broker (order_id int not null, bytes int check (bytes <= 1000));

-- @session small_order
insert into outbox (order_id, bytes) values (1, 80);

-- @session large_order
insert into outbox (order_id, bytes) values (2, 5000), (2, 80);

-- @session poll x2
begin immediate;
select id from outbox where state = 'new' order by id limit 1 \gset
update outbox set attempts = attempts + 1 where id = :id;
-- The broker takes no event above its size limit.
insert or ignore into broker select order_id, bytes from outbox where id = :id;
\if :ROW_COUNT = 1
  update outbox set state = 'sent' where id = :id;
\else
  update outbox set state = 'parked' where id = :id;
\endif
commit;

-- @invariant the relay gets past a rejected event
select sum(attempts) < 2 or exists (select 1 from broker) from outbox;

-- @invariant no event overtakes an earlier one of its order
select count(*) = 0 from broker where order_id = 2;
