using Testbed.Evaluation;
using Testbed.Harness.Load.App;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Planning;
using Testbed.Reports.Text;
using Testbed.Results;

namespace Testbed.Harness.Runs.Measurements;

/// <summary>Tries the user's application, waits for it after faults, and reads its writes back.</summary>
internal sealed class AppWatch : IAsyncDisposable
{
    private const long PollNanos = 250_000_000;

    private readonly RunPlan _run;
    private readonly AppPlan _plan;
    private readonly RunClock _clock;
    private readonly IRunView _view;
    private readonly AppClient _client;
    private readonly AppSuccess _success;
    private readonly AppProber _prober;
    private readonly AppReader _reader;

    /// <summary>The index of the request from which the application served, or null if it failed its trial.</summary>
    private int? _first;

    /// <summary>The earliest time of the first fault. Until then the application shows its usual behaviour.</summary>
    private long _calmUntilNanos;
    private AppReadBack? _readBack;
    private string? _whyNoFault;

    public AppWatch(RunPlan run, AppPlan plan, RunClock clock, IRunView view)
    {
        _run = run;
        _plan = plan;
        _clock = clock;
        _view = view;
        _client = new AppClient(plan.Script, plan.Connect(), clock.Time, run.System.Redact);
        _success = new AppSuccess(plan.Expected);
        _prober = new AppProber(plan.Script, _client, _success, clock);
        _reader = new AppReader(plan.Script, _client, clock);
    }

    /// <summary>True if the run stopped its faults because of the application.</summary>
    public bool IsGivenUp { get; private set; }

    public bool IsSteady => Log().Health == AppHealth.Steady;

    /// <summary>Tries the application, and starts the requests. Returns why no fault may be made, or null.</summary>
    public async Task<string?> StartAsync(CancellationToken cancel)
    {
        _view.Detail("waiting for the application to answer");
        var trial = new AppTrial(_plan.Script, _client, _prober, _clock);
        var why = await trial.MakeAsync(_plan.Rate, cancel);
        if (why is null && _plan.Script.ReadBack is not null)
        {
            why = await _reader.TryAsync(_prober.Writes(), cancel);
            _prober.Reader = why is null ? _reader : null;
        }

        if (why is not null)
        {
            return "no fault was made, because " + why;
        }

        if (_plan.Rate is null && _prober.Rate < AppLog.RequestsPerSecond)
        {
            _view.Note($"the application gets only {_prober.Rate} requests a second, which is half of what it served");
        }

        _calmUntilNanos = _clock.NowNanos + _run.Load.WarmupNanos + _run.SteadyNanos;
        _first = trial.FirstCall;
        return null;
    }

    /// <summary>Returns false if the application is not back by the deadline. It always gets a few seconds.</summary>
    public async Task<bool> AwaitAsync(long deadline, CancellationToken cancel)
    {
        deadline = Math.Max(deadline, _clock.NowNanos + ServiceRules.RecoveryNanos);
        var hasTold = false;
        for (var log = Log(); log.Health != AppHealth.Steady; log = Log())
        {
            var left = deadline - _clock.NowNanos;
            var isFailing = log.Health is AppHealth.Partial or AppHealth.Down or AppHealth.Refusing;
            if (left <= (isFailing ? 0 : -ServiceRules.RecoveryNanos))
            {
                return log.Health == AppHealth.Serving;
            }

            if (isFailing && !hasTold)
            {
                hasTold = true;
                _view.Note($"waiting up to {Units.Seconds(left / 1e9)} (--failover-wait) for the application, which {log.LastFailure}");
            }

            await _clock.DelayUntilAsync(_clock.NowNanos + PollNanos, cancel);
        }

        return true;
    }

    /// <summary>Like <see cref="AwaitAsync"/>, but stops the requests if the application is not back.</summary>
    public async Task<bool> RequireAsync(long deadline, CancellationToken cancel)
    {
        IsGivenUp = !await AwaitAsync(deadline, cancel);
        await (IsGivenUp ? _prober.StopAsync() : Task.CompletedTask);
        return !IsGivenUp;
    }

    /// <summary>Returns false if the application is already in trouble, and so must get no fault.</summary>
    public async Task<bool> IsReadyAsync(CancellationToken cancel)
    {
        if (!await RequireAsync(_clock.NowNanos, cancel))
        {
            return false;
        }

        var log = Log();
        if (log.IsMostlyServing && !log.IsFallingBehind)
        {
            return true;
        }

        _whyNoFault = log.IsFallingBehind || log.LastFailure is null
            ? $"falls behind at {_prober.Rate} requests a second; give a lower --app-rate"
            : $"already fails some requests: it {log.LastFailure}";
        IsGivenUp = true;
        await _prober.StopAsync();
        return false;
    }

    /// <summary>Gives the application its time after the last fault, and stops the requests.</summary>
    public async Task FinishAsync(CancellationToken cancel)
    {
        // After Ctrl-C, the user does not expect to wait for minutes.
        var usual = _run.Load.UntilInterrupted ? 0 : FailoverPlan.DefaultWaitNanos(_run.Store);
        if (!IsGivenUp)
        {
            await AwaitAsync(_clock.NowNanos + (_run.Faults.GivenWaitNanos ?? usual), cancel);
        }

        await _prober.StopAsync();
    }

    public async Task ReadBackAsync(CancellationToken cancel)
    {
        if (_plan.Script.ReadBack is not null)
        {
            _view.Detail("reading every id that the application acknowledged");
            if (_prober.Calls().Exists(call => call.Reply == AppReply.RateLimited))
            {
                _view.Note("reading the application's ids back, which may take minutes because of its rate limit");
            }

            var isServing = Log().Health is AppHealth.Steady or AppHealth.Serving;
            _readBack = await _reader.ReadAllAsync(_prober.Writes(), isServing, cancel);
        }
    }

    public Task StopAsync() => _prober.StopAsync();

    /// <summary>Judges the application, after its requests have stopped.</summary>
    /// <param name="stalls">The periods in which the harness's relay carried nothing.</param>
    public RunFindings AddTo(RunFindings found, IReadOnlyList<Outage> database, IReadOnlyList<Period> stalls)
    {
        if (_first is not { } first || _prober.EndNanos is not { } end)
        {
            return found;
        }

        var faults = found.AppliedFaults.FindAll(fault => fault.StartNs < end);
        var request = _plan.Script.Describe(_plan.Script.Probe);
        var all = _prober.Calls();
        var neverStored = _readBack?.NeverStored(_prober.SpotChecks()) ?? [];
        foreach (var index in neverStored)
        {
            all[index] = all[index] with
            {
                Reply = AppReply.Failed, Words = "acknowledges writes that it does not store",
            };
        }

        var app = AppJudge.Of(request, all[first..], _prober.Rate, end, faults, database, _run.HasFaults, [.. stalls]);
        app = app with
        {
            OnlyReads = _plan.Script.OnlyReads, Losses = _readBack?.Losses(all, neverStored.Count),
            KnowsOnlyStatus = _success.KnowsOnlyStatus && _readBack is null,
        };

        string?[] notes =
        [
            _plan.ReadOnlyNote,
            app.RateLimited == 0 ? null : $"the application's rate limit rejected {Units.Count(app.RateLimited, "request")}, "
                + "which count as no failure, but blur its downtime",
            _plan.Script is { OnlyReads: false, ReadBack: null }
                ? "to count the application's lost writes, give --app a .http file with a request that reads an id back"
                : null,
        ];
        var isCutShort = IsGivenUp && found.Failovers.Count < _run.Faults.Failovers;
        var causes = _whyNoFault is null ? AppWords.Causes(app, isCutShort)
            : [new Cause(CauseKind.AppNotTested, "no fault was made, because the application " + _whyNoFault)];
        return found with
        {
            App = app,
            Causes = [.. found.Causes, .. causes],
            Notes = [.. notes.OfType<string>(), .. found.Notes],
        };
    }

    public async ValueTask DisposeAsync()
    {
        await _prober.DisposeAsync();
        _client.Dispose();
    }

    private AppLog Log() =>
        new(_prober.Calls(_first!.Value), _calmUntilNanos, _prober.EndNanos ?? _clock.NowNanos, _prober.Rate);
}
