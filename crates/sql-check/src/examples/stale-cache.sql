-- Evict, then update
-- The reader fills the cache with the old price between the two statements.
-- @database sqlite

-- @setup
create table product (id int primary key, price int not null);
create table cache (id int primary key, price int);
insert into product values (1, 10);

-- @session reader
select price from cache where id = 1 \gset
\if :ROW_COUNT = 0
  select price from product where id = 1 \gset
  insert into cache values (1, :price);
\endif

-- @session writer
delete from cache where id = 1;
update product set price = 12 where id = 1;

-- @invariant the cache is empty or current
select not exists (select 1 from cache join product using (id) where cache.price <> product.price);
