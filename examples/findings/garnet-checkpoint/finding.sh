symptom='.lost_writes_at_least > 0'
shows nuget:garnet-server=2.1.8
passes nuget:garnet-server=2.2.13
