\set product random(1, :products)
\set made :made + 1
\set operation (:client_id + 10) * 1000000 + :made
select quantity, version, last_op from stock where sku = :product \gset
\set left :quantity - 1
with written as (update stock set quantity = :left, version = version + 1, previous_op = last_op, last_op = :operation where sku = :product and version = :version returning sku, quantity, version, last_op, previous_op), sale as (insert into sales (operation, sku, quantity) select last_op, sku, 1 from written) select count(*) as wrote from written \gset
\if :wrote = 0
select conflict();
\endif
