namespace Testbed.Tests.EndToEnd.Harness;

[Concurrent]
public sealed class StartTests
{
    [Theory]
    [InlineData("list")]
    [InlineData("--help")]
    [InlineData("run", "--dry-run")]
    public async Task A_deleted_working_directory_is_one_line(params string[] arguments)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows does not delete a working directory");
        await using var harness = HarnessProcess.StartUnder(
            ["sh", "-c", "cd \"$(mktemp -d)\" && rmdir \"$PWD\" && exec \"$@\"", "sh"], arguments);

        Assert.Equal(64, await harness.WaitAsync());
        Assert.StartsWith("the current directory no longer exists", harness.Error, StringComparison.Ordinal);
        Assert.Single(harness.Error.Trim().Split('\n'));
    }

    [Fact]
    public async Task A_dump_ends_when_its_reader_has_left()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "it needs the timeout command");
        await using var harness = HarnessProcess.StartUnder(
            ["bash", "-c", "set -o pipefail; timeout 20 \"$@\" | head -n 1", "bash"],
            ["workload", "dump", "--count", "100000000"]);

        Assert.Equal(0, await harness.WaitAsync());
        Assert.Single(harness.Out.Trim().Split('\n'));
    }
}
