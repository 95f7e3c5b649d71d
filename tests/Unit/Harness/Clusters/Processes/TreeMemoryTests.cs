using Microsoft.Extensions.Time.Testing;
using Testbed.Harness.Machine.Processes;

namespace Testbed.Tests.Unit.Clusters;

public sealed class TreeMemoryTests
{
    private static readonly ProcessStat Daemon = new(10, 'S', 1, 0, 1, 0, false) { IsFork = true };
    private static readonly ProcessStat Fork = Daemon with { Pid = 11, Parent = 10 };

    [Theory]
    [InlineData("Pss_Anon:  240 kB\nPrivate_Dirty:  80 kB\nAnonymous:  400 kB\n", 320)]
    [InlineData("Private_Dirty:  80 kB\nAnonymous:  400 kB\n", 320)]
    [InlineData("Pss_Anon:  400 kB\nPrivate_Dirty:  900 kB\nAnonymous:  400 kB\n", 0)]
    [InlineData("", 0)]
    public void Only_pages_that_a_fork_is_known_to_share_are_subtracted(string rollup, long sharedKibibytes)
    {
        var memory = new TreeMemory((_, file) => file == "statm" ? "0 110 10" : rollup, new FakeTimeProvider());

        var expected = (200 * Environment.SystemPageSize) - (sharedKibibytes * 1024);
        Assert.Equal(expected, memory.Measure([Daemon, Fork]).PrivateBytes);
    }

    [Fact]
    public void Page_tables_are_walked_only_for_forked_children_and_for_a_hundredth_of_the_time()
    {
        var time = new FakeTimeProvider();
        List<int> walked = [];
        var memory = new TreeMemory(Read, time);

        for (var sample = 0; sample < 8; sample++)
        {
            _ = memory.Measure([Daemon, Fork, Fork with { Pid = 12, IsFork = false }]);
            time.Advance(TimeSpan.FromMilliseconds(250));
        }

        Assert.Equal([Fork.Pid, Fork.Pid], walked);

        string Read(int pid, string file)
        {
            if (file == "smaps_rollup")
            {
                walked.Add(pid);
                time.Advance(TimeSpan.FromMilliseconds(10));
            }

            return "";
        }
    }
}
