create table order_view (
  order_id text primary key,
  status   text not null,
  version  bigint not null -- of the newest event that was applied
);
