-- One statement locks a row and reads another table.
-- @database postgres
-- @setup
create table room (id int primary key);
create table stay (room int);
insert into room values (1);
-- @session guest x2
with locked as (select id from room where id = 1 for update skip locked)
insert into stay select id from locked where not exists (select from stay);
-- @invariant one stay
select count(*) = 1 from stay;
