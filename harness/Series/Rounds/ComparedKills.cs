using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Options;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Stores;
using Testbed.Judging;

namespace Testbed.Harness.Series.Rounds;

/// <summary>
/// Plans the kill rounds of a comparison. Starting and checking a cluster takes longer than a failover, so a round has
/// several waves of kills, each as soon as the cluster has recovered. The round is still only one sample.
/// </summary>
/// <param name="HasLeader">True if the store of any side has a leader.</param>
/// <param name="WaveNanos">The time that one wave last took on all sides together, or null if unknown.</param>
internal sealed record ComparedKills(RoundKind Kind, int Sides, string KillRole, bool HasLeader, long? WaveNanos)
{
    public const int MinWaves = 2;

    private const int MaxWaves = 8;
    private const long NanosPerSide = 4_000_000_000;
    private const long DefaultWaitNanos = 15_000_000_000;

    /// <summary>
    /// After a long outage, or under a heavy load, the backlog briefly delays the generator. Discarding such
    /// rounds would drop the worst results.
    /// </summary>
    public const long MaxLagNanos = 200_000_000;

    /// <summary>The rounds that spare the leader. They come late, because the failover matters most.</summary>
    private static readonly int[] FollowerRounds = [4, 8, 10];

    /// <inheritdoc cref="RoundPlan.FailoverNanos"/>
    public long? FailoverNanos { get; init; }

    /// <inheritdoc cref="RoundPlan.CatchUpNanos"/>
    public long CatchUpNanos { get; init; }

    public RoundShare Share => HitsBothRoles ? Kind.Share with { Planned = FollowerRounds[^1] + 1 } : Kind.Share;

    public bool HitsLeader => KillRole != "replica" && HasLeader;

    private bool HitsBothRoles => HitsLeader && KillRole == "any";

    /// <summary>Returns true if waves can hit the requested role. A wave kills at most one leader.</summary>
    public static bool CanHitRole(IReadOnlyList<FaultRequest> sides) => sides.All(side =>
        side.KillRole == sides[0].KillRole && side is not { KillRole: "primary", Kill: > 1 });

    /// <summary>Returns the new value of <see cref="WaveNanos"/> after the round with the given index.</summary>
    public long? WaveNanosAfter(int index, IEnumerable<RunData> round) =>
        SparesLeader(index) ? WaveNanos : round.Sum(run => run.Summary.MeasuredNs) / WavesOf(index);

    public RunSpec AddTo(RunSpec healthy, SystemDescription system, LoadSettings load, FaultSettings faults, int index)
    {
        var killsLeader = HitsLeader && !SparesLeader(index);
        var waves = KillWaves.Single(faults.Request.Kill, failoverNanos: killsLeader ? null : 0, catchUpNanos: 0);
        if (Kind.Faults == RoundFaults.Outages)
        {
            waves = KillWaves.ThroughStates(faults.Request.Kill, killsLeader ? FailoverNanos : 0, CatchUpNanos);
        }
        else if (killsLeader && CanRestartEarly(system, faults))
        {
            waves = KillWaves.Shortest(faults.Request.Kill);
        }

        // Only the built-in stores are known to fail over within moments.
        if (system.BuiltIn is null && !load.IsMaxLagChosen)
        {
            healthy = healthy.With(Flags.MaxLag, MaxLagNanos);
        }

        return (waves with { Count = WavesOf(index) })
            .AddTo(healthy, faults.Request.Kill, system.Facts.HasLeader, killsLeader)
            .With(Flags.FailoverWait, WaitNanos(system, faults));
    }

    /// <summary>
    /// Returns false if nothing shows the end of the store's failover, which an early restart could then cut short.
    /// </summary>
    private static bool CanRestartEarly(SystemDescription system, FaultSettings faults) => WaitNanos(system, faults) > 0
        && (system.BuiltIn is not null || system.Facts is { HasLeader: true, IsSharded: false });

    private static long WaitNanos(SystemDescription system, FaultSettings faults) =>
        faults.GivenWaitNanos ?? Math.Max(system.MaxFailoverNanos ?? 0, DefaultWaitNanos);

    private bool SparesLeader(int index) => HitsBothRoles
        && (Kind.Faults == RoundFaults.Outages ? index > 0 && index % 2 == 0 : FollowerRounds.Contains(index));

    private int WavesOf(int index)
    {
        if (SparesLeader(index) || Kind.Faults == RoundFaults.Outages)
        {
            return 1;
        }

        return WaveNanos > 0
            ? (int)Math.Clamp(Sides * NanosPerSide / WaveNanos.Value, MinWaves, MaxWaves) : MinWaves;
    }
}
