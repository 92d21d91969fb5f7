-- Cancel the booking
-- The compensation finds nothing to cancel, and then the delayed action books the room.
-- @database sqlite

-- @setup
create table booking (id int primary key, state text not null);

-- @session action
insert into booking values (1, 'confirmed') on conflict do nothing;

-- @session compensation
update booking set state = 'cancelled' where id = 1;

-- @invariant a compensated booking is not confirmed
select count(*) = 0 from booking where state = 'confirmed';
