using Testbed.Harness;
using Testbed.Harness.Cli.Views;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs;
using Testbed.Tests.Unit.Clusters;
using Testbed.Tests.Unit.Results;
using Testbed.Tests.Unit.Support;

namespace Testbed.Tests.Unit.Runs;

/// <summary>One whole run on a <see cref="MemoryStore"/>, in virtual time.</summary>
internal sealed class MemoryRun : IDisposable
{
    private readonly VirtualClock _time = new();
    private readonly ScratchDirectory _results = new();
    private readonly long _start;

    public MemoryRun()
    {
        Host = new FakeHost(_time);
        Store = new MemoryStore(Host, _time) { Serves = () => true, HasLeader = false };
        _start = _time.GetTimestamp();
    }

    public VirtualClock Time => _time;

    public FakeHost Host { get; }

    public MemoryStore Store { get; }

    public double Millis => _time.GetElapsedTime(_start).TotalMilliseconds;

    /// <param name="options">Options such as <c>--rate=100</c>.</param>
    public FinishedRun Make(ulong seed, params string[] options)
    {
        var spec = RunSpec.Empty.With(Flags.Strategy, Store);
        string[] all = ["--nodes=3", "--warmup=1s", "--records=20", .. options];
        foreach (var values in all.Select(each => each.Split('=', 2)).GroupBy(parts => parts[0], parts => parts[1]))
        {
            spec = spec.WithOption(values.Key, values.Key == "--fault" ? [.. values] : [values.Last()]);
        }

        var context = new RunContext(_results.FullPath, _results.FullPath, seed) { Time = _time };
        var request = RunResolver.Resolve(spec, context).WithoutReport();
        var view = PlainView.Quiet(TextWriter.Null);
        var run = _time.Run(() => RunExecutor.MakeAsync(request, view, _ => Host, CancellationToken.None));
        TestContext.Current.TestOutputHelper?.WriteLine(run.Text);
        return run;
    }

    public void Dispose() => _results.Dispose();
}
