using System.Diagnostics;

namespace Testbed.Tests.Unit.Support;

/// <summary>Programs of others that some tests use where they are installed.</summary>
internal static class Programs
{
    /// <summary>Skips the test unless node is there and has the package.</summary>
    public static void NeedNodePackage(string name)
    {
        Installed.Program("node");
        Installed.Require(Run("node", "-e", $"require('{name}')").ExitCode == 0,
            $"{name} is not there (npm install {name}, and its directory in NODE_PATH)");
    }

    /// <summary>Runs a program to its end; what it prints.</summary>
    public static (int ExitCode, string Text) Run(string program, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments)
        {
            RedirectStandardOutput = true,
        })!;
        var text = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return (process.ExitCode, text);
    }
}
