-- @title Euros and cents
-- @summary During a deploy, events come in two formats, and the consumer takes euros for cents.
-- @task This bug needs no race: every order of the steps shows it. The handler stores the price of `:product` that has the
-- highest `:version`. An event of `:format` 1 has `:price`, in whole euros. Format 2 has `:price_cents` instead. The missing
-- field is NULL. An event of any other format must go into `parked_event`, and leave the product as it is.
-- @recipe version-check
-- @preemptions 2

-- @setup
create table product (id integer primary key, price_cents integer not null, version integer not null);
create table parked_event (product integer not null, version integer not null);

-- @handler retry 3
update product
set price_cents = coalesce(:price_cents, :price),
    version = :version
where id = :product
  and version < :version;

-- @invariant every product has its newest price, in cents
with event as (
  select id, price_cents, version from initial_product
  union select product, price * 100, version from request where format = 1
  union select product, price_cents, version from request where format = 2
), newest as (
  select * from event as e where version = (select max(version) from event where id = e.id)
)
select not exists (
  select id as product, product.price_cents, newest.price_cents as expected
  from newest full join product using (id) where product.price_cents is distinct from newest.price_cents
) and not exists (
  select id as product, product.version, newest.version as expected
  from newest join product using (id, price_cents) where product.version <> newest.version);

-- @invariant exactly the events of an unknown format are parked
select not exists (
  select * from (
    select product, version, coalesce(parked, 0) as parked, coalesce(expected, 0) as expected
    from (select product, version, count(*) as parked from parked_event group by product, version) as counted
    full join (select product, version, 1 as expected from request where format not in (1, 2)) as sent
    using (product, version)
  ) as result
  where parked <> expected);

-- @state an old producer sends the newer price
insert into product values (1, 1000, 4);
-- @request new-format: format = 2, product = 1, version = 5, price = null, price_cents = 1250
-- @request old-format: format = 1, product = 1, version = 6, price = 14, price_cents = null

-- @random a b f v x y z
-- @state a new producer sends the newer price
insert into product values ({a}, {x}, {v}), ({b}, {x}, {v});
-- @request old-format: format = 1, product = {a}, version = {v} + 1, price = {y}, price_cents = null
-- @request new-format: format = 2, product = {a}, version = {v} + 3, price = null, price_cents = {z} * 10 + 9

-- @state the same number in both units
insert into product values ({a}, {x}, {v}), ({b}, {x}, {v});
-- @request old-format: format = 1, product = {a}, version = {v} + 2, price = {y}, price_cents = null
-- @request new-format: format = 2, product = {b}, version = {v} + 1, price = null, price_cents = {y}

-- @state a product becomes free, and a stale event comes
insert into product values ({a}, {x}, {v});
-- @request old-format: format = 1, product = {a}, version = {v} - 1, price = {y}, price_cents = null
-- @request new-format: format = 2, product = {a}, version = {v} + 1, price = null, price_cents = 0

-- @state a newer version repeats the stored price
insert into product values ({a}, {x} * 100, {v});
-- @request new-format: format = 2, product = {a}, version = {v} + 1, price = null, price_cents = {y}
-- @request old-format: format = 1, product = {a}, version = {v} + 2, price = {x}, price_cents = null

-- @state a producer is ahead of the consumer
insert into product values ({a}, {x}, {v});
-- @request old-format: format = 1, product = {a}, version = {v} + 1, price = {y}, price_cents = null
-- @request unknown: format = 3, product = {a}, version = {v} + 2, price = null, price_cents = {z}

-- @state an unknown format reuses the old field
insert into product values ({a}, {x}, {v}), ({b}, {x}, {v});
-- @request new-format: format = 2, product = {a}, version = {v} + 1, price = null, price_cents = {y}
-- @request unknown: format = {f}, product = {b}, version = {v} + 1, price = {z}, price_cents = null

-- @hint The two fields have different units. Convert each format to cents first, and keep one UPDATE for both.
-- @hint `:format` says how to read the event, and `:version` says how new the price is. An old format can carry the newest price.
-- @hint Branch with `\if :format in (1, 2)`. Otherwise, `insert into parked_event values (:product, :version);`.

-- @answer Convert the old format to the new one, and handle only that
\if :format = 1
  \set price_cents :price * 100
  \set format 2
\endif
\if :format = 2
  update product set price_cents = :price_cents, version = :version
  where id = :product and version < :version;
\else
  insert into parked_event values (:product, :version);
\endif

-- @answer Read both formats in the UPDATE
\if :format in (1, 2)
  update product
  set price_cents = case :format when 1 then :price * 100 else :price_cents end, version = :version
  where id = :product and version < :version;
\else
  insert into parked_event values (:product, :version);
\endif

-- @wrong Park the old format
\if :format = 2
  update product set price_cents = :price_cents, version = :version where id = :product and version < :version;
\else
  insert into parked_event values (:product, :version);
\endif

-- @wrong Take whichever field is there, in any format
update product set price_cents = coalesce(:price_cents, :price * 100), version = :version
where id = :product and version < :version;

-- @wrong Let the newer format win
\if :format = 1
  update product set price_cents = :price * 100, version = :version where id = :product and version < :version;
\elif :format = 2
  update product set price_cents = :price_cents, version = :version where id = :product;
\else
  insert into parked_event values (:product, :version);
\endif

-- @wrong Drop an unknown format
update product set price_cents = coalesce(:price_cents, :price * 100), version = :version
where id = :product and version < :version and :format in (1, 2);

-- @caveat A format's version is not an entity's version: the first says how to read an event, and the second orders the events.
-- Deploy consumers that read both formats first, and the producers afterwards. Keep reading the old format while a queue or a
-- replay can deliver it. A real consumer parks the whole payload, to handle it after its next deploy.
