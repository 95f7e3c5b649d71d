using System.Globalization;
using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs;
using Testbed.Harness.Series;
using Testbed.Harness.Series.Rounds;
using Testbed.Harness.Stores.Redaction;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness;

/// <summary>Executes runs from code, without writing to the console.</summary>
public static class Runner
{
    /// <summary>
    /// Defaults for correctness tests, which often run in parallel with other tests: a short, light load and a generous
    /// lag limit. Schedule lag is still included in every latency.
    /// </summary>
    private static readonly RunSpec Defaults = RunSpec.Empty
        .With(Flags.Workload, "a")
        .With(Flags.Records, 1000)
        .With(Flags.Rate, LoadShape.Of(200))
        .With(Flags.Duration, 10_000_000_000)
        .With(Flags.Warmup, 1_000_000_000)
        .With(Flags.MaxLag, 2_000_000_000)
        .AsDefaults();

    /// <summary>Starts the nodes, drives the load, injects the faults, and checks the history.</summary>
    /// <param name="spec">The specification of the run.</param>
    /// <param name="log">An optional callback that receives a line for each phase change, fault and informational
    /// message.</param>
    /// <param name="cancel">Cancels the run and stops its nodes.</param>
    /// <exception cref="UsageException">The spec is invalid or unsupported.</exception>
    /// <exception cref="RunFailedException">The run could not start, for example because a program is
    /// missing.</exception>
    public static async Task<RunResult> RunAsync(
        RunSpec spec, Action<string>? log = null, CancellationToken cancel = default)
    {
        // Output files must not depend on the caller's culture, which is restored when this method returns.
        CultureInfo.CurrentCulture = CultureInfo.InvariantCulture;
        Redactor.Begin([]);
        var other = spec.Get(Flags.Cluster) is ClusterKind.Docker or ClusterKind.Kubernetes ? Flags.Cluster
            : Array.Find([Flags.Generators, .. Flags.In(Flags.OfOutput)], spec.Has);
        UsageException.ThrowIf(other is not null,
            $"{spec.Where(value => value.Flag == other)} is available only on the command line; use 'harness run'");
        var directory = Environment.CurrentDirectory;
        var options = RunResolver.Resolve(
            spec.Over(Defaults),
            new RunContext(directory, Path.Combine(directory, "results", "runs"), RunContext.RandomSeed()));
        try
        {
            // This is the only place that leaves the caller's synchronization context, which may have a single thread
            // that is blocked on this method. Everything below therefore awaits without ConfigureAwait.
            var run = await Task.Run(() => MakeAsync(options, new LogView(log), cancel), cancel)
                .ConfigureAwait(false);
            cancel.ThrowIfCancellationRequested();
            return new RunResult(run);
        }
        catch (Exception e) when (e is ClusterStartException or AttachException or ResultsException)
        {
            throw new RunFailedException(OutputFilter.Apply(e.Message), null);
        }
    }

    private static async Task<FinishedRun> MakeAsync(RunRequest asked, IRunView view, CancellationToken cancel)
    {
        var (run, failedSearch) = await PeakSearch.ResolveAsync(asked, new SeriesHost(view, cancel));
        return failedSearch ?? await RunExecutor.MakeAsync(run, view, cancel);
    }

    private sealed class LogView(Action<string>? log) : IRunView
    {
        public int Width => TableLayout.Unlimited;

        public void Phase(string name) => Note("phase " + name);

        public void FaultEvent(double seconds, string text) =>
            Note(string.Create(CultureInfo.InvariantCulture, $"{seconds:F1} s: {text}"));

        public void Note(string text) => log?.Invoke(OutputFilter.Apply(text));

        public void Status(LiveStatus status)
        {
        }

        public void Done(string summary, string? path, string? line = null)
        {
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
