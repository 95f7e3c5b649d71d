using CsCheck;
using Testbed.Checker;

namespace Testbed.Tests.Unit.Checker;

public sealed class ValueClustersTests
{
    /// <summary>Ends in order, a few places off, in no order, and with many that are the same.</summary>
    [Fact]
    public void Clusters_are_sorted_as_one_sort_does_it_whatever_their_order()
    {
        var draw = Gen.Select(Gen.Int[0, 1_000].Array[0, 200], Gen.Int[0, 3], Gen.Int[1, 1_000]);
        var clusters = new ValueClusters();
        draw.Sample((offsets, step, spread) =>
        {
            var ends = offsets.Select((offset, i) => (i * step * 10L) + (offset % spread)).ToArray();
            clusters.Begin(ends.Length);
            for (var i = 0; i < ends.Length; i++)
            {
                Assert.True(clusters.TryAdd(new ValueCluster
                {
                    Value = (ulong)i + 1, Write = i, Acknowledged = true, FirstEnd = ends[i], FirstEndBy = i,
                    LastStart = ends[i], LastStartBy = i, LastSeen = ends[i],
                }));
            }

            clusters.Sort();
            var expected = Enumerable.Range(0, ends.Length).ToArray();
            Array.Sort(ends, expected);
            Assert.Equal(expected, clusters.Sorted.ToArray().Select(cluster => cluster.Write));
        }, iter: 3_000, threads: 1);
    }
}
