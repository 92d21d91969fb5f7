-- Raise the fence before reading
-- Once the new holder has read, the old holder's write matches no row.
-- @database sqlite

-- @setup
create table lease (token int not null);
create table stock (amount int not null, fence int not null);
create table sale (buyer int not null);
insert into lease values (0);
insert into stock values (5, 0);

-- @session holder x2
-- A lease can expire at any moment, so the next holder always gets it.
update lease set token = token + 1 returning token \gset
update stock set fence = :token where fence < :token returning amount \gset
\if :ROW_COUNT = 1
  update stock set amount = :amount - 1 where fence = :token;
  \if :ROW_COUNT = 1
    insert into sale values (:token);
  \endif
\endif

-- @invariant every sale is subtracted
select amount + (select count(*) from sale) = 5 from stock;
