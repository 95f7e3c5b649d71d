using Testbed.Results;

namespace Testbed.Tests.Unit.Results;

public sealed class HitRatiosTests
{
    private const long Window = 100_000_000;

    /// <summary>Each number is the hit ratio of a window with one sample of reads; at -1 they all fail.</summary>
    [Theory]
    [InlineData(0, 80, 74, 80)]
    [InlineData(4, 10, 50, 74, 77, 74)]
    [InlineData(4, -1, -1, 10, 80)]
    [InlineData(0, -1, -1, 80)]
    [InlineData(5, 10, 80, 80, 30, 80)]
    [InlineData(null, 80, 10, 50, 74)]
    [InlineData(null, -1, -1)]
    public void A_cache_is_warm_once_its_hit_ratio_is_back_after_its_last_drop(int? windows, params int[] percents) =>
        Assert.Equal(windows * Window, Recoveries([80, 80, .. percents], 2).Single().WarmAfterNs);

    [Fact]
    public void A_drop_counts_for_faults_that_overlap_but_not_for_one_that_was_over() => Assert.Equal(
        [0, 2 * Window, 2 * Window], Recoveries([80, 80, 80, 10, 80], 1, 3, 3).Select(each => each.WarmAfterNs));

    [Theory]
    [InlineData(-1)]
    [InlineData(0)]
    public void Without_hits_before_the_fault_nothing_is_claimed(int before) =>
        Assert.Equal(new CacheRecovery(0, null, null, null), Recoveries([before, 0, 0], 1).Single());

    private static List<CacheRecovery> Recoveries(int[] percents, params int[] faultWindows)
    {
        var rows = percents.SelectMany<int, WindowRow>((percent, window) => percent < 0
            ? [Row(window, "failed", 100)]
            : [Row(window, "ok", percent), Row(window, "not-found", 100 - percent)]);
        var faults = faultWindows.Select((window, id) =>
            new FaultRow(id, "kill", "n0", 0, window * Window, null, null, (window + 1) * Window, "", ""));
        return new HitRatios(rows).Recoveries(faults, 0, percents.Length * Window);
    }

    private static WindowRow Row(int window, string outcome, int percent) => new(
        window * Window, "steady", "read", outcome, HitRatios.SampleReads * percent / 100, null, null, null, null, null);
}
