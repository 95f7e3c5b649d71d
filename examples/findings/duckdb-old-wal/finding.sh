symptom='any(.reactions[]?; .kind == "refused_to_start")'
shows npm:@duckdb/node-api=2.0.0-r.1
passes npm:@duckdb/node-api=2.0.0-r.1 --setting checkpoint=16MiB
