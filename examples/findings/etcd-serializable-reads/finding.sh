symptom='.check.stale_reads > 0'
shows etcd
passes etcd --system etcd
