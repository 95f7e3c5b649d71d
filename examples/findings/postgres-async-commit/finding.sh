symptom='.lost_writes_at_least > 0'
shows postgres
passes postgres --durability fsync
