-- Store the step before the call
-- Only the session whose UPDATE matched calls its service.
-- @database sqlite

-- @setup
create table saga (state text not null);
create table service_call (step text not null);
insert into saga values ('paid');

-- @session coordinator
update saga set state = 'ship' where state = 'paid';
\if :ROW_COUNT = 1
  insert into service_call values ('ship');
\endif

-- @session canceller
update saga set state = 'refund' where state = 'paid';
\if :ROW_COUNT = 1
  insert into service_call values ('refund');
\endif

-- @invariant the order is shipped or refunded, not both
select count(*) = 1 from service_call;
