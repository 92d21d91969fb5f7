# Three transactions on different rows. No step blocks, so isolationtester can run all 1,680 permutations.

setup
{
  create table counter (id int primary key, n int not null);
  insert into counter values (1, 0), (2, 0), (3, 0);
}

teardown { drop table counter; }

session s1
step begin1 { begin; }
step add1 { update counter set n = n + 1 where id = 1; }
step commit1 { commit; }

session s2
step begin2 { begin; }
step add2 { update counter set n = n + 1 where id = 2; }
step commit2 { commit; }

session s3
step begin3 { begin; }
step add3 { update counter set n = n + 1 where id = 3; }
step commit3 { commit; }
