-- Record the cancellation
-- The compensation leaves a cancelled row, so the late action does nothing.
-- @database sqlite

-- @setup
create table booking (id int primary key, state text not null);

-- @session action
insert into booking values (1, 'confirmed') on conflict do nothing;

-- @session compensation
insert into booking values (1, 'cancelled') on conflict (id) do update set state = 'cancelled';

-- @invariant a compensated booking is not confirmed
select count(*) = 0 from booking where state = 'confirmed';
