-- Record the key first and ignore conflicts
-- The second insert does nothing, and its request charges anyway.
-- @database sqlite

-- @setup
create table request (token text primary key);
create table charge (amount int not null);

-- @session request x2
select count(*) as seen from request where token = 'order-7' \gset
\if :seen = 0
  insert into request values ('order-7') on conflict do nothing;
  insert into charge values (50);
\endif

-- @invariant the customer is charged once
select count(*) = 1 from charge;
