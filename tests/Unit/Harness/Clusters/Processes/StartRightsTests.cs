using System.Runtime.Versioning;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Processes;

namespace Testbed.Tests.Unit.Clusters;

/// <summary>Programs from packages, which keep no right to execute.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class StartRightsTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("testbed-rights-").FullName;

    private string Program => Path.Combine(_directory, "testbed-node");

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("644", "755")]
    [InlineData("744", "755")]
    [InlineData("600", "700")]
    [InlineData("640", "750")]
    [InlineData("755", "755")]
    public void Whoever_may_read_a_program_may_start_it(string before, string after)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows knows no such rights");
        File.WriteAllText(Program, "");
        File.SetUnixFileMode(Program, Mode(before));

        Assert.True(StartRights.Ensure(Program));

        Assert.Equal(Mode(after), File.GetUnixFileMode(Program));
    }

    [Fact]
    public void A_copy_is_made_once_for_each_build_and_may_be_started()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows knows no such rights");
        var copies = Path.Combine(_directory, "copies");
        Build("first build");

        var first = StartRights.Copy(Program, copies);
        var again = StartRights.Copy(Program, copies);
        Build("other build");
        var second = StartRights.Copy(Program, copies);

        Assert.Equal(first, again);
        Assert.NotEqual(first, second);
        Assert.Equal(["first build", "other build"], new[] { first, second }.Select(File.ReadAllText));
        Assert.All([first, second], copy => Assert.Equal(Mode("500"), File.GetUnixFileMode(copy)));
        // The name says what the program is, in images and lists of processes.
        Assert.Equal("testbed-node", Path.GetFileName(second));
    }

    [Fact]
    public void A_copy_that_a_crash_of_the_machine_cut_off_is_made_again()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows knows no such rights");
        var copies = Path.Combine(_directory, "copies");
        Build("the program");
        var copy = StartRights.Copy(Program, copies);
        File.Delete(copy);
        File.WriteAllText(copy, "");

        Assert.Equal(copy, StartRights.Copy(Program, copies));

        Assert.Equal("the program", File.ReadAllText(copy));
    }

    [Fact]
    public void Where_no_copy_can_be_made_the_owner_is_told_what_to_do()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no right to execute");
        File.WriteAllText(Program, "");
        var noDirectory = Path.Combine(_directory, "file");
        File.WriteAllText(noDirectory, "");

        var refused = Assert.Throws<ClusterStartException>(() => StartRights.Copy(Program, noDirectory));

        Wording.Hold(refused.Message);
        Assert.EndsWith($"chmod a+x {Program}", refused.Message, StringComparison.Ordinal);
    }

    /// <summary>Packages may give the files of all builds one time.</summary>
    private void Build(string content)
    {
        File.Delete(Program);
        File.WriteAllText(Program, content);
        File.SetLastWriteTimeUtc(Program, DateTime.UnixEpoch);
        File.SetUnixFileMode(Program, Mode("444"));
    }

    private static UnixFileMode Mode(string octal) => (UnixFileMode)Convert.ToInt32(octal, 8);
}
