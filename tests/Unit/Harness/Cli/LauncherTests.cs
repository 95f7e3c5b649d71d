using Testbed.Tests.Unit.Architecture;
using Testbed.Tests.Unit.Support;

namespace Testbed.Tests.Unit.Cli;

/// <summary>
/// What <c>harness.sh</c> builds, and when. Builds take minutes, so a script that notes them stands in
/// the place of <c>dotnet</c>.
/// </summary>
public sealed class LauncherTests : IDisposable
{
    private const string Dotnet = """
        #!/bin/sh
        cd "$(dirname "$0")/.."
        echo "$1" >>built
        if [ "$1" = build ]; then
          [ ! -f broken ] || { echo 'Page.cs: error CS1002'; exit 1; }
          printf '  Testbed.Node -> testbed-node.dll\nBuild succeeded.\n'
          directory=harness/bin/Release/net11.0 name=harness
        else
          [ ! -f fails ] || exit 1
          directory=artifacts/native/built name=testbed-node
        fi
        mkdir -p $directory
        printf '#!/bin/sh\necho "nodes: ${TESTBED_NODE_PROGRAM##*/artifacts/}${HARNESS_SH_OFFERS_NATIVE:+offer}"\n' >$directory/$name
        chmod +x $directory/$name
        """;

    private const string Native = "nodes: native/testbed-node\n";
    private const string Defaults = "nodes: \n";
    private const string DefaultsWithOffer = "nodes: offer\n";

    private readonly string _directory = Directory.CreateTempSubdirectory("testbed launcher ").FullName;

    public LauncherTests()
    {
        foreach (var name in "bin harness clients nodes workloads chaos judging results reports".Split(' '))
        {
            Directory.CreateDirectory(In(name));
        }

        File.Copy(Path.Combine(ProjectReferenceTests.Root, "harness.sh"), In("harness.sh"));
        File.WriteAllText(In("bin/dotnet"), Dotnet);
        File.WriteAllText(In("bin/gcc"), "");
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void Nodes_are_built_with_Native_AOT_once_and_again_when_their_source_has_changed()
    {
        Assert.Equal((Native, "build publish"), Start("find-rate"));
        Assert.Equal((Native, ""), Start("compare --systems raft,ecc"));
        Change("reports/Page.cs");
        Assert.Equal((Native, "build"), Start("find-rate"));
        Change("nodes/Node.cs");
        Assert.Equal((Native, "build publish"), Start("compare"));
    }

    [Theory]
    [InlineData("run --system ecc --workload b --kill 2")]
    [InlineData("run --workload b --strategy raft")]
    [InlineData("run --system=raft")]
    public void A_run_that_names_a_built_in_store_gets_native_nodes(string words) =>
        Assert.Equal((Native, "build publish"), Start(words));

    [Theory]
    [InlineData("run --system redis")]
    [InlineData("run --system raft.json")]
    [InlineData("run --compose ecc")]
    public void A_run_of_another_store_builds_no_native_nodes(string words) =>
        Assert.Equal((DefaultsWithOffer, "build"), Start(words));

    [Fact]
    public void A_run_that_names_no_store_uses_native_nodes_only_while_they_are_up_to_date()
    {
        Assert.Equal((DefaultsWithOffer, "build"), Start("run"));
        Assert.Equal((Native, "publish"), Start("--native"));
        Assert.Equal((Native, ""), Start("run"));
        Change("nodes/Node.cs");
        Assert.Equal((DefaultsWithOffer, "build"), Start("run"));
        Assert.Equal((Native, "publish"), Start("--native run"));
    }

    [Fact]
    public void Asking_for_native_nodes_beside_another_node_program_is_refused() =>
        Assert.Equal(("", ""), Start("--native run", "TESTBED_NODE_PROGRAM=mine", exitCode: 64));

    [Theory]
    [InlineData("doctor")]
    [InlineData("run --help")]
    [InlineData("compare --systems raft,ecc --dry-run")]
    [InlineData("compare old new")]
    [InlineData("compare", "TESTBED_NODE_PROGRAM=")]
    [InlineData("run", "TESTBED_NODE_PROGRAM=")]
    public void Nobody_waits_for_them_who_measures_nothing_or_does_not_want_them(string words, string variable = "") =>
        Assert.Equal((Defaults, "build"), Start(words, variable));

    [Fact]
    public void Where_they_cannot_be_built_older_ones_are_not_used_and_it_is_not_tried_each_time()
    {
        Start("compare");
        File.WriteAllText(In("fails"), "");
        Change("nodes/Node.cs");
        Assert.Equal((Defaults, "build publish"), Start("compare"));
        Wording.HoldLine(File.ReadAllText(In("said")).Replace(_directory, "", StringComparison.Ordinal), "cannot");
        Assert.Equal((Defaults, ""), Start("compare"));
        Assert.Equal((Defaults, ""), Start("run"));
        File.Delete(In("fails"));
        Assert.Equal((Native, "publish"), Start("--native"));
    }

    [Fact]
    public void A_build_reports_each_project_and_no_summary()
    {
        File.WriteAllText(In("nodes/Node.csproj"), "");
        File.WriteAllText(In("harness/Harness.csproj"), "");
        Start("doctor");
        Assert.EndsWith(" s  built 1 of 2: Node\n", File.ReadAllText(In("said")), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("compare")]
    [InlineData("run")]
    [InlineData("doctor")]
    public void A_failed_build_shows_its_errors_and_does_not_start_the_older_harness(string command)
    {
        Start(command);
        File.WriteAllText(In("broken"), "");
        Change("nodes/Node.cs");
        Assert.Equal(("", "build"), Start(command, exitCode: 1));
        Assert.Contains("error CS1002", File.ReadAllText(In("said")), StringComparison.Ordinal);
        File.Delete(In("broken"));
        Assert.Equal((Native, "build publish"), Start("compare"));
    }

    private string In(string name) => Path.Combine(_directory, name);

    // Newer than all builds so far, and older than the next one.
    private void Change(string name)
    {
        File.WriteAllText(In(name), "");
        foreach (var file in Directory.EnumerateFiles(_directory, "*", SearchOption.AllDirectories))
        {
            File.SetLastWriteTimeUtc(file, DateTime.UnixEpoch.AddDays(file == In(name) ? 2 : 1));
        }
    }

    private (string Printed, string Built) Start(string words, string variable = "", int exitCode = 0)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "nodes are built with Native AOT on Linux");
        File.WriteAllText(In("built"), "");
        var (code, printed) = Programs.Run(
            "sh", "-c",
            $"chmod +x \"$0\"/bin/*; unset TESTBED_NODE_PROGRAM HARNESS_SH_OFFERS_NATIVE; PATH=\"$0/bin:$PATH\" {variable} "
            + $"sh \"$0/harness.sh\" {words} 2>\"$0/said\"", _directory);
        Assert.True(code == exitCode, File.ReadAllText(In("said")));
        return (printed, string.Join(' ', File.ReadAllLines(In("built")).Order(StringComparer.Ordinal)));
    }
}
