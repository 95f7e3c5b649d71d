using Testbed.Faults;
using Testbed.Workloads;

namespace Testbed.Harness.Series.Hunting;

/// <summary>
/// Generates the endless sequence of a hunt's runs. The first run measures the store's throughput. The battery follows,
/// and then the search, which cycles through a few kinds of runs. The sequence is deterministic for a given scope,
/// seed and results of earlier runs.
/// </summary>
internal sealed class HuntOrder
{
    /// <summary>
    /// The number of initial runs that execute one at a time, because all later runs depend on their results.
    /// </summary>
    public const int LearningRuns = 2;

    private const long Second = 1_000_000_000;
    private const int RunsPerOtherLoad = 11;
    private const double MinRate = 50;

    private readonly HuntScope _scope;
    private readonly FaultRandom _random;
    private readonly Deck<HuntCluster> _clusters;
    private readonly Deck<HuntLoad> _loads;
    private readonly Deck<HuntLoad>? _otherLoads;
    private readonly Deck<double> _rateShares;
    private readonly Deck<string> _damages;
    private readonly DenseSchedules _dense;
    private readonly PairSearch _pairs;
    private readonly Dictionary<string, Deck<string?>> _settings;
    private readonly HashSet<string> _leftOut = [];
    private bool _hasMeasured;
    private int _searchRuns;

    public HuntOrder(HuntScope scope, ulong seed)
    {
        _scope = scope;
        Battery = new Battery(scope);
        _random = new FaultRandom(seed);
        _clusters = new(scope.Clusters, _random);
        _loads = new(scope.Loads, _random);
        var others = scope.Workloads.Select(each => new HuntLoad(each.Name))
            .ExceptBy(scope.Loads.Select(load => load.Workload), load => load.Workload).ToList();
        _otherLoads = others.Count == 0 ? null : new(others, _random);

        // The request rates, as fractions of the store's measured throughput. High rates expose races between
        // overlapping operations. The low rate tests nodes that have nothing new to replicate.
        _rateShares = new([0.4, 0.3, 0.2, 0.15, 0.04], _random);
        _damages = new(["bits 20", "truncate 50%", ""], _random);
        _dense = new DenseSchedules(scope, _random);
        _pairs = new PairSearch(scope.Clusters[0]);
        _settings = scope.Settings.ToDictionary(
            each => each.Key, each => new Deck<string?>([.. each.Value, null], _random));
    }

    public Battery Battery { get; }

    public Trial Next(StoreKnowledge known)
    {
        if (_hasMeasured)
        {
            return Battery.Next(known, NextSeed()) ?? Search(known);
        }

        _hasMeasured = true;
        return TrialOf(_scope.Clusters[0], _scope.Loads[0]) with { DurationNanos = 2 * Second, Theme = "no faults" };
    }

    /// <summary>Excludes a cluster. Its future runs use the first cluster instead.</summary>
    public void LeaveOut(HuntCluster cluster) => _leftOut.Add(cluster.Name);

    private Trial Search(StoreKnowledge known)
    {
        // Runs on a single node are short, and no replica can mask its data loss.
        var first = _scope.Clusters[0];
        var alone = _scope.Clusters.FirstOrDefault(each => each.Limits.Nodes == 1 && each.Level == first.Level);
        List<Func<Trial?>> cycle =
        [
            () => WithPair(first, known),
            () => WithPair(first, known),
            () => Dense(Usable(alone), known),
            () => WithLaggingFollower(first, known, HuntLoad.Deletes),
            () => Dense(first, known),
            () => WithPair(first, known),
            () => WithLaggingFollower(first, known, HuntLoad.Inserts),
            () => Dense(NextCluster(), known),
            () => WithPair(first, known),
            () => WithLateAnswers(first, known),
            () => WithDamage(first, known),
            () => WithLostData(NextCluster(), known),
        ];
        if (_scope.Loads.Contains(HuntLoad.Scans))
        {
            // A follower that has installed a snapshot has rebuilt the index that its scans use.
            cycle.Insert(
                5, () => WithLaggingFollower(first, known, HuntLoad.Scans) ?? Dense(first, known, HuntLoad.Scans));
        }

        var special = cycle[_searchRuns % cycle.Count]();
        _searchRuns++;

        // If --only excludes every fault kind that a mixed schedule uses, fall back to the data corruption and data
        // loss scenarios.
        return special ?? Dense(NextCluster(), known) ?? Dense(first, known)
            ?? WithDamage(first, known) ?? WithLostData(first, known) ?? WithoutFaults(NextCluster(), known);
    }

    /// <summary>
    /// Creates a run with a dense mix of faults. Returns null if the cluster supports no data-preserving fault.
    /// </summary>
    private Trial? Dense(HuntCluster cluster, StoreKnowledge known, HuntLoad? load = null)
    {
        var pace = Pace.Of(known, cluster);
        var schedule = NewSchedule(cluster, known, pace.RunNanos, cluster.SurvivesOutage);
        _dense.Fill(schedule, pace, known, cluster.HasFiles);
        if (schedule.Faults.Count == 0)
        {
            return null;
        }

        var trial = Loaded(cluster, known, schedule, load: load);
        return trial with { Mode = schedule.Any(_scope.ModesOf(trial.Load)) };
    }

    /// <param name="load">A load with many keys, so that the follower's errors are not overwritten at once.</param>
    private Trial? WithLaggingFollower(HuntCluster cluster, StoreKnowledge known, HuntLoad load)
    {
        var pace = Pace.Of(known, cluster);
        var schedule = NewSchedule(cluster, known, pace.RunNanos, cluster.SurvivesOutage);
        var episodes = new Episodes(schedule, pace);
        episodes.Repeat(episodes.LaggingFollower);
        if (cluster.Limits.Tolerance == 0 || schedule.Faults.Count == 0)
        {
            return null;
        }

        if (schedule.OneIn(2))
        {
            episodes.SlowAllLinks(0, pace.RunNanos);
        }

        return Loaded(cluster, known, schedule, "lagging replica", load);
    }

    /// <summary>
    /// Creates a run that repeats the next pair of faults, unless there is none or the deadline could cut it off. A
    /// snapshot would erase the first fault's traces, so the run has a low rate and the store's default settings.
    /// </summary>
    private Trial? WithPair(HuntCluster cluster, StoreKnowledge known)
    {
        var schedule = NewSchedule(cluster, known, 3_600 * Second, cluster.SurvivesOutage);
        if (_pairs.Next(schedule) is not { } next)
        {
            return null;
        }

        var pace = Pace.Of(known, cluster);
        var (pair, end) = new Episodes(schedule, pace).RepeatPair(next, 3 * pace.RunNanos / 2);
        if (end > Math.Max(60 * Second, _scope.OvertimeNanos - (30 * Second)))
        {
            return null;
        }

        // Reads expose what a restarted node lacks, but they also block clients whose writes would make logs diverge.
        var (load, perFailover) = pair.Second.HitsAll ? (HuntLoad.RereadInserts, 240.0) : (HuntLoad.Inserts, 100);
        var rate = Math.Min(perFailover * Second / pace.FailoverNanos, known.Goodput * 0.3 / _scope.Jobs ?? 1_000);
        return TrialOf(cluster, _scope.LoadLike(load)) with
        {
            Faults = schedule.Faults,
            DurationNanos = end,
            AllowsOutage = schedule.Limits.AllowOutage,
            Shape = LoadShape.Of(Math.Max(MinRate, Math.Round(rate / 10) * 10)),
            Theme = $"{pair.First} then {pair.Second}",
            Pair = pair,
        };
    }

    /// <summary>
    /// Creates a run that provokes stale reads from a deposed leader. It has few keys, because a client of that leader
    /// must read keys that others write.
    /// </summary>
    private Trial? WithLateAnswers(HuntCluster cluster, StoreKnowledge known)
    {
        var pace = Pace.Of(known, cluster);
        var schedule = NewSchedule(cluster, known, 2 * pace.RunNanos, cluster.SurvivesOutage);
        var canBeGiven = schedule.Kinds.Contains(FaultKinds.SlowLink) && schedule.Kinds.Contains(FaultKinds.Pause);
        if (!canBeGiven || !cluster.HasElections)
        {
            return null;
        }

        var episodes = new Episodes(schedule, pace);
        episodes.Repeat(episodes.LateAnswers);
        return Loaded(cluster, known, schedule, load: HuntLoad.ReadMostly);
    }

    /// <summary>
    /// Creates a run whose only fault damages one follower's data. A truncated log is indistinguishable from a short
    /// one, so only a live leader can repair it.
    /// </summary>
    private Trial? WithDamage(HuntCluster cluster, StoreKnowledge known)
    {
        var schedule = NewSchedule(cluster, known, 3 * Second, allowsOutage: false);
        var form = _damages.Deal();
        var kind = schedule.AnyKind(form.Length == 0 ? FaultKinds.DiskError : FaultKinds.Corrupt)
            ?? schedule.AnyKind(FaultKinds.Corrupt, FaultKinds.DiskError);
        schedule.Add(kind, "replica", Second, Second, kind == FaultKinds.Corrupt ? form : "");

        // Use a closed loop to measure throughput again, because the machine may have been busy during the first run.
        return schedule.Faults.Count == 0 ? null : Loaded(cluster, known, schedule) with { Shape = LoadShape.Max };
    }

    /// <summary>
    /// Creates a run in which nodes restart empty or run out of memory or disk, within the store's tolerance.
    /// </summary>
    private Trial? WithLostData(HuntCluster cluster, StoreKnowledge known)
    {
        var schedule = NewSchedule(cluster, known, 10 * Second, allowsOutage: false);
        var losing = schedule.Kinds
            .Where(kind => !DenseSchedules.KeepsData(kind) && kind.Harm != DataHarm.Damages);
        if (schedule.AnyKind([.. losing]) is not { } kind)
        {
            return null;
        }

        // These faults must run alone. Some stores can readmit an empty node only when no other fault is active. And
        // disk-full uses a special volume, which rules out faults that need the data in a local directory.
        if ((kind.Empties && !cluster.CanRejoin) || kind == FaultKinds.DiskFull)
        {
            schedule.Add(kind, schedule.Any("primary", "replica"), Second, Second);
            return Loaded(cluster, known, schedule) with { DurationNanos = 6 * Second };
        }

        FaultKind?[] swarm = [kind, _dense.NextKind(schedule), _dense.NextKind(schedule)];
        var faults = RandomSchedule.Draw(
            ChaosLevel.Brutal, [.. swarm.OfType<FaultKind>()], schedule.Limits, NextSeed());
        return Loaded(cluster, known, schedule) with { Faults = [.. faults.Select(FaultText.Of)] };
    }

    private Trial WithoutFaults(HuntCluster cluster, StoreKnowledge known) =>
        Loaded(cluster, known, NewSchedule(cluster, known, 4 * Second, allowsOutage: false), "no faults");

    private Schedule NewSchedule(HuntCluster cluster, StoreKnowledge known, long nanos, bool allowsOutage)
    {
        var futile = known.Futile.Select(each => each.Kind).ToHashSet();

        // Any fault on a single-node cluster would be rejected unless outages are allowed.
        allowsOutage |= cluster.Limits.Nodes == 1;
        var kinds = cluster.Kinds.Concat(_scope.Actions).Where(kind => !futile.Contains(kind.Name)).ToList();
        return new Schedule(cluster.Limits with { DurationNanos = nanos, AllowOutage = allowsOutage }, kinds, _random);
    }

    private HuntCluster NextCluster() => Usable(_clusters.Deal());

    private HuntCluster Usable(HuntCluster? cluster) =>
        cluster is null || _leftOut.Contains(cluster.Name) ? _scope.Clusters[0] : cluster;

    private Dictionary<string, string> NextSettings()
    {
        var chosen = new Dictionary<string, string>();
        foreach (var (name, values) in _settings)
        {
            if (values.Deal() is { } value)
            {
                chosen[name] = value;
            }
        }

        return chosen;
    }

    private Trial Loaded(
        HuntCluster cluster, StoreKnowledge known, Schedule schedule, string? theme = null, HuntLoad? load = null)
    {
        // Below these bounds, a run has too few operations to find bugs. Above them, checking takes too long.
        const double MinGoodput = 1_000, MaxGoodput = 10_000;
        var rate = _rateShares.Deal() * Math.Clamp(known.Goodput ?? MinGoodput, MinGoodput, MaxGoodput);
        rate = Math.Min(rate, known.Goodput * 0.7 ?? rate);

        // Benchmark workloads get only a small share of the runs.
        var loads = (_searchRuns + 1) % RunsPerOtherLoad == 0 ? _otherLoads ?? _loads : _loads;
        return TrialOf(cluster, load is null ? loads.Deal() : _scope.LoadLike(load)) with
        {
            Faults = schedule.Faults,
            DurationNanos = schedule.Limits.DurationNanos,
            AllowsOutage = schedule.Limits.AllowOutage && schedule.Faults.Count > 0,
            Shape = LoadShape.Of(Math.Max(MinRate, Math.Round(rate / _scope.Jobs / 10) * 10)),
            Settings = NextSettings(),
            Theme = theme,
        };
    }

    private Trial TrialOf(HuntCluster cluster, HuntLoad load) =>
        new(cluster, load, _scope.PreferredMode(load), NextSeed());

    private ulong NextSeed() => (ulong)_random.Below(int.MaxValue);
}
