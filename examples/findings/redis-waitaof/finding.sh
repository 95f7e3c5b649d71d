symptom='.lost_writes_at_least > 0'
shows conda:redis-server=7.4.0
passes conda:redis-server=8.8.0
