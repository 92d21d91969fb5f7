-- Ignore the failure
-- The refund fails, and the saga still ends as cancelled.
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
update saga set state = 'cancelled';

-- @invariant a saga ends only after its refund
select state <> 'cancelled' or refunded = 1 from saga, payment;
