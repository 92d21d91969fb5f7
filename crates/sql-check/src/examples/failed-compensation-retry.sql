-- Try again at once
-- The outage outlasts both attempts, and no record of the open refund remains.
-- @database sqlite

-- @setup
create table saga (state text not null);
create table payment (refunded int not null, service_is_up int not null);
insert into saga values ('refund');
insert into payment values (0, 0);

-- @session payment_service
update payment set service_is_up = 1;

-- @session coordinator
update payment set refunded = 1 where service_is_up = 1;
\if :ROW_COUNT = 0
  update payment set refunded = 1 where service_is_up = 1;
\endif
update saga set state = 'cancelled';

-- @invariant a saga ends only after its refund
select state <> 'cancelled' or refunded = 1 from saga, payment;
