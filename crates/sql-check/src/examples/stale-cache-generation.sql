-- Put a generation into the key
-- The writer deletes the generation, so a late fill goes to a key that no new reader uses.
-- @database sqlite

-- @setup
create table product (id int primary key, price int not null);
create table generation (id int primary key, token int not null);
create table cache (id int, token int, price int, primary key (id, token));
insert into product values (1, 10);

-- @session reader x2
select token from generation where id = 1 \gset
\if :ROW_COUNT = 0
  -- The client's number stands for a random value, which is never used twice.
  insert into generation values (1, :client_id)
    on conflict (id) do update set token = excluded.token returning token \gset
\endif
-- The reader has missed the cache.
select price from product where id = 1 \gset
insert into cache values (1, :token, :price)
  on conflict (id, token) do update set price = excluded.price;

-- @session writer
update product set price = 12 where id = 1;
delete from generation where id = 1;

-- @invariant the cache is empty or current
select not exists (select 1 from cache join generation using (id, token) join product using (id)
  where cache.price <> product.price);
