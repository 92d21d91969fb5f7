-- Select again with a lock
-- A locking read sees the latest committed row, whatever the snapshot is.
-- @database mysql

-- @setup
create table tag (id bigint auto_increment primary key, name varchar(40) not null unique);
create table post_tag (post int not null, tag bigint);

-- @session request x2
begin;
select id from tag where name = 'rust' \gset
\if :id is null
  insert into tag (name) values ('rust');
  \if :ERROR
    select id from tag where name = 'rust' lock in share mode \gset
  \else
    select last_insert_id() as id \gset
  \endif
\endif
insert into post_tag values (:client_id, :id);
commit;

-- @invariant both posts have the tag
select count(tag) = 2 from post_tag;
