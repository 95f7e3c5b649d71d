using Testbed.Faults;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>The contents of a run directory. Reports use no other input.</summary>
public sealed record RunData
{
    /// <summary>The run directory, or an empty string if the data was not loaded from one.</summary>
    public string DirectoryPath { get; init; } = "";

    public required Manifest Manifest { get; init; }
    public required Summary Summary { get; init; }

    /// <summary>Operation counts and latencies per 100 ms window.</summary>
    public IReadOnlyList<WindowRow> Windows { get; init; } = [];

    /// <summary>The windows in which slow operations were answered. Empty for runs before 0.5.0.</summary>
    public IReadOnlyList<LateRow> Late { get; init; } = [];

    public IReadOnlyList<LatencyRow> Latencies { get; init; } = [];

    public IReadOnlyList<FaultRow> Faults { get; init; } = [];

    /// <summary>The planned faults. Empty if the manifest has no readable plan.</summary>
    public IReadOnlyList<PlannedFault> PlannedFaults
    {
        get
        {
            try
            {
                return FaultPlan.FromJson(Manifest.FaultPlan ?? "").Faults;
            }
            catch (FaultPlanException)
            {
                return [];
            }
        }
    }

    public IReadOnlyList<NodeRow> Nodes { get; init; } = [];

    /// <summary>The rows of <c>roles.csv</c>, if the run has it. Read them through <see cref="Roles"/>.</summary>
    public IReadOnlyList<RoleRow> RoleRows { get; init; } = [];

    public IReadOnlyList<CpuRow> Cpu { get; init; } = [];

    public IReadOnlyList<PauseRow> Pauses { get; init; } = [];

    /// <summary>The number of additional node failures that the cluster could tolerate, over time.</summary>
    public IReadOnlyList<BudgetRow> Budget { get; init; } = [];

    public IReadOnlyList<AnomalyRow> Anomalies { get; init; } = [];

    /// <summary>
    /// Loads a run directory or a link to one, even if the run ended before writing its summary. Throws
    /// <see cref="ResultsException"/> if the path is not a run directory.
    /// </summary>
    public static RunData Load(string directory) => Read(directory, isDeferred: false);

    /// <summary>Like <see cref="Load"/>, but reads a large table only when it is used. The files must remain.</summary>
    internal static RunData Open(string directory) => Read(directory, isDeferred: true);

    private static RunData Read(string directory, bool isDeferred)
    {
        RunDirectory run = RunDirectory.Open(directory);
        Manifest manifest = run.ReadManifest();
        IReadOnlyList<WindowRow> windows = ReadTable(run.ReadWindows);
        IReadOnlyList<FaultRow> faults = run.ReadFaults();
        return RunUpgrade.Of(new RunData
        {
            DirectoryPath = ShortestPath(run.FullPath),
            Manifest = manifest,
            Summary = run.ReadSummary() ?? CutOff.Summary(manifest, windows, faults),
            Windows = windows,
            Late = ReadTable(() => CsvRows.Read<LateRow>(run.LatePath)),
            Latencies = ReadTable(run.ReadLatency),
            Faults = faults,
            Nodes = ReadTable(run.ReadNodes),
            RoleRows = CsvRows.Read<RoleRow>(run.RolesPath),
            Cpu = ReadTable(() => CsvRows.Read<CpuRow>(run.CpuPath)),
            Pauses = CsvRows.Read<PauseRow>(run.PausesPath),
            Budget = run.ReadBudget(),
            Anomalies = CsvRows.Read<AnomalyRow>(run.AnomaliesPath),
        });

        IReadOnlyList<T> ReadTable<T>(Func<IReadOnlyList<T>> read) =>
            isDeferred ? new DeferredRows<T>(read) : read();
    }

    public RoleTimeline Roles() => RunUpgrade.RolesOf(this);

    /// <summary>Makes a path relative if it is under the current directory, as a user would type it.</summary>
    private static string ShortestPath(string path)
    {
        string relative = Path.GetRelativePath(Directory.GetCurrentDirectory(), path);
        return relative.StartsWith("..", StringComparison.Ordinal) ? path : relative;
    }
}
