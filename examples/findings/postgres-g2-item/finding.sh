symptom='.verdict == "invalid" and any(.isolation.anomalies[]; .kind == "G2-item")'
shows conda:postgresql=12.3
passes conda:postgresql=18.6
