create table documents (
  id    text primary key,
  body  text not null,
  fence bigint not null default 0 -- the highest token that has read this row
);

-- Never delete a lease: its token would start again at 1.
create table leases (
  document_id text primary key references documents,
  token       bigint not null,
  expires_at  timestamptz not null
);
