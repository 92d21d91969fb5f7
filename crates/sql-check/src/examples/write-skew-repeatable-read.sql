-- REPEATABLE READ
-- The transactions write different rows, so snapshot isolation sees no conflict.
-- @database postgres

-- @setup
create table shift (doctor int primary key, on_call boolean not null);
insert into shift values (0, true), (1, true);

-- @session doctor x2 retry 2
begin isolation level repeatable read;
select count(*) as on_call from shift where on_call \gset
\if :on_call > 1
  update shift set on_call = false where doctor = :client_id;
\endif
commit;

-- @invariant a doctor is on call
select count(*) >= 1 from shift where on_call;
