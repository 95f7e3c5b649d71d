symptom='any(.reactions[]?; .kind == "spread_wrong_data")'
shows redis-server
