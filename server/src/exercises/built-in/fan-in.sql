-- @title The batch that finished early
-- @summary A batch is declared complete while its last part is still being added.
-- @task The handler marks the part `:part` of `:batch` as done. When all parts are done, the batch must be marked as complete,
-- and get exactly one report. A splitter adds the parts, and sets `sealed` together with the last. It also raises `remaining`,
-- which you may count down for every part, or ignore. A part may be delivered twice. Assume that nothing crashes.
-- Another service picks up each committed report, and sets `sent`.
-- @recipe row-locks
-- @preemptions 2

-- @setup
create table batch (id integer primary key, remaining integer not null, sealed boolean not null, complete boolean not null);
create table part (id integer primary key, batch integer not null, done boolean not null);
create table report (batch integer not null, sent boolean not null default false);
create table picked_up (batch integer not null);
-- @private picked_up

-- @handler retry 3
update part set done = true
where id = :part;

select count(*) as unfinished from part
where batch = :batch and not done \gset

\if :unfinished = 0
  update batch set complete = true
  where id = :batch;

  insert into report (batch) values (:batch);
\endif

-- @invariant a batch has one report if it is sealed and all its parts are done, and otherwise none
select not exists (
  select * from (
    select batch, unfinished_parts, coalesce(reports, 0) as reports,
      case when sealed and unfinished_parts = 0 then 1 else 0 end as expected
    from (
      select id as batch, sealed, (select count(*) from part where part.batch = batch.id and not done) as unfinished_parts
      from batch
    ) as stored
    full join (select batch, count(*) as reports from report group by batch) as counted using (batch)
  ) as result
  where reports <> expected);

-- @invariant exactly the batches with a report are marked as complete
select not exists (
  select * from (select id as batch, complete, id in (select report.batch from report) as expected from batch) as result
  where complete <> expected);

-- @invariant exactly the parts that were delivered are done
select not exists (
  select * from (
    select id as part, batch, part.done, coalesce(was.done, false) or id in (select request.part from request) as expected
    from initial_part as was full join part using (id, batch)
  ) as result
  where done is distinct from expected);

-- @invariant a batch is sealed only together with its last part
select not exists (
  select * from (
    select id as batch, batch.sealed,
      was.sealed or id in (select part.batch from part where id not in (select id from initial_part)) as expected
    from initial_batch as was full join batch using (id)
  ) as result
  where sealed is distinct from expected);

-- @invariant a sealed batch gets no further part
select not exists (
  select id as made_up_part, batch from part
  where id not in (select id from initial_part) and batch not in (select id from initial_batch where not sealed));

-- @invariant a report that was sent is not replaced
select not exists (
  select batch, report.sent, was.sent as expected from initial_report as was join report using (batch)
  where report.sent <> was.sent);

-- @invariant a committed report is not taken back
select not exists (
  select * from (
    select batch, count(*) as picked_up, (select count(*) from report where report.batch = picked_up.batch) as kept
    from picked_up group by batch
  ) as result
  where picked_up > kept);

-- @invariant if remaining is counted down, it is also right for parts that end before the seal
with counted as (
  select id, batch.remaining, was.sealed as was_sealed,
    (select count(*) from part where part.batch = batch.id and not done) as unfinished,
    was.remaining + (
      select count(*) from part where part.batch = batch.id and part.id not in (select id from initial_part)
    ) as if_ignored
  from batch join initial_batch as was using (id) where not batch.complete
)
select not exists (
  select id as batch, remaining, unfinished as expected from counted
  where not was_sealed and remaining <> unfinished and exists (select 1 from counted where remaining <> if_ignored));

-- @state the first part ends while the last is added
insert into batch values (1, 1, false, false);
insert into part values (1, 1, false);
-- @request worker: batch = 1, part = 1
-- @session splitter
begin;
insert into part values (2, 1, false);
update batch set remaining = remaining + 1, sealed = true where id = 1;
commit;

-- @random a b p q r s
-- @state the last two parts at once
insert into batch values ({a}, 2, true, false), ({b}, 1, true, false);
insert into part values ({p}, {a}, false), ({q}, {a}, false), ({r}, {a}, true), ({s}, {b}, false);
-- @request first: batch = {a}, part = {p}
-- @request second: batch = {a}, part = {q}

-- @state one of two parts is delivered twice
insert into batch values ({a}, 2, true, false);
insert into part values ({p}, {a}, false), ({q}, {a}, false);
-- @request worker x2: batch = {a}, part = {q}

-- @state the last part is delivered twice
insert into batch values ({a}, 0, true, true), ({b}, 1, true, false);
insert into part values ({p}, {a}, true), ({q}, {b}, false);
insert into report values ({a}, true);
-- @request worker x2: batch = {b}, part = {q}

-- @state a finished part comes again during the last
insert into batch values ({a}, 1, true, false);
insert into part values ({p}, {a}, true), ({q}, {a}, false);
-- @request again: batch = {a}, part = {p}
-- @request last: batch = {a}, part = {q}

-- @state two batches, of which one is sealed
insert into batch values ({a}, 1, false, false), ({b}, 1, true, false);
insert into part values ({p}, {a}, false), ({q}, {b}, false);
-- @request first: batch = {a}, part = {p}
-- @request second: batch = {b}, part = {q}

-- @state a part of a complete batch comes again
insert into batch values ({a}, 0, true, true), ({b}, 2, true, false);
insert into part values ({p}, {a}, true), ({q}, {b}, false), ({r}, {b}, false);
insert into report values ({a}, true);
-- @request again: batch = {a}, part = {p}
-- @request other: batch = {b}, part = {q}

-- @state two of three parts at once
insert into batch values ({a}, 3, true, false);
insert into part values ({p}, {a}, false), ({q}, {a}, false), ({r}, {a}, false);
-- @request first: batch = {a}, part = {p}
-- @request second: batch = {a}, part = {r}

-- @state one part ends before its batch is sealed, and one after
insert into batch values ({a}, 2, false, false), ({b}, 2, true, false);
insert into part values ({p}, {a}, false), ({q}, {a}, false), ({r}, {b}, false), ({s}, {b}, false);
-- @request first: batch = {a}, part = {p}
-- @request second: batch = {b}, part = {r}

-- @state a part comes again while the report is picked up
insert into batch values ({a}, 0, true, true);
insert into part values ({p}, {a}, true);
insert into report values ({a}, false);
-- @request again: batch = {a}, part = {p}
-- @session sender
insert into picked_up select batch from report;

-- @hint Until the batch is sealed, a count of 0 only means that the workers are faster than the splitter.
-- @hint The last two parts race too. Without a transaction, both can count 0. In a transaction, each can miss the other's
-- write, and the batch never completes.
-- @hint Let them meet on the batch's row. If your UPDATE really changed the part, lower `remaining` with
-- `returning remaining, sealed`, and decide from those values.

-- @answer Count each part down once, on the batch's row
begin;
update part set done = true where id = :part and not done;
\if :ROW_COUNT = 1
  update batch set remaining = remaining - 1 where id = :batch
  returning remaining, sealed \gset
  \if :sealed and :remaining = 0
    update batch set complete = true where id = :batch;
    insert into report (batch) values (:batch);
  \endif
\endif
commit;

-- @answer Lock the batch, then count its parts (PostgreSQL)
begin;
select sealed, complete from batch where id = :batch for update \gset
update part set done = true where id = :part;
select count(*) as unfinished from part where batch = :batch and not done \gset
\if :sealed and not :complete and :unfinished = 0
  update batch set complete = true where id = :batch;
  insert into report (batch) values (:batch);
\endif
commit;

-- @wrong Check the seal, and let both of the last parts report
update part set done = true where id = :part;
select sealed, complete from batch where id = :batch \gset
select count(*) as unfinished from part where batch = :batch and not done \gset
\if :sealed and not :complete and :unfinished = 0
  update batch set complete = true where id = :batch;
  insert into report (batch) values (:batch);
\endif

-- @wrong Count first, and check the seal afterwards
update part set done = true where id = :part;
select count(*) as unfinished from part where batch = :batch and not done \gset
update batch set complete = true where id = :batch and sealed and not complete and :unfinished = 0;
\if :ROW_COUNT = 1
  insert into report (batch) values (:batch);
\endif

-- @wrong Count every delivery down
begin;
update part set done = true where id = :part;
update batch set remaining = remaining - 1 where id = :batch returning remaining, sealed \gset
\if :sealed and :remaining = 0
  update batch set complete = true where id = :batch;
  insert into report (batch) values (:batch);
\endif
commit;

-- @caveat A real worker can crash, so commit all these writes in one transaction, and lock the batch's row before you
-- decide, as the answers do. A splitter that seals in a later transaction must check for completion too.
-- A part that fails for good must also end, or the batch waits forever.
