using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using static System.FormattableString;

namespace Testbed.Benchmarks.Peers;

/// <summary>
/// Runs other benchmarks in a closed loop. Their CPU time is taken after the warm-up, and so is the rate of YCSB, whose
/// JVM needs that time. Their other figures include the warm-up.
/// </summary>
internal sealed class PeerTools(PeerServer server, CancellationToken cancel)
{
    /// <summary>One more second keeps the program alive until its CPU time has been read.</summary>
    private const int Seconds = PeerCell.WarmupSeconds + PeerCell.MeasuredSeconds + 1;

    public Peer Pgbench => new("pgbench", cell => cell.Rate is null, PgbenchAsync);

    public Peer RedisBenchmark => new("redis-benchmark", cell => cell.ReadPercent == 100, RedisBenchmarkAsync);

    /// <param name="home">A release of YCSB with its JDBC binding, and PostgreSQL's driver in that binding's lib.</param>
    /// <remarks>Hundreds of its threads take longer to log in than a turn lasts.</remarks>
    public Peer Ycsb(string home) =>
        new("YCSB", cell => cell is { Rate: null, Clients: <= 64 }, cell => YcsbAsync(home, cell));

    public Peer Memtier(string program) => new("memtier", cell => cell.Rate is null, cell => MemtierAsync(program, cell));

    private static double Number(string text, string pattern) =>
        Regex.Match(text, pattern) is { Success: true } found ? Parse(found.Groups[1].Value)
            : throw new InvalidOperationException($"a peer's output lacks {pattern}: {text}");

    private static double Parse(string text) => double.Parse(text, CultureInfo.InvariantCulture);

    private async Task<Measurement> PgbenchAsync(PeerCell cell)
    {
        await BareDrivers.FillPostgresAsync(server, cell);
        var key = Invariant($"\\set k random(0, {cell.Records - 1})\n");
        await File.WriteAllTextAsync(server.In("get.sql"), key + "SELECT v FROM bare_kv WHERE k = :k;\n", cancel);
        await File.WriteAllTextAsync(
            server.In("put.sql"), key + "INSERT INTO bare_kv VALUES (:k, :v) ON CONFLICT (k) DO UPDATE SET v = excluded.v;\n",
            cancel);

        // PostgreSQL would compress a value of equal bytes.
        var value = Random.Shared.GetHexString(cell.ValueBytes);
        var threads = Math.Min(cell.Clients, Environment.ProcessorCount);
        var (output, cpus) = await RunAsync(
            "pgbench",
            Invariant($"-h 127.0.0.1 -p {server.Port} -U postgres -n -M prepared -c {cell.Clients} -j {threads} -T {Seconds} ")
            + Invariant($"-D v={value} -f get.sql@{cell.ReadPercent} -f put.sql@{100 - cell.ReadPercent} ")
            + "-l --sampling-rate 0.1 postgres");

        // The columns of the log are the client, the transaction, its microseconds and its script.
        var logs = Directory.GetFiles(server.DirectoryPath, "pgbench_log.*");
        double[] reads =
        [
            .. logs.SelectMany(File.ReadLines).Select(line => line.Split(' ')).Where(row => row[3] == "0")
                .Select(row => Parse(row[2])).Order(),
        ];
        Array.ForEach(logs, File.Delete);
        var rate = Number(output, @"tps = ([\d.]+)");
        return new Measurement(
            rate, BareLoop.Percentile(reads, 0.5), BareLoop.Percentile(reads, 0.99), 1e6 * cpus / rate);
    }

    private async Task<Measurement> YcsbAsync(string home, PeerCell cell)
    {
        await using (var connection = BareDrivers.PostgresOf(server))
        {
            await connection.OpenAsync(cancel);
            await using var command = connection.CreateCommand();
            command.CommandText = "DROP TABLE IF EXISTS usertable; CREATE TABLE usertable (ycsb_key varchar(255) PRIMARY KEY, field0 text)";
            await command.ExecuteNonQueryAsync(cancel);
        }

        var reads = cell.ReadPercent / 100m;
        await File.WriteAllLinesAsync(server.In("ycsb.properties"),
        [
            "workload=site.ycsb.workloads.CoreWorkload", "db=site.ycsb.db.JdbcDBClient", "db.driver=org.postgresql.Driver",
            $"db.url=jdbc:postgresql://{server.Address}/postgres", "db.user=postgres", $"db.passwd={server.Password}",
            Invariant($"recordcount={cell.Records}"), "fieldcount=1", Invariant($"fieldlength={cell.ValueBytes}"),
            Invariant($"readproportion={reads}"), Invariant($"updateproportion={1 - reads}"), "requestdistribution=uniform",
            "operationcount=2000000000", "hdrhistogram.percentiles=50,99", "status.interval=1",
        ], cancel);
        string[] java = ["-cp", $"{home}/lib/*:{home}/jdbc-binding/lib/*", "site.ycsb.Client", "-P", "ycsb.properties"];
        await server.RunAsync(["java", .. java, "-load", "-threads", "4"]);

        // The JVM takes a while to start, so YCSB's own seconds lag behind ours.
        const int StartSeconds = 1;
        var (output, cpus) = await RunAsync(
            "java", Invariant($"-t -s -threads {cell.Clients} -p maxexecutiontime={Seconds + StartSeconds}"), java, StartSeconds);
        double DoneAt(int second) => Number(output, Invariant($@" {second} sec: (\d+) operations"));
        var rate = (DoneAt(Seconds) - DoneAt(Seconds - PeerCell.MeasuredSeconds)) / PeerCell.MeasuredSeconds;
        return new Measurement(
            rate, Number(output, @"\[READ\], 50thPercentileLatency\(us\), (\d+)"),
            Number(output, @"\[READ\], 99thPercentileLatency\(us\), (\d+)"), 1e6 * cpus / rate);
    }

    /// <summary>Uses one connection with a pipeline, as the harness does for its reads.</summary>
    private async Task<Measurement> MemtierAsync(string program, PeerCell cell)
    {
        var common = Invariant($"-s 127.0.0.1 -p {server.Port} -t 1 -c 1 -d {cell.ValueBytes} --key-minimum 1 ")
            + Invariant($"--key-maximum {cell.Records} --hide-histogram");
        await server.RunAsync([program, .. $"{common} --pipeline 16 --ratio 1:0 --key-pattern P:P -n allkeys".Split(' ')]);
        var (_, cpus) = await RunAsync(
            program,
            Invariant($"{common} --pipeline {cell.Clients} --ratio {(100 - cell.ReadPercent) / 5}:{cell.ReadPercent / 5} ")
            + Invariant($"--test-time {Seconds} --json-out-file memtier.json"));
        var all = JsonNode.Parse(await File.ReadAllTextAsync(server.In("memtier.json"), cancel))!["ALL STATS"]!;
        double Micros(string point) => 1000 * (double)all["Gets"]!["Percentile Latencies"]![point]!;
        var rate = (double)all["Totals"]!["Ops/sec"]!;
        return new Measurement(rate, Micros("p50.00"), Micros("p99.00"), 1e6 * cpus / rate);
    }

    private async Task<Measurement> RedisBenchmarkAsync(PeerCell cell)
    {
        // It takes a count instead of a time. After twenty puts for each key, hardly one is missing.
        var common = Invariant($"-p {server.Port} --csv -c 1 -P {cell.Clients} -r {cell.Records} -d {cell.ValueBytes}");
        await server.RunAsync(Invariant($"redis-benchmark {common} -t set -n {20 * cell.Records}").Split(' '));
        var trial = await server.RunAsync(Invariant($"redis-benchmark {common} -t get -n {20 * cell.Records}").Split(' '));
        var (output, cpus) = await RunAsync("redis-benchmark", Invariant($"{common} -t get -n {2 * Seconds * Column(trial, 1):F0}"));
        var rate = Column(output, 1);
        return new Measurement(rate, 1000 * Column(output, 4), 1000 * Column(output, 6), 1e6 * cpus / rate);

        // The columns are the test, its rate, and in milliseconds the mean, minimum, median, p95 and p99.
        static double Column(string csv, int index) => Parse(csv.Trim().Split('\n')[^1].Split(',')[index].Trim('"'));
    }

    /// <summary>Returns a program's output, and the number of CPUs that it used after the warm-up.</summary>
    private async Task<(string Output, double Cpus)> RunAsync(
        string program, string words, string[]? first = null, int startSeconds = 0)
    {
        using var process = Process.Start(new ProcessStartInfo(program, [.. first ?? [], .. words.Split(' ')])
        {
            WorkingDirectory = server.DirectoryPath, RedirectStandardOutput = true, RedirectStandardError = true,
            Environment = { ["PGPASSWORD"] = server.Password },
        })!;
        try
        {
            var output = Task.WhenAll(
                process.StandardOutput.ReadToEndAsync(cancel), process.StandardError.ReadToEndAsync(cancel));
            var before = await CpuAfterAsync(startSeconds + PeerCell.WarmupSeconds);
            var after = await CpuAfterAsync(PeerCell.MeasuredSeconds);
            var text = string.Concat(await output);
            await process.WaitForExitAsync(cancel);
            return process.ExitCode == 0 && (after - before)?.TotalSeconds is { } used
                ? (text, used / PeerCell.MeasuredSeconds) : throw new InvalidOperationException($"{program}: {text}");
        }
        finally
        {
            process.Kill();
        }

        async Task<TimeSpan?> CpuAfterAsync(int seconds)
        {
            await Task.Delay(TimeSpan.FromSeconds(seconds), cancel);
            process.Refresh();
            return process.HasExited ? null : process.TotalProcessorTime;
        }
    }
}
