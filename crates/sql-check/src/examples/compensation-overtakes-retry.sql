-- Try again if nothing was cancelled
-- The action can be later than the last attempt.
-- @database sqlite

-- @setup
create table booking (id int primary key, state text not null);

-- @session action
insert into booking values (1, 'confirmed') on conflict do nothing;

-- @session compensation retry 2
update booking set state = 'cancelled' where id = 1;
\if :ROW_COUNT = 0
  \retry
\endif

-- @invariant a compensated booking is not confirmed
select count(*) = 0 from booking where state = 'confirmed';
