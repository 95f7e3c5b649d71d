using Testbed.Harness;
using Testbed.Harness.Cli.Views;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs;
using Testbed.Reports.Runs;
using Testbed.Tests.Unit.Clusters;
using Testbed.Tests.Unit.Results;
using Testbed.Tests.Unit.Runs;
using Testbed.Tests.Unit.Support;

namespace Testbed.Tests.Unit.App;

/// <summary>Makes whole runs in virtual time, beside an application. The store's elections take two seconds.</summary>
internal sealed class Shop : IDisposable
{
    private const long Second = 1_000_000_000;

    private readonly ScratchDirectory _files = new();
    private readonly FakeHost _host;
    private int _term;
    private long? _lostAt;

    public Shop(Pool pool)
    {
        _host = new FakeHost(Time) { StartTime = TimeSpan.FromMilliseconds(300) };
        _host.Says = node => new() { ["role"] = node == Term() % 3 ? "leader" : "follower" };
        App = new PooledApp(pool, Time, Term);
    }

    public VirtualClock Time { get; } = new();

    public PooledApp App { get; }

    public Action Elected { get; set; } = () => { };

    /// <param name="requests">One request, or the text of a file.</param>
    public FinishedRun Run(string requests, params string[] options)
    {
        var store = new MemoryStore(_host, Time) { Serves = () => Term() is not null, IsLinearizable = false };
        var spec = RunSpec.Empty.With(Flags.Strategy, store).With(Flags.Arrival, "constant");
        string[] all = ["--nodes=3", "--rate=20", "--records=20", "--warmup=1s", .. options];
        var pairs = all.Select(each => each.Split('=', 2)).ToLookup(pair => pair[0], pair => pair[1]);
        spec = With(spec, name => name != "--limit" && !IsOfApp(name));
        var context = new RunContext(_files.FullPath, _files.In("runs"), Seed: 7) { Time = Time };
        var request = RunResolver.Resolve(spec, context).WithoutReport();

        // The resolver accepts --app only for a store that is already running.
        File.WriteAllText(_files.In("app.http"), requests);
        var app = requests.Contains('\n', StringComparison.Ordinal) ? _files.In("app.http") : requests;
        request = request.With(With(request.Spec, IsOfApp) with { App = app, Thresholds = [.. pairs["--limit"]] });
        var run = Time.Run(async () =>
        {
            var plan = await RunPlanner.PlanAsync(request, CancellationToken.None);
            plan = plan with { App = plan.App! with { Connect = () => App } };
            var view = PlainView.Quiet(TextWriter.Null);
            return await RunExecutor.MakePlannedAsync(plan, view, _ => _host, CancellationToken.None);
        });
        return run with { Text = SummaryForms.Render(run.Run, SummaryForm.Text, int.MaxValue) };

        static bool IsOfApp(string name) => name.StartsWith("--app-", StringComparison.Ordinal);

        RunSpec With(RunSpec lower, Func<string, bool> isWanted) =>
            pairs.Where(pair => isWanted(pair.Key)).Aggregate(lower, (so, pair) => so.WithOption(pair.Key, [.. pair]));
    }

    public void Dispose() => _files.Dispose();

    private int? Term()
    {
        if (_host.IsServing(_term % 3))
        {
            _lostAt = null;
            return _term;
        }

        _lostAt ??= Time.Nanos;
        if (Time.Nanos - _lostAt < 2 * Second)
        {
            return null;
        }

        _lostAt = null;
        Elected();
        return ++_term;
    }
}
