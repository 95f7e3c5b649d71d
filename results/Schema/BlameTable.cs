using System.Text.Json.Serialization;

namespace Testbed.Results;

/// <summary>The component responsible for a problem in a run: the store, the machine or the test setup.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<Blame>))]
public enum Blame
{
    [JsonStringEnumMemberName("store")]
    Store,

    [JsonStringEnumMemberName("machine")]
    Machine,

    /// <summary>The test setup: the harness, the client, the store description or the command-line options.</summary>
    [JsonStringEnumMemberName("test")]
    Test,

    /// <summary>The user's application together with its store, as <c>--app</c> sees them.</summary>
    [JsonStringEnumMemberName("application")]
    Application,
}

/// <summary>
/// Attributes each cause to the store, the machine or the test. Code that retries or discards a run, or blames the
/// store for it, must consult this table with all causes of that run.
/// </summary>
public static class BlameTable
{
    /// <summary>Causes that mean a node was lost through no fault of the store.</summary>
    private static readonly CauseKind[] LostNode =
        [CauseKind.PortTaken, CauseKind.NodeKilled, CauseKind.HarnessInterfered];

    private static readonly CauseKind[] LostClient = [CauseKind.ClientFailed, CauseKind.GeneratorFailed];

    /// <summary>Causes after which even a correct store may stop responding.</summary>
    private static readonly CauseKind[] Outage = [.. LostNode, .. LostClient, CauseKind.Interrupted];

    private static readonly Dictionary<CauseKind, Row> Rows = new()
    {
        [CauseKind.CorruptRead] = new(Blame.Store),
        [CauseKind.PromiseBroken] = new(Blame.Store),

        // Ctrl-C may also be delivered to the node processes, so an interrupt can explain a node's exit.
        [CauseKind.Crashed] = new(Blame.Store) { ExplainedBy = [CauseKind.Interrupted] },
        [CauseKind.RefusedToStart] = new(Blame.Store) { ExplainedBy = [CauseKind.Interrupted] },
        [CauseKind.NodeEnded] = new(Blame.Store) { ExplainedBy = [CauseKind.Interrupted] },
        [CauseKind.OutOfMemory] = new(Blame.Store),
        [CauseKind.ClusterDidNotStart] = new(Blame.Store) { ExplainedBy = Outage },
        [CauseKind.RecordsNotLoaded] = new(Blame.Store) { ExplainedBy = Outage },
        [CauseKind.UpgradeUnfinished] = new(Blame.Store) { ExplainedBy = Outage },
        [CauseKind.NoFailover] = new(Blame.Store) { ExplainedBy = Outage },
        [CauseKind.KeysUnanswered] = new(Blame.Store) { ExplainedBy = Outage },
        [CauseKind.NeverSucceeded] = new(Blame.Store) { ExplainedBy = Outage },

        // A generator that falls behind sends in bursts, which can overload any store.
        [CauseKind.LoadShed] = new(Blame.Store) { ExplainedBy = [.. Outage, CauseKind.LoadLate] },
        [CauseKind.AllowedAnomaly] = new(Blame.Store),
        [CauseKind.ThresholdMissed] = new(Blame.Store),
        [CauseKind.AllowedStop] = new(Blame.Store),
        [CauseKind.AllowedDataLoss] = new(Blame.Store),
        [CauseKind.AllowedOutage] = new(Blame.Store),
        [CauseKind.NodeLeftDown] = new(Blame.Store),
        [CauseKind.NoSinglePrimary] = new(Blame.Store),
        [CauseKind.WritesLost] = new(Blame.Store),

        [CauseKind.PortTaken] = new(Blame.Machine, IsTransient: true),
        [CauseKind.NodeKilled] = new(Blame.Machine, IsTransient: true),
        [CauseKind.LoadLate] = new(Blame.Machine, IsTransient: true) { ExplainedBy = LostClient },
        [CauseKind.FilesIncomplete] = new(Blame.Machine),
        [CauseKind.EndedEarly] = new(Blame.Machine),

        [CauseKind.Interrupted] = new(Blame.Test),
        [CauseKind.RecordsNotReadBack] = new(Blame.Test) { ExplainedBy = Outage },
        [CauseKind.ClientLimited] = new(Blame.Test),
        [CauseKind.HarnessInterfered] = new(Blame.Test),
        [CauseKind.DataSetRemoved] = new(Blame.Test),
        [CauseKind.StoreFull] = new(Blame.Test),
        [CauseKind.ClientFailed] = new(Blame.Test) { ExplainedBy = LostNode },
        [CauseKind.GeneratorFailed] = new(Blame.Test) { ExplainedBy = LostNode },
        [CauseKind.FaultHadNoEffect] = new(Blame.Test, IsTransient: true),
        [CauseKind.FaultNotAsPlanned] = new(Blame.Test, IsTransient: true),
        [CauseKind.CheckUndecided] = new(Blame.Test, IsTransient: true),
        [CauseKind.CheckersDisagree] = new(Blame.Test),
        [CauseKind.NotRecorded] = new(Blame.Test),
        [CauseKind.PromiseNotJudged] = new(Blame.Test),
        [CauseKind.PartlyJudged] = new(Blame.Test),
        [CauseKind.NotShown] = new(Blame.Test),
        [CauseKind.AppNotTested] = new(Blame.Test),

        [CauseKind.AppNotRecovered] = new(Blame.Application),
        [CauseKind.AppLostWrites] = new(Blame.Application),
    };

    public static Blame Of(CauseKind kind) => Rows[kind].Blame;

    /// <summary>Returns the run's root causes, omitting any cause that is a consequence of another.</summary>
    public static IEnumerable<Cause> RootCauses(this Summary run)
    {
        var kinds = run.Causes.Select(cause => cause.Kind).ToHashSet();
        return run.Causes.Where(cause => !kinds.Overlaps(Rows[cause.Kind].ExplainedBy));
    }

    /// <summary>Returns the root causes that are each sufficient to disqualify the run's measurements.</summary>
    public static IEnumerable<Cause> Failures(this Summary run) =>
        run.RootCauses().Where(cause => !VerdictTable.VerdictOf(cause).Counts());

    public static bool HasStoreFailed(this Summary run) => run.Failures().Any(cause => cause.Blame == Blame.Store);

    /// <summary>
    /// Returns true if the run failed for transient reasons, so that a retry may succeed and would not hide a failure
    /// of the store.
    /// </summary>
    public static bool HasFailedByChance(this Summary run)
    {
        var deciding = VerdictTable.Deciding(run.Failures());
        return deciding.Count > 0 && deciding.All(cause => Rows[cause.Kind].IsTransient) && !run.HasStoreFailed();
    }

    /// <param name="IsTransient">True if the problem is intermittent and independent of the store, so that a retry may
    /// succeed.</param>
    private sealed record Row(Blame Blame, bool IsTransient = false)
    {
        /// <summary>If the run also has one of these causes, this cause is a consequence, not a root cause.</summary>
        public IReadOnlyList<CauseKind> ExplainedBy { get; init; } = [];
    }
}
