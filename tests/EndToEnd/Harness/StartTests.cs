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
}
