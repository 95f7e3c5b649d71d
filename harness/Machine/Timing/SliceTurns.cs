using Testbed.Harness.Machine.Processes;

namespace Testbed.Harness.Machine.Timing;

/// <summary>
/// Interleaves the loads of several runs in short time slices, so that drift in machine performance affects them
/// equally. The run with the least elapsed time is scheduled next, and continues until it is about half a time slice
/// ahead of the others.
/// </summary>
internal sealed class SliceTurns(int runs, ulong seed, TimeProvider time)
{
    public const long MeanSliceNanos = 50_000_000;

    private readonly Lock _lock = new();
    private readonly TaskCompletionSource _over = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<Side> _sides = [];
    private readonly Random _random = new((int)(seed % int.MaxValue));
    private int[]? _clientPrograms;
    private Side? _current;
    private double _chargedCpuSeconds;

    /// <summary>Completes when all runs have finished their load and called <c>Leave</c>.</summary>
    public Task Over => _over.Task;

    /// <summary>Registers a run and returns its clock. The first run registered gets the first time slice.</summary>
    public SliceClock Add()
    {
        lock (_lock)
        {
            var clock = new SliceClock(this, time);
            _sides.Add(new Side(clock));
            return clock;
        }
    }

    /// <summary>Waits until all runs are ready to start their load, and then for this run's first time slice.</summary>
    /// <param name="otherProcesses">Lists the harness's child processes that are not in this run's cluster.</param>
    public Task JoinAsync(SliceClock clock, Func<IReadOnlyList<int>> otherProcesses)
    {
        lock (_lock)
        {
            clock.Stop();
            var side = SideOf(clock);
            side.JoinedNanos = clock.NowNanos;
            side.OtherProcesses = otherProcesses;
            GrantNext();
        }

        return clock.WaitForTurnAsync();
    }

    /// <summary>Ends a run's time slice and schedules the next run. No operation may be in flight.</summary>
    public void Pass(SliceClock clock)
    {
        lock (_lock)
        {
            clock.Stop();
            GrantNext();
        }
    }

    /// <summary>
    /// Removes a run from the rotation. Every run must call this, even on failure. It is safe to call twice.
    /// </summary>
    public void Leave(SliceClock clock)
    {
        lock (_lock)
        {
            var side = SideOf(clock);
            side.HasLeft = true;
            if (_current is null || _current == side)
            {
                GrantNext();
            }
        }
    }

    /// <summary>
    /// Returns the CPU time that the harness and its client programs used during the given run's time slices.
    /// </summary>
    public double ClientCpuSeconds(SliceClock clock)
    {
        lock (_lock)
        {
            ChargeCpu();
            return SideOf(clock).CpuSeconds;
        }
    }

    private Side SideOf(SliceClock clock) => _sides.First(side => side.Clock == clock);

    private void GrantNext()
    {
        var waiting = _sides.FindAll(side => !side.HasLeft);
        if (_sides.Count < runs || waiting.Exists(side => side.OtherProcesses is null))
        {
            return;
        }

        if (waiting.Count == 0)
        {
            _over.TrySetResult();
            return;
        }

        _clientPrograms ??= ClientPrograms(waiting);
        ChargeCpu();
        _current = waiting.MinBy(side => side.ProgressNanos)!;
        if (waiting.Count == 1)
        {
            _current.Clock.Grant(long.MaxValue);
            return;
        }

        // Randomize the length of the time slice, so that a periodic task in a store or the harness does not always
        // affect the same run.
        var lead = (long)(MeanSliceNanos * (0.3 + (0.4 * _random.NextDouble())));
        _current.Clock.Grant(_current.JoinedNanos + waiting.Max(side => side.ProgressNanos) + lead);
    }

    /// <summary>
    /// Returns the ids of the client programs: the child processes that are not part of any run's cluster.
    /// </summary>
    private static int[] ClientPrograms(List<Side> sides) =>
        [.. sides.Select(side => side.OtherProcesses!().AsEnumerable()).Aggregate(Enumerable.Intersect)];

    private void ChargeCpu()
    {
        var used = Environment.CpuUsage.TotalTime.TotalSeconds;
        foreach (var pid in _clientPrograms ?? [])
        {
            used += ProcessCpu.Seconds(pid) ?? 0;
        }

        // Clamp at zero, because the total CPU time drops when a client program exits.
        _current?.CpuSeconds += Math.Max(0, used - _chargedCpuSeconds);
        _chargedCpuSeconds = used;
    }

    private sealed class Side(SliceClock clock)
    {
        public SliceClock Clock => clock;

        /// <summary>
        /// Lists the child processes outside this run's cluster. Null until the run calls <c>JoinAsync</c>.
        /// </summary>
        public Func<IReadOnlyList<int>>? OtherProcesses { get; set; }

        public long JoinedNanos { get; set; }

        public bool HasLeft { get; set; }

        public double CpuSeconds { get; set; }

        public long ProgressNanos => clock.NowNanos - JoinedNanos;
    }
}
