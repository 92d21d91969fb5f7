-- @title The payment that came too late
-- @summary A saga's timeout cancels an order while its payment settles, and the shop keeps the money.
-- @task If `:event` is `'timeout'`, the handler cancels the order `:order_id` if it is still pending. If it is `'settled'`, it
-- records the payment of `:amount`, and the order must end paid, or cancelled and refunded once. Paid and cancelled are
-- final, because the customer is told. An event may be delivered twice. Assume that nothing crashes.
-- Another service picks up each committed refund, and sets `sent`.
-- @recipe saga
-- @preemptions 2

-- @setup
create table orders (id integer primary key, status text not null check (status in ('pending', 'paid', 'cancelled')));
create table payment (order_id integer primary key, amount integer not null);
create table refund (order_id integer not null, amount integer not null, sent boolean not null default false);
create table email (order_id integer not null, status text not null);
create table picked_up (order_id integer not null);
-- @private email picked_up

-- @handler retry 3
select status from orders
where id = :order_id \gset

\if :event = 'settled'
  insert into payment values (:order_id, :amount)
  on conflict do nothing;

  \if :status = 'pending'
    update orders set status = 'paid'
    where id = :order_id;
  \endif
\elif :status = 'pending'
  update orders set status = 'cancelled'
  where id = :order_id;
\endif

-- @after
insert into email select id, status from orders where id = :order_id and status <> 'pending';

-- @invariant the payment of a cancelled order is refunded once, and nothing else is
select not exists (
  select * from (
    select order_id, coalesce(refunds, 0) as refunds, coalesce(expected, 0) as expected
    from (select order_id, count(*) as refunds from refund group by order_id) as counted
    full join (
      select order_id, 1 as expected from payment join orders on id = order_id where status = 'cancelled'
    ) as owed using (order_id)
  ) as result
  where refunds <> expected
) and not exists (
  select order_id, refund.amount as refunded, payment.amount as expected
  from refund join payment using (order_id) where refund.amount <> payment.amount);

-- @invariant paid and cancelled are final
select not exists (
  select order_id, told.status as customer_was_told, orders.status
  from (select * from email union select * from initial_orders where status <> 'pending') as told
  left join orders on id = order_id
  where orders.status is distinct from told.status);

-- @invariant a pending order ends as one of its events says, and no other order changes
select not exists (
  select * from (
    select id as order_id, orders.status, case
      when was.status <> 'pending' or id not in (select order_id from request) then was.status
      when (id, 'timeout') not in (select order_id, event from request) then 'paid'
      when (id, 'settled') not in (select order_id, event from request) then 'cancelled'
      when orders.status <> 'pending' then orders.status
      else 'paid or cancelled'
    end as expected
    from initial_orders as was full join orders using (id)
  ) as result
  where status is distinct from expected);

-- @invariant every payment is recorded, and no other
select not exists (
  select order_id, payment.amount as recorded_payment, sent.amount as expected
  from (select * from initial_payment union select order_id, amount from request where event = 'settled') as sent
  full join payment using (order_id)
  where payment.amount is distinct from sent.amount);

-- @invariant a refund that was sent is not replaced
select not exists (
  select order_id, refund.sent, was.sent as expected from initial_refund as was join refund using (order_id)
  where refund.sent <> was.sent);

-- @invariant a committed refund is not taken back
select not exists (
  select * from (
    select order_id, count(*) as picked_up, (select count(*) from refund where refund.order_id = picked_up.order_id) as kept
    from picked_up group by order_id
  ) as result
  where picked_up > kept);

-- @state the timeout and the payment at once
insert into orders values (1, 'pending');
-- @request webhook: event = 'settled', order_id = 1, amount = 50
-- @request timer: event = 'timeout', order_id = 1, amount = 50

-- @random a b c x y
-- @state a payment in time, delivered twice
insert into orders values ({a}, 'pending'), ({b}, 'pending');
-- @request webhook x2: event = 'settled', order_id = {a}, amount = {x}

-- @state a late payment, delivered twice
insert into orders values ({a}, 'cancelled'), ({b}, 'cancelled');
insert into payment values ({a}, {x});
insert into refund values ({a}, {x}, true);
-- @request webhook x2: event = 'settled', order_id = {b}, amount = {x}

-- @state a timeout without a payment
insert into orders values ({a}, 'pending'), ({b}, 'pending'), ({c}, 'paid');
insert into payment values ({c}, {x});
-- @request timer: event = 'timeout', order_id = {b}, amount = {x}
-- @session idle
select 1;

-- @state a late payment, and the timeout again
insert into orders values ({a}, 'cancelled');
-- @request webhook: event = 'settled', order_id = {a}, amount = {y}
-- @request timer: event = 'timeout', order_id = {a}, amount = {y}

-- @state the timeout of a paid order
insert into orders values ({a}, 'paid'), ({b}, 'pending');
insert into payment values ({a}, {x});
-- @request timer: event = 'timeout', order_id = {a}, amount = {x}
-- @session idle
select 1;

-- @state a refunded payment comes again
insert into orders values ({a}, 'cancelled'), ({b}, 'pending');
insert into payment values ({a}, {x});
insert into refund values ({a}, {x}, true);
-- @request webhook: event = 'settled', order_id = {a}, amount = {x}
-- @session sender
insert into picked_up select order_id from refund;

-- @state both events at once, beside a paid order
insert into orders values ({a}, 'paid'), ({b}, 'pending');
insert into payment values ({a}, {x});
-- @request webhook: event = 'settled', order_id = {b}, amount = {y}
-- @request timer: event = 'timeout', order_id = {b}, amount = {y}

-- @state a payment in time, while refunds are picked up
insert into orders values ({a}, 'pending');
-- @request webhook: event = 'settled', order_id = {a}, amount = {x}
-- @session sender
insert into picked_up select order_id from refund;

-- @hint Only one event may end the order. Put `and status = 'pending'` into both UPDATEs.
-- @hint A payment that loses has still taken the money. It must insert a row into `refund (order_id, amount)`.
-- @hint A second delivery finds no pending order either. Go on only if the payment's INSERT has a `:ROW_COUNT` of 1.

-- @answer Let the first event win, and refund a new payment that loses
\if :event = 'timeout'
  update orders set status = 'cancelled' where id = :order_id and status = 'pending';
\else
  begin;
  insert into payment values (:order_id, :amount) on conflict do nothing;
  \if :ROW_COUNT = 1
    update orders set status = 'paid' where id = :order_id and status = 'pending';
    \if :ROW_COUNT = 0
      insert into refund (order_id, amount) values (:order_id, :amount);
    \endif
  \endif
  commit;
\endif

-- @answer Lock the order, then decide (PostgreSQL)
begin;
select status from orders where id = :order_id for update \gset
\if :event = 'settled'
  insert into payment values (:order_id, :amount) on conflict do nothing;
  \if :ROW_COUNT = 1 and :status = 'cancelled'
    insert into refund (order_id, amount) values (:order_id, :amount);
  \elif :status = 'pending'
    update orders set status = 'paid' where id = :order_id;
  \endif
\elif :status = 'pending'
  update orders set status = 'cancelled' where id = :order_id;
\endif
commit;

-- @wrong Let the first event win, and keep the money
\if :event = 'timeout'
  update orders set status = 'cancelled' where id = :order_id and status = 'pending';
\else
  insert into payment values (:order_id, :amount) on conflict do nothing;
  update orders set status = 'paid' where id = :order_id and status = 'pending';
\endif

-- @wrong Let the payment revive a cancelled order
\if :event = 'timeout'
  update orders set status = 'cancelled' where id = :order_id and status = 'pending';
\else
  insert into payment values (:order_id, :amount) on conflict do nothing;
  update orders set status = 'paid' where id = :order_id;
\endif

-- @wrong Refund whenever the order is no longer pending
\if :event = 'timeout'
  update orders set status = 'cancelled' where id = :order_id and status = 'pending';
\else
  insert into payment values (:order_id, :amount) on conflict do nothing;
  update orders set status = 'paid' where id = :order_id and status = 'pending';
  \if :ROW_COUNT = 0
    insert into refund (order_id, amount) values (:order_id, :amount);
  \endif
\endif

-- @wrong Decide on the refund from an earlier read
\if :event = 'timeout'
  update orders set status = 'cancelled' where id = :order_id and status = 'pending';
\else
  select status from orders where id = :order_id \gset
  insert into payment values (:order_id, :amount) on conflict do nothing;
  \if :ROW_COUNT = 1 and :status = 'cancelled'
    insert into refund (order_id, amount) values (:order_id, :amount);
  \elif :status = 'pending'
    update orders set status = 'paid' where id = :order_id;
  \endif
\endif

-- @caveat A real consumer can crash, so commit the payment together with its outcome. A row in `refund` moves no money yet:
-- a worker must call the provider, with an idempotency key. A longer timeout only makes this race rarer.
