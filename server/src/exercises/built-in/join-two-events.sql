-- @title Paid, packed, and never shipped
-- @summary An order waits for two events. They come at once, and each handler leaves the shipping to the other.
-- @task The handler records `:event`, which is `'paid'` or `'packed'`, on the order `:order_id`. Once the order has both, it
-- must be marked as shipped, and get exactly one shipment. An event may be delivered twice. Assume that nothing crashes.
-- Another service picks up each committed shipment, and sets `sent`.
-- @recipe row-locks
-- @preemptions 2

-- @setup
create table orders (id integer primary key, paid boolean not null, packed boolean not null, shipped boolean not null);
create table shipment (order_id integer not null, sent boolean not null default false);
create table picked_up (order_id integer not null);
-- @private picked_up

-- @handler retry 3
select paid, packed from orders
where id = :order_id \gset

\if :event = 'paid'
  update orders set paid = true where id = :order_id;
  \set ready :packed
\else
  update orders set packed = true where id = :order_id;
  \set ready :paid
\endif

\if :ready
  update orders set shipped = true where id = :order_id;
  insert into shipment (order_id) values (:order_id);
\endif

-- @invariant an order has one shipment if it is paid and packed, and otherwise none
select not exists (
  select * from (
    select order_id, coalesce(shipments, 0) as shipments, case when paid and packed then 1 else 0 end as expected
    from (select id as order_id, paid, packed from orders) as stored
    full join (select order_id, count(*) as shipments from shipment group by order_id) as counted using (order_id)
  ) as result
  where shipments <> expected);

-- @invariant an order records exactly the events that have come
select not exists (
  select * from (
    select id as order_id,
      orders.paid, was.paid or (id, 'paid') in (select order_id, event from request) as expected_paid,
      orders.packed, was.packed or (id, 'packed') in (select order_id, event from request) as expected_packed
    from initial_orders as was full join orders using (id)
  ) as result
  where paid is distinct from expected_paid or packed is distinct from expected_packed);

-- @invariant exactly the orders that are paid and packed are marked as shipped
select not exists (select id as order_id, paid, packed, shipped from orders where shipped <> (paid and packed));

-- @invariant a shipment that was sent is not replaced
select not exists (
  select order_id, shipment.sent, was.sent as expected from initial_shipment as was join shipment using (order_id)
  where shipment.sent <> was.sent);

-- @invariant a committed shipment is not taken back
select not exists (
  select * from (
    select order_id, count(*) as picked_up, (select count(*) from shipment where shipment.order_id = picked_up.order_id) as kept
    from picked_up group by order_id
  ) as result
  where picked_up > kept);

-- @state paid and packed at once
insert into orders values (1, false, false, false);
-- @request billing: event = 'paid', order_id = 1
-- @request warehouse: event = 'packed', order_id = 1

-- @random a b c
-- @state a payment comes twice, and nothing is packed
insert into orders values ({a}, false, false, false);
-- @request billing x2: event = 'paid', order_id = {a}

-- @state one order is paid, and another is packed
insert into orders values ({a}, false, false, false), ({b}, false, false, false);
-- @request billing: event = 'paid', order_id = {a}
-- @request warehouse: event = 'packed', order_id = {b}

-- @state the payment comes last, and twice
insert into orders values ({a}, false, true, false), ({b}, false, true, false), ({c}, true, true, true);
insert into shipment values ({c}, true);
-- @request billing x2: event = 'paid', order_id = {a}

-- @state the packing comes last, and twice
insert into orders values ({a}, true, false, false), ({b}, true, false, false);
-- @request warehouse x2: event = 'packed', order_id = {b}

-- @state the payment comes again during the packing
insert into orders values ({a}, true, false, false);
-- @request billing: event = 'paid', order_id = {a}
-- @request warehouse: event = 'packed', order_id = {a}

-- @state the packing comes again during the payment
insert into orders values ({a}, false, true, false);
-- @request billing: event = 'paid', order_id = {a}
-- @request warehouse: event = 'packed', order_id = {a}

-- @state a shipped order's event comes again
insert into orders values ({a}, true, true, true), ({b}, false, false, false);
insert into shipment values ({a}, true);
-- @request billing: event = 'paid', order_id = {a}
-- @request warehouse: event = 'packed', order_id = {b}

-- @state both events at once, beside a shipped order
insert into orders values ({a}, true, true, true), ({b}, false, false, false);
insert into shipment values ({a}, true);
-- @request billing: event = 'paid', order_id = {b}
-- @request warehouse: event = 'packed', order_id = {b}

-- @state the packing comes again while the shipment is picked up
insert into orders values ({a}, true, true, true);
insert into shipment values ({a}, false);
-- @request warehouse: event = 'packed', order_id = {a}
-- @session sender
insert into picked_up select order_id from shipment;

-- @hint Both handlers read before either has written. If they write first and read afterwards, both can see both events.
-- @hint Let one write pick the handler that ships. A second delivery must lose there too.
-- @hint After recording the event, set `shipped` only `where paid and packed and not shipped`. Insert the shipment if
-- `:ROW_COUNT` is 1.

-- @answer Record the event, then claim the shipment
begin;
update orders set paid = paid or :event = 'paid', packed = packed or :event = 'packed'
where id = :order_id;
update orders set shipped = true where id = :order_id and paid and packed and not shipped;
\if :ROW_COUNT = 1
  insert into shipment (order_id) values (:order_id);
\endif
commit;

-- @answer Decide from the row that the UPDATE returns and locks
begin;
update orders set paid = paid or :event = 'paid', packed = packed or :event = 'packed'
where id = :order_id
returning paid and packed and not shipped as ready \gset
\if :ready
  update orders set shipped = true where id = :order_id;
  insert into shipment (order_id) values (:order_id);
\endif
commit;

-- @wrong Write first, and read afterwards
update orders set paid = paid or :event = 'paid', packed = packed or :event = 'packed' where id = :order_id;
select paid and packed and not shipped as ready from orders where id = :order_id \gset
\if :ready
  update orders set shipped = true where id = :order_id;
  insert into shipment (order_id) values (:order_id);
\endif

-- @wrong Lock the row, and forget the second delivery
begin;
update orders set paid = paid or :event = 'paid', packed = packed or :event = 'packed'
where id = :order_id returning paid and packed as ready \gset
\if :ready
  update orders set shipped = true where id = :order_id;
  insert into shipment (order_id) values (:order_id);
\endif
commit;

-- @wrong Let only the packing ship
update orders set paid = paid or :event = 'paid', packed = packed or :event = 'packed' where id = :order_id;
update orders set shipped = true where id = :order_id and :event = 'packed' and paid and not shipped;
\if :ROW_COUNT = 1
  insert into shipment (order_id) values (:order_id);
\endif

-- @caveat A real consumer can crash, so commit all these writes in one transaction. That works because both events update
-- one row. With a row for each event, two transactions miss each other's INSERT, unless they first lock the order.
