using Testbed.Faults;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>A run as its directory tells it: the only input of a report.</summary>
public sealed record RunData
{
    /// <summary>The directory; empty for data that has none.</summary>
    public string DirectoryPath { get; init; } = "";

    public required Manifest Manifest { get; init; }
    public required Summary Summary { get; init; }

    /// <summary>100 ms windows.</summary>
    public IReadOnlyList<WindowRow> Windows { get; init; } = [];

    public IReadOnlyList<LatencyRow> Latencies { get; init; } = [];

    public IReadOnlyList<FaultRow> Faults { get; init; } = [];

    /// <summary>The faults as they were planned; none where the manifest has no plan that can be read.</summary>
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

    public IReadOnlyList<CpuRow> Cpu { get; init; } = [];

    public IReadOnlyList<PauseRow> Pauses { get; init; } = [];

    /// <summary>How many nodes may still fail.</summary>
    public IReadOnlyList<BudgetRow> Budget { get; init; } = [];

    public IReadOnlyList<AnomalyRow> Anomalies { get; init; } = [];

    /// <summary>
    /// Reads a run directory, or a link to one; also of a run that was cut off before it could sum up. Throws
    /// <see cref="ResultsException"/> when it is no run directory.
    /// </summary>
    public static RunData Load(string directory)
    {
        RunDirectory run = RunDirectory.Open(directory);
        Manifest manifest = run.ReadManifest();
        IReadOnlyList<WindowRow> windows = run.ReadWindows();
        IReadOnlyList<FaultRow> faults = run.ReadFaults();
        return new RunData
        {
            DirectoryPath = ShortestPath(run.FullPath),
            Manifest = manifest,
            Summary = run.ReadSummary() ?? CutOff.Summary(manifest, windows, faults),
            Windows = windows,
            Latencies = run.ReadLatency(),
            Faults = faults,
            Nodes = run.ReadNodes(),
            Cpu = CsvRows.Read<CpuRow>(run.CpuPath),
            Pauses = CsvRows.Read<PauseRow>(run.PausesPath),
            Budget = run.ReadBudget(),
            Anomalies = CsvRows.Read<AnomalyRow>(run.AnomaliesPath),
        };
    }

    /// <summary>Relative when the directory lies below the current one: that is what a person types.</summary>
    private static string ShortestPath(string path)
    {
        string relative = Path.GetRelativePath(Directory.GetCurrentDirectory(), path);
        return relative.StartsWith("..", StringComparison.Ordinal) ? path : relative;
    }
}
