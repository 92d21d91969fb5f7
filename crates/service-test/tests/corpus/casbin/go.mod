module interleave.invalid/corpus/casbin

go 1.20
