namespace Testbed.Results;

/// <summary>Decides when other programs, or the host, took CPU time that the run could have used. Pure.</summary>
public static class DisturbanceRule
{
    /// <summary>With so much of all CPUs taken, whoever comes next has to wait.</summary>
    public const double BusyShare = 0.75;

    /// <summary>Less may be the kernel's work for the run, or the rounding of its counters.</summary>
    private const double MinCpus = 0.4;

    /// <summary>Of all that was not idle: a busy run on a large machine does not notice less.</summary>
    private const double MinShare = 0.1;

    /// <summary>
    /// Other programs count only where CPUs were short. Stolen time always does: it is time in which something
    /// was ready to run.
    /// </summary>
    public static bool IsDisturbed(CpuRow row)
    {
        var isShort = row.IdleCpus < Math.Max(1, (1 - BusyShare) * row.Cpus);
        var taken = row.StolenCpus + (isShort ? row.OtherCpus ?? 0 : 0);
        return taken >= Math.Max(MinCpus, MinShare * (row.Cpus - row.IdleCpus));
    }

    /// <summary>Of the windows that lie mostly between two times; null: none does.</summary>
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
