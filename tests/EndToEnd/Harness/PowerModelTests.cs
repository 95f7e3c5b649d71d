using Testbed.Tests.EndToEnd.Compose;

namespace Testbed.Tests.EndToEnd.Harness;

/// <summary>Runs tests/power/check.py at a small size. By itself the script takes every store ten times.</summary>
[ProcessLane]
public sealed class PowerModelTests
{
    private static readonly string[] OneShortRun = ["--runs", "1", "--seconds", "2"];

    [Fact]
    public Task Stores_that_lose_writes_on_real_file_systems_are_invalid() => CheckAsync(
        ["bugs", .. OneShortRun, "--only", "log:wrong-file", "snapshots:unsynced-snapshot", "lmdb:nosync"]);

    [Fact]
    public Task Correct_stores_are_valid_whether_writes_tear_or_not() =>
        CheckAsync(["correct", .. OneShortRun, "--only", "sqlite", "lmdb", "rocksdb"]);

    private static async Task CheckAsync(params string[] arguments)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "syncs are watched by seccomp");
        foreach (var library in (string[])["liblmdb.so.*", "librocksdb.so.*"])
        {
            var shallow = new EnumerationOptions { RecurseSubdirectories = true, MaxRecursionDepth = 1 };
            Installed.Require(Directory.EnumerateFiles("/usr/lib", library, shallow).Any(), $"there is no {library}");
        }

        var harness = Path.Combine(HarnessProcess.DirectoryPath, "harness");
        var (exitCode, output, error) = await Tool.RunAsync(
            Installed.Program("python3"),
            [Repository.Of("tests", "power", "check.py"), .. arguments, "--harness", harness],
            HarnessProcess.FastStart);

        Assert.True(exitCode == 0, output + error);
    }
}
