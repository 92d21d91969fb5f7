-- Let the insert decide
-- Only the request that inserted the key charges, in the same transaction.
-- @database sqlite

-- @setup
create table request (token text primary key);
create table charge (amount int not null);

-- @session request x2
begin;
insert into request values ('order-7') on conflict do nothing;
\if :ROW_COUNT = 1
  insert into charge values (50);
\endif
commit;

-- @invariant the customer is charged once
select count(*) = 1 from charge;
