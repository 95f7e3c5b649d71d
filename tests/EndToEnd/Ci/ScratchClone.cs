using Testbed.Tests.EndToEnd.Compose;
using Testbed.Tests.EndToEnd.Nodes;

namespace Testbed.Tests.EndToEnd.Ci;

/// <summary>A git repository with the real scripts of <c>.ci</c>, in which stand-ins build and test at once.</summary>
internal sealed class ScratchClone : IDisposable
{
    private const string Setup = """
        chmod 755 . && mkdir bin tests nodes reports && mkdir -p examples/xunit
        cp -R "$REAL/.ci" "$REAL/.gitignore" . && install "$REAL/tests/EndToEnd/Ci/dotnet.sh" bin/dotnet
        stub() { printf '#!/bin/sh\n%s\n' "$2" >"$1" && chmod 755 "$1"; }
        stub .ci/install '' && stub .ci/engine '' && stub .ci/arm64 '' && stub examples/xunit/run.sh ''
        stub .ci/lint ''
        stub .ci/precompile 'echo "step: precompile"; install -D /bin/true "$1/harness"'
        stub .ci/cluster '[ "$1" != up ] || { echo "cluster: up" >&2; [ -z "$NO_CLUSTER" ]; }'
        stub pack.sh 'echo "step: pack"; install -D pack.sh artifacts/programs/x/node/testbed-node'
        for tier in quick unit simulation judging concurrent docker-lane process-lane serial; do
          echo "$tier $tier.first Pass" && echo "$tier $tier.second Pass"
        done >tests/list.cs
        echo old >nodes/Old.cs
        git init -q && git add -A && git -c user.name=t -c user.email=t commit -qm first
        """;

    private readonly ScratchDirectory _directory = new();

    public static async Task<ScratchClone> CreateAsync()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "the scripts are written for Linux");
        Installed.Program("git");
        Installed.Program("rsync");
        var clone = new ScratchClone();
        await clone.RunAsync(Setup);
        return clone;
    }

    /// <summary>Runs shell commands in the clone, checks their exit code, and returns their standard output.</summary>
    public async Task<string> RunAsync(string commands, int expectedCode = 0)
    {
        var variables = new Dictionary<string, string>
        {
            ["REAL"] = Repository.Root,
            ["PATH"] = $"{_directory.Path}/bin:{Environment.GetEnvironmentVariable("PATH")}",
            ["INSTALLED_HARNESS"] = "",
        };
        var (exitCode, output, error) =
            await Tool.RunAsync("sh", ["-ec", "umask 022\n" + commands], variables, _directory.Path);
        Assert.True(exitCode == expectedCode, $"{commands}: exit {exitCode}\n{output}\n{error}");
        return output;
    }

    public void Dispose()
    {
        var pointer = Path.Combine(_directory.Path, "artifacts", "ci-state");
        if (File.Exists(pointer))
        {
            Directory.Delete(File.ReadAllText(pointer).Trim(), recursive: true);
        }

        _directory.Dispose();
    }
}
