-- Create the order before the event
-- The order exists now, but the event can still arrive before it is paid.
-- @database sqlite

-- @setup
create table orders (id int primary key, state text not null);
create table broker (order_id int not null);
create table dropped (order_id int not null);

-- @session checkout
insert into orders values (1, 'new');
insert into broker values (1);
update orders set state = 'paid' where id = 1;

-- @session consumer
select order_id from broker \gset
\if :order_id is not null
  update orders set state = 'shipped' where id = :order_id and state = 'paid';
  \if :ROW_COUNT = 0
    insert into dropped values (:order_id);
  \endif
\endif

-- @invariant no event arrives before its order is paid
select count(*) = 0 from dropped;
