-- Skip the gap
-- A version check is right for whole states, but it drops a late change.
-- @database postgres
-- This script needs PostgreSQL: SQLite's single writer hides a race of the consumers.

-- @setup
create table order_view (order_id int primary key, total int, version int);
-- Two tables stand for the broker. Its events carry changes, such as "add 5".
-- @external-table broker
-- @external-table acks
create table acks (is_handled bool not null, view_version int not null);
create table broker (consumer int primary key, id text, version int, change int);
insert into broker values (0, 'order-1.2', 2, 5), (1, 'order-1.3', 3, 20);
insert into order_view values (1, 100, 1);

-- @session consumer x2
select id, version, change from broker where consumer = :client_id \gset
begin;
insert into order_view (order_id, total, version) values (1, :change, :version)
  on conflict (order_id) do update
  set total = order_view.total + excluded.total, version = excluded.version
  where order_view.version < excluded.version;
commit;
-- Acknowledge last. The row notes what a crash right afterwards would leave.
select version >= :version as handled, version from order_view \gset seen_
insert into acks values (:seen_handled, :seen_version);

-- @invariant the view has every change once, and the last version
select total = 125 and version = 3 from order_view;

-- @invariant each event is acknowledged after its work, and the last one leaves no gap
select count(*) = 2 and bool_and(is_handled) and max(view_version) = 3 from acks;
