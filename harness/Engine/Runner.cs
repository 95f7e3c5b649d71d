using System.Globalization;
using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Runs;
using Testbed.Harness.Runs.Planning;
using Testbed.Harness.Runs.Specs;
using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Harness;

/// <summary>Makes runs from code. Nothing is written to the console.</summary>
public static class Runner
{
    /// <summary>
    /// A test looks for wrong answers, often beside other tests: it is short and light, and a late load does
    /// not void it at once. Lag counts in every latency all the same.
    /// </summary>
    private static readonly RunSpec Defaults = RunSpec.Empty
        .With(Flags.Workload, "a")
        .With(Flags.Records, 1000)
        .With(Flags.Rate, 200)
        .With(Flags.Duration, 10_000_000_000)
        .With(Flags.Warmup, 1_000_000_000)
        .With(Flags.MaxLag, 2_000_000_000)
        .AsDefaults();

    /// <summary>Starts the nodes, drives the load, injects the faults, and checks the history.</summary>
    /// <param name="spec">The run.</param>
    /// <param name="log">Takes a line for each phase, fault and note; null: nobody does.</param>
    /// <param name="cancel">Ends the run and its nodes.</param>
    /// <exception cref="UsageException">The spec cannot be carried out.</exception>
    /// <exception cref="RunFailedException">The run could not begin, as when a program is
    /// missing.</exception>
    public static async Task<RunResult> RunAsync(
        RunSpec spec, Action<string>? log = null, CancellationToken cancel = default)
    {
        // Files must not depend on the caller's language. The caller's culture is back on return.
        CultureInfo.CurrentCulture = CultureInfo.InvariantCulture;
        var other = spec.Get(Flags.Cluster) is ClusterKind.Docker or ClusterKind.Kubernetes ? Flags.Cluster
            : Array.Find([Flags.Generators, .. Flags.In(Flags.OfOutput)], spec.Has);
        UsageException.ThrowIf(other is not null,
            $"{spec.Where(value => value.Flag == other)} needs the command line: use harness run");
        var directory = Environment.CurrentDirectory;
        var options = RunResolver.Resolve(
            spec.Over(Defaults),
            new RunContext(directory, Path.Combine(directory, "results", "runs"), RunContext.RandomSeed()));
        try
        {
            // Off the caller's synchronization context, which a test runner may limit to few threads.
            var run = await Task.Run(() => RunExecutor.MakeAsync(options, new LogView(log), cancel), cancel)
                .ConfigureAwait(false);
            cancel.ThrowIfCancellationRequested();
            return new RunResult(run);
        }
        catch (Exception e) when (e is ClusterStartException or AttachException or ResultsException)
        {
            throw new RunFailedException(e.Message, null);
        }
    }

    private sealed class LogView(Action<string>? log) : IRunView
    {
        public int Width => TableLayout.Unlimited;

        public void Phase(string name) => Note("phase " + name);

        public void FaultEvent(double seconds, string text) =>
            Note(string.Create(CultureInfo.InvariantCulture, $"{seconds:F1} s: {text}"));

        public void Note(string text) => log?.Invoke(text);

        public void Status(LiveStatus status)
        {
        }

        public void Done(string summary, string? path, string? line = null)
        {
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
