using System.Text.Json.Nodes;
using Testbed.Harness;
using Testbed.Harness.Clusters;
using Testbed.Harness.Machine;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Series.Gate;
using Testbed.Harness.Stores.External;
using Testbed.Tests.Unit.Results;
using Testbed.Tests.Unit.Series;

namespace Testbed.Tests.Unit.Gates;

// The two sides of a gate are the builds that its result names.
public sealed partial class StoreGateTests
{
    private const string Runnable = "chmod +x out/store";

    [Theory]
    [Slow]
    [InlineData("cp version $S/store; ln -s $S out", "out/store", false)]
    [InlineData("cp version $S/store; mkdir out; ln -s $S/store out/store", "out/store", false)]
    [InlineData("cp version $S/real; mkdir -p $S/bin; ln -sf ../real $S/bin/store; ln -s $S/bin out", "out/store", false)]
    [InlineData("cat version > $S/store; mkdir out; ln $S/store out/store", "out/store", false)]
    [InlineData("cp version $S/v$(cat version); ln -sf $S/v$(cat version) $S/last; mkdir out; ln -s $S/last out/store", "out/store", false)]
    [InlineData("cp version $S/code.so; mkdir out; echo > out/store; ln -s $S lib; ln -s .. $S/up; ln -s . self", "lib/code.so", true)]
    [InlineData("cp version $S/real; mkdir out; printf '#!/bin/sh\\nexec %s\\n' $S/real > out/store", "/real", true)]
    [InlineData("mkdir -p $S/.engine; printf '#!/bin/sh\\necho mine:latest %s\\n' $(cat version) > $S/.engine/id; test -e $S/docker || printf '#!/bin/sh\\nsh %s\\n' $S/.engine/id > $S/docker; "
        + "chmod +x $S/docker; mkdir out; printf '#!/bin/sh\\n%s run -i mine\\n' $S/docker > out/store", "the image mine:latest", true)]
    [InlineData("cp version $S/main.js; mkdir out; printf '#!/bin/sh\\nexec node %s\\n' $S > out/store", "/main.js", true)]
    [InlineData("test -e $S/store || echo > $S/store; cp version $S/engine.js; mkdir out; ln -s $S/store out/store", "/engine.js", true)]
    [InlineData("echo \"int v = $(cat version);\" | gcc -shared -xc - -o $S/libv.so; mkdir out; "
        + "echo 'extern int v; int main() { return v; }' | gcc -xc - -L$S -lv -Wl,-rpath,$S -o out/store", "/libv.so", true)]
    [InlineData("mkdir -p $S/.engine; printf '#!/bin/sh\\necho mine:dev %s\\n' $(cat version) > $S/.engine/id; test -e $S/docker || printf '#!/bin/sh\\nsh %s\\n' $S/.engine/id > $S/docker; "
        + "chmod +x $S/docker; mkdir out; printf '#!/bin/sh\\n%s run ${I:-mine:dev}\\n' $S/docker > out/store", "the image mine:dev", true)]
    public async Task A_build_that_replaces_a_part_of_the_other_side_is_refused(
        string script, string part, bool canBeForced)
    {
        using var shared = new ScratchDirectory();
        var store = await RepositoryAsync();
        await CommitAsync("make.sh", $"S={shared.FullPath}; {script}; {Runnable}");
        Write("version", "22");
        await using var builds = BuildsOf(store);

        var refusal = await Assert.ThrowsAsync<UsageException>(() => builds.FindAsync("git:HEAD", null, Cancel));

        Assert.Contains($"{part}, which is also part of git:HEAD", refusal.Message, StringComparison.Ordinal);
        await using var forced =
            new StoreBuilds(store.File, _cli.DirectoryPath, shared.In("gate"), _ => { }) { Force = true };
        Assert.Equal(canBeForced, await Record.ExceptionAsync(() => forced.FindAsync("git:HEAD", null, Cancel)) is null);
    }

    [Theory]
    [Slow]
    [InlineData("cp version $S/store; mkdir out; cp -RL $S/store out")]
    [InlineData("mkdir $S/$(cat version); cp version $S/$(cat version)/store; ln -s $S/$(cat version) out")]
    [InlineData("touch $S/cached-$(cat version); ln -s $S cache; ln -s missing broken; mkfifo pipe; mkdir out; cp version out/store")]
    public async Task Builds_may_share_a_directory_if_each_keeps_its_own_output(string script)
    {
        using var shared = new ScratchDirectory();
        var store = await RepositoryAsync();
        await CommitAsync("make.sh", $"S={shared.FullPath}; {script}; {Runnable}");
        Write("version", "2");
        await using var builds = BuildsOf(store);

        var (baseline, candidate) = await builds.FindAsync("git:HEAD", null, Cancel);

        Assert.Equal(["1", "2"], new[] { baseline, candidate }.Select(side => File.ReadAllText(side.Program)));
    }

    [Fact]
    [Slow]
    public async Task A_build_that_overwrites_the_given_baseline_is_refused()
    {
        using var shared = new ScratchDirectory();
        var store = await RepositoryAsync();
        Write("make.sh", $"mkdir out; cp version out/store; {Runnable}; cp out/store {shared.FullPath}");
        await using var builds = BuildsOf(store);
        await builds.FindAsync("git:HEAD", null, Cancel);
        Write("version", "2");

        await Assert.ThrowsAsync<UsageException>(() => builds.FindAsync(shared.In("store"), null, Cancel));
    }

    [Theory]
    [Slow]
    [InlineData("echo fixed", true)]
    [InlineData("cat version", false)]
    public async Task The_result_names_both_commits_and_says_if_they_gave_one_program(string content, bool isSame)
    {
        _ = await RepositoryAsync();
        var head = await CommitAsync("make.sh", $"mkdir out; {content} > out/store; {Runnable}");
        Write("version", "2");
        using var runs = new FakeRuns();

        var (_, result) = await GateAsync(runs, "--baseline", "git:HEAD");

        Assert.Equal([head, head + ".changed"], GateOptions.Sides.Select(side => (string?)result[side]!["commit"]));
        Assert.Contains($"the work tree ({head[..7]} with changes)", runs.Output, StringComparison.Ordinal);
        Assert.Equal(isSame, runs.Output.Split("\n\n")[0].Contains("gave the same program", StringComparison.Ordinal));
        Assert.Equal(isSame ? 1 : 0, result["remarks"]!.AsArray().Count);
    }

    [Fact]
    [Slow]
    public async Task A_program_that_is_replaced_during_the_runs_voids_the_gate()
    {
        _ = await RepositoryAsync();
        using var runs = new FakeRuns();
        runs.Change = summary =>
        {
            Write("make.sh", "rebuilt by another job");
            return summary;
        };
        await GitAsync("update-index", "--chmod=+x", "make.sh");
        await GitAsync("checkout", "make.sh");

        var (exitCode, result) = await GateAsync(runs, "--baseline", "make.sh", "--candidate", "git:HEAD");

        Assert.Equal(ExitCodes.Void, exitCode);
        Assert.Contains("make.sh, was replaced", (string?)result["sentence"], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("a b a b", false, false)]
    [InlineData("a a a a", true, false)]
    [InlineData("a b a c", false, true)]
    public async Task Images_are_known_by_their_IDs_before_and_after_the_runs(string ids, bool isSame, bool isVoid)
    {
        using var runs = new FakeRuns();
        Assert.Equal(0, await _cli.Run(
            "gate", "--system=redis", "--baseline=redis:7", "--candidate=redis:8", "--budget=1s", "--results", runs.Root));
        var engine = new Images(new Queue<string>(ids.Split(' ')));
        var run = _cli.Gate!.Run.With(_cli.Gate.Run.Context with { Platforms = _ => engine });

        await GateExecutor.ExecuteAsync(_cli.Gate with { Run = run, SummaryFile = null }, runs.Host(_ => []));

        Assert.Equal(isSame, runs.Output.Contains("are the same program", StringComparison.Ordinal));
        Assert.Equal(isVoid, runs.Output.StartsWith("VOID: the candidate, redis:8, was", StringComparison.Ordinal));
    }

    [Theory]
    [Slow]
    [InlineData("git:main", null, "fork", "lacks 1 commit of git:main, so it was compared with their merge base")]
    [InlineData("git:main", "git:docs", "fork", "use --baseline git:main~0")]
    [InlineData("git:main", "git:unchanged", "fork", "merge base")]
    [InlineData("git:main~0", null, "main", "whose changes count too")]
    [InlineData("git:v2", null, "main", "whose changes count too")]
    [InlineData("git:main", "git:fork", "main", "whose changes count too")]
    [InlineData("git:HEAD", "git:main", "docs", "whose changes count too")]
    [InlineData("git:unchanged", null, "fork", null)]
    [InlineData("git:main", "make.sh", "main", "commit is unknown, so it was compared with the tip of git:main")]
    public async Task A_branch_means_the_point_where_the_candidate_left_it_and_any_other_revision_means_itself(
        string baseline, string? candidate, string expected, string? remark)
    {
        await BehindMainAsync();
        await ProgramRun.RunAsync(["chmod", "+x", candidate == "make.sh" ? candidate : "."], _cli.DirectoryPath, null, Cancel);
        using var runs = new FakeRuns();
        string[] other = candidate is null ? [] : ["--candidate", candidate];

        var (_, result) = await GateAsync(runs, ["--baseline", baseline, .. other]);

        Assert.Equal((await GitAsync("rev-parse", expected)).Trim(), (string?)result["baseline"]!["commit"]);
        Assert.Equal(remark is null ? 0 : 1, result["remarks"]!.AsArray().Count);
        Assert.Contains(remark ?? "", runs.Output.Split("\n\n")[0].ReplaceLineEndings(" "), StringComparison.Ordinal);
    }

    [Theory]
    [Slow]
    [InlineData("--single-branch")]
    [InlineData("--no-single-branch")]
    public async Task The_remedy_for_a_shallow_clone_works(string branches)
    {
        await BehindMainAsync();
        using var clone = new ScratchDirectory();
        await GitAsync("clone", "-q", "--depth=1", branches, "--branch=docs", "file://" + _cli.DirectoryPath, clone.In("c"));
        await using var builds = BuildsOf(ExternalSystems.Load(clone.In("c", "mine.json")));

        var refusal = await Assert.ThrowsAsync<UsageException>(() => builds.FindSameAsync("git:origin/main", null, Cancel));
        await ProgramRun.RunAsync(["sh", "-c", refusal.Message.Split("run: ")[1]], clone.In("c"), null, Cancel);

        var (baseline, _) = await builds.FindAsync("git:origin/main", null, Cancel);
        Assert.Equal((await GitAsync("rev-parse", "fork")).Trim(), baseline.Commit);
        refusal = await Assert.ThrowsAsync<UsageException>(() => builds.FindSameAsync("git:main", null, Cancel));
        Assert.EndsWith("use git:origin/main", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Two_builds_of_a_managed_program_differ_by_their_libraries()
    {
        foreach (var side in GateOptions.Sides)
        {
            Write($"{side}/My.Store", "the launcher");
            Write($"{side}/My.Store.dll", "");
            Write($"{side}/Engine.dll", side);
        }

        Assert.NotEqual(ProgramFiles.DigestOf(In("baseline/My.Store")), ProgramFiles.DigestOf(In("candidate/My.Store")));
    }

    private async Task<(int ExitCode, JsonNode Result)> GateAsync(FakeRuns runs, params string[] sides)
    {
        string[] words = [.. sides.Select(word => File.Exists(In(word)) ? In(word) : word)];
        Assert.Equal(0, await _cli.Run(["gate", "--system", "mine.json", "--budget=1s", "--results", runs.Root, .. words]));
        var exitCode = await GateExecutor.ExecuteAsync(_cli.Gate! with { SummaryFile = null }, runs.Host(_ => []));
        var file = Assert.Single(Directory.GetFiles(runs.Root, "gate.json", SearchOption.AllDirectories));
        return (exitCode, JsonNode.Parse(File.ReadAllText(file))!);
    }

    /// <summary>Checks out the branch docs. It left main at the tag fork, and both have one commit since.</summary>
    private async Task BehindMainAsync()
    {
        _ = await RepositoryAsync();
        await GitAsync("branch", "-M", "main");
        await GitAsync("tag", "fork");
        await GitAsync("branch", "unchanged");
        await CommitAsync("version", "2");
        await GitAsync("tag", "v2");
        await GitAsync("checkout", "-q", "-b", "docs", "fork");
        await CommitAsync("README.md", "hello");
    }

    private async Task<string> CommitAsync(string file, string text)
    {
        Write(file, text);
        await GitAsync("add", "--all");
        await GitAsync("-c", "user.name=t", "-c", "user.email=t", "commit", "-q", "-m", "change");
        return (await GitAsync("rev-parse", "HEAD")).Trim();
    }

    private sealed class Images(Queue<string> ids) : IPlatform
    {
        INodeHost IPlatform.CreateHost(ClusterOptions options) => throw new NotSupportedException();

        Task<string?> IPlatform.PullAsync(string image, Action<string> progress, CancellationToken cancel) =>
            Task.FromResult<string?>(ids.Dequeue());
    }
}
