symptom='.check.stale_reads > 0'
shows etcd
# From before requests were repeated.
passes conda:etcd=3.4.16
