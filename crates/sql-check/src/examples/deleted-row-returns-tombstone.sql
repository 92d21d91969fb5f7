-- Keep a tombstone with its version
-- The delete is stored like any other event, and the late update matches no row.
-- @database sqlite

-- @setup
create table customer (id int primary key, name text, version int not null, deleted int not null);
insert into customer values (1, 'old name', 1, 0);

-- @session renamed
insert into customer values (1, 'new name', 2, 0)
  on conflict do update set name = 'new name', version = 2, deleted = 0 where version < 2;

-- @session removed
insert into customer values (1, null, 3, 1)
  on conflict do update set name = null, version = 3, deleted = 1 where version < 3;

-- @invariant the customer stays deleted
select count(*) = 0 from customer where deleted = 0;
