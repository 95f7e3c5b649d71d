symptom='.check.corrupt_reads > 0'
shows etcd
