symptom='.lost_writes_at_least > 0'
shows conda:valkey-server=9.1.0
