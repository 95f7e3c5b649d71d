using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Cli.Commands;
using Testbed.Harness.Clusters;
using Testbed.Harness.Machine;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Planning;

namespace Testbed.Tests.Unit.Cli;

/// <summary>Goes through the row of every operating system, wherever the tests run.</summary>
public sealed class OperatingSystemTests
{
    public static TheoryData<string> Systems => [.. HostOs.All.Select(os => os.Name)];

    [Theory]
    [MemberData(nameof(Systems))]
    public async Task Each_system_rules_out_the_faults_of_its_row(string os)
    {
        foreach (var cluster in (string[])["raft", "raft --cluster docker", "etcd", "etcd --cluster docker"])
        {
            var run = await ResolveAsync(os, "--system " + cluster);
            var ruledOut = FaultKinds.All.Where(
                kind => OsSupport.WhyNot(kind, run.Store, run.Place) is not null).ToList();
            Wording.Hold($"{cluster}: {string.Join(", ", ruledOut.Select(kind => kind.Name).DefaultIfEmpty("none"))}");
            Assert.All(ruledOut, kind => Assert.NotNull(FaultSupport.WhyNot(kind, run.Store, run.Place)));
        }
    }

    [Theory]
    [MemberData(nameof(Systems))]
    public void The_doctor_names_what_a_system_lacks(string os) =>
        Wording.Hold(DoctorCommand.Features(Named(os)).Select(found => $"{found.Severity}: {found.Text}"));

    [Theory]
    [InlineData("Windows", "run --pause 1 --dry-run")]
    [InlineData("Windows", "run --system etcd --fault stop:n1@1s")]
    [InlineData("Windows", "run --fault lossy-link:n1@1s")]
    [InlineData("Windows", "run --system etcd --upgrade-to newer")]
    [InlineData("Windows", "hunt --only pause --dry-run")]
    [InlineData("macOS", "run --system etcd --fault partition:n1@1s")]
    [InlineData("macOS", "run --system etcd --durability fsync --fault power-off:n1@1s")]
    [InlineData("macOS", "run --cluster docker --node-image mine --fault partition:n1@1s")]
    [InlineData("macOS", "run --system etcd --limit node_cpu_us_per_op<1ms")]
    public async Task What_cannot_work_is_refused_before_the_start(string os, string command)
    {
        using var cli = new CliRun { Os = Named(os) };
        File.Copy(Environment.ProcessPath!, Path.Combine(cli.DirectoryPath, "newer"));
        Assert.Equal(ExitCodes.Usage, await cli.Run(command.Split(' ')));
        Wording.Hold(cli.Error);
    }

    [Theory]
    [InlineData("Linux", "etcd", false)]
    [InlineData("macOS", "etcd", true)]
    [InlineData("Windows", "etcd", true)]
    [InlineData("Windows", "etcd --cluster docker", false)]
    [InlineData("Windows", "raft", false)]
    public async Task Resources_are_incomplete_where_child_processes_are_not_seen(
        string os, string store, bool expected)
    {
        var run = await ResolveAsync(os, "--system " + store);
        Assert.Equal(expected, OsSupport.WhyIncomplete(run.Store, run.Place) is not null);
    }

    [Fact]
    public void A_kill_on_Windows_is_no_exit_of_the_node_itself()
    {
        var exit = new NodeEnd(NodeEnd.KilledOnWindows);
        Assert.True(exit.IsOwn);
        Assert.False((exit with { IsKilledOnWindows = true }).IsOwn);
    }

    [Theory]
    [InlineData(@"C:\runs\a.json", @"C:\runs\a.json")]
    [InlineData("", "\"\"")]
    [InlineData("kill:n1@1s for 1s", "\"kill:n1@1s for 1s\"")]
    [InlineData(@"C:\my runs\", "\"C:\\my runs\\\\\"")]
    [InlineData("a\" & b", "\"a\"\" & b\"")]
    [InlineData("a%PATH%b", "\"a\"^%\"PATH\"^%\"b\"")]
    [InlineData("a\nb", "\"a\\u000ab\"")]
    public void A_word_for_cmd_stays_one_word_and_runs_nothing(string word, string quoted) =>
        Assert.Equal(quoted, ShellWord.ForCmd(word));

    private static HostOs Named(string name) => HostOs.All.Single(os => os.Name == name);

    private static async Task<RunRequest> ResolveAsync(string os, string options)
    {
        using var cli = new CliRun { Os = Named(os) };
        Assert.Equal(ExitCodes.Ok, await cli.Run(["run", .. options.Split(' ')]));
        return cli.Captured!;
    }
}
