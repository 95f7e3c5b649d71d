using Testbed.Faults;

namespace Testbed.Simulator;

/// <summary>Generates a run's random faults from its seed.</summary>
internal static class FaultSampler
{
    private const int MaxFaults = 400;
    private const int MaxRestartRounds = 2;
    private const long FirstMicros = 300_000;

    public static List<SimFault> Draw(ClusterShape shape)
    {
        var random = SimRandom.For(shape.Seed, Concern.Faults, (int)shape.Strategy);
        var kinds = Kinds(shape);
        var faults = new List<SimFault>();
        var busyUntil = new List<(long Until, int Takes)>();
        var min = shape.LeadersSleep ? 3 * shape.ElectionMicros : 5_000;
        var at = (shape.Volatile && shape.Cores.ChangesMembers ? 0 : FirstMicros)
            + random.Below(shape.FaultGapMicros);
        for (var number = 1; at < shape.FaultyMicros && number <= MaxFaults && kinds.Count > 0; number++)
        {
            var kind = kinds[(int)random.Below(kinds.Count)];
            var fault = new SimFault
            {
                Number = number,
                Kind = kind,
                Target = (random.OneIn(2) || shape.LeadersSleep) && shape.Cores.HasLeader
                    ? FaultTarget.Leader
                    : FaultTarget.Node((int)random.Below(shape.Nodes)),
                AtMicros = at,
                ForMicros = min + random.Below(kind.MaxMicros(shape)),
                Detail = random.Next(),
            };
            at += 10_000 + random.Below(shape.FaultGapMicros);
            busyUntil.RemoveAll(busy => busy.Until <= fault.AtMicros);
            var takes = kind.Takes(fault, shape.Nodes);
            if (shape.WithinTolerance && takes > 0
                && takes + busyUntil.Sum(busy => busy.Takes) > shape.Tolerated)
            {
                continue;
            }

            busyUntil.Add((fault.AtMicros + fault.ForMicros, takes));
            faults.Add(fault);
        }

        return [.. faults, .. Restarts(shape), .. ShortLogs(shape)];
    }

    /// <summary>Generates rolling restarts for a third of the seeds, independently of other faults.</summary>
    private static IEnumerable<SimFault> Restarts(ClusterShape shape)
    {
        var random = SimRandom.For(shape.Seed, Concern.Operators, (int)shape.Strategy);
        var rounds = random.OneIn(3) ? random.Between(1, MaxRestartRounds) : 0;
        for (var round = 1; round <= rounds; round++)
        {
            var at = FirstMicros + random.Below(shape.FaultyMicros / 2);
            yield return new SimFault
            {
                Number = MaxFaults + round,
                Kind = SimFaultKinds.RollingRestart,
                Target = FaultTarget.Node((int)random.Below(shape.Nodes)),
                AtMicros = at,
                ForMicros = Math.Max(1, shape.FaultyMicros - at),
                Detail = random.Next(),
            };
        }
    }

    /// <summary>
    /// Generates log truncations for a third of the clusters with disks, independently of other faults.
    /// </summary>
    private static IEnumerable<SimFault> ShortLogs(ClusterShape shape)
    {
        var random = SimRandom.For(shape.Seed, Concern.ShortLogs, (int)shape.Strategy);
        var count = !shape.Volatile && random.OneIn(3) ? random.Between(1, 4) : 0;
        for (var i = 1; i <= count; i++)
        {
            yield return new SimFault
            {
                Number = MaxFaults + MaxRestartRounds + i,
                Kind = SimFaultKinds.ShortLog,
                Target = FaultTarget.Node((int)random.Below(shape.Nodes)),
                AtMicros = random.Between(FirstMicros, shape.FaultyMicros - 1),
                ForMicros = 5_000 + random.Below(shape.FaultMicros),
                Detail = random.Next(),
            };
        }
    }

    private static List<SimFaultKind> Kinds(ClusterShape shape)
    {
        var kinds = SimFaultKinds.Drawn
            .Where((kind, place) => ((shape.FaultKinds >> place) & 1) != 0 && kind.Suits(shape)).ToList();
        if (shape.Operates)
        {
            // Give these kinds more weight, because a membership change takes several requests.
            kinds.AddRange([SimFaultKinds.MemberAdd, SimFaultKinds.MemberAdd, SimFaultKinds.MemberRemove,
                SimFaultKinds.LeaderTransfer]);
        }

        if (shape.Cores.ChangesMembers && (shape.Volatile || shape.Wipes))
        {
            var forgets = shape.Volatile ? SimFaultKinds.Kill : SimFaultKinds.Wipe;
            kinds.AddRange([forgets, forgets, forgets]);
        }

        return kinds;
    }
}
