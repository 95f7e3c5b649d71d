using System.Text.Json;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Machine;
using Testbed.Harness.Options;

namespace Testbed.Tests.Unit.Clusters;

/// <summary>How programs of ours were compiled, and which of them run here.</summary>
public sealed class ProgramBuildTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("testbed-build-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void An_assembly_tells_whether_it_was_compiled_in_advance()
    {
        var broken = Path.Combine(_directory, "testbed-node.dll");
        File.WriteAllText(broken, "no assembly");

        // What .NET itself consists of is; tests are not.
        Assert.Equal(ProgramBuild.ReadyToRun, ProgramBuild.Of(typeof(JsonSerializer).Assembly.Location));
        Assert.Equal(ProgramBuild.Jit, ProgramBuild.Of(typeof(ProgramBuildTests).Assembly.Location));
        Assert.Equal(ProgramBuild.Jit, ProgramBuild.Of(broken));
        Assert.Equal(ProgramBuild.Aot, ProgramBuild.Of(Path.Combine(_directory, "other.dll")));
    }

    [Fact]
    public void Nodes_beside_the_harness_are_compiled_in_advance()
    {
#if DEBUG
        Assert.Skip("not for debuggers, which follow the code as it was written");
#endif
        Assert.SkipWhen(Environment.GetEnvironmentVariable("CompileInAdvance") == "false",
            "the build was told to leave that out");

        // A build whose compiler is missing goes on without a word, and first metrics are bad.
        Assert.Equal(ProgramBuild.ReadyToRun, NodeBuild.Kind(null));
    }

    [Fact]
    public void Of_a_package_for_all_platforms_what_was_compiled_for_this_one_runs()
    {
        Directory.CreateDirectory(Path.Combine(_directory, "plan9-x64"));
        Assert.Equal(_directory, NodeProgram.ForThisPlatform(_directory));

        var own = Directory.CreateDirectory(Path.Combine(_directory, OwnPlatform.Name)).FullName;
        Assert.Equal(own, NodeProgram.ForThisPlatform(_directory));
    }
}
