-- Version check
-- The view takes only a higher version. Each event must carry the whole state.
-- @database sqlite

-- @setup
create table order_view (order_id int primary key, status text, version int);
-- A table stands for the broker.
create table broker (consumer int primary key, status text, version int);
insert into broker values (0, 'paid', 2), (1, 'shipped', 3);
insert into order_view values (1, 'placed', 1);

-- @session consumer x2
select status, version from broker where consumer = :client_id \gset
begin;
insert into order_view (order_id, status, version) values (1, :status, :version)
  on conflict (order_id) do update
  set status = excluded.status, version = excluded.version
  where order_view.version < excluded.version;
commit;
-- Acknowledge only after the commit, or a crash loses the event.
-- This script does not check that rule. The one of "A second delivery" does.
delete from broker where consumer = :client_id;

-- @invariant once all events are acknowledged, the view has the latest status
select status = 'shipped' or exists (select 1 from broker) from order_view;

-- @invariant all events are acknowledged
select count(*) = 0 from broker;
