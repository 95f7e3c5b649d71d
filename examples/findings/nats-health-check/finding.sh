symptom='any(.reactions[]?; .kind == "refused_to_start")'
if [[ $(nats-server --version 2>/dev/null) == *v2.[0-9].* ]]; then
  skip "nats-server: it is too old to show this; put 2.15.1 on the PATH"
else
  shows nats-server
fi
