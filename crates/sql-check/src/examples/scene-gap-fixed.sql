-- Buffer
-- An early change waits in a table, and every consumer looks there after its commit.
-- @database postgres
-- This script needs PostgreSQL: SQLite's single writer hides a race of the consumers.

-- @setup
create table order_view (order_id int primary key, total int, version int);
create table inbox (id text primary key);
create table buffer (id text primary key, order_id int, version int, change int);
create table crash (missing int not null);
-- Two tables stand for the broker. Its events carry changes, such as "add 5".
-- @external-table broker
-- @external-table acks
create table acks (is_handled bool not null, view_version int not null);
create table broker (consumer int primary key, id text, version int, change int);
insert into broker values (0, 'order-1.2', 2, 5), (1, 'order-1.3', 3, 20);
insert into order_view values (1, 100, 1);

-- @session consumer x2 retry 2
-- Not part of the fix: observe what a crash of the other consumer would leave.
select 1 + (select count(*) from inbox) - (select count(*) from buffer) - version
  as missing from order_view \gset
\if :missing <> 0
  insert into crash values (:missing);
\endif

select id, version, change from broker where consumer = :client_id \gset
begin;
insert into inbox (id) values (:id) on conflict (id) do nothing;
\if :ROW_COUNT = 1
  select version + 1 as needed from order_view where order_id = 1 \gset
  \if :version > :needed
    insert into buffer values (:id, 1, :version, :change);
  \else
    update order_view set total = total + :change, version = :version where order_id = 1;
  \endif
\endif
commit;
-- Always look, even after buffering: the gap may have closed meanwhile.
select b.id, b.version, b.change from buffer b join order_view v using (order_id)
  where order_id = 1 and b.version = v.version + 1 \gset due_
\if :due_id is not null
  begin;
  delete from buffer where id = :due_id;
  \if :ROW_COUNT > 0
    update order_view set total = total + :due_change, version = :due_version where order_id = 1;
  \endif
  commit;
  -- A script has no loop. It looks again through a redelivery, which the inbox drops.
  \retry
\endif
-- Acknowledge last. The row notes what a crash right afterwards would leave.
select exists (select 1 from inbox where id = :id) as handled, version from order_view \gset seen_
insert into acks values (:seen_handled, :seen_version);

-- @invariant the view has every change once, and the last version
select total = 125 and version = 3 from order_view;

-- @invariant after a crash, each event in the inbox is applied or buffered
select half_done_at_crash = 0
  from (select count(*) as half_done_at_crash from crash) as totals;

-- @invariant each event is acknowledged after its work, and the last one leaves no gap
select count(*) = 2 and bool_and(is_handled) and max(view_version) = 3 from acks;
