using CsCheck;
using Testbed.Workloads;

namespace Testbed.Tests.Unit.Workloads;

public sealed class StreamPartTests
{
    private const int Drawn = 3_000;

    [Fact]
    public void The_parts_of_a_stream_are_the_whole_stream_and_share_no_record() =>
        Gen.Select(Gen.ULong, Gen.Int[1, 7], Gen.OneOf("a", "d", "e", "f")).Sample((seed, parts, name) =>
        {
            var spec = WorkloadSpec.Parse(WorkloadFile.Shipped(name)!, ["recordcount=100"]).Spec!;
            var whole = new OperationStream(spec, seed);
            var expected = Enumerable.Range(0, Drawn).Select(_ => whole.Next()).ToList();

            var shares = Enumerable.Range(0, parts)
                .Select(part => Share(new StreamPart(new OperationStream(spec, seed), part, parts))).ToList();

            Assert.Equal(expected, shares.SelectMany(share => share).OrderBy(each => each.Sequence));
            Assert.Equal(
                expected.Select(operation => operation.Key).Distinct().Count(),
                shares.Sum(share => share.Select(operation => operation.Key).Distinct().Count()));
        }, iter: 20);

    private static List<WorkloadOperation> Share(StreamPart part)
    {
        var share = new List<WorkloadOperation>();
        while (part.SkipToOwn() && part.Next() is { Sequence: < Drawn } operation)
        {
            share.Add(operation);
        }

        return share;
    }
}
