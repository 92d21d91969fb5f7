create table stock (
  sku      text primary key,
  quantity integer not null check (quantity >= 0),
  version  bigint not null default 1
);

create table sales (
  order_id text primary key,
  sku      text not null references stock
);
