-- No compensation
-- The unit was taken in an earlier transaction, and nothing returns it.
-- @database sqlite
-- Check your edits on PostgreSQL too, because SQLite's single writer hides some races.

-- @setup
create table stock (product text primary key, amount int, returned int, version int);
create table orders (id int primary key, status text not null);
create table inbox (id text primary key);
create table crash (missing int not null);
-- Order 1 took one of 10 units, and its payment was declined.
insert into stock values ('console', 9, 0, 1);
insert into orders values (1, 'cancelled');
-- A table stands for the broker, which loses the first acknowledgement.
-- @external-table broker
create table broker (id text not null, acks int not null);

-- @session consumer retry 1
begin;
insert into inbox (id) values ('order-1.2') on conflict (id) do nothing;
commit;
-- Acknowledge only after the commit, or a crash loses the event.
insert into broker select 'order-1.2', count(*) + 1 from broker returning acks \gset
\if :acks = 1
  \retry
\endif

-- @session buyer retry 2
select amount, version from stock where product = 'console' \gset
\if :amount > 0
  begin;
  update stock set amount = :amount - 1, version = version + 1
    where product = 'console' and version = :version;
  \if :ROW_COUNT = 0
    \retry
  \endif
  insert into orders values (2, 'placed');
  commit;
\endif

-- @session crash
-- A crash of all other sessions would leave what this one sees.
select count(*) as missing
  from (select id from inbox union select id from broker) as handled, stock where returned = 0 \gset
\if :missing <> 0
  insert into crash values (:missing);
\endif

-- @invariant each order takes one unit, and each handled cancellation returns one
select units_not_returned = 0
  from (select 10 - (select count(*) from orders) + (select count(*) from inbox) - amount
    as units_not_returned from stock) as totals;

-- @invariant a crash leaves no handled or acknowledged event without its undo
select half_done_at_crash = 0
  from (select count(*) as half_done_at_crash from crash) as totals;

-- @invariant the cancellation is handled
select events_handled = 1
  from (select count(*) as events_handled from inbox) as totals;
