using Testbed.Wire;

namespace Testbed.Ecc;

/// <summary>
/// Coordinates the node's components during state changes: startup, completed registration and an operator's reset.
/// </summary>
internal sealed class NodeLife(
    int self, Replica replica, FenceTable fences, IncarnationLog log, Readiness readiness, NodeStartup standing,
    OperationEngine engine, Rebuild rebuild, OrphanSweep orphans, RepairQueue repairs, DigestExchange digests)
{
    internal void Recover(byte recordType, ReadOnlyMemory<byte> payload)
    {
        switch (recordType)
        {
            case ReplicaRecords.Reset:
                replica.Clear();
                fences.Clear();
                break;
            case ReplicaRecords.Fence:
                fences.Recover(payload.Span);
                break;
            default:
                if (!log.TryRecover(recordType, payload))
                {
                    replica.Recover(recordType, payload);
                }

                break;
        }
    }

    /// <summary>Logs the node's identity and fences again at the start of a checkpoint.</summary>
    internal void AppendStanding()
    {
        log.AppendIdentity();
        fences.AppendAll();
    }

    /// <summary>Starts the node after its log has been replayed.</summary>
    internal void Start(ulong random)
    {
        replica.Held.BeginAges(engine.NowMicros);
        standing.Start(random);
        if (!readiness.IsReady)
        {
            rebuild.CameBackEmpty(engine.NowMicros);
        }

        if (!readiness.IsStarting)
        {
            engine.LinkUp(self);
        }

        if (readiness.Standing == EccStanding.Recovering)
        {
            rebuild.Begin(engine.NowMicros);
        }
    }

    /// <summary>Applies the state change caused by a registration reply.</summary>
    internal void Follow(StandingChange change)
    {
        if (change == StandingChange.None)
        {
            return;
        }

        // Replies from this node's previous incarnation are now invalid, so locally coordinated operations must resend
        // their requests to the local replica.
        engine.LinkUp(self);
        if (change == StandingChange.Registered)
        {
            rebuild.Begin(engine.NowMicros);
        }

        // A node registers as incarnation 0 only on its first start in a newly bootstrapped cluster.
        if (change == StandingChange.Founded
            || (change == StandingChange.Registered && readiness.Incarnation == 0))
        {
            rebuild.NothingToRebuild();
        }
    }

    /// <summary>Discards all data and abandons all work in progress.</summary>
    internal void BeginAnew(long wallMicros)
    {
        log.AppendReset();
        replica.Clear();
        fences.Clear();
        rebuild.Abandon();
        orphans.Abandon();
        engine.AbandonAll();
        repairs.Clear();
        digests.BeginAnew();
        engine.LinkDown(self);
        rebuild.CameBackEmpty(engine.NowMicros);
        standing.BeginAnew(wallMicros);
    }
}
