-- Keep the saga open
-- The saga ends only after the refund. Until then, a timer finds it and tries again.
-- @database sqlite

-- @setup
create table saga (state text not null);
create table payment (refunded int not null, service_is_up int not null);
insert into saga values ('refund');
insert into payment values (0, 0);

-- @session payment_service
update payment set service_is_up = 1;

-- @session timer x2
select state from saga \gset
\if :state = 'refund'
  update payment set refunded = 1 where service_is_up = 1;
  \if :ROW_COUNT = 1
    update saga set state = 'cancelled';
  \endif
\endif

-- @invariant a saga ends only after its refund
select state <> 'cancelled' or refunded = 1 from saga, payment;
