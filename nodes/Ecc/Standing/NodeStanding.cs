using Testbed.Wire;

namespace Testbed.Ecc;

/// <summary>
/// Decides how a node begins, at a start and after a reset: with the standing that its log gives, or without
/// memory, and then it has to register.
/// </summary>
internal sealed class NodeStanding(
    EccOptions options, StandingLog log, Readiness readiness, Registration registration, Renewal renewal)
{
    /// <summary>In seconds since 1970. Incarnations counted from there suffice until 2037.</summary>
    private const long Year2020 = 1_577_836_800;

    /// <summary>All processes that go on with a node's first log are one to its peers.</summary>
    private const ulong FirstLogsNonce = 1;

    /// <summary>The process starts, and its log has been replayed.</summary>
    internal void Start(ulong random)
    {
        log.AppendLife();
        var rejoins = options.Amnesia && !log.HasIdentity;
        var isEmpty = options.Volatile || rejoins;
        if (log.MustRegister || (isEmpty && (options.Mutants & EccMutants.EmptyNodeVotes) == 0))
        {
            rejoins |= log.Rejoins;
            registration.Begin(rejoins, rejoins ? 1u : 0, options.Nonce != 0 ? options.Nonce : random);
        }
        else if (readiness.IsStarting)
        {
            // No incarnation was ever taken: this log has been complete from the start, whichever process
            // reads it.
            readiness.Begin(0, FirstLogsNonce);
            readiness.AllReady();
        }
    }

    /// <summary>The operator gave all data up: the node begins anew.</summary>
    internal void BeginAnew(long wallMicros)
    {
        // If every node has lost its memory, nobody knows which incarnations there were (E7), not even those
        // of an earlier reset. The clock gives one above them all.
        var seconds = (uint)Math.Clamp(
            (wallMicros / 1_000_000) - Year2020, 0, EccRegister.MaxIncarnations / 2);
        var incarnation = Math.Max(readiness.Incarnation + 1, seconds);
        var nonce = new SplitMix64(readiness.Nonce + options.Nonce + incarnation).Next();
        registration.Begin(rejoins: false, incarnation, nonce);
    }

    internal void Report(IStatusSink sink, bool isLost)
    {
        sink.Gauge("ready", readiness.IsReady ? 1 : 0);
        sink.Text("standing", isLost ? "lost" : readiness.Standing switch
        {
            EccStanding.Starting => "starting",
            EccStanding.Recovering => "recovering",
            _ => "ready",
        });
        sink.Gauge("lost", isLost ? 1 : 0);
        sink.Gauge("incarnation", readiness.Incarnation);
        sink.Counter("renewals", renewal.Renewals);
    }
}
