using System.Diagnostics;
using Testbed.Tests.EndToEnd.Nodes;

namespace Testbed.Tests.EndToEnd.Clients;

/// <summary>A server of another store as it is installed here, with a directory of its own.</summary>
internal sealed class RealStore : IDisposable
{
    private readonly ScratchDirectory _directory = new();
    private readonly Process _process;

    /// <summary>Starts it; <c>{data}</c> in an argument stands for its directory.</summary>
    public RealStore(string program, params string[] arguments)
    {
        // Its output would stand between the results of the tests.
        var info = new ProcessStartInfo("/bin/sh") { UseShellExecute = false, WorkingDirectory = _directory.Path };
        string[] words = ["-c", "exec \"$@\" >log 2>&1", "store", program, .. arguments];
        foreach (var word in words)
        {
            info.ArgumentList.Add(word.Replace("{data}", _directory.Path, StringComparison.Ordinal));
        }

        _process = Process.Start(info)!;
    }

    public static bool IsInstalled(string program) => Installed.Find(program) is not null;

    /// <summary>
    /// Skips the test, by name, where the program is missing; continuous integration has it.
    /// </summary>
    public static void Require(string program, string package) =>
        Installed.Require(IsInstalled(program), $"{program} is not installed (package {package})");

    /// <summary>Ends the store as a crash would; its directory stays.</summary>
    public void Kill()
    {
        _process.Kill();
        _process.WaitForExit();
    }

    public void Dispose()
    {
        Kill();
        _process.Dispose();
        _directory.Dispose();
    }
}
