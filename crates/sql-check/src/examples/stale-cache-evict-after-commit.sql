-- Evict after the commit
-- A reader that read before the commit fills the cache after the eviction.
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
update product set price = 12 where id = 1;
delete from cache where id = 1;

-- @invariant the cache is empty or current
select not exists (select 1 from cache join product using (id) where cache.price <> product.price);
