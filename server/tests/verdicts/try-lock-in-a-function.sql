-- The try is in a function, and the read in its caller.
-- @database postgres
-- @setup
create table room (id int primary key);
create table stay (room int);
insert into room values (1);
create function try_room(id int) returns boolean language sql as 'select pg_try_advisory_xact_lock(id)';
-- @session guest x2
insert into stay select 1 where try_room(1) and not exists (select from stay);
-- @invariant one stay
select count(*) = 1 from stay;
