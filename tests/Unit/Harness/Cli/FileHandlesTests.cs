using Testbed.Harness.Machine;

namespace Testbed.Tests.Unit.Cli;

/// <summary>Too few file handles are said in one line, and nothing else is.</summary>
public sealed class FileHandlesTests
{
    [Theory]
    [InlineData("Max open files            64                   64                   files     ", true)]
    [InlineData("Max open files            255                  4096                 files     ", true)]
    [InlineData("Max open files            256                  4096                 files     ", false)]
    [InlineData("Max open files            unlimited            unlimited            files     ", false)]
    [InlineData("Max open files            ", false)]
    [InlineData("", false)]
    public void A_limit_below_what_is_needed_is_said(string line, bool expected)
    {
        var complaint = FileHandles.Complaint(FileHandles.In(["Limit   Soft Limit  Hard Limit  Units", line]));
        Assert.Equal(expected, complaint is not null);
        Assert.True(!expected || complaint!.EndsWith("raise it: ulimit -n 1024", StringComparison.Ordinal));
    }
}
