symptom='.check.stale_reads > 0'
command -v dotnet >/dev/null && dotnet build -c Release -v q --disable-build-servers "$root/examples/dotnext" >/dev/null
shows dotnet
