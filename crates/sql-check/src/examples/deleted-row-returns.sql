-- Delete the row
-- The version goes with the row, so the late update inserts it again.
-- @database sqlite

-- @setup
create table customer (id int primary key, name text, version int not null, deleted int not null);
insert into customer values (1, 'old name', 1, 0);

-- @session renamed
insert into customer values (1, 'new name', 2, 0)
  on conflict do update set name = 'new name', version = 2, deleted = 0 where version < 2;

-- @session removed
delete from customer where id = 1 and version < 3;

-- @invariant the customer stays deleted
select count(*) = 0 from customer where deleted = 0;
