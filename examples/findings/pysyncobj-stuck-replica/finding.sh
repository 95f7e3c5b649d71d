symptom='.replicas.stood_still'
if python3 -c 'import pysyncobj' 2>/dev/null; then
  shows python3
else
  skip "python3 cannot import pysyncobj; apt-get install python3-pysyncobj"
fi
