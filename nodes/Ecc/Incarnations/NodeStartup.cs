using Testbed.Wire;

namespace Testbed.Ecc;

/// <summary>
/// Determines a node's initial state at startup and after a reset. The node either resumes the state in its log, or
/// starts empty and must register.
/// </summary>
internal sealed class NodeStartup(
    EccOptions options, IncarnationLog log, Readiness readiness, Registration registration, Renewal renewal)
{
    /// <summary>
    /// The start of 2020 in Unix seconds. Clock-based incarnation numbers count from this epoch and stay within range
    /// until 2037.
    /// </summary>
    private const long Year2020 = 1_577_836_800;

    /// <summary>
    /// The nonce shared by all processes that use a node's original log, so that peers treat them as one process.
    /// </summary>
    private const ulong FirstLogsNonce = 1;

    /// <summary>Sets the initial state after the log has been replayed.</summary>
    internal void Start(ulong random)
    {
        var rejoins = options.Amnesia && !log.HasIdentity;
        var isEmpty = log.IsEmpty || rejoins;
        if (log.MustRegister || (isEmpty && (options.Mutants & EccMutants.EmptyNodeVotes) == 0))
        {
            rejoins |= log.Rejoins;
            var nonce = options.Nonce != 0 ? options.Nonce : random;

            // The peers may have bootstrapped the cluster with this log's previous process. They recognise it by its
            // nonce, and it has acknowledged nothing.
            var mayBeFounder = log.MustRegister && !rejoins;
            registration.Begin(rejoins, rejoins ? 1u : 0, mayBeFounder ? log.Nonce : nonce);
        }
        else if (readiness.IsStarting)
        {
            // Before 0.12.0, an initial member logged no identity. This log contains its full history.
            readiness.Begin(0, FirstLogsNonce);
            readiness.AllReady();
        }
        else
        {
            registration.Founders = options.FormerNote;
        }

        // This record comes last, because a new log that a crash cut off after it would look like such an old one.
        log.AppendLife();
    }

    /// <summary>Starts a new registration after the operator has reset the node.</summary>
    internal void BeginAnew(long wallMicros)
    {
        // If all nodes have lost their state, no record of earlier incarnations remains, even from a previous reset.
        // Derive the new one from the clock so that it exceeds them all (invariant E7).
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
