# Row locks, results, errors, notices, notifications and markers.

setup
{
  create table seat (id int primary key, guest text, price numeric);
  insert into seat values (1, null, 9.5), (2, 'Zoë', -120);
  create function announce(text) returns bool language plpgsql as
    $$ begin raise notice '%', $1 using detail = 'from the box office'; return true; end $$;
}

teardown { drop table seat; drop function announce; }

session ann
setup { begin; }
step take { update seat set guest = 'ann' where id = 1; }
step list { select * from seat order by id; select id from seat where false; }
step done { commit; }

session "bob b"
setup { listen sold; select 'ready' as bob; }
step grab { update seat set guest = 'bob' where id = 1 and announce('trying') returning guest; }
step twice { insert into seat values (2); }
step shout { notify sold, 'seat 1'; }
step idle { select 1; }
step unused { select 2; }

permutation take grab list done(grab notices 1) twice shout
permutation idle(*) take done
permutation list(idle) idle done
