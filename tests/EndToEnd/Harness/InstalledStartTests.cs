namespace Testbed.Tests.EndToEnd.Harness;

/// <summary>The JIT's own list of methods shows that the package's code is precompiled.</summary>
[Concurrent]
public sealed class InstalledStartTests
{
    [Theory]
    [InlineData("--help", 0, "Usage: harness")]
    [InlineData("run --durration 5s", 64, "did you mean --duration?")]
    [InlineData("run --dry-run", 0, "directory")]
    [InlineData("systems", 0, "postgres")]
    [InlineData("workload dump", 0, "20 operations")]
    public async Task Commands_start_from_precompiled_code(string line, int expectedCode, string phrase)
    {
        Assert.SkipUnless(
            Environment.GetEnvironmentVariable("INSTALLED_HARNESS") is not null, "no harness is installed");
        using var results = new ResultsDirectory();
        var list = Path.Combine(results.Root, "methods.txt");

        var (exitCode, output, error) = await HarnessProcess.RunInstalledAsync(
            line.Split(' '), ("TESTBED_RESULTS", results.Root), ("DOTNET_TieredCompilation", "0"),
            ("DOTNET_JitDisasmSummary", "1"), ("DOTNET_JitStdOutFile", list));

        Assert.True(exitCode == expectedCode, $"exit {exitCode}\n{output}\n{error}");
        Assert.Contains(phrase, output + error, StringComparison.Ordinal);
        var methods = await File.ReadAllTextAsync(list, TestContext.Current.CancellationToken);
        Assert.NotEmpty(methods);
        Assert.DoesNotContain(".CliHost:MainAsync(", methods, StringComparison.Ordinal);
        Assert.DoesNotContain(".Flags:.cctor(", methods, StringComparison.Ordinal);
    }
}
