using Testbed.Harness.Machine.Timing;
using Testbed.Results;

namespace Testbed.Harness.Load.App;

/// <summary>Repeats the write of <c>--app</c> at a fixed rate, without waiting for the answers.</summary>
internal sealed class AppProber(AppScript script, AppClient client, AppSuccess success, RunClock clock)
    : IAsyncDisposable
{
    /// <summary>One write of this many is read straight away, which adds little load.</summary>
    public const int WritesPerSpotCheck = 5;

    private readonly Lock _lock = new();
    private readonly List<AppCall> _calls = [];
    private readonly List<AppWrite> _writes = [];
    private readonly List<SpotCheck> _checks = [];
    private readonly List<Task> _inFlight = [];
    private readonly CancellationTokenSource _end = new();
    private Task _sending = Task.CompletedTask;
    private (int Status, long Nanos, string Words) _quoted = (-1, 0, "");

    /// <summary>The forms of the successes so far, or null once their usual form has been learnt.</summary>
    private List<AnswerForm>? _forms = [];

    /// <summary>The time at which the requests were stopped, or null.</summary>
    public long? EndNanos { get; private set; }

    /// <summary>The requests per second.</summary>
    public int Rate { get; private set; }

    /// <summary>The index of the first request that was sent at the rate.</summary>
    public int FirstPacedCall { get; private set; }

    /// <summary>Makes the spot checks. It is null until it has passed its control.</summary>
    public AppReader? Reader { get; set; }

    public void Start(int rate)
    {
        Rate = rate;
        FirstPacedCall = Calls().Count;
        _sending = clock.RepeatAsync(TimeSpan.FromSeconds(1) / rate, SendNextAsync, _end.Token);
    }

    /// <summary>Requires the form of the successes so far from all later answers.</summary>
    public void Learn()
    {
        lock (_lock)
        {
            success.Learn(_forms!);
            _forms = null;
        }
    }

    /// <summary>Returns the spot checks that got a clear answer, in the order of sending.</summary>
    public List<SpotCheck> SpotChecks()
    {
        lock (_lock)
        {
            return [.. _checks.OrderBy(check => check.Call)];
        }
    }

    /// <summary>Returns the requests so far, in the order of sending.</summary>
    public List<AppCall> Calls(int first = 0)
    {
        lock (_lock)
        {
            return _calls[first..];
        }
    }

    /// <summary>Returns the acknowledged writes. They are kept only if the script can read them back.</summary>
    public List<AppWrite> Writes()
    {
        lock (_lock)
        {
            return [.. _writes];
        }
    }

    /// <summary>Abandons the requests in flight, which stay pending.</summary>
    public async Task StopAsync()
    {
        await _end.CancelAsync();
        await _sending;
        await Task.WhenAll(_inFlight);
        EndNanos ??= clock.NowNanos;
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _end.Dispose();
    }

    /// <summary>Sends one write, and records it.</summary>
    /// <param name="followsForm">See <see cref="AppClient.SendAsync"/>.</param>
    public async Task<AppAnswer> SendAsync(bool followsForm = false)
    {
        var values = new AppValues(Guid.NewGuid(), clock.Time.GetUtcNow());
        var sent = clock.NowNanos;
        int index;
        lock (_lock)
        {
            index = _calls.Count;
            _calls.Add(new AppCall(sent, 0, AppReply.Pending));
        }

        var answer = success.Judge(await client.SendAsync(script.Probe, values, _end.Token, followsForm));
        if (Record(index, values, answer) is { HasId: true } write && index % WritesPerSpotCheck == 0)
        {
            await CheckAsync(write);
        }

        return answer;
    }

    private Task SendNextAsync()
    {
        _inFlight.RemoveAll(task => task.IsCompletedSuccessfully);
        _inFlight.Add(SendUntilEndAsync());
        return Task.CompletedTask;
    }

    private async Task SendUntilEndAsync()
    {
        try
        {
            await SendAsync();
        }
        catch (OperationCanceledException) when (_end.IsCancellationRequested)
        {
            // The run is over.
        }
    }

    private async Task CheckAsync(AppWrite write)
    {
        var state = Reader is null ? RecordState.Unread : await Reader.LookUpAsync(write.Values, _end.Token);
        if (state != RecordState.Unread)
        {
            lock (_lock)
            {
                _checks.Add(new SpotCheck(write.Call, state == RecordState.Found));
            }
        }
    }

    /// <summary>Returns the write if it was acknowledged and can be read back, or else null.</summary>
    private AppWrite? Record(int index, AppValues values, AppAnswer answer)
    {
        var now = clock.NowNanos;
        lock (_lock)
        {
            // Errors often differ in an id, so a long outage keeps only one text for each second.
            if (!answer.IsOk && (answer.Status != _quoted.Status || now - _quoted.Nanos > Outage.CalmNanos))
            {
                _quoted = (answer.Status, now, answer.Words);
            }

            var sent = _calls[index].SentNanos;
            _calls[index] = new AppCall(sent, now - sent, answer.Reply, answer.IsOk ? "" : _quoted.Words);
            if (!answer.IsOk)
            {
                return null;
            }

            _forms?.Add(answer.Form!);
            if (script.ReadBack is null)
            {
                return null;
            }

            var returned = script.ReturnedPath is null ? "/" : answer.Values.GetValueOrDefault(script.ReturnedPath);
            var written = values with { Returned = returned ?? "/" };
            _writes.Add(new AppWrite(index, written, answer.Status, HasId: returned is not null));
            return _writes[^1];
        }
    }
}
