using Testbed.Reports.Charts;
using Testbed.Results;

namespace Testbed.Harness.Runs;

/// <summary>Displays the progress of a run. Calls come from one thread at a time and must not block for long.</summary>
internal interface IRunView : IAsyncDisposable
{
    /// <summary>The maximum width of the summary, in columns.</summary>
    int Width => 100;

    /// <summary>
    /// True if the summary goes to a terminal, where a long summary would scroll the verdict out of view.
    /// </summary>
    bool IsScreen => false;

    /// <summary>Renders report charts as PNG files. If null, charts appear only in the HTML pages.</summary>
    ChartPainter? Painter => null;

    /// <summary>True if the view shows phases and status for each run of a series.</summary>
    bool FollowsEachRun => false;

    /// <summary>Called when a step of a series begins. A step is one run or one round of runs.</summary>
    void StepBegins(string label)
    {
    }

    /// <summary>Called when a step of a series ends, to print its outcome in one line.</summary>
    void StepEnds(string label, string outcome) => Note($"{label}: {outcome}");

    void RunBegins(RunDirectory directory, ulong seed) =>
        Note(FormattableString.Invariant($"run {directory.RunId}, seed {seed}"));

    /// <summary>Called when a phase begins: start, one of <see cref="PhaseNames"/>, check or report.</summary>
    void Phase(string name);

    /// <summary>Updates the live status. Called a few times per second.</summary>
    void Status(LiveStatus status);

    /// <summary>Called when a fault is applied or healed.</summary>
    /// <param name="seconds">The time of the event, with the same origin as <see cref="LiveStatus.Seconds"/>.</param>
    void FaultEvent(double seconds, string text);

    /// <summary>Prints a line that stays on the screen, such as a seed, a warning or a directory.</summary>
    void Note(string text);

    /// <summary>Prints a progress message in verbose mode only.</summary>
    void Detail(string text)
    {
    }

    /// <summary>Ends the live display and writes the summary to standard output.</summary>
    /// <param name="path">The result directory, or null if none was written.</param>
    /// <param name="line">A one-line summary for terse views. If null, the first line of the summary is used.</param>
    void Done(string summary, string? path, string? line = null);
}

internal sealed record LiveStatus
{
    /// <summary>
    /// Seconds since the measurement began, as in the summary. Negative during the warm-up and null before it.
    /// </summary>
    public required double? Seconds { get; init; }

    /// <summary>The duration of the measurement in seconds, or infinity if Ctrl-C ends it.</summary>
    public required double TotalSeconds { get; init; }

    public double WarmupSeconds { get; init; }
    public required string Phase { get; init; }

    /// <summary>Goodput: successful operations per second over the last interval.</summary>
    public required double OkPerSecond { get; init; }

    /// <summary>Operations that succeeded since the run began.</summary>
    public long Ok { get; init; }

    /// <summary>How many records are loaded or read back so far. Null in other phases.</summary>
    public (long Done, long Total)? Records { get; init; }

    /// <summary>The offered load in operations per second, or null for a closed loop.</summary>
    public double? OfferedPerSecond { get; init; }

    /// <summary>p99 latency of reads over the last interval, in microseconds; null without reads.</summary>
    public double? ReadP99Micros { get; init; }

    /// <summary>p99 latency of writes over the last interval, in microseconds; null without writes.</summary>
    public double? WriteP99Micros { get; init; }

    /// <summary>
    /// The number of operations that failed, had an unknown outcome or were shed since the run began.
    /// </summary>
    public required long Failures { get; init; }

    public required long InFlight { get; init; }

    /// <summary>State of each node: up, down, paused, starting.</summary>
    public required IReadOnlyList<string> NodeStates { get; init; }

    /// <summary>The names by which the user knows the nodes. A node without one is shown by its id.</summary>
    public IReadOnlyList<string> NodeNames { get; init; } = [];

    /// <summary>How many more nodes may fail, or null if unknown.</summary>
    public BudgetRow? Budget { get; init; }

    /// <summary>The faults that were applied so far.</summary>
    public IReadOnlyList<LiveFault> Faults { get; init; } = [];
}

/// <summary>
/// The times at which a fault was applied and healed, with the same origin as <see cref="LiveStatus.Seconds"/>.
/// </summary>
internal sealed record LiveFault(double Seconds, double? UndoneSeconds);
