namespace Testbed.Simulator;

internal sealed partial class SimCluster
{
    /// <summary>The timeout for operations issued after all faults are healed, which must succeed.</summary>
    public const long HealedTimeoutMicros = 10_000_000;

    // The time allowed after healing to elect a leader, reconnect, and stop suspecting healthy nodes.
    private const long GraceMicros = 5_000_000;
    private const long ServeMicros = 2_000_000;
    private const long RestTimeoutMicros = 120_000_000;
    private const long RestStepMicros = 100_000;

    public bool Healed { get; private set; }

    /// <summary>True while logical clients may start new operations.</summary>
    public bool Submits { get; private set; } = true;

    /// <summary>Operations that begin at or after this time must succeed.</summary>
    public long ServingSince { get; private set; } = long.MaxValue;

    private void RunPhases()
    {
        foreach (var node in _nodes)
        {
            node.PlanBoot(1 + Queue.Count);
        }

        foreach (var client in Clients)
        {
            client.Boot();
        }

        _faults.Plan();
        RunUntil(Shape.FaultyMicros);
        Heal();
        RunUntil(Now + GraceMicros);
        BeginAgain();
        if (Checks.IsLost())
        {
            // A cluster in the LOST state may refuse requests, but must not return wrong data. The linearizability
            // check verifies this.
            RunUntil(Now + ServeMicros);
            if (!Shape.Cores.CanReset)
            {
                return;
            }

            GiveUp();
        }

        Serve();
        Rest();
        Checks.AtRest();
        ReadAll();
    }

    private void BeginAgain()
    {
        if (!Checks.IsUnborn())
        {
            return;
        }

        Note("unborn", "too few nodes completed the bootstrap; restarting all nodes");
        foreach (var node in _nodes)
        {
            node.Die(power: false);
            node.PlanBoot(Now + 1);
        }

        RunUntil(Now + GraceMicros);
    }

    private void RunUntil(long time)
    {
        Queue.Add(time, SimEventKind.Phase, 0);
        while (Now < time)
        {
            Step();
        }
    }

    private void Heal()
    {
        Note("heals", "all faults are healed");
        _faults.EndAll();
        Healed = true;
        foreach (var node in _nodes)
        {
            node.Disk.Restore();
            node.MakeRoom();
            node.Resume();
            node.Boot();
        }

        foreach (var client in Clients)
        {
            client.Resume();
        }
    }

    /// <summary>Checks that the cluster serves every client, and waits for operations in flight to complete.</summary>
    private void Serve()
    {
        ServingSince = Now;
        RunUntil(Now + ServeMicros);
        Submits = false;
        var end = Now + HealedTimeoutMicros + GraceMicros;
        while (Now < end && _clients.Any(client => client.Busy > 0))
        {
            RunUntil(Now + RestStepMicros);
        }

        foreach (var client in Clients)
        {
            var failure = client.LateFailure
                ?? (client.Busy > 0 ? "an operation never completed"
                    : client.ServedLate == 0 ? "no operation received a response" : null);
            if (failure is not null)
            {
                throw new SimulationViolation(
                    $"the cluster is unavailable after all faults were healed: {failure}; {Checks.Describe()}");
            }
        }
    }

    private void Rest()
    {
        var end = Now + RestTimeoutMicros;
        while (!Checks.IsAtRest())
        {
            if (Now >= end)
            {
                throw new SimulationViolation($"the nodes do not converge: {Checks.Describe()}");
            }

            RunUntil(Now + RestStepMicros);
        }
    }

    /// <summary>Reads every key with a fresh client.</summary>
    private void ReadAll()
    {
        var reader = _clients[^1];
        reader.Boot();
        RunUntil(Now + 1_000_000);
        for (var key = 0; key < Shape.Keys; key++)
        {
            var answered = reader.ServedLate;
            reader.Read(key, HealedTimeoutMicros);
            var end = Now + HealedTimeoutMicros + 1_000_000;
            while (Now < end && reader.Busy > 0)
            {
                Step();
            }

            if (reader.ServedLate == answered)
            {
                throw new SimulationViolation($"the final read of key {key} failed: {reader.LateFailure}");
            }
        }
    }
}
