-- Compare versions in the UPDATE
-- The check and the write are one statement, so an older event matches no row.
-- @database sqlite

-- @setup
create table order_view (status text not null, version int not null);
create table event (consumer int primary key, status text not null, version int not null);
insert into order_view values ('pending', 1);
insert into event values (0, 'paid', 2), (1, 'shipped', 3);

-- @session consumer x2
select status, version from event where consumer = :client_id \gset
update order_view set status = :status, version = :version where version < :version;

-- @invariant the view shows the newest event
select status = 'shipped' from order_view;
