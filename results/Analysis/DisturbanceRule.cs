namespace Testbed.Results;

/// <summary>Detects when other processes or the hypervisor took CPU time that the run could have used.</summary>
public static class DisturbanceRule
{
    /// <summary>The CPU utilization above which runnable threads are assumed to wait for a CPU.</summary>
    public const double BusyShare = 0.75;

    /// <summary>
    /// The margin around a disturbed period. The contention may extend into adjacent windows while staying below the
    /// detection threshold.
    /// </summary>
    public const long MarginNanos = 250_000_000;

    /// <summary>
    /// The minimum lost CPU capacity, in CPUs, that counts as a disturbance. Smaller values may be kernel work on
    /// behalf of the run, or rounding errors in the counters.
    /// </summary>
    private const double MinCpus = 0.4;

    /// <summary>
    /// The minimum fraction of non-idle CPU time that counts as a disturbance. Smaller losses do not affect a busy run
    /// on a large machine.
    /// </summary>
    private const double MinShare = 0.1;

    /// <summary>
    /// Returns true if the window was disturbed. Other programs count only if few CPUs were idle. Steal time always
    /// counts, because it means that a thread was ready to run.
    /// </summary>
    public static bool IsDisturbed(CpuRow row)
    {
        var isShort = row.IdleCpus < Math.Max(1, (1 - BusyShare) * row.Cpus);
        var taken = row.StolenCpus + (isShort ? row.OtherCpus ?? 0 : 0);
        return taken >= Math.Max(MinCpus, MinShare * (row.Cpus - row.IdleCpus));
    }

    /// <summary>Summarizes the windows whose midpoint is in the interval. Returns null if there are none.</summary>
    public static DisturbanceMetrics? Of(IEnumerable<CpuRow> rows, long fromNs, long untilNs)
    {
        List<CpuRow> measured =
            [.. rows.Where(row => row.TNs - (row.WindowNs / 2) is var middle && middle >= fromNs && middle < untilNs)];
        List<List<CpuRow>> spans = [];
        foreach (var row in measured.Where(IsDisturbed))
        {
            if (spans is not [.., [.., var last]] || last.TNs < row.TNs - row.WindowNs)
            {
                spans.Add([]);
            }

            spans[^1].Add(row);
        }

        return measured.Count == 0 || Over(measured) is not { } all ? null
            : new(measured.Max(row => row.Cpus), all.OtherCpus, all.StolenCpus, [.. spans.Select(Over)]);

        DisturbedSpan Over(List<CpuRow> windows) => new(
            Math.Max(fromNs, windows[0].TNs - windows[0].WindowNs), Math.Min(untilNs, windows[^1].TNs),
            windows.Exists(row => row.OtherCpus is null) ? null : Mean(windows, row => row.OtherCpus!.Value),
            Mean(windows, row => row.StolenCpus));
    }

    private static double Mean(List<CpuRow> rows, Func<CpuRow, double> value) =>
        Math.Round(rows.Sum(row => value(row) * row.WindowNs) / rows.Sum(row => row.WindowNs), 3);
}
