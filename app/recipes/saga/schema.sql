create table sagas (
  order_id   text primary key,
  state      text not null, -- the step to call next, or how the saga ended
  updated_at timestamptz not null default now()
);

create index on sagas (updated_at)
where state not in ('completed', 'cancelled', 'needs-attention');
