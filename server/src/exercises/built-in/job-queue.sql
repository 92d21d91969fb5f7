-- @title One job, two workers
-- @summary Two workers poll a table of jobs, and both take the same one.
-- @task The handler takes the ready job with the lowest id, marks it as running, and leaves its id in `:job`.
-- No job may go to two workers, and `:job` may be NULL only if no job is left.
-- @database postgres
-- @recipe row-locks

-- @setup
create table job (id integer primary key, state text not null);
create table assignment (job integer);
-- @private assignment

-- @handler retry 3
select id as job from job
where state = 'ready'
order by id limit 1 \gset

\if :job is not null
  update job set state = 'running'
  where id = :job;
\endif

-- @after
insert into assignment values (:job);

-- @invariant no job goes to two workers
select count(job) = count(distinct job) from assignment;

-- @invariant the oldest ready jobs are taken, one for each worker
select not exists (
  select * from (
    select id from initial_job where state = 'ready' order by id limit (select count(*) from request)
  ) as due
  full join (select job from assignment where job is not null) as taken on job = id
  where id is null or job is null);

-- @invariant exactly the jobs that were taken start running
select not exists (
  select id, job.state from initial_job as was full join job using (id)
  where job.state is distinct from
    case when id in (select assignment.job from assignment) then 'running' else was.state end);

-- @invariant every worker gets an answer
select (select count(*) from assignment) = (select count(*) from request);

-- @state two jobs, two workers
insert into job values (1, 'ready'), (2, 'ready');
-- @request worker x2

-- @random a b c d
-- @state more jobs than workers
insert into job values (1, 'running'), ({a}, 'ready'), ({b}, 'done'), ({c}, 'ready'), ({d}, 'ready');
-- @request worker x2

-- @state one job, two workers
insert into job values ({a}, 'ready'), ({b}, 'running');
-- @request worker x2

-- @hint Both workers read the same job before either marks it. The read must lock the row until it is marked.
-- @hint `for update` locks the row until the transaction ends. With `skip locked`, the other worker takes the next job and does not wait.
-- @hint Put both statements between `begin` and `commit`, and end the SELECT with `for update skip locked`.

-- @answer Take the job with SKIP LOCKED, in one statement
update job set state = 'running'
where id = (
  select id from job where state = 'ready'
  order by id limit 1 for update skip locked
)
returning id as job \gset

-- @answer Mark the job only if it is still ready, and retry
select id as job from job where state = 'ready' order by id limit 1 \gset
\if :job is not null
  update job set state = 'running' where id = :job and state = 'ready';
  \if :ROW_COUNT = 0
    \retry
  \endif
\endif

-- @wrong Use SKIP LOCKED outside a transaction
select id as job from job where state = 'ready' order by id limit 1 for update skip locked \gset
\if :job is not null
  update job set state = 'running' where id = :job;
\endif

-- @wrong Pick the job in a subquery, without a lock
update job set state = 'running'
where id = (select id from job where state = 'ready' order by id limit 1)
returning id as job \gset
