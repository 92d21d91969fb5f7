\set product random(1, :products)
\set made :made + 1
\set operation (:client_id + 10) * 1000000 + :made
with written as (update stock set quantity = quantity - 1, version = version + 1, previous_op = last_op, last_op = :operation where sku = :product and quantity >= 1 returning sku, quantity, version, last_op, previous_op), sale as (insert into sales (operation, sku, quantity) select last_op, sku, 1 from written) select quantity, version, last_op, previous_op from written;
