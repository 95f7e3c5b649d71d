using HdrHistogram;
using Testbed.Operations;

namespace Testbed.Results;

/// <summary>
/// The metrics for the status line. Rates and latencies cover the operations that completed in the last full second.
/// </summary>
/// <param name="GoodputPerSecond">The rate of operations with an ok or not-found outcome.</param>
/// <param name="ReadP99Us">The p99 latency of successful reads and scans, or null if there were none.</param>
/// <param name="WriteP99Us">The p99 latency of all other successful operations, or null if there were none.</param>
/// <param name="Ok">The number of successful operations so far.</param>
/// <param name="Failures">The number of failed, unknown or corrupt operations so far.</param>
/// <param name="Shed">The number of operations dropped without being sent so far.</param>
public sealed record LiveMetrics(
    string Phase, double GoodputPerSecond, double? ReadP99Us, double? WriteP99Us, long Ok, long Failures, long Shed);

/// <summary>Computes <see cref="LiveMetrics"/>. Used only by the collector thread.</summary>
internal sealed class LiveMeter
{
    private const long SecondNanos = 1_000_000_000;

    private readonly LongHistogram _reads = Histograms.Create();
    private readonly LongHistogram _writes = Histograms.Create();
    private long _since = -1;
    private long _ok;
    private long _failures;
    private long _shed;
    private long _okBefore;

    public LiveMetrics Metrics { get; private set; } = new(PhaseBook.Unnamed, 0, null, null, 0, 0, 0);

    public void Add(OperationType type, Outcome outcome, long latencyNanos)
    {
        switch (outcome)
        {
            case var _ when outcome.IsAnswer():
                _ok += outcome == Outcome.Aborted ? 0 : 1;
                (OperationNames.IsRead(type) ? _reads : _writes).RecordValue(latencyNanos);
                break;
            case Outcome.Shed:
                _shed++;
                break;
            default:
                _failures++;
                break;
        }
    }

    public void Tick(long nowNanos, string phase)
    {
        if (_since < 0)
        {
            _since = nowNanos;
        }

        var elapsed = nowNanos - _since;
        if (elapsed < SecondNanos)
        {
            Metrics = Metrics with { Phase = phase, Ok = _ok, Failures = _failures, Shed = _shed };
            return;
        }

        var seconds = elapsed / (double)SecondNanos;
        Metrics = new LiveMetrics(
            phase, (_ok - _okBefore) / seconds, Histograms.MicrosAt(_reads, 99),
            Histograms.MicrosAt(_writes, 99), _ok, _failures, _shed);
        _since = nowNanos;
        _okBefore = _ok;
        _reads.Reset();
        _writes.Reset();
    }
}
