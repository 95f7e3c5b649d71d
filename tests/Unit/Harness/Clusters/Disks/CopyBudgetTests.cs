using Microsoft.Extensions.Time.Testing;
using Testbed.Harness.Clusters.Disks;

namespace Testbed.Tests.Unit.Clusters;

public sealed class CopyBudgetTests
{
    [Theory]
    [InlineData(4, 1, true)]
    [InlineData(128, 3000, true)]
    [InlineData(128, 1000, false)]
    [InlineData(16, 10, false)]
    public void Syncs_of_a_mapping_may_be_large_or_frequent_but_not_both(int mebibytes, int gapMillis, bool isAllowed)
    {
        var time = new FakeTimeProvider();
        var budget = new CopyBudget(time);
        var allowsAll = true;
        for (var sync = 0; sync < 100; sync++)
        {
            allowsAll &= budget.Allows(mebibytes << 20);
            time.Advance(TimeSpan.FromMilliseconds(gapMillis));
        }

        Assert.Equal(isAllowed, allowsAll);
    }
}
