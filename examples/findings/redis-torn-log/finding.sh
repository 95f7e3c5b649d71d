symptom='any(.reactions[]?; .kind == "refused_to_start")'
shows redis-server
