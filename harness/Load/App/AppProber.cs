using Testbed.Harness.Machine.Timing;
using Testbed.Results;

namespace Testbed.Harness.Load.App;

/// <summary>A write that the application acknowledged.</summary>
internal readonly record struct AppWrite(AppValues Values, int Status, bool HasId);

/// <summary>Repeats the first request of <c>--app</c> at a fixed rate, without waiting for the answers.</summary>
internal sealed class AppProber(AppScript script, AppClient client, RunClock clock) : IAsyncDisposable
{
    private readonly Lock _lock = new();
    private readonly List<AppCall> _calls = [];
    private readonly List<AppWrite> _writes = [];
    private readonly List<Task> _inFlight = [];
    private readonly CancellationTokenSource _end = new();
    private Task _sending = Task.CompletedTask;
    private (int Status, long Nanos, string Words) _quoted = (-1, 0, "");

    /// <summary>The time at which the requests were stopped, or null.</summary>
    public long? EndNanos { get; private set; }

    public void Start() =>
        _sending = clock.RepeatAsync(TimeSpan.FromSeconds(1) / AppLog.RequestsPerSecond, SendNextAsync, _end.Token);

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

    private Task SendNextAsync()
    {
        _inFlight.RemoveAll(task => task.IsCompletedSuccessfully);
        _inFlight.Add(SendAsync());
        return Task.CompletedTask;
    }

    private async Task SendAsync()
    {
        var values = new AppValues(Guid.NewGuid(), clock.Time.GetUtcNow());
        var sent = clock.NowNanos;
        int index;
        lock (_lock)
        {
            index = _calls.Count;
            _calls.Add(new AppCall(sent, 0, AppReply.Pending));
        }

        try
        {
            Record(index, values, await client.SendAsync(script.Probe, values, _end.Token));
        }
        catch (OperationCanceledException) when (_end.IsCancellationRequested)
        {
            // The run is over.
        }
    }

    private void Record(int index, AppValues values, AppAnswer answer)
    {
        var now = clock.NowNanos;
        var isOk = answer.Reply == AppReply.Ok;
        lock (_lock)
        {
            // Errors often differ in an id, so a long outage keeps only one text for each second.
            if (!isOk && (answer.Status != _quoted.Status || now - _quoted.Nanos > Outage.CalmNanos))
            {
                _quoted = (answer.Status, now, answer.Words);
            }

            var sent = _calls[index].SentNanos;
            _calls[index] = new AppCall(sent, now - sent, answer.Reply, isOk ? "" : _quoted.Words);
            if (isOk && script.ReadBack is not null)
            {
                var hasId = script.ReturnedPath is null || answer.Returned is [_, ..];
                _writes.Add(new AppWrite(values with { Returned = answer.Returned ?? "/" }, answer.Status, hasId));
            }
        }
    }
}
