using System.Globalization;
using Testbed.Checker;
using Testbed.Harness.Generators;
using Testbed.Harness.Load;
using Testbed.Harness.Runs.Budgets;
using Testbed.Harness.Runs.Upgrades;
using Testbed.Results;

namespace Testbed.Harness.Runs;

/// <summary>
/// What a run has found so far; filled from phase to phase, so that a run cut short has what came before.
/// </summary>
internal sealed class RunFindings
{
    /// <summary>Reasons why the run proves nothing; empty when it does.</summary>
    public List<string> VoidReasons { get; } = [];

    /// <summary>Why files of the run are not whole; null when they are.</summary>
    public string? DiskProblem { get; private set; }

    /// <summary>
    /// Writes or reads a file of the run. One that fails must not end the run: the first reason is kept, and
    /// the rest of what was measured too.
    /// </summary>
    public T? Keep<T>(Func<T> file)
    {
        try
        {
            return file();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ResultsException)
        {
            DiskProblem ??= ResultsException.Reason(e);
            return default;
        }
    }

    /// <summary>The same without a result.</summary>
    public void Keep(Action file) => Keep(() =>
    {
        file();
        return true;
    });

    /// <summary>True after Ctrl-C.</summary>
    public bool Interrupted { get; set; }

    /// <summary>When the measured time began; null when it never did.</summary>
    public long? MeasuredFromNanos { get; set; }

    /// <summary>Figures of the recorder.</summary>
    public RunFigures? Figures { get; set; }

    /// <summary>The violation at which <c>--fail-fast</c> stopped the run; null for none.</summary>
    public StreamingViolation? StoppedBy { get; set; }

    /// <summary>The verdict on the history.</summary>
    public HistoryCheck? Check { get; set; }

    /// <summary>
    /// True when answers were wrong already before a fault came that the level does not promise to survive.
    /// </summary>
    public bool WrongBeforeLoss { get; set; }

    /// <summary>The report of warm-up and measured time.</summary>
    public LoadReport? Load { get; set; }

    /// <summary>The report of the read of every key; null when it was not reached.</summary>
    public LoadReport? FinalRead { get; set; }

    /// <summary>The nodes before the first record; an attached cluster may hold data of others.</summary>
    public IReadOnlyList<NodeRow> SampleBefore { get; set; } = [];

    /// <summary>What was sent during phases of one operation alone.</summary>
    public List<TrafficFigures> Traffic { get; } = [];

    /// <summary>What the cluster has to say of where its nodes ran.</summary>
    public IReadOnlyList<string> ClusterNotes { get; set; } = [];

    /// <summary>Nodes that went away with their machines though no fault took them.</summary>
    public IReadOnlyList<string> Losses { get; set; } = [];

    /// <summary>True when the nodes of both samples had collected their garbage.</summary>
    public bool GarbageCollected { get; set; }

    /// <summary>The nodes after the final read.</summary>
    public IReadOnlyList<NodeRow> FinalSample { get; set; } = [];

    /// <summary>Per node: whether it said at the end that it lacks nothing.</summary>
    public SortedDictionary<int, bool> CaughtUp { get; } = [];

    /// <summary>Counters of the client.</summary>
    public IReadOnlyDictionary<string, long> ClientCounters { get; set; } = new Dictionary<string, long>();

    /// <summary>Those that shared the load; null: it came from the harness itself.</summary>
    public GeneratorGroup? Generators { get; set; }

    /// <summary>Bytes the client sent during the measured time; null when it never ended.</summary>
    public long? ClientSentBytes { get; set; }

    /// <summary>Who had this machine's processors; null: not known, as of nodes that run elsewhere.</summary>
    public ProcessorUse? Processors { get; set; }

    /// <summary>True when links ran through the link proxy.</summary>
    public bool LinkProxy { get; set; }

    /// <summary>Resource sums.</summary>
    public NodeSampler? Sampler { get; set; }

    /// <summary>Faults.</summary>
    public PhaseTracker? Tracker { get; set; }

    /// <summary>Catching up.</summary>
    public CatchUpWatch? Watch { get; set; }

    /// <summary>How many nodes may still fail.</summary>
    public BudgetWatch? Budget { get; set; }

    /// <summary>The restarts with another build; null: there were none.</summary>
    public RollingUpgrade? Upgrade { get; set; }
}

/// <summary>How many of a machine's processors were busy with what, over the measured time.</summary>
/// <param name="All">Processors there are.</param>
/// <param name="Nodes">Busy with the nodes.</param>
/// <param name="Generator">Busy with the load generator and all else that the harness does.</param>
internal readonly record struct ProcessorUse(int All, double Nodes, double Generator)
{
    /// <summary>With so much of all processors taken, whoever comes next has to wait.</summary>
    private const double Busy = 0.75;

    /// <summary>Why load came late: whoever had the processors was the limit.</summary>
    public string WhyLate(string system) =>
        Nodes + Generator < Busy * All
            ? $"the load came late though nodes and load generator took only {Text(Nodes + Generator)}"
        : Nodes > Generator
            ? $"{system} was overloaded and the load came late, for the nodes took {Text(Nodes)}"
        : $"the load generator was overloaded, for it took {Text(Generator)}";

    private string Text(double busy) =>
        string.Create(CultureInfo.InvariantCulture, $"{busy:F1} of {All} processors");
}
