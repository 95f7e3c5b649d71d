using System.Numerics;
using Testbed.Workloads;

namespace Testbed.Harness.Load;

/// <summary>A bitmap of the keys that the generator has tried to write, indexed by record number.</summary>
internal sealed class WrittenKeys
{
    private ulong[] _bits = new ulong[1024];
    private (long First, long Count) _distant;

    public long Count { get; private set; }

    public void Mark(in WorkloadOperation write)
    {
        if (write.Steps is null)
        {
            Mark(write.Key);
            return;
        }

        foreach (var step in write.Steps.Where(step => step.Appended is not null))
        {
            Mark(step.Key);
        }
    }

    public void Mark(long key)
    {
        var word = key >> 6;
        if (word >= _bits.Length)
        {
            Array.Resize(ref _bits, (int)Math.Min(Math.Max(word + 1, _bits.Length * 2L), Array.MaxLength));
        }

        var bit = 1UL << (int)(key & 63);
        if ((_bits[word] & bit) == 0)
        {
            _bits[word] |= bit;
            Count++;
        }
    }

    /// <summary>Adds the only range of keys that is too far above the others for the bitmap.</summary>
    public void SetDistant(long first, long count)
    {
        Count += count - _distant.Count;
        _distant = (first, count);
    }

    public IEnumerable<long> All()
    {
        for (long word = 0; word < _bits.Length; word++)
        {
            for (var bits = _bits[word]; bits != 0; bits &= bits - 1)
            {
                yield return (word << 6) + BitOperations.TrailingZeroCount(bits);
            }
        }

        for (long i = 0; i < _distant.Count; i++)
        {
            yield return _distant.First + i;
        }
    }
}
