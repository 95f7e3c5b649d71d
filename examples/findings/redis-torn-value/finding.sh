symptom='.check.corrupt_reads > 0'
shows conda:redis-server=8.8.0
