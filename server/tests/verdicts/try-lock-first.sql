-- The lock is tried in an earlier statement.
-- @database postgres
-- @setup
create table room (id int primary key);
create table stay (room int);
insert into room values (1);
-- @session guest x2
begin;
select pg_try_advisory_xact_lock(1) \gset
\if :pg_try_advisory_xact_lock
  insert into stay select 1 where not exists (select from stay);
\endif
commit;
-- @invariant one stay
select count(*) = 1 from stay;
