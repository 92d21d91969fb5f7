-- Publish, then write
-- The consumer gets the event, and finds no order yet.
-- @database sqlite

-- @setup
create table orders (id int primary key, state text not null);
create table broker (order_id int not null);
create table dropped (order_id int not null);

-- @session checkout
insert into broker values (1);
insert into orders values (1, 'paid');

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
