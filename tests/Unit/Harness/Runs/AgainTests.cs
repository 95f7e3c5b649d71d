using System.Collections;
using System.Diagnostics;
using Testbed.Faults;
using Testbed.Harness;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Reports.Text;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Runs;

/// <summary>The command that runs it again.</summary>
public sealed class AgainTests
{
    [Fact]
    public void The_environment_that_decides_what_is_measured_is_kept_and_nothing_else()
    {
        var variables = new Hashtable
        {
            ["TESTBED_SIMD"] = "ssse3", ["TESTBED_NODE_PROGRAM"] = "node", ["DOTNET_TieredPGO"] = "0",
            ["DOTNET_ROOT"] = "/usr", ["DOTNET_CLI_HOME"] = "/home", ["PATH"] = "/bin", ["TESTBED_EMPTY"] = "",
            ["DOCKER_HOST"] = "unix:///run/docker.sock", ["SECRET"] = "x",
        };
        var options = new TestRun { Spec = RunSpec.Empty.Derive(Flags.NodeProgram, "/whole/node") };
        Assert.Equal(
            ["DOTNET_TieredPGO=0", "TESTBED_NODE_PROGRAM=/whole/node", "TESTBED_SIMD=ssse3"],
            Names(options));
        Assert.DoesNotContain("TESTBED_NODE_PROGRAM=/whole/node",
            Names(options with { NodeProgram = "/other" }));
        Assert.Contains("DOCKER_HOST=unix:///run/docker.sock", Names(options with { Kind = ClusterKind.Docker }));

        IEnumerable<string> Names(RunRequest run) =>
            run.Variables.Among(variables).Select(v => $"{v.Key}={v.Value}");
    }

    [Theory]
    [InlineData("plain", "it's", "a b", "$(id) `id` $HOME \\ \" *", "~/x", "=ls", "!!", "x;y|z&")]
    [InlineData("two\nlines", "tab\there's \\ one", "é ü 中", "", "#", "a{b,c}")]
    public async Task A_shell_reads_the_words_that_were_typed(params string[] typed)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "bash is no part of Windows");
        var manifest = Sample.Manifest("r") with
        {
            Argv = ["run", .. typed], Seed = 7,
            Environment = new Dictionary<string, string> { ["TESTBED_SIMD"] = typed[1] },
        };
        var start = new ProcessStartInfo("bash")
        {
            RedirectStandardOutput = true,
            ArgumentList =
            {
                "-c", "harness() { printf '%s\\0' \"$TESTBED_SIMD\" \"$@\"; }\n"
                    + AgainCommand.Of(manifest),
            },
        };
        using var shell = Process.Start(start)!;
        var said = await shell.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        Assert.Equal([typed[1], "run", .. typed, "--seed", "7", ""], said.Split('\0'));
    }

    [Theory]
    [InlineData("run --workload my/w.properties", "harness run --workload /home/me/my/w.properties --seed 3")]
    [InlineData("run --workload=w --seed=9", "harness run --workload=/home/me/my/w.properties --seed=9")]
    [InlineData("run --seed:9", "harness run --seed:9")]
    [InlineData("run --certificates tls --seed=9", "harness run --certificates /home/me/tls --seed=9")]
    public void Files_are_named_by_their_whole_path_and_the_seed_is_pinned(string typed, string again)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "the paths are those of other systems");
        var manifest = Sample.Manifest("r") with
        {
            Argv = typed.Split(' '), Seed = 3,
            Options = new Dictionary<string, string>
            {
                ["workload"] = "/home/me/my/w.properties", ["certificates"] = "/home/me/tls",
            },
        };
        Assert.Equal(again, AgainCommand.Of(manifest));
    }
}
