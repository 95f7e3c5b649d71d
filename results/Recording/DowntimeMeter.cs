using System.Collections;
using Testbed.Operations;

namespace Testbed.Results;

/// <summary>
/// Measures read and write downtime at a resolution of 10 ms. Downtime runs from the first operation that gets no
/// response until the next response of the same kind. Gaps shorter than 100 ms are treated as latency. An outage counts
/// the same whether operations block or fail. Used only by the collector thread.
/// </summary>
internal sealed class DowntimeMeter
{
    private const long SlotNanos = 10_000_000;
    private const int FewestSlots = 10;

    private readonly Answers _reads = new();
    private readonly Answers _writes = new();

    /// <summary>Adds a completed operation. Operations may be added in any order.</summary>
    public void Add(OperationType type, Outcome outcome, long intendedNanos, long latencyNanos)
    {
        var from = Math.Max(0, intendedNanos);
        (OperationNames.IsRead(type) ? _reads : _writes).Add(
            (int)(from / SlotNanos), (int)((from + latencyNanos) / SlotNanos),
            outcome.IsAnswer());
    }

    public IReadOnlyList<DowntimeMetrics> Metrics(IReadOnlyList<PhaseSpan> phases, long endNanos)
    {
        var reads = _reads.Silences(endNanos);
        var writes = _writes.Silences(endNanos);
        var either = Union([.. reads, .. writes]);
        var measured = phases.Where(phase => PhaseNames.IsMeasured(phase.Name)).ToList();
        return
        [
            .. measured.Select(phase => phase.Name).Distinct().Select(
                name => Within(name, [.. measured.Where(phase => phase.Name == name)])),
            Within(PhaseNames.Measured, measured),
        ];

        DowntimeMetrics Within(string name, List<PhaseSpan> spans) =>
            new(name, Overlap(reads, spans), Overlap(writes, spans), Overlap(either, spans));
    }

    private static long Overlap(List<Silence> silences, List<PhaseSpan> spans) =>
        spans.Sum(span => silences.Sum(silence => Math.Max(
            0, Math.Min(silence.ToNanos, span.EndNs) - Math.Max(silence.FromNanos, span.StartNs))));

    private static List<Silence> Union(List<Silence> silences)
    {
        var union = new List<Silence>();
        foreach (var silence in silences.OrderBy(silence => silence.FromNanos))
        {
            if (union.Count > 0 && silence.FromNanos <= union[^1].ToNanos)
            {
                union[^1] = union[^1] with { ToNanos = Math.Max(union[^1].ToNanos, silence.ToNanos) };
            }
            else
            {
                union.Add(silence);
            }
        }

        return union;
    }

    private readonly record struct Silence(long FromNanos, long ToNanos);

    /// <summary>
    /// Keeps two bits per time slot: whether a response arrived, and whether an operation was waiting. That is at most
    /// 50 bytes per second, which suits runs of any length.
    /// </summary>
    private sealed class Answers
    {
        private readonly BitArray _answered = new(1024);
        private readonly BitArray _waited = new(1024);

        /// <summary>Records an operation that was scheduled in slot <c>from</c> and ended in slot <c>to</c>.</summary>
        public void Add(int from, int to, bool isAnswered)
        {
            if (to >= _answered.Length)
            {
                _answered.Length = Math.Max(to + 1, _answered.Length * 2);
                _waited.Length = _answered.Length;
            }

            if (isAnswered)
            {
                _answered[to] = true;
            }

            // An operation that failed immediately also counts as waiting for a response.
            for (var slot = from; slot < to || (slot == from && !isAnswered); slot++)
            {
                _waited[slot] = true;
            }
        }

        public List<Silence> Silences(long endNanos)
        {
            var silences = new List<Silence>();
            var from = -1;
            for (var slot = 0; slot < _answered.Length; slot++)
            {
                if (_answered[slot])
                {
                    Close(slot * SlotNanos);
                    from = -1;
                }
                else if (from < 0 && _waited[slot])
                {
                    from = slot;
                }
            }

            Close(endNanos);
            return silences;

            void Close(long nanos)
            {
                if (from >= 0 && nanos - (from * SlotNanos) >= FewestSlots * SlotNanos)
                {
                    silences.Add(new Silence(from * SlotNanos, nanos));
                }
            }
        }
    }
}
