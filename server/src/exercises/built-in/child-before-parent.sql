-- @title The invoice that came first
-- @summary An invoice arrives before its customer, and the consumer drops it.
-- @task Two topics feed the handler. If `:event` is `'customer'`, it stores `:customer` with `:name`. If it is `'invoice'`, it
-- stores `:invoice` with `:customer` and `:amount`. Each event comes once, and no redelivery follows. An early invoice may
-- wait in `parked_invoice`, or under a placeholder customer. Once its customer has come, it must be in `invoice` only.
-- @recipe early-events
-- @preemptions 2

-- @setup
create table customer (id integer primary key, name text);
create table invoice (id integer primary key, customer integer not null references customer, amount integer not null);
create table parked_invoice (id integer primary key, customer integer not null, amount integer not null);

-- @handler retry 3
\if :event = 'customer'
  insert into customer values (:customer, :name);
\else
  select count(*) as known from customer
  where id = :customer \gset

  \if :known = 1
    insert into invoice
    values (:invoice, :customer, :amount);
  \endif
\endif

-- @invariant no invoice is lost
select not exists (
  select invoice as lost_invoice, customer, amount from request where event = 'invoice'
  union select * from initial_invoice
  union select * from initial_parked_invoice
  except select * from invoice
  except select * from parked_invoice);

-- @invariant no new invoice stays parked once its customer has come
select not exists (
  select id as parked_invoice, customer from parked_invoice
  where id not in (select id from initial_parked_invoice)
    and customer in (select id from initial_customer union select customer from request where event = 'customer'));

-- @invariant every customer who has come is stored, with the right name
select not exists (
  select id as customer, customer.name, sent.name as expected
  from (select * from initial_customer union select customer, name from request where event = 'customer') as sent
  left join customer using (id)
  where customer.name is distinct from sent.name);

-- @invariant no invoice or customer is made up
select not exists (
  select id as made_up_invoice, customer, amount from invoice
  union select * from parked_invoice
  except select * from initial_invoice
  except select * from initial_parked_invoice
  except select invoice, customer, amount from request
) and not exists (
  select id as made_up_customer from customer
  except select id from initial_customer
  except select customer from request);

-- @state a new customer and the first invoice
-- @request signup: event = 'customer', customer = 1, name = 'Alice', invoice = null, amount = null
-- @request billing: event = 'invoice', customer = 1, name = null, invoice = 7, amount = 50

-- @random a b c i j k x y
-- @state an invoice whose customer is still to come, and another customer
insert into customer values ({a}, 'user-{x}');
-- @request billing: event = 'invoice', customer = {b}, name = null, invoice = {i}, amount = {x}
-- @request signup: event = 'customer', customer = {c}, name = 'user-{y}', invoice = null, amount = null

-- @state an early invoice, and one of a known customer
insert into customer values ({a}, 'user-{x}');
insert into invoice values ({k}, {a}, {x});
-- @request early: event = 'invoice', customer = {b}, name = null, invoice = {i}, amount = {y}
-- @request regular: event = 'invoice', customer = {a}, name = null, invoice = {j}, amount = {x}

-- @state two early invoices of one customer
-- @request first: event = 'invoice', customer = {b}, name = null, invoice = {i}, amount = {x}
-- @request second: event = 'invoice', customer = {b}, name = null, invoice = {j}, amount = {x}

-- @state two invoices of a known customer
insert into customer values ({a}, 'user-{x}');
-- @request first: event = 'invoice', customer = {a}, name = null, invoice = {i}, amount = {x}
-- @request second: event = 'invoice', customer = {a}, name = null, invoice = {j}, amount = {y}

-- @state a new customer with several invoices
insert into customer values ({a}, 'user-{x}');
insert into parked_invoice values ({i}, {b}, {x}), ({k}, {b}, {y});
-- @request billing: event = 'invoice', customer = {b}, name = null, invoice = {j}, amount = {x}
-- @request signup: event = 'customer', customer = {b}, name = 'user-{y}', invoice = null, amount = null

-- @hint Two topics have no common order, and the customer may be hours late. Store the early invoice instead of waiting.
-- @hint Parking has a race of its own: the customer can come between your lookup and your INSERT, and find nothing parked.
-- @hint Let the invoice insert a customer without a name, with `on conflict do nothing`. The customer's event then needs
-- `on conflict (id) do update`.

-- @answer Insert a placeholder, which the customer's event fills in
\if :event = 'customer'
  insert into customer values (:customer, :name)
  on conflict (id) do update set name = excluded.name;
\else
  insert into customer (id) values (:customer) on conflict do nothing;
  insert into invoice values (:invoice, :customer, :amount);
\endif

-- @answer Park the invoice, under a lock on the customer's id (PostgreSQL)
begin;
select pg_advisory_xact_lock(:customer);
\if :event = 'customer'
  insert into customer values (:customer, :name);
  with due as (delete from parked_invoice where customer = :customer returning *)
  insert into invoice select * from due;
\else
  insert into invoice select :invoice, id, :amount from customer where id = :customer;
  \if :ROW_COUNT = 0
    insert into parked_invoice values (:invoice, :customer, :amount);
  \endif
\endif
commit;

-- @wrong Park the invoice, without a lock
\if :event = 'customer'
  insert into customer values (:customer, :name);
  insert into invoice select * from parked_invoice where customer = :customer;
  delete from parked_invoice where customer = :customer;
\else
  select count(*) as known from customer where id = :customer \gset
  \if :known = 1
    insert into invoice values (:invoice, :customer, :amount);
  \else
    insert into parked_invoice values (:invoice, :customer, :amount);
  \endif
\endif

-- @wrong Retry at once until the customer is there
\if :event = 'customer'
  insert into customer values (:customer, :name);
\else
  select count(*) as known from customer where id = :customer \gset
  \if :known = 0
    \retry
  \endif
  insert into invoice values (:invoice, :customer, :amount);
\endif

-- @wrong Insert a placeholder, and never fill it in
insert into customer values (:customer, :name) on conflict do nothing;
\if :event = 'invoice'
  insert into invoice values (:invoice, :customer, :amount);
\endif

-- @wrong Let the placeholder overwrite the name
insert into customer values (:customer, :name) on conflict (id) do update set name = excluded.name;
\if :event = 'invoice'
  insert into invoice values (:invoice, :customer, :amount);
\endif

-- @caveat Where the broker or the webhook's sender redelivers, failing the early event is a valid fix too, if the retries
-- outlast the delay and do not block the parent's event. Alert on placeholders and parked rows that grow old.
