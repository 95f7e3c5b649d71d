using System.Globalization;
using Testbed.Faults;
using Testbed.Harness.Cli.Kube;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Docker;
using Testbed.Harness.Docker.Images;
using Testbed.Harness.Machine;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Options;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Planning;
using Testbed.Harness.Series.Doctor;
using Testbed.Harness.Stores;

namespace Testbed.Harness.Cli.Commands;

/// <summary><c>doctor</c>: checks whether this machine is ready for runs, and suggests fixes.</summary>
internal static class DoctorCommand
{
    private const long EnoughFiles = 1_024;
    private const long EnoughMemory = 2L << 30;

    private static readonly Flag[] OfStore =
        [
            Flags.Nodes, Flags.ClientSetting, Flags.Level, Flags.BasePort, Flags.NodeProgram, Flags.NodeImage,
            Flags.ImageTag,
        ];

    public static CliCommand Create(CliContext context) => new CliCommand(
        "doctor",
        "Checks whether this machine is ready for runs, and suggests fixes. With --system it tests that "
        + "store step by step, and lists the faults and workloads it supports.",
        "harness doctor", "harness doctor --system etcd --nodes 3", "harness doctor --cluster kubernetes")
    {
        MostUsed =
        [
            ("--system NAME|FILE", "A store to try step by step."),
            ("--nodes N|URL", "Nodes to start, or the URL of your database."),
            ("--cluster docker|kubernetes", "Checks that platform."),
        ],
    }
        .With(
        [
            Flags.Strategy with { Help = "The store to test: a name, or the path of a store description.", Default = null! },
            .. OfStore, Flags.CleanUp, Flags.Cluster, Flags.Context, Flags.Namespace, Flags.Results,
        ])
        .Does(context, async (spec, parse, cancel) =>
        {
            spec = ConnectionResolver.Resolve(spec, context.DirectoryPath);
            if (spec.Has(Flags.Strategy))
            {
                return await StoreDoctor.TryAsync(spec, context.ForRuns(parse), context, cancel);
            }

            UsageException.ThrowIf(
                Array.Exists(OfStore, spec.Has), $"{Array.Find(OfStore, spec.Has)?.Name} requires --system");
            var root = ResultsRoot.Resolve(spec.Get(Flags.Results), context);
            Diagnosis[] findings = spec.Get(Flags.Cluster) == ClusterKind.Kubernetes ?
            [
                Writable(root),
                .. (await KubeChecks.FindAsync(Placement.KubeIn(spec), cancel))
                    .Select(found => new Diagnosis(
                        found.IsOk ? Severity.Ok : found.IsFatal ? Severity.Fail : Severity.Warn, found.Text)),
            ]
            :
            [
                new(Severity.Ok,
                    $".NET {Environment.Version}, {System.Runtime.InteropServices.RuntimeInformation.OSDescription}"),
                Cores(),
                Memory(),
                OpenFiles(),
                BindPorts(),
                Writable(root),
                .. Features(context.Os),
                await NodeStartsAsync(cancel),
                await DockerAsync(cancel),
            ];
            foreach (var finding in findings)
            {
                context.Out.WriteLine($"{finding.Severity.ToString().ToUpperInvariant(),-4}  {finding.Text}");
            }

            return findings.Any(f => f.Severity == Severity.Fail) ? ExitCodes.Missed : ExitCodes.Ok;
        });

    private static Diagnosis Cores() => Environment.ProcessorCount >= 2
        ? new(Severity.Ok, Invariant($"{Environment.ProcessorCount} cores"))
        : new(Severity.Warn, "1 core: the load generator and the nodes compete for it, so latencies are unreliable");

    private static Diagnosis Memory()
    {
        var bytes = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;
        var text = Invariant($"{bytes / (double)(1L << 30):F1} GiB memory");
        return bytes >= EnoughMemory
            ? new(Severity.Ok, text) : new(Severity.Warn, text + ": use fewer --records or a smaller --value-size");
    }

    private static Diagnosis OpenFiles()
    {
        if (FileHandles.Allowed is not { } files)
        {
            return new(Severity.Info, "cannot determine the open-file limit on this system");
        }

        return long.TryParse(files, CultureInfo.InvariantCulture, out var count) && count < EnoughFiles
            ? new(Severity.Warn, $"only {files} open files allowed: raise it with ulimit -n 4096")
            : new(Severity.Ok, $"open files: {files}");
    }

    private static Diagnosis BindPorts()
    {
        try
        {
            var ports = Ports.Choose(5);
            return ports.All(Ports.IsFree)
                ? new(Severity.Ok, "loopback ports can be bound")
                : new(Severity.Warn, "another process took a loopback port during the check; a run makes up to three attempts to find free ports");
        }
        catch (System.Net.Sockets.SocketException e)
        {
            return new(Severity.Fail, $"cannot bind a loopback port: {e.Message}");
        }
    }

    private static Diagnosis Writable(string root)
    {
        try
        {
            ResultsRoot.RequireWritable(root);
            return new(Severity.Ok, $"results directory {root}");
        }
        catch (UsageException e)
        {
            return new(Severity.Fail, e.Message + "; choose another with --results DIR");
        }
    }

    internal static IEnumerable<Diagnosis> Features(HostOs os)
    {
        var missing = OsFeature.All.Except(os.Features).ToList();
        foreach (var feature in missing)
        {
            yield return new(Severity.Warn, $"unavailable on {os.Name}: {feature.What} ({feature.Otherwise})");
        }

        yield return missing.Count == 0
            ? new(Severity.Ok, $"{os.Name} supports all faults and measurements")
            : new(Severity.Info, $"to use these features, {HostOs.Remedy}");
    }

    private static async Task<Diagnosis> NodeStartsAsync(CancellationToken cancel)
    {
        try
        {
            var took = await StartNodeAsync(options => new ProcessHost(options), cancel);
            return new(Severity.Ok, Invariant($"the node program started and responded in {took.TotalMilliseconds:F0} ms"));
        }
        catch (ClusterStartException e)
        {
            return new(Severity.Fail, $"cannot start the node program: {e.Message}");
        }
    }

    /// <summary>Starts one built-in node, and returns how long it took to respond.</summary>
    private static async Task<TimeSpan> StartNodeAsync(Func<ClusterOptions, INodeHost> host, CancellationToken cancel)
    {
        var directory = Directory.CreateTempSubdirectory("testbed-doctor-").FullName;
        try
        {
            var options = new ClusterOptions
            {
                Strategy = KnownSystems.All[0].Name,
                Nodes = 1,
                DataElements = 1,
                LogDirectory = Path.Combine(directory, "logs"),
                DataDirectory = Path.Combine(directory, "data"),
                Seed = 1,
            };
            var begun = System.Diagnostics.Stopwatch.GetTimestamp();
            await using var cluster = await Cluster.StartAsync(options, host, cancel);
            return System.Diagnostics.Stopwatch.GetElapsedTime(begun);
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    private static async Task<Diagnosis> DockerAsync(CancellationToken cancel)
    {
        try
        {
            using var engine = await Engine.ConnectAsync(cancel);
            var orphans = await Removal.OrphansAsync(engine, cancel);
            if (orphans.Count > 0)
            {
                return new(Severity.Warn, Invariant(
                    $"{engine.Name} has {orphans.Count} orphaned clusters; remove them with: harness cluster prune"));
            }

            // The trial node has no TLS, so it must not be published to other machines.
            if (Engine.IsRemote)
            {
                return new(Severity.Info, $"{engine.Name} responds, and is on another machine; "
                    + "test it with: harness doctor --system raft --cluster docker");
            }

            if (!NodeImage.CanBeMadeFor(engine))
            {
                return new(Severity.Info, $"{engine.Name} responds, but this machine cannot build an image for it; "
                    + "test one with: harness doctor --system raft --cluster docker --node-image IMAGE");
            }

            _ = await StartNodeAsync(options => new DockerHost(options), cancel);
            return new(Severity.Ok, $"{engine.Name}: a node started and responded in a container (--cluster docker)");
        }
        catch (ClusterStartException e)
        {
            return new(Severity.Warn, $"--cluster docker cannot reach a node in a container: {e.Message}");
        }
        catch (EngineException e)
        {
            return new(Severity.Info, e.Message);
        }
    }

    private static string Invariant(FormattableString text) => FormattableString.Invariant(text);
}
