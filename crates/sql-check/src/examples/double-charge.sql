-- Record the key after the charge
-- Both requests see no key and charge.
-- @database sqlite

-- @setup
create table request (token text primary key);
create table charge (amount int not null);

-- @session request x2
select count(*) as seen from request where token = 'order-7' \gset
\if :seen = 0
  insert into charge values (50);
  insert into request values ('order-7');
\endif

-- @invariant the customer is charged once
select count(*) = 1 from charge;
