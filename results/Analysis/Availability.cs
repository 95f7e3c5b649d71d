using Testbed.Operations;

namespace Testbed.Results;

/// <summary>
/// Availability around each fault, from windows and the times of faults. Resolution is one window (100 ms);
/// an operation belongs to the window of its intended start, but succeeds when it ends.
/// </summary>
public static class Availability
{
    /// <summary>How long goodput and latency must be back to normal to count as recovered.</summary>
    public const long RecoveryNanos = 5_000_000_000;

    /// <summary>Share of the baseline's goodput that counts as normal.</summary>
    public const double RecoveredGoodput = 0.95;

    /// <summary>Multiple of the baseline's p99 that counts as normal.</summary>
    public const double RecoveredLatency = 1.5;

    /// <summary>
    /// So many windows of a recovery time may have a slow operation: the machine has its own.
    /// </summary>
    private const int MaxSlowWindows = 2;

    /// <summary>The windows of a relapse: one second. Goodput varies more in so short a time.</summary>
    private const int RelapseWindows = 10;

    private const double RelapseGoodput = 0.75;

    /// <summary>Operations that are due within this time after a fault give its stall.</summary>
    private const long StallNanos = 50_000_000;

    private sealed class Slot
    {
        public long GoodReads;
        public long GoodWrites;
        public long AllReads;
        public long AllWrites;
        public long Bad;
        public double P99Us;
        public double MaxUs;
        public bool Measured;

        public long Good => GoodReads + GoodWrites;
    }

    /// <summary>
    /// The metrics of every fault that was applied or not, in order of their ids.
    /// </summary>
    /// <param name="windows">Rows of windows.csv, in any order.</param>
    /// <param name="awayFrom">
    /// Since when a fault's node was certainly away; null: since it was applied.
    /// </param>
    /// <param name="times">The operations one by one; null: what the windows tell of them.</param>
    /// <param name="caughtUp">When a fault's nodes had caught up, where that was seen.</param>
    public static IReadOnlyList<FaultMetrics> Compute(
        IReadOnlyList<WindowRow> windows, IReadOnlyList<FaultRow> faults,
        Func<FaultRow, long?>? awayFrom = null, OperationTimes? times = null, Func<FaultRow, long?>? caughtUp = null)
    {
        var slots = Gather(windows);
        var (begin, end) = (long.MaxValue, 0L);
        foreach (var index in slots.Where(slot => slot.Value.Measured).Select(slot => slot.Key))
        {
            (begin, end) = (Math.Min(begin, index), index + 1);
        }

        // What was over before anything was measured disturbs no baseline.
        var firstFault = faults.Where(fault => !(fault.HealedNs / WindowRow.LengthNanos < begin))
            .Min(fault => fault.AppliedNs) ?? long.MaxValue;
        var baseline = new Baseline(slots, firstFault);
        List<long> calm = faults.Min(fault => fault.AppliedNs) is { } first
            ? Calm(slots, first / WindowRow.LengthNanos, end, baseline) : [];
        times ??= OperationTimes.Of(faults.Count == 0 ? [] : windows);
        return [.. faults.OrderBy(fault => fault.Id).Select(Of)];

        FaultMetrics Of(FaultRow fault)
        {
            var metrics = Compute(slots, end, baseline, fault, FirstUndo(faults, fault)) with
            {
                CaughtUpNs = caughtUp?.Invoke(fault),
            };
            if (fault.AppliedNs is not { } applied || end == 0)
            {
                return metrics;
            }

            const long Window = WindowRow.LengthNanos;
            var away = awayFrom is null ? applied : awayFrom(fault);
            var back = Math.Min(end * Window, fault.HealRequestedNs ?? fault.HealedNs ?? long.MaxValue);

            // From the next window on: what is due in the moment of a fault may still get through.
            var success = times.FirstSuccess(((away ?? applied) + Window - 1) / Window * Window, end * Window)
                / Window;

            // A node that never caught up was at it until it was taken away again.
            var over = metrics.CaughtUpNs
                ?? faults.Where(next => next.Node == fault.Node && next.AppliedNs > fault.HealedNs)
                    .Min(next => next.AppliedNs - (RelapseWindows * Window));
            var lasting = AfterLastRelapse(slots, baseline, applied / Window, over / Window ?? end, end);
            var struck = (fault.ObservedNs ?? applied) + StallNanos;
            return metrics with
            {
                ReadStallNs = times.Stall(isRead: true, applied, struck, end * Window),
                WriteStallNs = times.Stall(isRead: false, applied, struck, end * Window),
                FirstSuccessNs = (success * Window) - applied,
                FullRecoveryNs =
                    (calm.Where(window => window >= success && window >= lasting).Min(window => (long?)window) * Window)
                    - applied,
                OkWhileDown = away is { } from
                    ? times.Within(Math.Max(from, begin * Window), back).Sum(kind => kind.Ok) : 0,
            };
        }
    }

    /// <summary>
    /// When, after this fault, the first one began to be undone: what clients notice from then on may be the
    /// return of a node. A restart is undone at once, which is part of it.
    /// </summary>
    private static long FirstUndo(IReadOnlyList<FaultRow> faults, FaultRow fault) => faults
        .Where(other => other.HealRequestedNs > other.ObservedNs && other.HealRequestedNs > fault.AppliedNs)
        .Min(other => other.HealRequestedNs) ?? long.MaxValue;

    private static FaultMetrics Compute(
        SortedDictionary<long, Slot> slots, long end, Baseline baseline, FaultRow fault, long firstUndo)
    {
        var metrics = new FaultMetrics(
            fault.Id, fault.Kind, fault.Node, fault.AppliedNs, fault.HealedNs, null, null, null, null,
            null, null, 0);
        if (fault.AppliedNs is not { } applied)
        {
            return metrics;
        }

        var first = applied / WindowRow.LengthNanos;
        // Healing takes effect over some time too: look a recovery time further.
        var until = fault.HealedNs is { } healed
            ? Math.Min(end, ((healed + RecoveryNanos) / WindowRow.LengthNanos) + 1)
            : end;
        long deafReads = 0;
        long deafWrites = 0;
        long? detect = null;
        for (var i = first; i < until; i++)
        {
            if (!slots.TryGetValue(i, out var slot))
            {
                continue;
            }

            var late = slot.Bad > 0 || (baseline.Known && baseline.IsSlow(slot));
            var begun = i * WindowRow.LengthNanos;
            detect ??= late && begun < firstUndo ? Math.Max(0, begun - applied) : null;
            deafReads += slot is { AllReads: > 0, GoodReads: 0 } ? WindowRow.LengthNanos : 0;
            deafWrites += slot is { AllWrites: > 0, GoodWrites: 0 } ? WindowRow.LengthNanos : 0;
        }

        return metrics with
        {
            DetectNs = detect,
            UnavailableReadNs = deafReads,
            UnavailableWriteNs = deafWrites,
        };
    }

    /// <summary>
    /// Windows with which a recovery time begins in which all is as before the first fault; ascending.
    /// </summary>
    private static List<long> Calm(
        SortedDictionary<long, Slot> slots, long first, long end, Baseline baseline)
    {
        const int Needed = (int)(RecoveryNanos / WindowRow.LengthNanos);
        var found = new List<long>();
        for (var from = first; baseline.Known && from + Needed <= end; from++)
        {
            var beginsWell = !slots.TryGetValue(from, out var slot) || (slot.Bad == 0 && !baseline.IsSlow(slot));
            if (beginsWell && IsNormal(slots, baseline, from, Needed, RecoveredGoodput))
            {
                found.Add(from);
            }
        }

        return found;
    }

    /// <summary>
    /// The window from which on service stayed normal until a fault was <paramref name="over"/>. Clients may notice
    /// nothing while a node is down, and suffer when it is back and rebuilds.
    /// </summary>
    private static long AfterLastRelapse(
        SortedDictionary<long, Slot> slots, Baseline baseline, long first, long over, long end)
    {
        var after = first;
        for (var from = first; from + RelapseWindows <= end && (from <= over || from == after); from++)
        {
            // A second looks normal as soon as most of it is, so the last windows of a relapse count one by one.
            var goesOn = from > first && from == after
                && slots.GetValueOrDefault(from)?.P99Us > RecoveredLatency * baseline.P99Us;
            if (goesOn || !IsNormal(slots, baseline, from, RelapseWindows, RelapseGoodput))
            {
                after = from + 1;
            }
        }

        return after;
    }

    private static bool IsNormal(
        SortedDictionary<long, Slot> slots, Baseline baseline, long from, int windows, double goodputShare)
    {
        var stretch = Enumerable.Range(0, windows).Select(i => slots.GetValueOrDefault(from + i))
            .OfType<Slot>().ToList();
        var p99 = Median([.. stretch.Where(slot => slot.Good > 0).Select(slot => slot.P99Us)]);
        return !stretch.Exists(slot => slot is { AllReads: > 0, GoodReads: 0 } or { AllWrites: > 0, GoodWrites: 0 })
            && stretch.Count(baseline.IsSlow) <= MaxSlowWindows
            && stretch.Sum(slot => slot.Good) >= goodputShare * baseline.GoodPerWindow * windows
            && p99 <= RecoveredLatency * baseline.P99Us;
    }

    private static SortedDictionary<long, Slot> Gather(IReadOnlyList<WindowRow> windows)
    {
        var slots = new SortedDictionary<long, Slot>();
        foreach (var row in windows)
        {
            var index = row.TNs / WindowRow.LengthNanos;
            if (!slots.TryGetValue(index, out var slot))
            {
                slots.Add(index, slot = new Slot());
            }

            var good = OutcomeNames.IsAnswer(row.Outcome);
            slot.Measured |= PhaseNames.IsMeasured(row.Phase);
            if (OperationNames.IsRead(row.Operation))
            {
                slot.AllReads += row.Count;
                slot.GoodReads += good ? row.Count : 0;
            }
            else
            {
                slot.AllWrites += row.Count;
                slot.GoodWrites += good ? row.Count : 0;
            }

            slot.Bad += good ? 0 : row.Count;
            slot.MaxUs = Math.Max(slot.MaxUs, row.LatencyMaxUs ?? 0);
            slot.P99Us = good ? Math.Max(slot.P99Us, row.LatencyP99Us ?? 0) : slot.P99Us;
        }

        return slots;
    }

    private static double Median(List<double> values)
    {
        if (values.Count == 0)
        {
            return double.PositiveInfinity;
        }

        values.Sort();
        return values[values.Count / 2];
    }

    /// <summary>What was normal before the first fault: measured phases.</summary>
    private sealed class Baseline
    {
        public Baseline(SortedDictionary<long, Slot> slots, long firstFaultNanos)
        {
            var latencies = new List<double>();
            long good = 0;
            long count = 0;
            foreach (var (index, slot) in slots)
            {
                if (slot.Measured && (index + 1) * WindowRow.LengthNanos <= firstFaultNanos)
                {
                    good += slot.Good;
                    count++;
                    if (slot.Good > 0)
                    {
                        latencies.Add(slot.P99Us);
                    }
                }
            }

            // Less than one second says too little.
            Known = count >= 10 && good > 0;
            GoodPerWindow = Known ? good / (double)count : 0;
            P99Us = Known ? Median(latencies) : 0;
        }

        /// <summary>Whether there was enough before the fault to compare with.</summary>
        public bool Known { get; }

        public double GoodPerWindow { get; }

        /// <summary>The median of the windows' p99.</summary>
        public double P99Us { get; }

        /// <summary>A client notices ten times the p99, at least 50 ms.</summary>
        public bool IsSlow(Slot slot) => slot.MaxUs > Math.Max(10 * P99Us, 50_000);
    }
}
