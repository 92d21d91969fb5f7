create table accounts (
  id      text primary key,
  balance bigint not null -- in cents
);

create table transfers (
  id     text primary key,
  source text not null references accounts,
  target text not null references accounts,
  amount bigint not null check (amount > 0)
);
