using Testbed.Harness.Clusters;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Options.Parts;
using Testbed.Reports.Text;
using Testbed.Results;

namespace Testbed.Harness.Runs.Measurements;

/// <summary>Remembers when nodes did not answer, and shows each outage once it has ended.</summary>
/// <param name="isWatched">True if a user follows the run, rather than a series or a program.</param>
internal sealed class OutageWatch(LoadSettings load, bool isWatched, RunRecording recording, IRunView view)
{
    private const long SecondNanos = 1_000_000_000;

    /// <summary>The time that a completed operation or a node's sample may take to be recorded.</summary>
    private const long RecordingNanos = 300_000_000;

    private readonly Lock _gate = new();

    // A node is added when it first answers, because some stores have nodes that cannot be probed.
    private readonly OrderedDictionary<string, List<(long From, long Until)>> _absences = [];
    private long _lastSampleNanos;
    private LiveMetrics? _before;
    private long _lastTickNanos;
    private long _searchedUntil;
    private OutageFeed? _feed;

    /// <summary>True if operations failed or only waited since the last tick.</summary>
    public bool IsSuspected { get; private set; }

    public void Add(IReadOnlyList<NodeRow> sample)
    {
        lock (_gate)
        {
            foreach (var row in sample)
            {
                if (row.State == "up")
                {
                    _absences.TryAdd(row.Node, []);
                }
                else if (_absences.TryGetValue(row.Node, out var absences))
                {
                    Extend(absences, row.TNs);
                }
            }

            _lastSampleNanos = sample is [var first, ..] ? first.TNs : 0;
        }
    }

    public async Task TickAsync(LiveMetrics live, int inFlight, long? measuredFrom, ICluster cluster)
    {
        var isMeasuring = PhaseNames.IsMeasured(live.Phase);
        IsSuspected = isMeasuring && (live.Failures > _before?.Failures || (live.Ok == _before?.Ok && inFlight > 0));
        _before = live;

        // Search only once the time after a pause of the harness is known, or the pause would seem to end an outage.
        var now = recording.Clock.NowNanos;
        if (now - _lastTickNanos > Outage.CalmNanos * 3 / 4)
        {
            _searchedUntil = now;
        }

        _lastTickNanos = now;

        // A request that the store has dropped is recorded only when it times out.
        var knownUntil = now - RecordingNanos - (inFlight == 0 ? 0 : load.TimeoutNanos);
        if (isWatched && isMeasuring && measuredFrom is { } origin && knownUntil >= _searchedUntil + (SecondNanos / 2))
        {
            _searchedUntil = knownUntil;
            await ShowEndedAsync(origin, knownUntil, cluster);
        }
    }

    /// <summary>Asks the link proxy when it did not run, so that these periods do not count as outages.</summary>
    public async Task AddProxyPausesAsync(ICluster cluster)
    {
        // The clock of a time-sliced run stands still during the other runs' turns, and the proxy's does not.
        if (recording.Clock is SliceClock)
        {
            return;
        }

        var pauses = await cluster.TakeProxyPausesAsync();
        var now = recording.Clock.NowNanos;
        foreach (var pause in pauses)
        {
            recording.Recorder.AddProxyPause(new Period(now + pause.From, now + pause.Until));
        }
    }

    /// <summary>Adds the time of day and the nodes that did not answer.</summary>
    public Outage Describe(Outage outage)
    {
        lock (_gate)
        {
            var absent = _absences.Where(node => node.Value.Exists(
                absence => absence.Until >= outage.StartNs && absence.From <= outage.EndNs + (2 * RecordingNanos)));
            return outage with
            {
                StartUtc = recording.Clock.StartedUtc.UtcDateTime.AddMilliseconds(outage.StartNs / 1e6),
                Nodes = [.. absent.Select(node => node.Key)],
            };
        }
    }

    private void Extend(List<(long From, long Until)> absences, long nanos)
    {
        if (absences is [.., var last] && last.Until == _lastSampleNanos)
        {
            absences[^1] = (last.From, nanos);
        }
        else
        {
            absences.Add((nanos, nanos));
        }
    }

    private async Task ShowEndedAsync(long origin, long knownUntil, ICluster cluster)
    {
        _feed ??= new OutageFeed(recording.Recorder.Outages, origin - load.WarmupNanos, origin);
        if (_feed.Ended(knownUntil).Count == 0)
        {
            return;
        }

        // The proxy is asked only now, because it could not answer during a pause.
        await AddProxyPausesAsync(cluster);
        foreach (var outage in _feed.Ended(knownUntil))
        {
            var label = OutageText.Noun(outage) + (_feed.IsCorrection(outage) ? ", longer than first shown: " : ": ");
            view.Note(label + OutageText.Sentence(Describe(outage), origin, [], isBrief: true));
            _feed.MarkAnnounced(outage);
        }
    }
}
