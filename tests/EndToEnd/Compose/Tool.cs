using System.Diagnostics;

namespace Testbed.Tests.EndToEnd.Compose;

/// <summary>
/// Programs of others that tests need. Where one is missing the test is skipped and says so; in continuous
/// integration, which installs them, it fails.
/// </summary>
internal static class Tool
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(4);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    /// <summary>Runs a program to its end.</summary>
    public static async Task<(int ExitCode, string Out, string Error)> RunAsync(
        string program, IReadOnlyList<string> arguments,
        IReadOnlyDictionary<string, string>? environment = null,
        string? directory = null)
    {
        var start = new ProcessStartInfo(program)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = directory ?? Repository.Root,
        };
        foreach (var argument in arguments)
        {
            start.ArgumentList.Add(argument);
        }

        foreach (var (name, value) in environment ?? new Dictionary<string, string>())
        {
            start.Environment[name] = value;
        }

        using var process = Process.Start(start)!;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
        limit.CancelAfter(WaitTimeout);
        try
        {
            var output = process.StandardOutput.ReadToEndAsync(limit.Token);
            var error = process.StandardError.ReadToEndAsync(limit.Token);
            await process.WaitForExitAsync(limit.Token);
            return (process.ExitCode, await output, await error);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            throw;
        }
    }

    /// <summary>Runs a program that must succeed; its output.</summary>
    public static async Task<string> MustAsync(
        string program, IReadOnlyList<string> arguments,
        IReadOnlyDictionary<string, string>? environment = null,
        string? directory = null)
    {
        var (exitCode, output, error) = await RunAsync(program, arguments, environment, directory);
        Assert.True(
            exitCode == 0, $"{program} {string.Join(' ', arguments)}: exit {exitCode}\n{output}\n{error}");
        return output;
    }
}

/// <summary>The source tree the tests were built from.</summary>
internal static class Repository
{
    /// <summary>Its root: the directory of the solution.</summary>
    public static string Root { get; } = Find();

    /// <summary>A file or directory in it.</summary>
    public static string Of(params ReadOnlySpan<string> parts) => Path.Combine([Root, .. parts]);

    private static string Find()
    {
        var directory = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(directory.FullName, "Testbed.sln")))
        {
            directory = directory.Parent
                ?? throw new InvalidOperationException("the tests do not lie in the source tree");
        }

        return directory.FullName;
    }
}
