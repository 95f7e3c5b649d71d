using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace Testbed.Results;

/// <summary>
/// The directory of one run, which is the only input to its report. See docs/reference/results-format.md.
/// </summary>
public sealed class RunDirectory
{
    /// <summary>The name of the symbolic link or text file that points to the newest run.</summary>
    public const string LatestName = "latest";

    private RunDirectory(string path)
    {
        FullPath = path;
        RunId = Path.GetFileName(Path.TrimEndingDirectorySeparator(path));
    }

    public string FullPath { get; }
    public string RunId { get; }

    public string ManifestPath => In("manifest.json");

    public string SummaryPath => In("summary.json");

    /// <summary>The path of the summary as it was printed to the terminal.</summary>
    public string SummaryTextPath => In("summary.txt");

    public string WindowsPath => In("windows.csv");

    public string LatePath => In("late.csv");

    public string LatencyPath => In("latency.csv");

    public string HistogramsPath => In("histograms.hlog");

    public string HistoryPath => In("history.jsonl.gz");

    public string FaultsPath => In("faults.csv");

    public string NodesPath => In("nodes.csv");

    public string CpuPath => In("cpu.csv");

    public string PausesPath => In("pauses.csv");
    public string BudgetPath => In("budget.csv");
    public string FailoversPath => In("failovers.csv");
    public string RolesPath => In("roles.csv");
    public string StagesPath => In("stages.csv");
    public string StalenessPath => In("staleness.csv");
    public string AnomaliesPath => In("anomalies.csv");

    public string VerdictPath => In("checks", "verdict.json");

    /// <summary>The path of the page that visualizes counterexamples. Only invalid runs have it.</summary>
    public string TimelinePath => In("checks", "timeline.html");

    /// <summary>The log directory, with one file per node.</summary>
    public string LogDirectory => In("logs");

    public string In(params ReadOnlySpan<string> parts) => Path.Combine([FullPath, .. parts]);

    /// <summary>
    /// Creates a new directory under the root and points <c>latest</c> at it. Throws <see
    /// cref="ResultsException"/> when that is not possible.
    /// </summary>
    public static RunDirectory Create(
        string root, DateTimeOffset utc, string strategy, string workload, string faults)
    {
        var when = utc.UtcDateTime.ToString("yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture);
        try
        {
            var name = NameOf(when, strategy, workload, faults, RandomNumberGenerator.GetHexString(6, lowercase: true));
            var run = new RunDirectory(Path.GetFullPath(Path.Combine(root, name)));
            if (Directory.Exists(run.FullPath))
            {
                return Create(root, utc, strategy, workload, faults);
            }

            Directory.CreateDirectory(run.LogDirectory);
            PointLatest(root, name);
            return run;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException
            or NotSupportedException)
        {
            throw new ResultsException(
                $"Cannot write results under '{root}': {e.Message.TrimEnd('.')}. "
                + "Choose another directory with --results.", e);
        }
    }

    public static string NameOf(string when, string strategy, string workload, string faults, string id) =>
        $"{when}-{Word(strategy)}-{Word(workload)}-{Word(faults)}-{id}";

    /// <summary>
    /// Opens a run, given its directory or a link or text file that points to it. Throws <see cref="ResultsException"/>
    /// if the path is not a run.
    /// </summary>
    public static RunDirectory Open(string path)
    {
        var full = Named(Path.GetFullPath(path));
        if (!Directory.Exists(full))
        {
            throw new ResultsException(File.Exists(path) && Path.GetFileName(path) != LatestName
                ? $"'{path}' is not a run directory: it is a file. Specify the directory instead."
                : $"'{path}' is not a run directory: there is no such directory.");
        }

        full = new DirectoryInfo(full).ResolveLinkTarget(returnFinalTarget: true)?.FullName ?? full;
        var dir = new RunDirectory(Path.TrimEndingDirectorySeparator(full));
        if (CopiedLatest.IsAt(dir.FullPath))
        {
            dir = CopiedLatest.Newest(dir);
        }

        if (PartialFile.Existing(dir.ManifestPath) is null)
        {
            throw new ResultsException($"'{path}' is not a run directory: it has no manifest.json.");
        }

        return dir;
    }

    /// <summary>Returns the newest run under the root directory, or null if there is none.</summary>
    public static RunDirectory? Latest(string root)
    {
        var link = Path.Combine(root, LatestName);
        if (Directory.Exists(link) || File.Exists(link))
        {
            try
            {
                return Open(link);
            }
            catch (ResultsException)
            {
                // The link points at a removed run: fall back to the newest one.
            }
        }

        return List(root) is [var first, ..] ? first : null;
    }

    /// <summary>
    /// Removes a run or a directory of runs, on a best-effort basis. If <c>latest</c> pointed to it, it is updated to
    /// the newest remaining run, if any.
    /// </summary>
    public static void Remove(string path)
    {
        var full = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        var root = Path.GetDirectoryName(full)!;
        try
        {
            Directory.Delete(full, recursive: true);
            RepairLatest(root);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Another process may have the directory open.
        }
    }

    /// <summary>Moves a run into another directory, and returns its new path.</summary>
    public static string Move(string path, string newRoot) => ResultsException.Guard(newRoot, () =>
    {
        var target = Path.Combine(newRoot, Path.GetFileName(path));
        Directory.CreateDirectory(newRoot);
        Directory.Move(path, target);
        RepairLatest(Path.GetDirectoryName(path)!);
        return target;
    });

    /// <summary>All runs under the root, newest first.</summary>
    public static IReadOnlyList<RunDirectory> List(string root)
    {
        if (!Directory.Exists(root))
        {
            return [];
        }

        return
        [
            .. Directory.EnumerateDirectories(root)
                .Where(path => Path.GetFileName(path) != LatestName)
                .Select(path => new RunDirectory(Path.GetFullPath(path)))
                .Where(dir => PartialFile.Existing(dir.ManifestPath) is not null)
                .OrderByDescending(dir => dir.RunId, StringComparer.Ordinal),
        ];
    }

    public void Write(Manifest manifest) =>
        ResultsJson.Write(ManifestPath, manifest, ResultsJson.Readable.Manifest);

    public void Write(Summary summary) =>
        ResultsJson.Write(SummaryPath, summary, ResultsJson.Readable.Summary);

    public static string TextOf(Summary summary) =>
        JsonSerializer.Serialize(summary, ResultsJson.Readable.Summary) + "\n";

    public void Write(VerdictFile verdict) =>
        ResultsJson.Write(VerdictPath, verdict, ResultsJson.Readable.VerdictFile);

    public void WriteSummaryText(string text) =>
        PartialFile.WriteText(SummaryTextPath, Encoding.UTF8.GetBytes(text.ReplaceLineEndings("\n")));

    /// <summary>
    /// Reads manifest.json; throws <see cref="ResultsException"/> when it is missing or malformed.
    /// </summary>
    public Manifest ReadManifest() =>
        ResultsJson.Read(ManifestPath, ResultsJson.Default.Manifest, "testbed.manifest/1") is { } manifest
            ? ResultUpgrade.Of(manifest) : throw new ResultsException($"'{FullPath}' has no manifest.json.");

    /// <summary>
    /// Reads summary.json. Returns null if it was never written, for example because the harness was killed.
    /// </summary>
    public Summary? ReadSummary()
    {
        var summary = ResultsJson.Read(SummaryPath, ResultsJson.Default.Summary, "testbed.summary/1");
        var positions = (summary?.Failovers?.Attempts ?? []).SelectMany(failover => failover.Outages);
        if (positions.Any(position => summary!.Outages?.ElementAtOrDefault(position) is null))
        {
            throw new ResultsException($"{SummaryPath} is malformed: a failover names an outage that it lacks.");
        }

        return summary is null ? null : ResultUpgrade.Of(summary);
    }

    /// <summary>Reads checks/verdict.json; null when the history was not checked.</summary>
    public VerdictFile? ReadVerdict() =>
        ResultsJson.Read(VerdictPath, ResultsJson.Default.VerdictFile, "testbed.verdict/1");

    /// <summary>Reads windows.csv. Returns an empty list if the file is missing.</summary>
    public IReadOnlyList<WindowRow> ReadWindows() => CsvRows.Read<WindowRow>(WindowsPath);

    /// <summary>Reads latency.csv. Returns an empty list if the file is missing.</summary>
    public IReadOnlyList<LatencyRow> ReadLatency() => CsvRows.Read<LatencyRow>(LatencyPath);

    /// <summary>Reads faults.csv. Returns an empty list if the file is missing.</summary>
    public IReadOnlyList<FaultRow> ReadFaults() => CsvRows.Read<FaultRow>(FaultsPath);

    /// <summary>Reads nodes.csv. Returns an empty list if the file is missing.</summary>
    public IReadOnlyList<NodeRow> ReadNodes() => CsvRows.Read<NodeRow>(NodesPath);

    /// <summary>Reads budget.csv. Returns an empty list if the file is missing.</summary>
    public IReadOnlyList<BudgetRow> ReadBudget() => CsvRows.Read<BudgetRow>(BudgetPath);

    /// <summary>Resolves a text file that substitutes for a symbolic link. Returns any other path unchanged.</summary>
    private static string Named(string path) =>
        new FileInfo(path) is { Exists: true, LinkTarget: null, Length: < 4096 }
            ? Path.Combine(Path.GetDirectoryName(path)!, File.ReadAllText(path).Trim())
            : path;

    /// <summary>Points <c>latest</c> at the newest remaining run if its target no longer exists.</summary>
    private static void RepairLatest(string root)
    {
        if (Directory.Exists(Named(Path.Combine(root, LatestName))))
        {
            return;
        }

        if (List(root) is [var newest, ..])
        {
            PointLatest(root, newest.RunId);
        }
        else
        {
            RemoveLatest(root);
        }
    }

    private static void PointLatest(string root, string name)
    {
        var link = Path.Combine(root, LatestName);
        try
        {
            RemoveLatest(root);
            Directory.CreateSymbolicLink(link, name);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Fall back to a text file if links are not allowed (Windows without developer mode) or two runs race.
            try
            {
                File.WriteAllText(link, name + "\n");
            }
            catch (Exception inner) when (inner is IOException or UnauthorizedAccessException)
            {
                // The link is only a convenience, so the run continues without it.
            }
        }
    }

    /// <summary>Removes the <c>latest</c> link or text file, or the copy of a run that has taken its place.</summary>
    private static void RemoveLatest(string root)
    {
        var link = Path.Combine(root, LatestName);

        // Windows refuses to delete a link to a directory as a file.
        FileSystemInfo old = Directory.Exists(link) ? new DirectoryInfo(link) : new FileInfo(link);
        if (old is FileInfo { Exists: true } || old.LinkTarget is not null)
        {
            old.Delete();
        }
        else if (CopiedLatest.IsAt(link))
        {
            CopiedLatest.MoveAside(new RunDirectory(Path.GetFullPath(link)));
        }
    }

    private static string Word(string text) => text.Length == 0 ? "none"
        : string.Concat(text.Take(40).Select(c => char.IsAsciiLetterOrDigit(c) ? char.ToLowerInvariant(c) : '_'));
}
