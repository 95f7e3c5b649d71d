using System.Runtime.CompilerServices;

namespace Testbed.Erasure;

/// <summary>
/// The indices of the missing data elements in ascending order, and the matrix that reconstructs them from k source
/// elements.
/// </summary>
internal sealed record DecodePlan(byte[] Missing, MatrixProduct Product);

/// <summary>
/// Caches decode plans by the bit set of their source elements. When the cache is full, the oldest plan is evicted.
/// </summary>
internal sealed class DecodePlanCache(ReedSolomon code)
{
    /// <summary>
    /// The maximum number of cached plans. This covers every erasure pattern of codes up to (9,6). Larger codes use
    /// only a few patterns at a time.
    /// </summary>
    public const int Capacity = 128;

    private readonly Dictionary<ulong, DecodePlan> _plans = [];
    private readonly Queue<ulong> _order = [];

    // Failed nodes tend to stay down, so the same erasure pattern usually repeats.
    private ulong _lastSet;
    private DecodePlan? _last;

    public int Count => _plans.Count;

    /// <summary>
    /// Returns the plan for k <paramref name="sources"/>, which must be in ascending order. <paramref name="set"/>
    /// holds the same indices as a bit set.
    /// </summary>
    public DecodePlan Get(ulong set, ReadOnlySpan<byte> sources) =>
        _last is not null && set == _lastSet ? _last : Find(set, sources);

    [MethodImpl(MethodImplOptions.NoInlining)]
    private DecodePlan Find(ulong set, ReadOnlySpan<byte> sources)
    {
        if (!_plans.TryGetValue(set, out var plan))
        {
            byte[] missing = [.. Enumerable.Range(0, code.DataElements).Select(i => (byte)i).Except(sources.ToArray())];
            plan = new DecodePlan(missing, code.Prepare(CodingMatrix.Recovery(code.Generator, sources, missing)));
            if (_plans.Count == Capacity)
            {
                _plans.Remove(_order.Dequeue());
            }

            _plans.Add(set, plan);
            _order.Enqueue(set);
        }

        _lastSet = set;
        return _last = plan;
    }
}
