-- Count, then claim with SKIP LOCKED
-- Both workers count no running job, and each claims a different one.
-- @database postgres

-- @setup
create table job (id int primary key, state text not null);
insert into job values (1, 'queued'), (2, 'queued');

-- @session worker x2
begin;
select count(*) as running from job where state = 'running' \gset
\if :running < 1
  select id from job where state = 'queued' order by id limit 1 for update skip locked \gset
  update job set state = 'running' where id = :id;
\endif
commit;

-- @invariant at most one job runs
select count(*) <= 1 from job where state = 'running';
