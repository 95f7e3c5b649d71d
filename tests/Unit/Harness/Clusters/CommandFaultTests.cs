using System.Runtime.Versioning;
using System.Text.Json;
using Testbed.Faults;
using Testbed.Harness;
using Testbed.Harness.Attached.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Planning;
using Testbed.Harness.Stores.External;
using Testbed.Injectors;

namespace Testbed.Tests.Unit.Clusters;

/// <summary>Real commands on a "node" that is ready as long as there is no file of its name.</summary>
public sealed class CommandFaultTests : IDisposable
{
    private const string Name = "it's $(touch shell); a b";
    private const string Kill = """ "kill": { "inject": ["touch", "{name}"], "undo": ["rm", "{name}"] } """;

    private readonly string _here = Directory.CreateTempSubdirectory("testbed-unit-").FullName;
    private readonly List<string> _warnings = [];

    public CommandFaultTests() => Assert.SkipWhen(OperatingSystem.IsWindows(), "the commands are those of Unix");

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private string Mark => Path.Combine(_here, Name);

    private string UndoDirectory => Path.Combine(_here, "logs", "undo");

    public void Dispose() => Directory.Delete(_here, recursive: true);

    [Fact]
    public async Task Values_reach_commands_as_arguments_and_probes_show_fault_and_undo()
    {
        await using var faults = FaultsOf(Kill);
        Assert.True(Assert.IsType<CommandSeen>(await faults.InjectAsync(Fault("kill"), 0, Cancel)).IsInForce);
        Assert.Equal([Name, "logs", "mine.json"], Directory.GetFileSystemEntries(_here).Select(Path.GetFileName).Order());

        Assert.False(Assert.IsType<CommandSeen>(await faults.HealAsync(Fault("kill"), 0, Cancel)).IsInForce);
        Assert.False(File.Exists(Mark));
        Assert.Empty(faults.Flaws);
    }

    [Fact]
    public async Task What_is_in_force_at_the_end_is_undone_and_what_was_undone_is_not_undone_again()
    {
        await using (var faults = FaultsOf(Kill))
        {
            await faults.InjectAsync(Fault("kill"), 0, Cancel);
            await faults.HealAsync(Fault("kill"), 0, Cancel);
            await faults.InjectAsync(Fault("kill") with { Id = 2 }, 0, Cancel);
        }

        Assert.False(File.Exists(Mark));
        Assert.Empty(_warnings);
        Assert.Empty(Directory.GetFiles(UndoDirectory));
    }

    [Fact]
    public async Task Prune_runs_a_stored_command_once_and_only_with_all_while_its_harness_lives()
    {
        await using var faults = FaultsOf(Kill);
        await faults.InjectAsync(Fault("kill"), 0, Cancel);

        Assert.Equal((0, 0), await PruneAsync(all: false));
        Assert.True(File.Exists(Mark));
        Assert.Equal((1, 0), await PruneAsync());
        Assert.False(File.Exists(Mark));
        Assert.Equal((0, 0), await PruneAsync());
    }

    [Theory]
    [InlineData("file")]
    [InlineData("directory")]
    [InlineData("newer")]
    [InlineData("damaged")]
    [UnsupportedOSPlatform("windows")]
    public async Task Prune_runs_no_command_that_others_could_have_written_or_that_it_cannot_read(string flaw)
    {
        await using var faults = FaultsOf(Kill);
        await faults.InjectAsync(Fault("kill"), 0, Cancel);
        var file = Assert.Single(Directory.GetFiles(UndoDirectory));
        if (flaw is "file" or "directory")
        {
            var path = flaw == "file" ? file : UndoDirectory;
            File.SetUnixFileMode(path, File.GetUnixFileMode(path) | UnixFileMode.GroupWrite);
        }
        else
        {
            var text = await File.ReadAllTextAsync(file, Cancel);
            text = flaw == "newer" ? text.Replace("undo/1", "undo/2", StringComparison.Ordinal) : "{}";
            await File.WriteAllTextAsync(file, text, Cancel);
        }

        Assert.Equal((0, 1), await PruneAsync());
        Assert.True(File.Exists(Mark));
    }

    [Fact]
    public async Task A_stored_command_holds_no_password_and_gets_it_from_the_environment()
    {
        Environment.SetEnvironmentVariable("UNDO_TEST_PASSWORD", "zq!");
        await using var faults = FaultsOf("""
            "kill": { "inject": ["touch", "{name}"],
                      "undo": ["sh", "-c", "test $2 = -pz\\q! && rm \"$1\"", "sh", "{name}", "-p{env:UNDO_TEST_PASSWORD}"] }
            """);
        await faults.InjectAsync(Fault("kill"), 0, Cancel);
        var stored = await File.ReadAllTextAsync(Assert.Single(Directory.GetFiles(UndoDirectory)), Cancel);
        Assert.DoesNotContain("zq!", stored, StringComparison.Ordinal);

        Environment.SetEnvironmentVariable("UNDO_TEST_PASSWORD", null);
        Assert.Equal((0, 1), await PruneAsync());
        Environment.SetEnvironmentVariable("UNDO_TEST_PASSWORD", "zq!");
        Assert.Equal((1, 0), await PruneAsync());
        Assert.False(File.Exists(Mark));
    }

    [Fact]
    public async Task A_password_in_the_text_of_an_undo_command_is_not_stored()
    {
        await using var faults = FaultsOf(
            """ "kill": { "inject": ["touch", "{name}"], "undo": ["true", "--password", "hunter2"] } """);
        await faults.InjectAsync(Fault("kill"), 0, Cancel);
        var stored = await File.ReadAllTextAsync(Assert.Single(Directory.GetFiles(UndoDirectory)), Cancel);
        Assert.DoesNotContain("hunter2", stored, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_fault_whose_undo_cannot_be_stored_is_injected_and_undone_with_a_warning()
    {
        Directory.CreateDirectory(Path.GetDirectoryName(UndoDirectory)!);
        await File.WriteAllTextAsync(UndoDirectory, "", Cancel);
        await using (var faults = FaultsOf(Kill))
        {
            await faults.InjectAsync(Fault("kill"), 0, Cancel);
        }

        Assert.Single(_warnings);
        Assert.False(File.Exists(Mark));
    }

    [Theory]
    [InlineData("""["true"]""")]
    [InlineData("""["sh", "-c", "touch \"$1\"; echo no; exit 3", "sh", "{name}"]""")]
    public async Task A_command_that_does_nothing_or_fails_is_no_fault_and_is_undone(string inject)
    {
        await using var faults = FaultsOf(
            $$""" "kill": { "inject": {{inject}}, "undo": ["rm", "-f", "{name}"] } """, effectSeconds: 0.5);
        var refusal = await Assert.ThrowsAsync<NodeControlException>(() => faults.InjectAsync(Fault("kill"), 0, Cancel));
        Wording.Hold(refusal.Message);
        Assert.False(File.Exists(Mark));
    }

    [Fact]
    public async Task Evidence_and_errors_quote_neither_a_command_nor_its_output()
    {
        await using var faults = FaultsOf("""
            "kill": { "inject": ["sh", "-c", "touch \"$1\"", "X-Tenant: k7Qp", "{name}"],
                      "undo": ["sh", "-c", "rm -f \"$1\"; echo $0; exit 3", "X-Tenant: k7Qp", "{name}"] }
            """);

        var evidence = await faults.InjectAsync(Fault("kill"), 0, Cancel);
        var failure = await Assert.ThrowsAsync<NodeControlException>(() => faults.HealAsync(Fault("kill"), 0, Cancel));

        Assert.DoesNotContain("k7Qp", $"{evidence} {failure.Message} {faults.Flaws[^1]}", StringComparison.Ordinal);
        Assert.Contains("k7Qp", File.ReadAllText(Path.Combine(_here, "logs", "n0-faults.log")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_that_was_not_ready_anyway_shows_no_fault()
    {
        await File.WriteAllTextAsync(Mark, "", Cancel);
        await using var faults = FaultsOf(Kill, effectSeconds: 0.5);
        await Assert.ThrowsAsync<NodeControlException>(() => faults.InjectAsync(Fault("kill"), 0, Cancel));
        Assert.True(File.Exists(Mark));
    }

    [Fact]
    public async Task A_node_that_is_back_before_its_undo_and_an_undo_that_fails_are_flaws()
    {
        await using (var faults = FaultsOf(Kill))
        {
            await faults.InjectAsync(Fault("kill"), 0, Cancel);
            File.Delete(Mark);
            await Assert.ThrowsAsync<NodeControlException>(() => faults.HealAsync(Fault("kill"), 0, Cancel));
            Assert.Equal(
                ["fault 1 (kill) ended early", "fault 1 (kill) was not undone"], faults.Flaws.Select(f => f.Split(':')[0]));
        }

        Wording.Hold(Assert.Single(_warnings).Split("; to try")[0]);
    }

    [Fact]
    public async Task A_fault_with_a_name_of_its_own_is_planned_stored_and_shown_by_its_own_probe()
    {
        const string Slow = """
            "slow": { "inject": ["touch", "slow"], "undo": ["rm", "slow"], "away": false,
                      "evidence": { "command": ["test", "-e", "{here}/slow"] } }
            """;
        var system = SystemOf(Slow);
        var plan = FaultPlan.FromJson(FaultPlanCompiler.Compile(
            new FaultRequest { Faults = ["slow:n0@1s"] },
            new FaultLimits
            {
                Strategy = "mine", ClusterName = "mine", HasLeader = false, Nodes = 1, Tolerance = 0,
                DurationNanos = 2_000_000_000, Described = [system.FaultCommands["slow"].KindOf("slow")],
                WhyNot = kind => FaultSupport.WhyNot(kind, system, ClusterKind.Attach),
            },
            7).ToJson());
        Assert.Equal(("slow", false), (plan.Faults[0].Kind.Name, plan.Faults[0].Kind.TakesAway));
        Assert.NotNull(FaultSupport.WhyNot(plan.Faults[0].Kind, system, ClusterKind.Process));
        Assert.NotNull(FaultSupport.WhyNot(FaultKinds.Kill, system, ClusterKind.Attach));

        await using var faults = FaultsOf(Slow);
        Assert.False(Assert.IsType<CommandSeen>(await faults.InjectAsync(plan.Faults[0], 0, Cancel)).ByReadiness);
    }

    [Theory]
    [InlineData(""" "kill": { "inject": ["sudo", "bash", "-ec", "kill {name}"] } """)]
    [InlineData(
        """ "kill": { "inject": ["true"], "evidence": { "command": ["sh", "-c", "ls {name}"] } } """)]
    [InlineData(""" "clock": { "inject": ["true"] } """)]
    [InlineData(""" "My Fault": { "inject": ["true"] } """)]
    [InlineData(""" "slow": { "inject": ["true"], "away": false } """)]
    [InlineData(""" "kill": { "undo": ["true"] } """)]
    public void A_wrong_fault_is_refused_when_the_description_is_read(string fault) =>
        Wording.Hold(Assert.Throws<UsageException>(() => SystemOf(fault)).Message);

    [Theory]
    [InlineData("""["no-such-program"]""")]
    [InlineData("""["rm", "{admin_port}"]""")]
    [InlineData("""["true", "ssh", "host", "rm", "{name}"]""")]
    public void An_undo_that_could_not_run_is_refused_before_the_fault(string undo) =>
        Assert.Throws<ClusterStartException>(() => FaultsOf($$""" "kill": { "inject": ["true"], "undo": {{undo}} } """));

    private static PlannedFault Fault(string kind) =>
        new() { Id = 1, Kind = FaultKinds.Find(kind)!, Target = FaultTarget.Node(0), AtNanos = 0 };

    private ExternalSystem SystemOf(string faults)
    {
        var path = Path.Combine(_here, "mine.json");
        File.WriteAllText(path, $$"""
            { "promises": "linearizable", "client": "resp", "names": [{{JsonSerializer.Serialize(Name)}}],
              "start": { "program": "none", "ready": { "command": ["test", "!", "-e", "{here}/{name}"] } },
              "faults": { {{faults}} } }
            """);
        return new ExternalSystem(SystemFile.Load(path));
    }

    private CommandFaults FaultsOf(string faults, double effectSeconds = 20)
    {
        var system = SystemOf(faults);
        var options = new ClusterOptions
        {
            Strategy = system.Name, System = system, AttachTo = ["127.0.0.1:0"], DataDirectory = _here,
            LogDirectory = Path.Combine(_here, "logs"), Warn = _warnings.Add, Seed = 1,
            Faults = [.. system.FaultCommands.Select(each => each.Value.KindOf(each.Key))],
        };
        return new CommandFaults(options, options.System.File!)
        {
            EffectTimeout = TimeSpan.FromSeconds(effectSeconds), UndoDirectory = UndoDirectory,
        };
    }

    private Task<(int Undone, int Left)> PruneAsync(bool all = true) =>
        CommandUndo.PruneAsync(UndoDirectory, all, _warnings.Add, TimeProvider.System);
}
