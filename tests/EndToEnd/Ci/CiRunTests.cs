using System.Text.RegularExpressions;

namespace Testbed.Tests.EndToEnd.Ci;

/// <summary>Where <c>.ci/run</c> stops, and what a rerun builds and tests.</summary>
[Concurrent]
public sealed class CiRunTests
{
    private const string FixAndRerun = "sed -i 's/Fail$/Pass/; s/Crash$/Pass/' tests/list.cs; .ci/run rerun";

    [Fact]
    public async Task A_failed_build_runs_no_test_and_its_rerun_does_not_pack_again()
    {
        using var clone = await ScratchClone.CreateAsync();
        await clone.RunAsync(".ci/run rerun", 64);
        Assert.Empty(Tests(await clone.RunAsync("touch tests/Wrong.cs; .ci/run", 1)));
        Assert.Empty(Tests(await clone.RunAsync(".ci/run rerun", 1)));

        var output = await clone.RunAsync("rm tests/Wrong.cs; .ci/run rerun");

        Assert.Equal(["build", "precompile"], Steps(output));
        Assert.EndsWith("\n16 passed, 0 failed\n", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_plain_run_starts_afresh_and_fails_without_its_package()
    {
        using var clone = await ScratchClone.CreateAsync();
        await clone.RunAsync(".ci/run quick");

        Assert.Equal(16, Regex.Count(await clone.RunAsync(".ci/run"), "with the package"));
        Assert.Empty(Tests(await clone.RunAsync("echo 'exit 1' >>pack.sh; .ci/run", 1)));
    }

    [Theory]
    [InlineData("quick", 2)]
    [InlineData("unit", 16)]
    [InlineData("simulation", 16)]
    [InlineData("process-lane", 16)]
    public async Task Only_the_quick_tier_stops_a_run_and_a_rerun_repeats_no_test_that_passed(string tier, int testsRun)
    {
        using var clone = await ScratchClone.CreateAsync();
        var first = await clone.RunAsync(Set($"{tier}.second", "Fail") + ".ci/run", 1);
        Assert.EndsWith($"\n{testsRun - 1} passed, 1 failed\n", first, StringComparison.Ordinal);

        var unchanged = await clone.RunAsync(".ci/run rerun", 1);
        Assert.Empty(Steps(unchanged));
        Assert.Equal([$"{tier}.second"], Tests(unchanged));

        var afterFix = Tests(await clone.RunAsync(FixAndRerun));
        Assert.Equal([$"{tier}.second"], afterFix.Intersect(Tests(first)));
        Assert.Equal(16, afterFix.Union(Tests(first)).Count());
    }

    [Theory]
    [InlineData("second", "tests/New.cs", "build", true)]
    [InlineData("second", "reports/New.cs", "build precompile", false)]
    [InlineData("second", "nodes/Old.cs", "build node precompile", false)]
    [InlineData("InstalledStartTests", "reports/New.cs", "pack build precompile", true)]
    public async Task A_rerun_uses_no_program_that_is_older_than_its_sources(
        string test, string file, string steps, bool usesPackage)
    {
        using var clone = await ScratchClone.CreateAsync();
        await clone.RunAsync($"echo serial serial.{test} Fail >tests/list.cs; .ci/run serial", 1);

        var output = await clone.RunAsync($"echo new >{file}; {FixAndRerun}");

        Assert.Equal(steps.Split(' '), Steps(output));
        Assert.Equal(usesPackage, output.Contains("with the package", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("Fail", "s/^serial/concurrent/", "serial.first")]
    [InlineData("Fail", "s/first/renamed/", "serial.renamed serial.second")]
    [InlineData("Crash", "", "serial.first serial.second")]
    public async Task A_rerun_misses_no_test_that_was_moved_or_renamed_or_whose_runner_crashed(
        string outcome, string edit, string expected)
    {
        using var clone = await ScratchClone.CreateAsync();
        await clone.RunAsync(Set("serial.first", outcome) + ".ci/run serial", 1);

        var output = await clone.RunAsync($"sed -i '{edit}' tests/list.cs; {FixAndRerun}");

        Assert.Equal(expected.Split(' '), Tests(output));
    }

    [Fact]
    public async Task A_rerun_is_not_green_if_it_cannot_find_the_failed_test_or_has_nothing_to_do()
    {
        using var clone = await ScratchClone.CreateAsync();
        await clone.RunAsync(Set("serial.first", "Fail") + ".ci/run serial", 1);

        var output = await clone.RunAsync($"sed -i 's/ serial[.]/ other./' tests/list.cs; {FixAndRerun}", 1);

        Assert.EndsWith("\n0 passed, 1 failed\n", output, StringComparison.Ordinal);
        await clone.RunAsync(".ci/run serial");
        await clone.RunAsync(".ci/run rerun", 64);
    }

    [Fact]
    public async Task A_failure_that_the_machine_caused_is_retried_and_does_not_stop_the_run()
    {
        using var clone = await ScratchClone.CreateAsync();

        var output = await clone.RunAsync(Set("quick.first", "Busy") + Set("docker-lane.first", "Busy") + ".ci/run");

        Assert.Matches(@"tests retried: 2;.*\n16 passed, 0 failed\n$", output);
    }

    [Fact]
    public async Task A_change_gets_the_quick_tier_and_its_own_tests_without_packing()
    {
        using var clone = await ScratchClone.CreateAsync();

        var output = await clone.RunAsync("""
            echo unit Testbed.Tests.Unit.Reports.own Pass >>tests/list.cs
            git -c user.name=t -c user.email=t commit -qam second
            touch reports/New.cs
            .ci/run changed HEAD
            """);

        Assert.Equal(["build", "node", "precompile"], Steps(output));
        Assert.Equal(["quick.first", "quick.second", "Testbed.Tests.Unit.Reports.own"], Tests(output));
        Assert.Equal(17, Tests(await clone.RunAsync(".ci/run changed HEAD~1")).Count);
        await clone.RunAsync(".ci/run changed no-such-commit", 64);
    }

    [Fact]
    public async Task Only_the_Kubernetes_tests_get_a_cluster_and_a_failed_one_is_not_fixed_by_the_lack_of_it()
    {
        const string Test = "Testbed.Tests.EndToEnd.Kubernetes.PodTests.first";
        using var clone = await ScratchClone.CreateAsync();
        await clone.RunAsync($"""
            install -D /dev/null tests/EndToEnd/Kubernetes/PodTests.cs
            echo kubernetes {Test} Pass >>tests/list.cs
            git add -A && git -c user.name=t -c user.email=t commit -qm second
            """);

        var unrelated = await clone.RunAsync("touch reports/New.cs; .ci/run changed HEAD");
        Assert.Empty(Labelled("cluster", unrelated));
        var without = await clone.RunAsync("NO_CLUSTER=1 TESTBED_KUBECONFIG=another .ci/run serial");
        Assert.Contains("no cluster could start", without, StringComparison.Ordinal);
        Assert.Empty(Labelled("kubeconfig", without));

        Assert.Equal([Test], Labelled("kubeconfig", await clone.RunAsync(Set(Test, "Fail") + ".ci/run serial", 1)));
        await clone.RunAsync("export NO_CLUSTER=1; " + FixAndRerun, 1);
        Assert.Equal([Test], Labelled("kubeconfig", await clone.RunAsync(".ci/run rerun")));
    }

    private static string Set(string test, string outcome) => $"sed -i '/ {test} /s/Pass/{outcome}/' tests/list.cs; ";

    private static List<string> Tests(string output) => Labelled("test", output);

    private static List<string> Steps(string output) => Labelled("step", output);

    private static List<string> Labelled(string label, string output) =>
        [.. Regex.Matches(output, label + @": (\S+)").Select(match => match.Groups[1].Value)];
}
