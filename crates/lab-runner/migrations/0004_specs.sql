-- A run's spec stands beside its entries, and may be as long as they are.
update runs set bytes = bytes + length(cast(spec as blob));
