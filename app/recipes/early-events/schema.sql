create table accounts (
  id      text primary key,
  owner   text,                      -- null in a placeholder: not opened yet
  version bigint not null default 0, -- of the last change that was applied
  balance bigint not null default 0  -- in cents
);

-- The changes that wait for their account, or for an earlier version.
create table parked (
  account_id text not null references accounts,
  version    bigint not null,
  amount     bigint not null,
  parked_at  timestamptz not null default now(),
  primary key (account_id, version)
);

-- The effect. A line needs the owner, and the balance after all earlier changes.
create table statement_lines (
  account_id text not null references accounts,
  version    bigint not null,
  owner      text not null,
  balance    bigint not null,
  primary key (account_id, version)
);
