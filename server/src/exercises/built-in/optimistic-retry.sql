-- @title The edit that was dropped
-- @summary A version check stops one edit from overwriting another, but the loser's edit is gone.
-- @task The handler appends `:words` to the document `:document`. Every edit must be in the text once,
-- and must raise the version by one.
-- @recipe optimistic-locking

-- @setup
create table document (id integer primary key, body text not null, version integer not null);

-- @handler retry 3
select body, version from document
where id = :document \gset

update document
set body = :body || :words,
    version = :version + 1
where id = :document
  and version = :version;

-- @invariant every edit is in the text
select not exists (
  select words, body from request left join document on id = request.document
  where body is null or body not like '%' || words || '%');

-- @invariant the text has nothing else
select not exists (
  select id, document.body from initial_document as was full join document using (id)
  where was.body is null or document.body is null
    or document.body not like was.body || '%'
    or length(document.body) > length(was.body)
      + (select coalesce(sum(length(words)), 0) from request where request.document = was.id));

-- @invariant the version counts the edits
select not exists (
  select * from (
    select id, document.version,
      was.version + (select count(*) from request where request.document = was.id) as expected
    from initial_document as was join document using (id)
  ) as result
  where version <> expected);

-- @state two edits
insert into document values (1, 'Buy:', 1);
-- @request alice: document = 1, words = ' milk'
-- @request bob: document = 1, words = ' eggs'

-- @random a b v x y z
-- @state three edits
insert into document values ({a}, 'List {b}:', {v}), ({b}, 'Notes', {v});
-- @request alice: document = {a}, words = ' item-{x}'
-- @request bob: document = {a}, words = ' item-{y}'
-- @request carol: document = {a}, words = ' item-{z}'

-- @hint The version check works: the late UPDATE changes no row. But the handler does not notice.
-- @hint After a statement, `:ROW_COUNT` is the number of rows that it changed.
-- @hint `\retry` starts the handler again, so that it reads the new text and version. Put it inside `\if :ROW_COUNT = 0`.

-- @answer Retry from the read
select body, version from document where id = :document \gset
update document set body = :body || :words, version = :version + 1
where id = :document and version = :version;
\if :ROW_COUNT = 0
  \retry
\endif

-- @answer Append in the database
update document
set body = body || :words, version = version + 1
where id = :document;

-- @answer Take the write lock before the read (SQLite only)
begin immediate;
select body, version from document where id = :document \gset
update document set body = :body || :words, version = :version + 1 where id = :document;
commit;

-- @wrong Retry with the new version and the old text
select body, version from document where id = :document \gset
update document set body = :body || :words, version = :version + 1 where id = :document and version = :version;
\if :ROW_COUNT = 0
  update document set body = :body || :words, version = version + 1 where id = :document;
\endif

-- @wrong Try only once more
select body, version from document where id = :document \gset
update document set body = :body || :words, version = :version + 1 where id = :document and version = :version;
\if :ROW_COUNT = 0
  select body, version from document where id = :document \gset
  update document set body = :body || :words, version = :version + 1 where id = :document and version = :version;
\endif

-- @caveat SQLite has one writer at a time, so `begin immediate` around the read and the write is enough here.
-- On PostgreSQL a plain transaction still loses an edit: retry, or read with `for update`.
