using Testbed.Operations;

namespace Testbed.Results;

/// <summary>The sums over the reads, the writes, or all operations of a period, and the rule for keeping up.</summary>
internal sealed class KindSums
{
    /// <summary>So few failures in a stage are no sign of overload, even at a low rate.</summary>
    private const int NegligibleOperations = 5;

    /// <summary>Random arrivals can queue this many operations at a store that is well below its capacity.</summary>
    private const int LongestRandomQueue = 15;

    /// <summary>A store whose mean service time has grown by this factor has a queue of its own.</summary>
    private const double BusyServiceFactor = 2;

    /// <summary>A kind that waits this many times longer than the other does not share its queue.</summary>
    private const double SeparateWaitFactor = 10;

    /// <summary>A pause of the harness that lasts this long, with its aftermath, may make requests time out.</summary>
    private const long HarmfulPauseNanos = 1_000_000_000;

    /// <summary>The most by which an idle store's mean latency is assumed to exceed twice its lowest.</summary>
    private const double MaxIdleSpreadNanos = 250_000_000;

    // The operations that were due in the period, and those that ended in it. Both are indexed by outcome.
    private readonly long[] _due = new long[OutcomeNames.Count];
    private readonly long[] _ended = new long[OutcomeNames.Count];

    // The operations that would have ended in the period if none had waited.
    private long _expected;
    private long _answered;
    private long _retries;
    private long _unsent;
    private double _latencyNanos;
    private double _waitNanos;
    private double _lagNanos;
    private double _queuedNanos;
    private double _answeredServiceNanos;
    private double _answeredNormalNanos;

    public long Offered => _due.Sum();

    public long Attempts => Offered - Due(Outcome.Shed) + _retries - _unsent;

    public long Good => _ended[(int)Outcome.Ok] + _ended[(int)Outcome.NotFound];

    /// <summary>The answers that the store gave in the period. Unlike goodput, distance does not shift them.</summary>
    public long Served { get; private set; }

    public double? MeanServiceNanos => _answered == 0 ? null : _answeredServiceNanos / _answered;

    /// <summary>The spread of the latencies. It is limited, since every step may have had a backlog.</summary>
    public double? SpreadNanos
    {
        get
        {
            var normal = _answeredNormalNanos / Math.Max(1, _answered);
            return MeanServiceNanos is { } mean ? Math.Clamp(mean - normal, 0, normal + MaxIdleSpreadNanos) : null;
        }
    }

    private long Failed => Offered - _answered;

    public long Due(Outcome outcome) => _due[(int)outcome];

    public void AddDue(Outcome outcome, in WindowSample sample)
    {
        _due[(int)outcome]++;
        _retries += sample.Retries;
        _unsent += sample.Sent.Unsent;
        _latencyNanos += sample.LatencyNanos;
        _waitNanos += Math.Max(0, sample.LatencyNanos - sample.NormalNanos);
        _lagNanos += sample.LagNanos;
        _queuedNanos += sample.PoolWaitNanos;
        if (outcome.IsAnswer())
        {
            _answered++;
            _answeredServiceNanos += sample.ServiceNanos;
            _answeredNormalNanos += sample.NormalNanos;
        }
    }

    public void AddExpected() => _expected++;

    public void AddServed() => Served++;

    public void AddEnded(Outcome outcome) => _ended[(int)outcome]++;

    public void Add(KindSums other)
    {
        for (var i = 0; i < OutcomeNames.Count; i++)
        {
            _due[i] += other._due[i];
            _ended[i] += other._ended[i];
        }

        Served += other.Served;
        _expected += other._expected;
        _answered += other._answered;
        _retries += other._retries;
        _unsent += other._unsent;
        _latencyNanos += other._latencyNanos;
        _waitNanos += other._waitNanos;
        _lagNanos += other._lagNanos;
        _queuedNanos += other._queuedNanos;
        _answeredServiceNanos += other._answeredServiceNanos;
        _answeredNormalNanos += other._answeredNormalNanos;
    }

    /// <summary>
    /// Returns true if these operations were spared the waits or failures of the other kind. A rare kind may only seem
    /// to keep up, because it has too few operations to show a backlog.
    /// </summary>
    public bool IsSparedFrom(KindSums behind)
    {
        var wasQuick = SeparateWaitFactor * _waitNanos / Offered < behind._waitNanos / behind.Offered;
        var expectedFailures = (double)Offered * behind.Failed / behind.Offered;
        return Offered >= NegligibleOperations && Failed == 0
            && (wasQuick || expectedFailures >= 2 * NegligibleOperations);
    }

    /// <summary>Returns one of <see cref="StageLimits"/>.</summary>
    /// <param name="paused">The harness's pauses that touch the period, including their aftermath.</param>
    public string Limit(Period time, Context context, List<Period> paused)
    {
        // Even an idle store has more operations in flight at a higher rate, and their number varies by chance.
        var rate = Offered / (double)time.Length;
        var rise = Math.Max(0, rate - context.RateBefore) * context.IdleSpreadNanos;
        var chance = 3 * Math.Sqrt((rate + context.RateBefore) * context.IdleSpreadNanos);
        var late = _expected - Good - _ended[(int)Outcome.Aborted] - rise;

        // The steps of a ramp share the allowances for chance. Otherwise a rare kind could slip a little in each.
        var earlier = context.EarlierSteps;
        var backlog = earlier._expected - earlier._ended.Sum() - (context.RateBefore * context.IdleSpreadNanos);
        var randomQueue = Math.Clamp((earlier.Offered + Offered) / 2, NegligibleOperations, LongestRandomQueue);
        var share = (1 - ServiceRules.NormalGoodput) * Offered;
        var tolerated = Math.Max(share, NegligibleOperations - earlier.Failed);
        var toleratedLate = Math.Max(share, Math.Max(chance, randomQueue) - Math.Max(0, backlog));

        // Responses to an earlier backlog do not make up for this period's own failures.
        if (Offered == 0 || (Failed <= tolerated && late <= toleratedLate))
        {
            return StageLimits.None;
        }

        // Any long pause can cause timeouts, but only one at the end leaves operations in flight.
        var heldUp = rate * paused.Where(pause => pause.Until > time.Until).Sum(pause => pause.Length / 2);
        var timedOut = rate * paused.Where(pause => pause.Length >= HarmfulPauseNanos).Sum(pause => pause.Length);
        var isPauseToBlame = Failed <= tolerated + timedOut
            && late <= toleratedLate + heldUp + Math.Min(Failed, timedOut);
        if (isPauseToBlame || _lagNanos > _latencyNanos / 2)
        {
            return StageLimits.Harness;
        }

        // A busy store fills the client's pool and the generator's slots too, so those do not show who is slow.
        var isStoreIdle = MeanServiceNanos <= BusyServiceFactor * context.IdleServiceNanos;
        if (isStoreIdle && _queuedNanos > _latencyNanos / 2)
        {
            return StageLimits.Pool;
        }

        var isOnlyShed = Failed > 0 && Failed == Due(Outcome.Shed) && _retries == 0;
        return isStoreIdle && isOnlyShed ? StageLimits.Harness : StageLimits.Store;
    }

    /// <summary>The facts about the same kind in other periods.</summary>
    /// <param name="IdleServiceNanos">The mean service time in the calmest step.</param>
    /// <param name="IdleSpreadNanos">The <see cref="SpreadNanos"/> of the calmest step.</param>
    /// <param name="RateBefore">The operations that were due per nanosecond in the previous step.</param>
    /// <param name="EarlierSteps">The sums over the earlier steps of the same ramp.</param>
    public sealed record Context(
        double? IdleServiceNanos, double IdleSpreadNanos, double RateBefore, KindSums EarlierSteps);
}
