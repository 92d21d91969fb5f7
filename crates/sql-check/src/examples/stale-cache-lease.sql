-- Fill the cache under a lease
-- The reader leaves its own placeholder first. The eviction removes it, so a late fill changes nothing.
-- @database sqlite

-- @setup
create table product (id int primary key, price int not null);
create table cache (id int primary key, price int, holder int);
insert into product values (1, 10);

-- @session reader x2
select price from cache where id = 1 \gset
\if :ROW_COUNT = 0
  insert into cache values (1, null, :client_id) on conflict do nothing;
  select price from product where id = 1 \gset
  update cache set price = :price where id = 1 and holder = :client_id;
\endif

-- @session writer
update product set price = 12 where id = 1;
delete from cache where id = 1;

-- @invariant the cache is empty or current
select not exists (select 1 from cache join product using (id) where cache.price <> product.price);
