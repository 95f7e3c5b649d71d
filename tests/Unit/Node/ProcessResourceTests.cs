using System.Diagnostics;
using System.Globalization;
using Testbed.Harness.Machine;
using Testbed.Node;

namespace Testbed.Tests.Unit.Node;

public sealed class ProcessResourceTests
{
    [Fact]
    public void Written_bytes_exclude_cancelled_writes_and_never_decrease()
    {
        var counter = new DiskWriteCounter();

        Assert.Null(counter.Update(null, null));
        Assert.Equal(70, counter.Update(100, 30));
        Assert.Equal(70, counter.Update(100, 90));
        Assert.Equal(110, counter.Update(200, 90));
    }

    [Fact]
    public void The_soft_limit_on_open_files_is_raised_to_the_hard_limit()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "the limit is raised only on Linux");

        // The runtime has already raised the limit. Lowering it by one does not disturb other tests.
        var hard = FileHandles.Allowed!;
        var lower = long.Parse(hard, CultureInfo.InvariantCulture) - 1;
        using var prlimit = Process.Start("prlimit", [$"--pid={Environment.ProcessId}", $"--nofile={lower}:"]);
        prlimit.WaitForExit();
        Assert.NotEqual(hard, FileHandles.Allowed);

        // The type's name is ambiguous here, because the node and the link proxy both contain it.
        typeof(NodeOptions).Assembly.GetType("Testbed.Node.OpenFileLimit")!.GetMethod("Raise")!.Invoke(null, null);

        Assert.Equal(hard, FileHandles.Allowed);
    }
}
