-- Above READ COMMITTED, start again after SQLSTATE 40001.

-- Each statement commits on its own.

-- Start. A repeated request joins the saga that exists.
insert into sagas (order_id, state) values (:order_id, 'reserve')
on conflict do nothing;

-- Until the saga has ended: read the step, call its service, store the next.
-- A service may forget a key after 24 hours, so a person must finish an old step.
select case
  when state not in ('completed', 'cancelled')
    and updated_at < now() - interval '23 hours' then 'needs-attention'
  else state
end as state
from sagas where order_id = :order_id;

update sagas set state = :next, updated_at = now()
where order_id = :order_id and state = :state;

-- On a timer: find the sagas whose coordinator died, and run them again.
select order_id from sagas
where state not in ('completed', 'cancelled', 'needs-attention')
  and updated_at < now() - interval '1 minute';
