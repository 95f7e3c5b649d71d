using System.CommandLine;
using Testbed.Evaluation;
using Testbed.Harness.Cli.Views;
using Testbed.Harness.Machine;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs;
using Testbed.Harness.Series.Comparing;
using Testbed.Harness.Series.Gate;
using Testbed.Harness.Series.Searching;
using Testbed.Harness.Series.Shrinking;

namespace Testbed.Harness.Cli;

/// <summary>
/// The environment of a command, such as its output streams and working directory. Tests substitute their own.
/// </summary>
internal sealed record CliContext
{
    public required TextWriter Out { get; init; }
    public required TextWriter Error { get; init; }

    /// <summary>Returns true once nobody reads <see cref="Out"/> any more.</summary>
    public Func<bool> IsOutClosed { get; init; } = () => false;

    public Func<Stream> In { get; init; } = Console.OpenStandardInput;

    /// <summary>Reads a line that the user types. Null if there is no terminal at which to ask.</summary>
    public Func<string?>? ReadAnswer { get; init; }

    /// <summary>The platform of <c>--compose</c> and <c>--containers</c>, or null if there is none.</summary>
    public Attached.Containers.IUserContainers? UserContainers { get; init; }

    /// <summary>The platform of <c>--service</c>, or null if there is none.</summary>
    public Attached.Containers.IUserContainers? UserPods { get; init; }

    public HostOs Os { get; init; } = HostOs.Current;

    public IReadOnlyList<string> Argv { get; init; } = [];

    /// <summary>True if the terminal supports redrawing and neither NO_COLOR nor CI is set.</summary>
    public bool Interactive { get; init; }

    /// <summary>
    /// The terminal width in columns, or <see cref="TableLayout.Unlimited"/> if the output is not a terminal.
    /// </summary>
    public int Width { get; init; } = TableLayout.Unlimited;

    public string DirectoryPath { get; init; } = Environment.CurrentDirectory;

    /// <summary>
    /// The default node program, from <c>TESTBED_NODE_PROGRAM</c>. Null selects the program next to the harness.
    /// </summary>
    public string? NodeProgram { get; init; }

    /// <summary>True if <c>harness.sh</c> started this process, and could build native nodes but has not.</summary>
    public bool OffersNativeNodes { get; init; }

    /// <summary>The environment variables whose names begin with <c>TESTBED_</c>.</summary>
    public IReadOnlyDictionary<string, string> Variables { get; init; } = new Dictionary<string, string>();

    /// <summary>Sets an environment variable of this process. A null value removes the variable.</summary>
    public Action<string, string?> SetVariable { get; init; } = (_, _) => { };

    /// <summary>Generates a seed if the user specified none.</summary>
    public Func<ulong> DrawSeed { get; init; } = RunContext.RandomSeed;

    public Func<RunRequest, IRunView, CancellationToken, Task<int>> Run { get; init; } =
        RunExecutor.ExecuteAsync;

    public Func<CompareOptions, IRunView, CancellationToken, Task<int>> Compare { get; init; } =
        CompareExecutor.ExecuteAsync;

    /// <summary>Searches for the highest request rate at which a run meets its thresholds.</summary>
    public Func<RunRequest, IRunView, CancellationToken, Task<int>> FindRate { get; init; } =
        FindRateExecutor.ExecuteAsync;

    public Func<GateOptions, IRunView, CancellationToken, Task<int>> Gate { get; init; } =
        GateExecutor.ExecuteAsync;

    /// <summary>Searches for a minimal set of faults that reproduces a failure.</summary>
    public Func<ShrinkOptions, IRunView, CancellationToken, Task<int>> Shrink { get; init; } =
        ShrinkExecutor.ExecuteAsync;

    /// <summary>Prints the last line of a command that succeeded, and returns its exit code.</summary>
    public int Say(string line)
    {
        Out.WriteLine(line);
        return ExitCodes.Ok;
    }

    public RunContext ForRuns(ParseResult parse) => new(DirectoryPath, ResultsRoot.Resolve(null, this), DrawSeed())
    {
        OwnsProcess = true,
        NodeProgram = NodeProgram,
        OffersNativeNodes = OffersNativeNodes,
        Os = Os,
        Platforms = Platforms.Of,
        UserContainers = UserContainers,
        UserPods = UserPods,
        Say = Error.WriteLine,
    };

    /// <summary>Executes a command that starts runs, or prints its plan if <c>--dry-run</c> is set.</summary>
    /// <param name="run">Provides the verbosity and the results directory.</param>
    /// <param name="note">An optional message to print before the first run starts.</param>
    public async Task<int> MakeAsync(
        RunRequest run, Func<Task<int>> show, Func<IRunView, Task<int>> make, string? note = null)
    {
        OutputOptions.Check(run.Spec);
        if (run.Spec.Get(Flags.DryRun))
        {
            return await show();
        }

        ResultsRoot.RequireWritable(run.Output.ResultsRoot);
        await using var view = CreateView(run.Output.Quiet, run.Output.Verbose);
        if (note is not null)
        {
            view.Note(note);
        }

        return await make(view);
    }

    /// <summary>True if a person reads standard output on a terminal, with or without colours.</summary>
    public bool IsScreen { get; init; }

    public IRunView CreateView(bool quiet, bool verbose = false)
    {
        // Never wrap quiet output: it is a single line, and wrapping would cut off its end.
        var width = quiet ? TableLayout.Unlimited : Screen.WidthOfText(Width);
        if (verbose)
        {
            return new PlainView(Out, Error) { Width = width, IsVerbose = true, IsBrief = quiet };
        }

        if (quiet)
        {
            return PlainView.Quiet(Out);
        }

        return Interactive
            ? new LiveView(Out) { Width = width, IsScreen = IsScreen }
            : new PlainView(Out, Error) { Width = width, IsScreen = IsScreen };
    }

    public static CliContext OfProcess(IReadOnlyList<string> argv)
    {
        static string? Variable(string name) =>
            Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;
        return new CliContext
        {
            Width = Screen.Width(Variable("COLUMNS")),
            Out = Console.Out,
            Error = Console.Error,
            IsOutClosed = FileEvents.IsOutputClosed,
            Argv = argv,
            ReadAnswer = Console.IsInputRedirected || Console.IsErrorRedirected ? null : Console.ReadLine,
            Interactive = !Console.IsErrorRedirected && (Variable("NO_COLOR") ?? Variable("CI")) is null
                && Variable("TERM") != "dumb",
            IsScreen = !Console.IsOutputRedirected && Variable("CI") is null,
            NodeProgram = Variable(RunEnvironment.NodeProgramVariable),
            OffersNativeNodes = Variable("HARNESS_SH_OFFERS_NATIVE") is not null,
            SetVariable = Environment.SetEnvironmentVariable,
            Variables = Environment.GetEnvironmentVariables().Keys.OfType<string>()
                .Where(name => name.StartsWith(Flag.VariablePrefix, StringComparison.Ordinal))
                .ToDictionary(name => name, name => Variable(name) ?? "", StringComparer.Ordinal),
        };
    }
}
