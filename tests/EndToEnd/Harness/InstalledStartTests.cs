namespace Testbed.Tests.EndToEnd.Harness;

/// <summary>The JIT's own list of methods shows which commands the package's precompiled copy runs.</summary>
[Concurrent]
public sealed class InstalledStartTests
{
    [Theory]
    [InlineData("--help", 0, "Usage: harness", false)]
    [InlineData("run --durration 5s", 64, "did you mean --duration?", false)]
    [InlineData("run --dry-run", 0, "directory", false)]
    [InlineData("systems", 0, "postgres", false)]
    [InlineData("workload dump", 0, "20 operations", true)]
    public async Task Short_commands_use_precompiled_code_and_others_do_not(
        string line, int expectedCode, string phrase, bool isCompiledByJit)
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
        Assert.Equal(isCompiledByJit, methods.Contains(".CliHost:MainAsync(", StringComparison.Ordinal));
        Assert.Equal(isCompiledByJit, methods.Contains(".Flags:.cctor(", StringComparison.Ordinal));
    }
}
