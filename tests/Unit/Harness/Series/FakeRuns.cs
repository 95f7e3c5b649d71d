using Microsoft.Extensions.Time.Testing;
using Testbed.Evaluation;
using Testbed.Harness.Cli.Views;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs;
using Testbed.Harness.Series;
using Testbed.Results;
using Testbed.Tests.Unit.Reports;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Series;

/// <summary>Hosts a series whose runs start no cluster, and take ten seconds of a fake clock each.</summary>
internal sealed class FakeRuns : IDisposable
{
    private readonly ScratchDirectory _results = new();
    private readonly FakeTimeProvider _time = new();
    private readonly StringWriter _output = new() { NewLine = "\n" };
    private readonly StringWriter _progress = new() { NewLine = "\n" };

    public List<RunRequest> Made { get; } = [];

    public string Root => _results.FullPath;

    public string Output => _output.ToString();

    public string[] Progress => _progress.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Changes each summary after its verdict is known.</summary>
    public Func<Summary, Summary> Change { get; set; } = summary => summary;

    /// <summary>Gives the shape of each run, from its options and its number.</summary>
    public Func<RunRequest, int, FakeRun> Shape { get; set; } = (_, number) => new(number) { Seconds = 2, Kills = 0 };

    /// <summary>Gives the samples of each run's nodes; by default it has none.</summary>
    public Func<RunData, IReadOnlyList<NodeRow>> Samples { get; set; } = _ => [];

    /// <summary>The faults of each run that plans any; by default none is recorded.</summary>
    public IReadOnlyList<FaultRow> Faults { get; set; } = [];

    public void Dispose() => _results.Dispose();

    public SeriesHost Host(Func<RunRequest, CauseKind[]> causesOf, bool isVerbose = false)
    {
        var screen = new PlainView(_output, _progress) { IsVerbose = isVerbose };
        return new SeriesHost(screen, TestContext.Current.CancellationToken)
        {
            Time = _time,
            MakeRun = (run, view, _) => Task.FromResult(Make(run, view, causesOf)),
        };
    }

    private FinishedRun Make(RunRequest options, IRunView view, Func<RunRequest, CauseKind[]> causesOf)
    {
        Made.Add(options);
        _time.Advance(TimeSpan.FromSeconds(10));
        var directory = RunDirectory.Create(options.Output.ResultsRoot, _time.GetUtcNow(), options.System.Name, "b", "none");
        view.RunBegins(directory, options.Seed);
        view.Phase("start");

        var kinds = causesOf(options);
        var run = Shape(options, Made.Count).Build();
        var summary = Change(run.Summary.WithCauses(kinds.Select(kind => new Cause(kind, ""))));
        directory.Write(run.Manifest with
        {
            RunId = directory.RunId, Seed = options.Seed, FaultPlan = options.CompileFaults().ToJson(),
            Round = options.Context.Round.Name,
            OfferedRate = !options.Load.Shape.IsPaced ? null : run.Manifest.OfferedRate,
        });
        directory.Write(summary with { RunId = $"{Made.Count}", VerdictReason = string.Join(", ", kinds) });
        var faults = options.Faults.Request.IsEmpty ? [] : Faults;
        CsvRows.Write(directory.FaultsPath, faults);
        run = RunData.Load(directory.FullPath) with { Nodes = Samples(run) };
        return new FinishedRun(directory.FullPath, run.Summary, "", "", run);
    }
}
