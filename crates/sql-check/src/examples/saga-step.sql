-- Read the state, call, then store it
-- Both sessions see a paid order. One ships it and the other refunds it.
-- @database sqlite

-- @setup
create table saga (state text not null);
create table service_call (step text not null);
insert into saga values ('paid');

-- @session coordinator
select count(*) as paid from saga where state = 'paid' \gset
\if :paid = 1
  insert into service_call values ('ship');
  update saga set state = 'ship';
\endif

-- @session canceller
select count(*) as paid from saga where state = 'paid' \gset
\if :paid = 1
  insert into service_call values ('refund');
  update saga set state = 'refund';
\endif

-- @invariant the order is shipped or refunded, not both
select count(*) = 1 from service_call;
