using System.Diagnostics.CodeAnalysis;

namespace Testbed.Tests;

/// <summary>
/// Programs and files that slow tests need. Without one a test is skipped, except in CI, where a failed
/// install must not pass for a green run.
/// </summary>
internal static class Installed
{
    public static bool IsCi => Environment.GetEnvironmentVariable("CI") == "true";

    /// <summary>The program's path; null: it is not on the PATH.</summary>
    public static string? Find(string program) => (Environment.GetEnvironmentVariable("PATH") ?? "")
        .Split(Path.PathSeparator).Select(directory => Path.Combine(directory, program))
        .FirstOrDefault(File.Exists);

    /// <summary>The path of a program that the test cannot do without.</summary>
    public static string Program(string program)
    {
        var path = Find(program);
        Require(path is not null, $"{program} is not on the PATH");
        return path;
    }

    public static void Require([DoesNotReturnIf(false)] bool isThere, string whatIsMissing)
    {
        Assert.True(isThere || !IsCi, whatIsMissing);
        Assert.SkipUnless(isThere, whatIsMissing);
    }
}
