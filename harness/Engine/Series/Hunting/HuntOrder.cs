using Testbed.Faults;

namespace Testbed.Harness.Series.Hunting;

/// <summary>
/// Generates the endless sequence of a hunt's runs. The first run measures the store's throughput. The second measures
/// its failover and restart times, and a slow store needs a third for that. All later runs inject many faults. The
/// sequence is deterministic for a given scope, seed and knowledge of the store.
/// </summary>
internal sealed class HuntOrder
{
    /// <summary>
    /// The number of initial runs that execute one at a time, because all later runs depend on their results.
    /// </summary>
    public const int LearningRuns = 2;

    private const long Milli = 1_000_000;
    private const long Second = 1_000 * Milli;
    private const long UsualElectionNanos = 4 * Second;
    private const long SlowElectionNanos = 15 * Second;

    // Runs follow a repeating cycle of this length. Targeted scenarios, such as disk corruption, have fixed positions
    // in the cycle.
    private const int Cycle = 8;
    private const int RunsPerOtherLoad = 11;

    private readonly HuntScope _scope;
    private readonly FaultRandom _random;
    private readonly Deck<HuntCluster> _clusters;
    private readonly Deck<HuntLoad> _loads;
    private readonly Deck<HuntLoad>? _otherLoads;
    private readonly Deck<double> _rateShares;
    private readonly Deck<string> _damages;
    private readonly DenseSchedules _dense;
    private readonly Dictionary<string, Deck<string?>> _settings;
    private readonly HashSet<string> _leftOut = [];
    private readonly Dictionary<ulong, Trial> _variableBySeed = [];
    private readonly Dictionary<FaultTrigger, int> _timesVaried = [];
    private int _runs;

    public HuntOrder(HuntScope scope, ulong seed)
    {
        _scope = scope;
        _random = new FaultRandom(seed);
        _clusters = new(ClusterCards(scope.Clusters), _random);
        _loads = new(scope.Loads, _random);
        var others = scope.Workloads.Select(each => new HuntLoad(each.Name))
            .ExceptBy(scope.Loads.Select(load => load.Workload), load => load.Workload).ToList();
        _otherLoads = others.Count == 0 ? null : new(others, _random);

        // The request rates, as fractions of the store's measured throughput. High rates expose races between
        // overlapping operations. The low rate tests nodes that have nothing new to replicate.
        _rateShares = new([0.4, 0.3, 0.2, 0.15, 0.04], _random);
        _damages = new(["bits 20", "truncate 50%", ""], _random);
        _dense = new DenseSchedules(scope, _random);
        _settings = scope.Settings.ToDictionary(
            each => each.Key, each => new Deck<string?>([.. each.Value, null], _random));
    }

    public Trial Next(StoreKnowledge known)
    {
        _runs++;
        var first = _scope.Clusters[0];
        if (_runs == 1)
        {
            return TrialOf(first, _scope.Loads[0]) with { DurationNanos = 2 * Second, Theme = "no faults" };
        }

        if (_runs == 2)
        {
            return Timing(first, known, UsualElectionNanos);
        }

        if (_runs == 3 && known.Failovers.NeedLongerFault)
        {
            return Timing(first, known, SlowElectionNanos);
        }

        var special = (_runs % Cycle) switch
        {
            0 => WithLateAnswers(first, known),
            1 or 5 => WithDivergingLogs(first, known),
            2 => WithDamage(first, known),
            6 => Variation(known),
            Cycle - 1 => WithLostData(_runs % (2 * Cycle) < Cycle ? first : NextCluster(), known),
            _ => null,
        };

        // If --only excludes every fault kind that a mixed schedule uses, fall back to the data corruption and data
        // loss scenarios.
        return special ?? Dense(NextCluster(), known) ?? Dense(first, known)
            ?? WithDamage(first, known) ?? WithLostData(first, known) ?? WithoutFaults(NextCluster(), known);
    }

    /// <summary>Excludes a cluster. Its future runs use the first cluster instead.</summary>
    public void LeaveOut(HuntCluster cluster) => _leftOut.Add(cluster.Name);

    /// <summary>
    /// Builds the weighted list from which cluster configurations are drawn. The first configuration is repeated once
    /// for each cluster size tested at the strongest durability level. The others appear once.
    /// </summary>
    private static List<HuntCluster> ClusterCards(IReadOnlyList<HuntCluster> clusters)
    {
        var sizes = clusters.Count(cluster => cluster.Level == clusters[0].Level);
        return [.. clusters.Skip(1), .. Enumerable.Repeat(clusters[0], sizes)];
    }

    /// <summary>
    /// Creates a run that measures failover and restart times. It forces an election and then restarts a node.
    /// </summary>
    private Trial Timing(HuntCluster cluster, StoreKnowledge known, long maxElectionNanos)
    {
        var hasElections = cluster.Limits is { HasLeader: true, Tolerance: > 0 };
        var electionNanos = hasElections ? maxElectionNanos : 0;
        var schedule = NewSchedule(cluster, known, electionNanos + (3 * Second), cluster.SurvivesOutage);
        if (hasElections)
        {
            var away = schedule.AnyKind(FaultKinds.Partition) ?? schedule.AnyKind(FaultKinds.Pause, FaultKinds.Kill);
            schedule.Add(away, "leader", Schedule.CalmNanos, electionNanos - Schedule.CalmNanos);
        }

        var ends = schedule.AnyKind(FaultKinds.Kill) ?? schedule.AnyKind(FaultKinds.PowerOff, FaultKinds.Stop);
        schedule.Add(ends, "follower", electionNanos + Second, 100 * Milli);
        return Loaded(cluster, known, schedule, "measuring failover and restart times") with { IsTimingRun = true };
    }

    /// <summary>
    /// Creates a run with a dense mix of faults. Returns null if the cluster supports no data-preserving fault.
    /// </summary>
    private Trial? Dense(HuntCluster cluster, StoreKnowledge known)
    {
        var pace = Pace.Of(known, cluster.Limits.Nodes);
        var schedule = NewSchedule(cluster, known, pace.RunNanos, cluster.SurvivesOutage);
        return _dense.Fill(schedule, pace, known, cluster.HasFiles)
            ? Variable(Loaded(cluster, known, schedule)) : null;
    }

    /// <summary>
    /// Creates a run in which the leaders' logs diverge. Returns null if the store has no elections or would lose data
    /// in an outage.
    /// </summary>
    private Trial? WithDivergingLogs(HuntCluster cluster, StoreKnowledge known)
    {
        if (cluster is not { SurvivesOutage: true, Limits: { HasLeader: true, Tolerance: > 0 } })
        {
            return null;
        }

        var pace = Pace.Of(known, cluster.Limits.Nodes);
        var schedule = NewSchedule(cluster, known, pace.RunNanos, allowsOutage: true);
        DenseSchedules.FillWithDivergingLogs(schedule, pace);
        if (schedule.Faults.Count == 0)
        {
            return null;
        }

        var trial = Loaded(cluster, known, schedule, "diverging leader logs");
        return Variable(trial with { Mode = PreferredMode(trial.Load) });
    }

    /// <summary>
    /// Creates a variation of the last run that produced a rare log line. That run may itself be a variation.
    /// </summary>
    private Trial? Variation(StoreKnowledge known)
    {
        var line = known.LastSeeds.Where(each => _variableBySeed.ContainsKey(each.Value)).Select(each => each.Key)
            .OrderBy(each => known.Events[each] * Math.Pow(2, _timesVaried.GetValueOrDefault(each)))
            .ThenBy(each => each.Event, StringComparer.Ordinal)
            .FirstOrDefault();
        if (line is null || !_scope.Events.Contains(EventKind.LogLine))
        {
            return null;
        }

        _timesVaried[line] = _timesVaried.GetValueOrDefault(line) + 1;
        var earlier = _variableBySeed[known.LastSeeds[line]];
        var schedule = NewSchedule(earlier.Cluster, known, earlier.DurationNanos, earlier.AllowsOutage);
        DenseSchedules.FillWithVariation(schedule, Pace.Of(known, earlier.Cluster.Limits.Nodes), earlier.Faults, line);
        var varied = earlier with { Faults = schedule.Faults, Seed = NextSeed(), Theme = $"extra faults on {line.Event}" };
        return varied.Faults.Count == 0 ? null : Variable(varied);
    }

    /// <summary>
    /// Saves a run so that later runs can repeat it with additional faults. The run's faults must not destroy data, so
    /// that a correct store survives the additional faults too.
    /// </summary>
    private Trial Variable(Trial trial)
    {
        _variableBySeed[trial.Seed] = trial;
        return trial;
    }

    /// <summary>
    /// Creates a run that provokes stale reads from a deposed leader. It prefers pinned clients and few keys, because a
    /// client must stay with that leader and read keys that others write.
    /// </summary>
    private Trial? WithLateAnswers(HuntCluster cluster, StoreKnowledge known)
    {
        var pace = Pace.Of(known, cluster.Limits.Nodes);
        var schedule = NewSchedule(cluster, known, 2 * pace.RunNanos, cluster.SurvivesOutage);
        var canBeGiven = schedule.Kinds.Contains(FaultKinds.SlowLink) && schedule.Kinds.Contains(FaultKinds.Pause);
        if (!canBeGiven || cluster.Limits is not { HasLeader: true, Tolerance: > 0 })
        {
            return null;
        }

        DenseSchedules.FillWithLateAnswers(schedule, pace);
        var load = _scope.Loads.MinBy(each => each.Records ?? long.MaxValue)!;
        return Loaded(cluster, known, schedule) with { Load = load, Mode = PreferredMode(load) };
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
        schedule.Add(kind, "follower", Second, Second, kind == FaultKinds.Corrupt ? form : "");

        // Use a closed loop to measure throughput again, because the machine may have been busy during the first run.
        return schedule.Faults.Count == 0 ? null : Loaded(cluster, known, schedule) with { RatePerSecond = null };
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
            schedule.Add(kind, schedule.Any("leader", "follower"), Second, Second);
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

    private HuntCluster NextCluster()
    {
        // Start with the main cluster. Then try a single node, whose runs are short and where no replica can mask data
        // loss.
        var first = _scope.Clusters[0];
        var alone = _scope.Clusters.FirstOrDefault(each => each.Limits.Nodes == 1 && each.Level == first.Level);
        var cluster = (_runs - LearningRuns) switch
        {
            1 => first,
            2 => alone ?? first,
            _ => _clusters.Deal(),
        };
        return _leftOut.Contains(cluster.Name) ? first : cluster;
    }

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

    private Trial Loaded(HuntCluster cluster, StoreKnowledge known, Schedule schedule, string? theme = null)
    {
        // Below these bounds, a run has too few operations to find bugs. Above them, checking takes too long.
        const double MinRate = 50, MinGoodput = 1_000, MaxGoodput = 10_000;
        var rate = _rateShares.Deal() * Math.Clamp(known.Goodput ?? MinGoodput, MinGoodput, MaxGoodput);
        rate = Math.Min(rate, known.Goodput * 0.7 ?? rate);

        // Benchmark workloads get only a small share of the runs.
        var loads = _runs % RunsPerOtherLoad == 0 ? _otherLoads ?? _loads : _loads;
        return TrialOf(cluster, loads.Deal()) with
        {
            Faults = schedule.Faults,
            DurationNanos = schedule.Limits.DurationNanos,
            AllowsOutage = schedule.Limits.AllowOutage && schedule.Faults.Count > 0,
            RatePerSecond = Math.Max(MinRate, Math.Round(rate / _scope.Jobs / 10) * 10),
            Settings = NextSettings(),
            Theme = theme,
        };
    }

    private Trial TrialOf(HuntCluster cluster, HuntLoad load)
    {
        var modes = ModesOf(load);
        var isPreferred = _runs <= LearningRuns || _random.Below(4) > 0;
        var mode = isPreferred ? PreferredMode(load) : modes[_random.Below(modes.Count)];
        return new Trial(cluster, load, mode, NextSeed());
    }

    /// <summary>
    /// Returns the best client mode that the workload supports. Clients pinned to one node are preferred, because only
    /// they keep using a deposed leader or a lagging follower.
    /// </summary>
    private ClientMode PreferredMode(HuntLoad load) =>
        ModesOf(load).MaxBy(mode => mode switch { ClientMode.Pinned => 2, ClientMode.Independent => 1, _ => 0 });

    private IReadOnlyList<ClientMode> ModesOf(HuntLoad load) =>
        _scope.Workloads.First(each => each.Name == load.Workload).Modes;

    private ulong NextSeed() => (ulong)_random.Below(int.MaxValue);
}
