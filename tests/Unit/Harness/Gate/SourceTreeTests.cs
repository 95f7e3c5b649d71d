using Testbed.Harness;
using Testbed.Harness.Machine;
using Testbed.Harness.Series.Gate;
using Testbed.Harness.Stores;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Gates;

/// <summary>Which source a gate builds, and how.</summary>
[Slow]
public sealed class SourceTreeTests : IDisposable
{
    private readonly ScratchDirectory _temporary = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _temporary.Dispose();

    [Fact]
    public async Task The_work_tree_as_it_is_becomes_a_commit_that_nobody_notices()
    {
        var root = await RepositoryAsync();
        var tree = await SourceTree.AroundAsync(Path.Combine(root, "nodes"), Cancel);
        var head = await tree.CommitAsync("HEAD", Cancel);
        Assert.Equal(head, await tree.SnapshotAsync(Cancel));

        File.WriteAllText(Path.Combine(root, "nodes", "New.cs"), "// not added yet");
        File.WriteAllText(Path.Combine(root, "notes.txt"), "nodes are not built from this");
        var before = await GitAsync(root, "status", "--porcelain");
        var snapshot = await tree.SnapshotAsync(Cancel);

        Assert.NotEqual(head, snapshot);
        Assert.Equal(snapshot, await tree.SnapshotAsync(Cancel));
        Assert.Equal(before, await GitAsync(root, "status", "--porcelain"));
        var copy = _temporary.In("copy");
        await tree.CheckOutAsync(snapshot, copy, Cancel);
        Assert.True(File.Exists(Path.Combine(copy, "nodes", "New.cs")));
        Assert.False(File.Exists(Path.Combine(copy, "notes.txt")));
        await tree.RemoveAsync(copy);
        Assert.False(Directory.Exists(copy));
    }

    [Fact]
    public async Task Where_only_other_files_differ_there_is_nothing_to_compare()
    {
        var root = await RepositoryAsync();
        File.WriteAllText(Path.Combine(root, "notes.txt"), "nodes are not built from this");
        await CommitAsync(root);
        var builds = new NodeBuilds(root, _temporary.In("cache"), _ => { });

        var same = (await builds.FindSameAsync("git:HEAD^1", null, Cancel))!.Value;
        Assert.Matches(@"^git:HEAD\^1 \([0-9a-f]{7}\)$", same.Baseline.Name);
        Assert.Matches(@"^the work tree \([0-9a-f]{7}\)$", same.Candidate.Name);
        Assert.NotEqual(same.Baseline.Commit, same.Candidate.Commit);

        Assert.Null(await builds.FindSameAsync("git:HEAD", "some/testbed-node", Cancel));
        File.WriteAllText(Path.Combine(root, "nodes", "New.cs"), "// not added yet");
        Assert.Null(await builds.FindSameAsync("git:HEAD", null, Cancel));
    }

    [Fact]
    public async Task A_name_that_is_no_commit_and_a_directory_without_the_project_are_one_line_each()
    {
        var tree = await SourceTree.AroundAsync(await RepositoryAsync(), Cancel);
        var none = await Assert.ThrowsAsync<UsageException>(() => tree.CommitAsync("no-such-branch", Cancel));
        Assert.StartsWith("git:no-such-branch: ", none.Message, StringComparison.Ordinal);
        var outside = await Assert.ThrowsAsync<UsageException>(
            () => SourceTree.AroundAsync(Path.GetTempPath(), Cancel));
        Wording.Hold(outside.Message[outside.Message.IndexOf(' ', StringComparison.Ordinal)..].Trim());
    }

    [Fact]
    public async Task A_commit_is_built_once_whichever_SDK_it_pins_and_one_that_does_not_compile_says_why_in_one_line()
    {
        var root = await RepositoryAsync();
        File.WriteAllText(Path.Combine(root, "global.json"), """{ "sdk": { "version": "3.1.100" } }""");
        File.WriteAllText(Path.Combine(root, "Directory.Build.props"), "<Project />");
        File.WriteAllText(Path.Combine(root, "nodes", "Node", "Testbed.Node.csproj"), """
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <AssemblyName>testbed-node</AssemblyName>
                <TargetFramework>net11.0</TargetFramework>
              </PropertyGroup>
            </Project>
            """);
        File.WriteAllText(
            Path.Combine(Directory.CreateDirectory(Path.Combine(root, "nodes", "Client")).FullName, "Testbed.Client.csproj"),
            """<Project Sdk="Microsoft.NET.Sdk"><PropertyGroup><TargetFramework>net11.0</TargetFramework></PropertyGroup></Project>""");
        var program = Path.Combine(root, "nodes", "Node", "Program.cs");
        File.WriteAllText(program, "System.Console.WriteLine(1);");
        await CommitAsync(root);
        File.WriteAllText(program, "System.Console.WriteLine(1)");
        await CommitAsync(root);

        // The other side is built for the runtime, so this one is, too.
        var given = _temporary.In("given");
        Directory.CreateDirectory(given);
        File.WriteAllText(Path.Combine(given, "testbed-node"), "");
        File.WriteAllText(Path.Combine(given, "testbed-node.dll"), "");
        Directory.CreateDirectory(Path.Combine(given, "client"));
        File.WriteAllText(Path.Combine(given, "client", "Testbed.Client.dll"), "");
        var cache = _temporary.In("cache");
        List<string> notes = [];
        var builds = new NodeBuilds(root, cache, notes.Add);

        var (built, other) = await builds.FindAsync("git:HEAD^1", given, Cancel);
        Assert.True(File.Exists(built.Program), built.Program);
        Assert.True(BuildClient.IsBeside(built.Program));
        Assert.Equal(("jit", "jit"), (built.Kind, other.Kind));
        Assert.Equal(built, (await builds.FindAsync("git:HEAD^1", given, Cancel)).Baseline);
        Assert.Single(notes);

        var wrong = await Assert.ThrowsAsync<UsageException>(() => builds.FindAsync("git:HEAD", given, Cancel));
        Wording.Hold(wrong.Message[..wrong.Message.LastIndexOf(':')]);
        Assert.Single(Directory.GetDirectories(cache));

        Directory.Delete(Path.Combine(given, "client"), recursive: true);
        Assert.False(BuildClient.IsBeside((await builds.FindAsync("git:HEAD^1", given, Cancel)).Baseline.Program));
    }

    private async Task<string> RepositoryAsync()
    {
        var root = _temporary.In("repository");
        string[] files =
            ["nodes/Node/Testbed.Node.csproj", "clients/Abstractions/IKvClient.cs", "Directory.Build.props", "global.json"];
        foreach (var file in files)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(root, file))!);
            File.WriteAllText(Path.Combine(root, file), "");
        }

        await GitAsync(root, "init", "-q");
        await CommitAsync(root);
        return root;
    }

    private static async Task CommitAsync(string root)
    {
        await GitAsync(root, "add", "--all");
        await GitAsync(root, "-c", "user.name=t", "-c", "user.email=t", "commit", "-q", "-m", "one more");
    }

    private static async Task<string> GitAsync(string directory, params string[] words)
    {
        var result = await ProgramRun.RunAsync(["git", .. words], directory, new Dictionary<string, string>(), Cancel);
        Assert.True(result.ExitCode == 0, result.LastLine);
        return result.Output;
    }
}
