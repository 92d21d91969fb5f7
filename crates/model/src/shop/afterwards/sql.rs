//! Holds the SQL that finds and repairs damage. Both databases run the text that the page shows, so its lines are short.
//!
//! A repair begins with the conditions under which it is safe, as comments, so that every copy has them.

/// A query with the order of its columns.
#[derive(Debug, Clone, Copy)]
pub struct Query {
    /// The statement.
    pub sql: &'static str,
    /// The columns. The first is the key of the product, order or request.
    pub columns: &'static [&'static str],
}

/// The SQL of a repair. `:keys` stands for a list of keys from the check, and `:COLUMN` or, as in psql,
/// `:'COLUMN'` for a value of one of its rows.
#[derive(Debug)]
pub struct RepairSql {
    /// The statements of one transaction. The last returns a row for each change.
    pub statements: &'static [&'static str],
    /// The query that shows the repair's effect.
    pub effect: Query,
}

/// A repair, or the reason why SQL cannot help, with what a business does instead.
pub type Remedy = Result<&'static RepairSql, &'static str>;

/// Selects from the products, each with the amount that its orders should have left.
macro_rules! levels_where {
    ($condition:literal) => {
        Query {
            sql: concat!(
                "\
with levels as (
  select product, amount,
    supplied + returned - coalesce(sold, 0)
    - coalesce(pruned, 0) as expected
  from stock left join (
    select product, count(*) as sold
    from orders group by product
  ) o using (product)
  left join pruned_orders using (product))
select * from levels where ",
                $condition
            ),
            columns: &["product", "amount", "expected"],
        }
    };
}

pub(super) const LOST_UPDATES: Query = levels_where!("amount <> expected");
pub(super) const OVERSOLD: Query = levels_where!("expected < 0");

pub(super) const DUPLICATE_ORDERS: Query = Query {
    sql: "\
select request_key, count(*) as orders,
  max(id) as last_id
from orders
where request_key is not null
group by request_key having count(*) > 1",
    columns: &["request_key", "orders", "last_id"],
};

pub(super) const LOST_EVENTS: Query = Query {
    sql: "\
select id as order_id, status from orders o
where status in ('shipped', 'cancelled')
and not exists (select 1 from shipments
  where order_id = o.id)
and not exists (select 1 from compensations
  where order_id = o.id)",
    columns: &["order_id", "status"],
};

pub(super) const DOUBLE_SHIPMENTS: Query = Query {
    sql: "\
select order_id, count(*) as parcels
from shipments
group by order_id having count(*) > 1",
    columns: &["order_id", "parcels"],
};

pub(super) const STALE_VIEWS: Query = Query {
    sql: "\
select o.id as order_id, o.status,
  v.status as shown
from orders o
left join order_view v on v.order_id = o.id
where coalesce(v.version, 0) < o.version",
    columns: &["order_id", "status", "shown"],
};

pub(super) const STRANDED_UNITS: Query = Query {
    sql: "\
select id as order_id, product from orders o
where status = 'cancelled'
and not exists (select 1 from compensations
  where order_id = o.id)",
    columns: &["order_id", "product"],
};

pub(super) const DOUBLE_COMPENSATIONS: Query = Query {
    sql: "\
select order_id, count(*) as returned
from compensations
group by order_id having count(*) > 1",
    columns: &["order_id", "returned"],
};

/// The lock needs its own statement. On PostgreSQL, an update that waits for a row keeps its old snapshot of other tables.
pub(super) const RECOUNT: RepairSql = RepairSql {
    statements: &[
        "\
-- Stop writers that neither lock the row nor
-- check its version, or they overwrite this.
-- Lock first, so that the next read is fresh.
update stock set version = version + 1
where product = :'product'",
        "\
update stock set amount = supplied + returned
  - (select count(*) from orders
    where product = :'product')
  - coalesce((select pruned from pruned_orders
    where product = :'product'), 0)
where product = :'product' returning amount",
    ],
    effect: Query {
        sql: "select product, amount from stock where product in (:keys)",
        columns: &["product", "amount"],
    },
};

pub(super) const REBUILD: RepairSql = RepairSql {
    statements: &["\
-- Stop the consumers, or take only orders with
-- no event on its way. An event that enters
-- the buffer meanwhile would stay there.
insert into order_view
  (order_id, status, version)
select id, status, version from orders
where id in (:keys)
and id not in (select order_id from buffer)
on conflict (order_id) do update
set status = excluded.status,
  version = excluded.version
where order_view.version < excluded.version
returning order_id"],
    effect: Query {
        sql: "select o.id as order_id, v.status as shown from orders o \
              left join order_view v on v.order_id = o.id where o.id in (:keys)",
        columns: &["order_id", "shown"],
    },
};

/// `claimed_by` marks the rows that a repair has queued, so that a second run does not queue them again.
pub(super) const PUBLISH_AGAIN: RepairSql = RepairSql {
    statements: &["\
-- Fix the publisher first. Consumers need an
-- inbox and a version check, because an event
-- that seems lost may only be late.
with versions (n) as (values (1), (2), (3))
insert into outbox (id, key, revision,
  status, state, claimed_by, until_us)
select 'order-' || o.id || '.' || n,
  'order-' || o.id, n,
  case n when o.version then o.status
    when 1 then 'placed' else 'paid' end,
  'waits', 'repair', 0
from orders o join versions on n <= o.version
left join order_view v on v.order_id = o.id
where o.id in (:keys)
-- the last event, and those the view lacks
and (n = o.version
  or n > coalesce(v.version, 0))
-- never where the effect exists, or waits
and not exists (select 1 from shipments
  where order_id = o.id)
and not exists (select 1 from compensations
  where order_id = o.id)
and not exists (select 1 from buffer
  where order_id = o.id and version = n)
order by o.id, n
-- a row that wrongly says sent goes once more
on conflict (id) do update
set state = 'waits', claimed_by = 'repair'
where outbox.state = 'sent'
and outbox.claimed_by <> 'repair'
and not exists (select 1 from inbox
  where inbox.id = outbox.id)
returning key, revision"],
    effect: Query {
        sql: "select id as order_id, case \
              when exists (select 1 from shipments where order_id = o.id) then 'parcel' \
              when exists (select 1 from compensations where order_id = o.id) then 'returned' \
              else 'none' end as effect from orders o where id in (:keys)",
        columns: &["order_id", "effect"],
    },
};

/// Selects the order while its unit is stranded. Each write has this guard, so a copy is safe with any id.
macro_rules! if_stranded {
    ($before:literal, $after:literal) => {
        concat!(
            $before,
            "
  from orders o
  where id = :order_id and status = 'cancelled'
  and id not in (select order_id from buffer)
  and not exists (select 1 from compensations
    where order_id = o.id)",
            $after
        )
    };
}

pub(super) const RETURN_UNIT: RepairSql = RepairSql {
    statements: &[
        "\
-- Stop writers that neither lock the row nor
-- check its version. The consumer must use
-- the inbox, where a late event finds this id.
-- That drops the event, so rebuild the order's
-- view afterwards. Lock the order's status:
update orders set status = status
where id = :order_id",
        if_stranded!(
            "\
insert into inbox (id, handled_by, handled_us)
  select 'order-' || id || '.2', 'repair', 0",
            "\non conflict (id) do nothing"
        ),
        "\
-- lock first, so that the next read is fresh
update stock set version = version + 1
where product = (select product from orders
  where id = :order_id)",
        if_stranded!(
            "\
update stock set amount = amount + 1,
  returned = returned + 1
where product = (select product",
            ")"
        ),
        if_stranded!(
            "\
insert into compensations
  (order_id, product, event)
  select id, product, 'order-' || id || '.2'",
            "\nreturning order_id"
        ),
    ],
    effect: Query {
        sql: "select id as order_id, (select count(*) from compensations where order_id = o.id) as returned \
              from orders o where id in (:keys)",
        columns: &["order_id", "returned"],
    },
};
