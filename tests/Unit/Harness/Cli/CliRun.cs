using Testbed.Harness.Cli;
using Testbed.Harness.Machine;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs;
using Testbed.Harness.Series.Comparing;
using Testbed.Harness.Series.Gate;
using Testbed.Harness.Series.Shrinking;

namespace Testbed.Tests.Unit.Cli;

/// <summary>One call of the command line in memory; runs and comparisons are only captured.</summary>
internal sealed class CliRun : IDisposable
{
    private readonly StringWriter _out = new() { NewLine = "\n" };
    private readonly StringWriter _error = new() { NewLine = "\n" };

    public string DirectoryPath { get; } = Directory.CreateTempSubdirectory("testbed-unit-").FullName;

    public string? NodeProgram { get; init; }

    /// <summary>Plans and refusals are those of this system, wherever the test runs.</summary>
    public HostOs Os { get; init; } = HostOs.Linux;

    public Dictionary<string, string> Variables { get; } = [];

    public RunRequest? Captured { get; private set; }

    public CompareOptions? Comparison { get; private set; }

    public GateOptions? Gate { get; private set; }

    public ShrinkOptions? Shrunk { get; private set; }

    public Func<IRunView, CancellationToken, Task<int>> Behaviour { get; set; } = (_,
        _) => Task.FromResult(0);

    public string Out => _out.ToString();

    public string Error => _error.ToString();

    public string[] ErrorLines => Error.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    public Task<int> Run(params string[] args) => Run(CancellationToken.None, args);

    public Task<int> Run(CancellationToken cancel, params string[] args) =>
        CliHost.RunAsync(Context(args), cancel);

    public CliContext Context(params string[] args) => new()
    {
        Out = _out,
        Error = _error,
        Argv = args,
        Os = Os,
        DirectoryPath = DirectoryPath,
        NodeProgram = NodeProgram,
        Variables = Variables,
        DrawSeed = () => 4711,
        Run = (options, view, cancel) =>
        {
            Captured = options;
            return Behaviour(view, cancel);
        },
        Compare = (options, view, cancel) =>
        {
            Comparison = options;
            return Behaviour(view, cancel);
        },
        FindRate = (options, view, cancel) =>
        {
            Captured = options;
            return Behaviour(view, cancel);
        },
        Gate = (options, view, cancel) =>
        {
            Gate = options;
            return Behaviour(view, cancel);
        },
        Shrink = (options, view, cancel) =>
        {
            Shrunk = options;
            return Behaviour(view, cancel);
        },
    };

    public void Dispose() => Directory.Delete(DirectoryPath, recursive: true);
}
