using System.Diagnostics;
using Testbed.Benchmarks.Support;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Machine;
using Testbed.Results;
using static System.FormattableString;

namespace Testbed.Benchmarks.Peers;

/// <summary>One server on loopback that does not wait for its disk, and whole runs of the harness against it.</summary>
internal sealed class PeerServer(string store, IReadOnlyList<string> harness, CancellationToken cancel)
    : IAsyncDisposable
{
    private const string HttpDescription = """
        { "promises": "linearizable", "start": { "program": "none" },
          "client": { "kind": "http", "value_encoding": "raw",
                      "read": "GET /{key}", "write": "PUT /{key}", "delete": "DELETE /{key}" } }
        """;

    private Process? _process;
    private string[] _attach = [];

    public string DirectoryPath { get; } = Directory.CreateTempSubdirectory("testbed-peers-").FullName;

    public int Port { get; } = Ports.Choose(1)[0];

    public string Address => Ports.Loopback(Port);

    public string Password { get; private set; } = "";

    public string MongoUrl => $"mongodb://{Address}/?w=1&journal=false";

    public async Task StartAsync()
    {
        // PostgreSQL runs as another user if this one is root.
        await RunAsync(["chmod", "755", DirectoryPath]);
        _attach = ["--system", store, "--cluster", "attach", "--nodes", Address];
        switch (store)
        {
            case "http":
                await File.WriteAllTextAsync(In("http.json"), HttpDescription, cancel);
                _attach[1] = In("http.json");
                Start([.. NodeProgram.In(AppContext.BaseDirectory, "Testbed.Benchmarks"), HttpStore.CliCommand, Address]);
                break;
            case "mongodb":
                _attach = ["--nodes", MongoUrl];
                Start(Invariant($"mongod --bind_ip 127.0.0.1 --port {Port} --nounixsocket --dbpath . --logpath log").Split(' '));
                break;
            case "redis":
                Start(RedisServer.Command(Address));
                break;
            default:
                await HarnessAsync(Invariant($"cluster up --system {store} --nodes 1 --durability os --base-port {Port} --data data"));
                var login = In("data/login/generated_password");
                Password = File.Exists(login) ? await File.ReadAllTextAsync(login, cancel) : "";
                return;
        }

        await Polling.AskAsync<bool>(
            async () => await Ports.AnswersAsync(Address, cancel) ? true : null, $"{store} did not start", cancel);
    }

    /// <summary>Makes a whole run, which records and checks every operation.</summary>
    public async Task<Measurement> MeasureAsync(PeerCell cell)
    {
        var reads = cell.ReadPercent / 100m;
        var load = cell.Rate is null ? Invariant($"--rate max --clients {cell.Clients}") : Invariant($"--rate {cell.Rate}");
        await HarnessAsync(
            Invariant($"run --workload b -p readproportion={reads} -p updateproportion={1 - reads} ")
            + Invariant($"-p requestdistribution=uniform --records {cell.Records} --value-size {cell.ValueBytes} {load} ")
            + Invariant($"--warmup {PeerCell.WarmupSeconds}s --duration {PeerCell.MeasuredSeconds}s --max-lag 5s ")
            + "--timeout 10s --no-report --quiet --results runs", _attach);
        var summary = RunDirectory.Open(In("runs/latest")).ReadSummary()!;
        Directory.Delete(In("runs"), recursive: true);
        var measured = summary.Operations.Where(each => each.Phase == PhaseNames.Measured).ToList();
        var read = measured.Single(each => each.Operation == "read");
        return new Measurement(
            measured.Sum(each => each.GoodputPerSecond), read.LatencyP50Us!.Value, read.LatencyP99Us!.Value,
            summary.Instrument!.CpuMicrosPerOperation);
    }

    public string In(string name) => Path.Combine(DirectoryPath, name);

    /// <summary>Runs a program in the server's directory, and returns its output.</summary>
    public async Task<string> RunAsync(IReadOnlyList<string> command)
    {
        var variables = new Dictionary<string, string> { ["XDG_STATE_HOME"] = DirectoryPath };
        var result = await ProgramRun.RunAsync(command, DirectoryPath, variables, cancel, mayLeaveHelpers: true);
        return result.ExitCode == 0 ? result.Output
            : throw new InvalidOperationException($"{string.Join(' ', command)}: {result.Output}{result.Errors}");
    }

    public async ValueTask DisposeAsync()
    {
        if (_process is null)
        {
            var variables = new Dictionary<string, string> { ["XDG_STATE_HOME"] = DirectoryPath };
            var down = await ProgramRun.RunAsync(
                [.. harness, "cluster", "down"], DirectoryPath, variables, CancellationToken.None);
            if (down.ExitCode != 0)
            {
                // The directory holds the only record of the server's processes.
                await Console.Error.WriteLineAsync($"cluster down failed, so {DirectoryPath} is kept: {down.LastLine}");
                return;
            }
        }
        else
        {
            _process.Kill();
            await _process.WaitForExitAsync(CancellationToken.None);
            _process.Dispose();
        }

        Directory.Delete(DirectoryPath, recursive: true);
    }

    private Task<string> HarnessAsync(string words, params string[] more) =>
        RunAsync([.. harness, .. words.Split(' '), .. more]);

    private void Start(IReadOnlyList<string> command) => _process = Process.Start(
        new ProcessStartInfo(command[0], command.Skip(1))
        {
            WorkingDirectory = DirectoryPath, RedirectStandardOutput = true,
        });
}
