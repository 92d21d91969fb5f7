-- Mark the row as deleted
-- The mark does not raise the version, so the late update still counts as newer.
-- @database sqlite

-- @setup
create table customer (id int primary key, name text, version int not null, deleted int not null);
insert into customer values (1, 'old name', 1, 0);

-- @session renamed
insert into customer values (1, 'new name', 2, 0)
  on conflict do update set name = 'new name', version = 2, deleted = 0 where version < 2;

-- @session removed
update customer set deleted = 1 where id = 1 and version < 3;

-- @invariant the customer stays deleted
select count(*) = 0 from customer where deleted = 0;
