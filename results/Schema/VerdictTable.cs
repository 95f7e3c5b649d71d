namespace Testbed.Results;

/// <summary>Maps a run's causes to a verdict and an exit code. The first matching row of the table wins.</summary>
public static class VerdictTable
{
    public const int OkExitCode = 0;
    public const int MissedExitCode = 1;
    public const int InvalidExitCode = 2;
    public const int UndecidedExitCode = 3;
    public const int VoidExitCode = 4;
    public const int InterruptedExitCode = 130;

    private static readonly Row[] Rows =
    [
        new(VerdictKind.Invalid, InvalidExitCode, CauseKind.CorruptRead, CauseKind.PromiseBroken),

        // Ctrl-C may also be delivered to the nodes, so an interrupt takes precedence over a node crash.
        new(VerdictKind.Unchecked, InterruptedExitCode, CauseKind.Interrupted),
        new(VerdictKind.Invalid, InvalidExitCode, CauseKind.Crashed, CauseKind.RefusedToStart),
        new(VerdictKind.Void, VoidExitCode,
            CauseKind.StoreFull,
            CauseKind.PortTaken, CauseKind.ClusterDidNotStart, CauseKind.RecordsNotLoaded, CauseKind.NodeEnded,
            CauseKind.RecordsNotReadBack, CauseKind.OutOfMemory, CauseKind.HarnessInterfered, CauseKind.DataSetRemoved,
            CauseKind.NodeKilled, CauseKind.ClientFailed, CauseKind.GeneratorFailed, CauseKind.FaultHadNoEffect,
            CauseKind.FaultNotAsPlanned, CauseKind.UpgradeUnfinished, CauseKind.CheckersDisagree,
            CauseKind.FilesIncomplete, CauseKind.LoadLate, CauseKind.LoadShed, CauseKind.ClientLimited,
            CauseKind.NotRecorded, CauseKind.NoFailover, CauseKind.AppNotTested),

        // This row comes first because an unresponsive store explains why operations never succeeded.
        new(VerdictKind.Unknown, UndecidedExitCode, CauseKind.KeysUnanswered),
        new(VerdictKind.Void, VoidExitCode, CauseKind.NeverSucceeded),
        new(VerdictKind.Unknown, UndecidedExitCode, CauseKind.CheckUndecided, CauseKind.PromiseNotJudged),
        new(VerdictKind.Found, OkExitCode,
            CauseKind.AllowedAnomaly, CauseKind.AppNotRecovered, CauseKind.AppLostWrites),
        new(VerdictKind.Valid, OkExitCode, CauseKind.ThresholdMissed, CauseKind.NoSinglePrimary, CauseKind.WritesLost),
        new(VerdictKind.Valid, UndecidedExitCode, CauseKind.NodeLeftDown, CauseKind.NotShown, CauseKind.EndedEarly),
        new(VerdictKind.Valid, OkExitCode,
            CauseKind.AllowedStop, CauseKind.AllowedDataLoss, CauseKind.AllowedOutage, CauseKind.PartlyJudged),
    ];

    /// <summary>The causes that fail a run in which the store kept its promises, whatever their row.</summary>
    private static readonly CauseKind[] Misses =
        [CauseKind.ThresholdMissed, CauseKind.NoSinglePrimary, CauseKind.WritesLost, CauseKind.AppNotRecovered];

    /// <summary>Sorts causes, most severe first. Causes in the same row keep their order.</summary>
    public static IReadOnlyList<Cause> Sorted(IEnumerable<Cause> causes) => [.. causes.OrderBy(RankOf)];

    /// <summary>Returns the causes in the first matching row, which determine the verdict.</summary>
    public static IReadOnlyList<Cause> Deciding(IEnumerable<Cause> causes) =>
        [.. causes.GroupBy(RankOf).OrderBy(row => row.Key).Take(1).SelectMany(row => row)];

    public static VerdictKind VerdictOf(params IReadOnlyList<Cause> causes) =>
        causes.Count == 0 ? VerdictKind.Valid : Rows[causes.Min(RankOf)].Verdict;

    /// <summary>
    /// Returns the first nonzero exit code of the matching rows. Ctrl-C always takes precedence, so that scripts stop.
    /// </summary>
    public static int ExitCodeOf(params IReadOnlyList<Cause> causes)
    {
        if (causes.Any(cause => cause.Kind == CauseKind.Interrupted))
        {
            return InterruptedExitCode;
        }

        // A miss is a definite result, so it takes precedence over anything that could not be judged.
        if (AllowsThresholds(causes) && causes.Any(cause => Misses.Contains(cause.Kind)))
        {
            return MissedExitCode;
        }

        var codes = causes.Select(RankOf).Order().Select(rank => Rows[rank].ExitCode);
        return codes.FirstOrDefault(code => code != OkExitCode, OkExitCode);
    }

    /// <summary>
    /// Returns true if thresholds can be evaluated, which requires a checked history that violates no guarantee.
    /// </summary>
    public static bool AllowsThresholds(IEnumerable<Cause> causes) =>
        causes.All(cause => cause.Kind == CauseKind.PromiseNotJudged || VerdictOf(cause).Counts());

    /// <summary>Returns true if the run's metrics may be compared, whatever became of its thresholds.</summary>
    public static bool HasUsableMetrics(this Summary run) => run.Verdict.Counts()
        && run.ExitCode is OkExitCode or MissedExitCode or UndecidedExitCode
        && run.Causes.All(cause => cause.Kind != CauseKind.NodeLeftDown);

    /// <summary>Returns true if the run is VOID only because the store did not keep up with the rate.</summary>
    public static bool WasOnlyOverloaded(this Summary run)
    {
        var others = run.Causes.Where(cause => cause.Kind != CauseKind.LoadShed).ToList();
        var otherwise = run with { Causes = others, Verdict = VerdictOf(others), ExitCode = ExitCodeOf(others) };
        return others.Count < run.Causes.Count && otherwise.HasUsableMetrics();
    }

    /// <summary>Returns true if a comparison uses the run. That a store cannot keep up is one of its results.</summary>
    public static bool IsComparable(this Summary run) => run.HasUsableMetrics() || run.WasOnlyOverloaded();

    /// <summary>Returns a copy of the summary with the causes added and the verdict and exit code recomputed.</summary>
    public static Summary WithCauses(this Summary summary, params IEnumerable<Cause> further)
    {
        var causes = Sorted(summary.Causes.Concat(further));
        return summary with { Causes = causes, Verdict = VerdictOf(causes), ExitCode = ExitCodeOf(causes) };
    }

    private static int RankOf(Cause cause) => Array.FindIndex(Rows, row => row.Causes.Contains(cause.Kind));

    private sealed record Row(VerdictKind Verdict, int ExitCode, params IReadOnlyList<CauseKind> Causes);
}
