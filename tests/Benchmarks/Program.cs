using System.Globalization;
using System.Runtime.InteropServices;
using BenchmarkDotNet.Configs;
using BenchmarkDotNet.Jobs;
using BenchmarkDotNet.Running;
using BenchmarkDotNet.Toolchains.InProcess.Emit;
using Testbed.Benchmarks.Calibration;
using Testbed.Benchmarks.Commands;
using Testbed.Benchmarks.Isal;
using Testbed.Benchmarks.Micro;
using Testbed.Benchmarks.Peers;
using Testbed.Benchmarks.Study;
using Testbed.Benchmarks.Support;
using Testbed.Erasure;
using Testbed.Harness.Clusters;
using Testbed.Harness.Planning;
using Testbed.Injectors;

namespace Testbed.Benchmarks;

internal static class Program
{
    private const int StoreKeys = 100_000;
    private const int MaxSoakOperations = 1_000_000_000;
    private const int MaxStoreKeys = 50_000_000;
    private static readonly TimeSpan CodecSample = TimeSpan.FromMilliseconds(20);

    private const int LogBytes = 512 * 1024 * 1024;
    private const int LogRounds = 5;
    private const int LogGroups = 100;

    // Short samples: a pair of them mostly falls between two interruptions of a busy machine.
    private const int IsalRounds = 51;
    private static readonly TimeSpan IsalSample = TimeSpan.FromMilliseconds(0.3);

    private const int RecoveryRecords = 256 * 1024;
    private const int RecoveryRounds = 3;
    private static readonly TimeSpan RecoveryQuiet = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan LoadWarmup = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LoadMeasured = TimeSpan.FromSeconds(3);

    // A command that takes longer has met something broken, even on a slow machine.
    private static readonly TimeSpan CommandTimeout = TimeSpan.FromMinutes(15);

    public static async Task<int> Main(string[] args)
    {
        using var cancel = new CancellationTokenSource();
        Console.CancelKeyPress += (_, key) =>
        {
            key.Cancel = true;
            cancel.Cancel();
        };

        // The servers of "peers" would outlive this process, so it must get the time to stop them.
        using var terminated = PosixSignalRegistration.Create(PosixSignal.SIGTERM, signal =>
        {
            signal.Cancel = args is ["peers", ..];
            cancel.Cancel();
        });
        var command = args.Length > 0 ? args[0] : "";
        if (command == "micro")
        {
            return Micro(args.Length > 1 ? args[1] : "*");
        }

        if (command == EchoStore.CliCommand && args.Length == 3)
        {
            return await EchoStore.RunAsync(args[1], args[2]);
        }

        if (args is [HttpStore.CliCommand, var address])
        {
            await HttpStore.RunAsync(address);
            return 0;
        }

        if (args is ["relay", var target, var millis])
        {
            // network.sh reads the address, and ends the process.
            using var relay = new Relay(target);
            relay.RoundTrip = TimeSpan.FromMilliseconds(int.Parse(millis, CultureInfo.InvariantCulture));
            Console.Out.WriteLine(relay.Address);
            await Task.Delay(Timeout.Infinite, cancel.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return 0;
        }

        if (args is ["library", var scale])
        {
            await LibraryCommand.RunAsync(int.Parse(scale, CultureInfo.InvariantCulture));
            return 0;
        }

        if (command == CheckerCommand.FileCommand && args.Length == 2)
        {
            return CheckerCommand.CheckFile(args[1]);
        }

        if (command is not ("store" or "codec" or "load" or "checker" or "links" or "cluster"
            or "containers" or "tail" or "idle" or "syncs" or "promises" or "transactions" or "soak" or "study"
            or "gateway" or "log" or "isal" or "recovery" or "unary" or "adapters" or "peers" or "machine"
            or "coverage" or "calibration" or "trends")
            || args.Length > MaxArguments(command)
            || (command == "store" && !TryNumber(args, StoreKeys, MaxStoreKeys, out _))
            || (command == "promises" && !TryNumber(args, 1, MaxStoreKeys, out _))
            || (command == "soak" && (args.Length < 3 || !TryNumber(args[1..3], 1, MaxSoakOperations, out _)))
            || (command is "study" or "coverage" && !Directory.Exists(args.ElementAtOrDefault(1)))
            || (command == "isal" && IsalOptions.Parse(args.AsSpan(1)) is null))
        {
            return Usage();
        }

        if (command is "containers" or "recovery" or "unary" && args.Length > 1)
        {
            // The node program may be named here, too.
            Environment.SetEnvironmentVariable(RunEnvironment.NodeProgramVariable, args[1]);
        }

        foreach (var line in Machine.Describe())
        {
            Console.Out.WriteLine(line);
        }

        Console.Out.WriteLine();
        var limit = command is "soak" or "calibration" or "peers" ? Timeout.InfiniteTimeSpan : CommandTimeout;
        cancel.CancelAfter(limit);
        try
        {
            await RunAsync(command, args, cancel.Token);
            return 0;
        }
        catch (OperationCanceledException)
        {
            var orLate = limit == Timeout.InfiniteTimeSpan ? "" : $", or not done within {limit}";
            await Console.Error.WriteLineAsync($"{command}: interrupted{orLate}");
            return 130;
        }
        catch (Exception e) when (e is ClusterStartException or NodeControlException or TimeoutException
            or InvalidOperationException or ArgumentException)
        {
            await Console.Error.WriteLineAsync($"{command}: {e.Message}");
            return 1;
        }
    }

    private static int MaxArguments(string command) =>
        command switch
        {
            "peers" => int.MaxValue,
            "soak" => 4,
            "store" or "isal" or "calibration" => 3,
            "containers" or "recovery" or "unary" or "promises" or "study" or "coverage" => 2,
            _ => 1,
        };

    /// <summary>The number behind a command, or the usual one; false when it is none or too large.</summary>
    private static bool TryNumber(string[] args, int usual, int max, out int number)
    {
        number = usual;
        return args.Length < 2
            || (int.TryParse(args[1], NumberStyles.None, CultureInfo.InvariantCulture, out number)
            && number > 0 && number <= max);
    }

    private static async Task RunAsync(string command, string[] args, CancellationToken cancel)
    {
        switch (command)
        {
            case "store":
                TryNumber(args, StoreKeys, MaxStoreKeys, out var keys);
                StoreCommand.Run(Console.Out, keys, args.ElementAtOrDefault(2), cancel);
                break;
            case "codec":
                CodecCommand.Run(Console.Out, CodecSample,
                    Kernel.Named(Environment.GetEnvironmentVariable("TESTBED_SIMD")));
                break;
            case "isal":
                IsalCommand.Run(Console.Out, Path.Combine("artifacts", "isal"), IsalRounds, IsalSample,
                    Kernel.Named(Environment.GetEnvironmentVariable("TESTBED_SIMD")),
                    IsalOptions.Parse(args.AsSpan(1))!, cancel);
                break;
            case "load":
                await LoadCommand.RunAsync(Console.Out, LoadWarmup, LoadMeasured, cancel);
                break;
            case "log":
                LogCommand.Run(Console.Out, DiskDirectory.Find(), LogBytes, LogRounds, LogGroups);
                break;
            case "checker":
                CheckerCommand.Run(Console.Out, 1, cancel);
                break;
            case "soak":
                TryNumber(args[1..3], 1, MaxSoakOperations, out var length);
                SoakCommand.Run(Console.Out, args[1], length, args.ElementAtOrDefault(3), cancel);
                break;
            case "transactions":
                TransactionsCommand.Run(Console.Out, 1, cancel);
                break;
            case "promises":
                TryNumber(args, 10_000_000, MaxStoreKeys, out var operations);
                PromisesCommand.Run(Console.Out, operations, cancel);
                break;
            case "containers":
                await ContainersCommand.RunAsync(Console.Out, cancel);
                break;
            case "adapters":
                await AdaptersCommand.RunAsync(Console.Out, [64], LoadWarmup, LoadMeasured, cancel);
                break;
            case "peers":
                await PeersCommand.RunAsync(Console.Out, args[1..], cancel);
                break;
            case "gateway":
                await GatewayCommand.RunAsync(Console.Out, new GatewayOptions(), cancel);
                break;
            case "recovery":
                await RecoveryCommand.RunAsync(
                    Console.Out, RecoveryRecords, RecoveryRounds, RecoveryQuiet, cancel);
                break;
            case "unary":
                await UnaryCommand.RunAsync(Console.Out, new UnaryOptions(), cancel);
                break;
            case "coverage":
                CoverageCommand.Run(Console.Out, args[1]);
                break;
            case "trends":
                TrendsCommand.Run(Console.Out);
                break;
            case "tail":
                await TailCommand.RunAsync(Console.Out, cancel);
                break;
            case "idle":
                await IdleCommand.RunAsync(Console.Out, cancel);
                break;
            case "study":
                StudyCommand.Run(Console.Out, args[1]);
                break;
            case "machine":
                Console.Out.WriteLine(Machine.InOneLine());
                break;
            case "syncs":
                await SyncsCommand.RunAsync(Console.Out, cancel);
                break;
            case "calibration":
                await CalibrationCommand.RunAsync(
                    Console.Out, args.ElementAtOrDefault(1), args.ElementAtOrDefault(2), cancel);
                break;
            case "links":
                await LinksCommand.RunAsync(Console.Out, cancel);
                break;
            default:
                await ClusterCommand.RunAsync(Console.Out, cancel);
                break;
        }
    }

    // In this process: the generated projects of the other tool chains do not live under the repository's
    // build rules.
    private static int Micro(string filter)
    {
        var job = Job.Default.WithToolchain(InProcessEmitToolchain.Instance)
            .WithWarmupCount(3).WithIterationCount(7)
            .WithMinIterationTime(Perfolizer.Horology.TimeInterval.FromMilliseconds(50));
        var config = ManualConfig.Create(DefaultConfig.Instance).AddJob(job)
            .WithArtifactsPath(Path.Combine(Path.GetTempPath(), "testbed-benchmarks"));
        var summaries = BenchmarkSwitcher.FromTypes(MicroBenchmarks).Run(["--filter", filter], config);
        return summaries.Any() ? 0 : 1;
    }

    /// <summary>Every class of microbenchmarks; a test calls each method once.</summary>
    internal static Type[] MicroBenchmarks { get; } =
        [typeof(CodecBenchmarks), typeof(StoreBenchmarks), typeof(WireBenchmarks), typeof(LogBenchmarks)];

    private static int Usage()
    {
        Console.Error.WriteLine(
            """
            usage: dotnet run -c Release --project tests/Benchmarks -- <command>
            TESTBED_NODE_PROGRAM names the nodes of all, such as a native build. take.sh puts what some commands print
            into docs/design/benchmarks.md.
              micro [filter]  microbenchmarks (BenchmarkDotNet): codec, store, messages, log; filter '*Store*'
              codec           GB/s of the erasure code; with TESTBED_SIMD=NAME by that kernel
              isal [SIZES] [apart]
                              the erasure code against Intel ISA-L (Debian's libisal2), same buffers, with blocks of
                              SIZES bytes (64,342,1024,4096,65536,1048576); apart: ours gets a Memory for each block
              store [N] [CSV] bytes per key and CPU per operation of the store, against ConcurrentDictionary, with
                              N keys (100000); the table also goes into the file CSV
              log             MB/s of recovery; what a synced group costs, by file and by way of syncing
              recovery        MB/s with which real Raft nodes come back by their log, and by a snapshot under puts
              load            operations/s and cost per operation of the load generator without a cluster
              checker         seconds to the verdict on histories of 1 and 10 million operations, and the most memory
              transactions    time and memory for files of 1 and 10 million transactions, against one of operations
              promises [N]    time and memory of all checkers on N operations (10000000), with and without stale reads
              tail            the latency that whole runs measure of one Redis, beside what a bare client measures
              trends          how often trend check misses or invents a change in generated series
              coverage DIR    how often the intervals of tails and stalls cover 1, on the rounds of equal builds in DIR
              soak WORKLOAD N [HARNESS]
                              time and memory of harness check on N operations of a workload, beside another HARNESS
              idle            CPU time of nodes that nobody asks
              calibration [faults|outages|failover|first-kill] [NAMES]
                              the reported cost of faults against known answers; NAMES selects clusters or stores
              links           what the link proxy costs a get: the same node with and without it
              syncs           what it costs etcd that its writes and syncs are watched for a power-off
              gateway         unary calls to a node that carries operations out against the client's own streams
              adapters        what the clients of other stores cost, against a process that answers at once
              peers [STORE|LOAD...]
                              whole runs beside other benchmarks and bare drivers. The variables YCSB and MEMTIER name
                              a directory and a program, HARNESS another build, and TURNS the repetitions (3)
              containers      gets/s and start of containers against processes
              unary           unary calls to the leader of our Raft cluster and to etcd's (Debian's etcd-server), fsync
                              on both, five minutes
              cluster         gets/s, puts/s and latencies of both strategies at 1 and 64 clients
              study DIR       tables and charts of docs/STUDY.md, from the runs of study.sh or the data in docs/study
              machine         what all of these say of the machine, in one line
            """);
        return 64;
    }
}
