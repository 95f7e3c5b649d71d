namespace Testbed.Results;

/// <summary>
/// Computes availability metrics for each fault, and the recovery from each fault and spike, at a resolution of one
/// window (100 ms). An operation belongs to the window of its intended start, but its success is dated at its
/// completion.
/// </summary>
public static class Availability
{
    private const long Window = WindowRow.LengthNanos;

    /// <summary>The stall is measured on operations scheduled within this time after a fault.</summary>
    private const long StallNanos = 50_000_000;

    /// <summary>Computes the metrics of every fault, applied or not, and the recoveries of the measurement.</summary>
    /// <param name="rows">Rows of windows.csv, in any order.</param>
    /// <param name="awayFrom">Returns the time from which a fault's node was definitely down. Defaults to the time the
    /// fault was applied.</param>
    /// <param name="times">The timings of individual operations. If null, they are estimated from the windows.</param>
    /// <param name="caughtUp">Returns the time at which a fault's nodes caught up, if that was observed.</param>
    /// <param name="outages">The outages of the run, as <see cref="Incidents.Attribute"/> returns them. Null if
    /// they are unknown.</param>
    /// <param name="suspects">The faults to which the outages were attributed.</param>
    public static (IReadOnlyList<FaultMetrics> Faults, IReadOnlyList<RecoveryMetrics> Recoveries) Compute(
        IReadOnlyList<WindowRow> rows, IReadOnlyList<FaultRow> faults,
        Func<FaultRow, long?>? awayFrom = null, OperationTimes? times = null, Func<FaultRow, long?>? caughtUp = null,
        IReadOnlyList<Outage>? outages = null, RunConditions? conditions = null,
        IReadOnlyList<AppliedFault>? suspects = null)
    {
        suspects ??= AppliedFault.AllOf(faults, []);
        conditions ??= new RunConditions();
        times ??= OperationTimes.Of(faults.Count == 0 ? [] : rows);
        var windows = new ServiceWindows(rows, conditions);
        var end = windows.End;
        var outagesOf = Incidents.ByFault(outages ?? []);
        List<FaultRow> ordered = [.. faults.OrderBy(fault => fault.Id)];
        var metrics = ordered.ConvertAll(Timed);
        var finder = new RecoveryFinder(windows, metrics, conditions);
        List<RecoveryMetrics> recoveries = [.. finder.AfterSpikes()];
        for (var i = 0; i < metrics.Count; i++)
        {
            if (metrics[i].AppliedNs is { } applied)
            {
                var recovery = finder.AfterFault(metrics[i]);
                recoveries.Add(recovery);
                var ownUntil = FirstUndo(faults, ordered[i]);
                var own = outages is null ? null : outagesOf[metrics[i].Id];
                metrics[i] = metrics[i] with
                {
                    DetectNs = TimeToNotice(metrics[i], applied, windows, finder.Baseline, ownUntil, suspects),
                    UnavailableReadNs = own?.Sum(outage => outage.ReadNs),
                    UnavailableWriteNs = own?.Sum(outage => outage.WriteNs),
                    FullRecoveryNs = recovery.TookNs,
                };
            }
        }

        return (metrics, [.. recoveries.Where(finder.IsMeasured).OrderBy(recovery => recovery.StartNs)]);

        FaultMetrics Timed(FaultRow fault)
        {
            var untimed = new FaultMetrics(
                fault.Id, fault.Kind, fault.Node, fault.AppliedNs, fault.HealedNs, null, null, null, null, null,
                caughtUp?.Invoke(fault), 0);
            if (fault.AppliedNs is not { } applied || end == 0)
            {
                return untimed;
            }

            var away = awayFrom is null ? applied : awayFrom(fault);
            var back = Math.Min(end * Window, fault.HealRequestedNs ?? fault.HealedNs ?? long.MaxValue);

            // Start at the next window, because an operation scheduled just as the fault hits may still succeed.
            var success = times.FirstSuccess(((away ?? applied) + Window - 1) / Window * Window, end * Window)
                / Window;
            var struck = Math.Max(applied, fault.ObservedNs ?? 0) + StallNanos;
            return untimed with
            {
                ReadStallNs = Stall(isRead: true),
                WriteStallNs = Stall(isRead: false),
                FirstSuccessNs = (success * Window) - applied,
                OkWhileDown = away is { } from
                    ? times.Within(Math.Max(from, windows.Begin * Window), back).Sum(kind => kind.Ok) : 0,
            };

            // The stall is the length of the fault's outage, if that began as it struck, and otherwise a single wait.
            long? Stall(bool isRead)
            {
                var wait = times.Stall(isRead, applied, struck, end * Window);
                var outage = outagesOf[fault.Id].FirstOrDefault(each => each.LengthOf(isRead) > 0
                    && Math.Abs(each.StartNs - Math.Clamp(each.StartNs, applied, struck)) < Outage.CalmNanos);
                var isUnrelated = outage is { IsPartial: false } && outage.StartNs > struck
                    && wait < Silences.ShortestNanos;
                return outage is null || isUnrelated ? wait : outage.LengthOf(isRead);
            }
        }
    }

    /// <summary>
    /// Returns the first time after this fault at which any fault began to be healed. Later symptoms may be caused by a
    /// node rejoining. Restarts are ignored, because their immediate healing is part of the fault.
    /// </summary>
    private static long FirstUndo(IReadOnlyList<FaultRow> faults, FaultRow fault) => faults
        .Where(other => other.HealRequestedNs > other.ObservedNs && other.HealRequestedNs > fault.AppliedNs)
        .Min(other => other.HealRequestedNs) ?? long.MaxValue;

    /// <summary>Returns the time until clients noticed the fault, or null if they did not.</summary>
    private static long? TimeToNotice(
        FaultMetrics fault, long applied, ServiceWindows windows, Baseline baseline, long ownUntil,
        IReadOnlyList<AppliedFault> suspects)
    {
        // Healing takes time to have an effect, so extend the range by one recovery period.
        var until = fault.HealedNs is { } healed
            ? Math.Min(windows.End, ((healed + ServiceRules.RecoveryNanos) / Window) + 1)
            : windows.End;
        for (var i = applied / Window; i < until && i * Window < ownUntil; i++)
        {
            if (windows.At(i) is { } window && (window.Bad > 0 || (baseline.IsKnown && baseline.IsSlow(window))))
            {
                var noticed = Math.Max(applied, i * Window);
                var isOwn = Incidents.SuspectsAt(noticed, suspects).Exists(each => each.Id == fault.Id);
                return isOwn ? noticed - applied : null;
            }
        }

        return null;
    }
}
