-- Three sessions that create the same queue, and add a job each.
-- @database mysql
-- @setup
create table queue (id bigint auto_increment primary key, name varchar(40) not null, unique key (name));
create table job (queue varchar(40));

-- @session enqueuer x3
set transaction isolation level read committed;
begin;
insert ignore into queue (name) values ('mail');
insert into job values ('mail');
commit;

-- @invariant all three jobs are there
select count(*) = 3 from job;
