using Testbed.Judging;

namespace Testbed.Evaluation;

/// <summary>The kinds of rounds, and the list of them that each series runs. A new kind needs only this file.</summary>
public static class RoundKinds
{
    /// <summary>The user's load. A run outside a series has this kind too.</summary>
    public static RoundKind Main { get; } = new(new(RoundShare.Main, Weight: 3) { Required = 1 })
    {
        Metrics = RoundMetrics.OfMain,
    };

    /// <summary>A run in the search for a peak, which comes before all rounds and gives no sample.</summary>
    public static RoundKind Search { get; } = new(new("search", Weight: 0)) { Load = new() { IsAtPeak = true } };

    private static readonly RoundKind Trial = new(new("trial", Weight: 0)) { IsTrial = true };

    /// <summary>Shows what short, sliced rounds hide.</summary>
    private static readonly RoundKind Soak =
        new(new("soak", Weight: 3) { IsLong = true, MayOverrun = true }, " in real time (soak)")
        {
            Load = new() { Length = RoundLength.Soak }, IsSliced = false, Checks = CheckScope.Soak,
            Verifies = RoundShare.Main,
        };

    /// <summary>Fewer than six rounds can agree by chance, and give a misleadingly narrow interval.</summary>
    private static readonly RoundKind Compared = Main with
    {
        Share = Main.Share with { Planned = 6 }, Load = new() { AwaitsWidening = true },
    };

    /// <summary>A further pair says more about a failover than a repeated one, so a disturbed round counts.</summary>
    private static readonly RoundKind Failovers =
        new(new("kill", Weight: 6) { Planned = 6, Required = 1, Early = 4 }, " with kills")
        {
            Faults = RoundFaults.Failovers, IsSliced = false, ToleratesDisturbance = true,
            Checks = CheckScope.FollowerKill, Metrics = RoundMetrics.WithKills,
        };

    private static readonly RoundKind Peak = new(new("saturation", Weight: 3) { Planned = 5 }, " at saturation")
    {
        Load = new() { IsAtPeak = true, FollowsSearch = true, AwaitsWidening = true },
        OptionalTopic = "the rounds at saturation", Decides = RoundMetrics.ChoosesStore,
        Metrics = round => RoundMetrics.AtPeak(round, "saturated", "saturated", RoundMetrics.PeakLabel(round)),
    };

    /// <summary>The rounds of <c>compare</c>.</summary>
    public static IReadOnlyList<RoundKind> OfComparison { get; } = [Trial, Compared, Failovers, Soak];

    /// <summary>The rounds of each workload in a list. All its rows matter alike, so the kills come in turn.</summary>
    public static IReadOnlyList<RoundKind> OfWorkloads { get; } =
    [
        Trial,
        Compared with { Share = Compared.Share with { Weight = 5 }, Decides = RoundMetrics.ChoosesStore },
        Failovers with
        {
            Share = Failovers.Share with { Weight = 6, Early = 0 }, Faults = RoundFaults.Outages,
            Load = new() { AwaitsWidening = true }, Decides = RoundMetrics.ChoosesStore,
            Metrics = round => [.. RoundMetrics.WithKills(round), .. StateMetrics.Of(round)],
        },
        Peak,
        new(new("curve", Weight: 1) { Planned = 3, Required = 1, Early = 1 }, " through rising rates")
        {
            Load = new() { IsCurve = true, AwaitsWidening = true }, IsSliced = false,
            OptionalTopic = "the rounds through rising rates", Metrics = RoundMetrics.OfCurve,
        },
        Soak,
        new(new("saturation_soak", Weight: 3) { IsLong = true }, " at saturation in real time")
        {
            Load = Peak.Load with { Length = RoundLength.Soak }, IsSliced = false, Verifies = Peak.Name,
            OptionalTopic = "the rounds at saturation in real time",
        },
    ];

    /// <summary>The rounds of <c>gate</c>.</summary>
    public static IReadOnlyList<RoundKind> OfGate { get; } =
    [
        Trial with { Calibrates = true },
        Main with { Load = new() { Grows = true }, Metrics = GateMetrics.OfMain },
        new(new(Failovers.Name, Weight: 2), Failovers.Words)
        {
            Faults = RoundFaults.Replicas, Checks = CheckScope.FollowerKill, Metrics = GateMetrics.WithKills,
        },

        // Elections take a random time. One pair can hide a failover that takes twice as long, and three are needed
        // to excuse an unlucky one.
        new(
            new("leader_kill", Weight: 2) { IsLong = true, Required = 1, Early = 2, Unbudgeted = 3 },
            " with the primary killed")
        {
            Faults = RoundFaults.Primary, Checks = CheckScope.LeaderKill, Option = GateChecks.LeaderStall,
            OptionalTopic = "the primary's kill",
        },
        new(new(Peak.Name, Weight: 2), Peak.Words)
        {
            Load = new() { IsAtPeak = true, Grows = true }, Metrics = GateMetrics.AtPeak,
        },

        // Many threads make these rounds noisy, so their metrics have no target precision.
        new(new("connections", Weight: 2), " over many connections")
        {
            Load = new() { IsAtPeak = true, Grows = true, HasManyConnections = true },
            Option = MetricOptions.Connections, OptionalTopic = "many connections",
            Metrics = round => RoundMetrics.AtPeak(round, MetricOptions.Connections, "many connections")
                .Select(metric => metric with { Precision = null }),
        },
        Soak with { Share = Soak.Share with { Required = 1 }, Verifies = null, RepeatsApart = true },

        // Many writes make a leak stand out from the heap's own growth. Other programs do not change that.
        new(new("leak", Weight: 1) { IsOnDemand = true }, " at full speed in search of a leak")
        {
            Load = new() { IsAtPeak = true, Length = RoundLength.Leak }, IsSliced = false,
            ToleratesDisturbance = true, OptionalTopic = "the leak round",
        },
    ];

    private static readonly RoundKind[] Known = [.. WithAllOthers(OfComparison)];

    extension(RunData run)
    {
        /// <summary>The kind of a stored run. One from a later release has a name, and nothing else.</summary>
        public RoundKind Round => Known.FirstOrDefault(kind => kind.Name == (run.Manifest.Round ?? RoundShare.Main))
            ?? new(new(run.Manifest.Round!, Weight: 0));
    }

    /// <summary>
    /// Completes a list, because the finished runs that it is applied to may come from another series.
    /// </summary>
    internal static IEnumerable<RoundKind> WithAllOthers(IEnumerable<RoundKind> kinds) =>
        kinds.Concat(OfGate).Concat(OfWorkloads).DistinctBy(kind => kind.Name);
}
