using System.Collections.Concurrent;
using Testbed.Evaluation;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs;
using Testbed.Reports.Charts;
using Testbed.Results;
using static System.FormattableString;

namespace Testbed.Harness.Series.Hunting;

/// <summary>A finished run, with the options and log timestamps needed to report a finding.</summary>
internal sealed record HuntedRun(RunRequest Options, FinishedRun Result, HuntView View)
{
    /// <summary>
    /// The run's failures that were caused by lost writes. Computed only if <c>--known</c> lists a lost-write finding
    /// that matches this run.
    /// </summary>
    public IReadOnlyList<Cause> KnownLosses { get; init; } = [];

    public FindingDirectory Export => new(Options.Store, Options.Data.Workload, Result, View);

    /// <summary>Returns the run's command-line arguments, with paths relative to the finding's directory.</summary>
    public string[] ArgumentsIn(StoreFiles files)
    {
        var spec = Options.Spec.OfRun.Without(Flags.Results, Flags.Strategy, Flags.BasePort);
        spec = spec.Get(Flags.NodeProgram) is { } program ? spec.With(Flags.NodeProgram, In(files.Add(program))) : spec;
        var workload = Options.Data.WorkloadName;
        spec = WorkloadChoice.Names.Contains(workload) || !File.Exists(workload) ? spec
            : spec.With(Flags.Workload, In(files.Add(Path.GetFullPath(workload))));
        var system = Options.System.Source.Path is null ? Options.System.Name : In(files.AddDescription());
        return ["run", "--system", system, .. spec.Arguments];

        static string In(string name) => $"{StoreFiles.Name}/{name}";
    }
}

/// <summary>Collects the distinct failures of a hunt. Each is saved to disk before it is repeated or shrunk.</summary>
/// <param name="changed">Called after a finding has been written.</param>
internal sealed class HuntFindings(RunSeries series, RunSpec spec, Action changed)
{
    private readonly ConcurrentDictionary<string, HuntedRun> _runsByPath = [];
    private readonly List<Entry> _entries = [];

    public IReadOnlyList<ListedFinding> All =>
    [
        .. _entries.Where(entry => entry.Written is not null)
            .Select(entry => new ListedFinding(entry.Written!, entry.State, entry.Runs, entry.DirectoryPath!)),
    ];

    public IEnumerable<FindingName> KnownButNotSeen => Known.Except(_entries.Select(entry => entry.Name));

    /// <summary>True if the search should stop because of a new finding.</summary>
    public bool AreEnough => !KeepsGoing && _entries.Exists(entry => entry.State == FindingState.New);

    private bool KeepsGoing => spec.Get(HuntOptions.KeepGoing);

    private IReadOnlyList<FindingName> Known => spec.Get(HuntOptions.Known);

    /// <summary>
    /// Registers a run with a suspected failure. Call it for every such run, including repeats. Thread-safe.
    /// </summary>
    public void Remember(HuntedRun run)
    {
        // The history is read now, because the series may later move or remove the run's files.
        var summary = run.Result.Summary;
        var suspects = FindingName.OfLostWrite(summary).Exists(IsKnown) ? Suspects.In(summary) : [];
        var losses = suspects.Where(suspect => run.Export.ShowsLostWrite(suspect)).ToList();
        _runsByPath[run.Result.DirectoryPath] = run with { KnownLosses = losses };
    }

    /// <summary>
    /// Records a run's failures, and tries to reproduce and minimize the new ones. Returns false if none was confirmed,
    /// in which case an overloaded test machine may have caused them.
    /// </summary>
    /// <param name="otherRuns">The runs in progress. Repeats wait for them, so that they have the machine to
    /// themselves.</param>
    public async Task<bool> AddAsync(FinishedRun run, Task otherRuns)
    {
        series.Keep(run);
        List<Entry> seen = [];
        foreach (var suspect in Suspects.Distinct(run.Summary).TakeWhile(_ => !AreEnough))
        {
            seen.Add(Record(run, suspect));
        }

        foreach (var entry in seen.Where(entry => entry.Runs == 1 && entry.State != FindingState.Known))
        {
            if (entry.State == FindingState.New || !AreEnough)
            {
                await otherRuns;
                await ExamineAsync(entry);
            }
        }

        series.Release(run);
        foreach (var gone in _runsByPath.Keys.Where(path => !Directory.Exists(path)))
        {
            _runsByPath.TryRemove(gone, out _);
        }

        return seen.Exists(entry => entry.State != FindingState.Unconfirmed);
    }

    private Entry Record(FinishedRun run, Cause suspect)
    {
        var name = NameOf(suspect, run.Summary);
        if (Covering(name) is { } earlier)
        {
            earlier.Runs++;
            return earlier;
        }

        var known = Known.FirstOrDefault(each => each.Covers(name));
        var examination = new Examination(series, _runsByPath[run.DirectoryPath], suspect, IsSameFailure);
        var entry = new Entry(examination, isKnown: known is not null) { Name = known ?? name };
        _entries.Add(entry);
        Write(entry);
        return entry;

        bool IsSameFailure(Cause cause, Summary repeat)
        {
            // Damaged files can cause a different exception at each start, so also match on the generic name, which
            // omits the exception text.
            var wanted = Suspects.IsCertain(suspect) ? [name.Symptom] : FindingName.SymptomsOf(suspect, run.Summary);
            var hasSymptom = FindingName.SymptomsOf(cause, repeat).Intersect(wanted).Any();
            return hasSymptom && !IsKnown(NameOf(cause, repeat));
        }
    }

    private async Task ExamineAsync(Entry entry)
    {
        var examination = entry.Examination;
        var tries = spec.Get(HuntOptions.Tries);
        var until = HuntOptions.DeadlineOf(spec);
        if (KeepsGoing && !series.IsOver)
        {
            until = series.Elapsed + HuntOptions.TimeOf(spec, HuntOptions.ShrinkTime);
        }

        await examination.RepeatAsync(tries, until);
        Write(entry);
        if (examination.IsConfirmed)
        {
            await examination.ShrinkAsync(tries, until);

            // Update the name, because shrinking may have removed the fault that destroyed data.
            var name = FindingName.Of(examination.Cause, examination.Shown.Summary);
            entry.Name = name.Covers(entry.Name) ? name : entry.Name;
            series.View.Phase("report");
            Write(entry, series.View.Painter);
        }

        examination.Release();
    }

    /// <summary>
    /// Returns the finding name for a failure. A lost write also violates stronger guarantees such as linearizability.
    /// If the lost write is listed in <c>--known</c>, those violations are reported under its name.
    /// </summary>
    private FindingName NameOf(Cause suspect, Summary summary)
    {
        var name = FindingName.Of(suspect, summary, Known);
        var isKnownLoss = _runsByPath.Values
            .Any(run => run.Result.Summary == summary && run.KnownLosses.Contains(suspect));
        return isKnownLoss && !IsKnown(name) ? FindingName.OfLostWrite(summary).First(IsKnown) : name;
    }

    private bool IsKnown(FindingName name) => Known.Any(known => known.Covers(name));

    private Entry? Covering(FindingName name) =>
        _entries.Find(entry => entry.State != FindingState.Unconfirmed && entry.Name.Covers(name));

    /// <summary>Writes a finding's directory. The previous version is kept until the new one is complete.</summary>
    private void Write(Entry entry, ChartPainter? painter = null)
    {
        var examination = entry.Examination;
        var draft = Path.Combine(series.DirectoryPath, "draft");
        var shown = _runsByPath[examination.Shown.DirectoryPath];
        entry.Written = shown.Export.Write(draft, shown.ArgumentsIn, entry.Name, examination, painter);
        if (entry.DirectoryPath is { } former)
        {
            Directory.Delete(former, recursive: true);
        }

        var word = entry.State == FindingState.New ? "finding" : entry.State.ToString().ToLowerInvariant();
        var first = Path.Combine(series.DirectoryPath, word);
        entry.DirectoryPath = first;
        for (var number = 2; Directory.Exists(entry.DirectoryPath); number++)
        {
            entry.DirectoryPath = Invariant($"{first}-{number}");
        }

        Directory.Move(draft, entry.DirectoryPath);
        series.View.Note($"the failure is saved in {entry.DirectoryPath}");
        changed();
    }

    private sealed class Entry(Examination examination, bool isKnown)
    {
        public Examination Examination => examination;

        public required FindingName Name { get; set; }

        /// <summary>The number of search runs that showed this failure, excluding repeats.</summary>
        public int Runs { get; set; } = 1;

        public Finding? Written { get; set; }

        public string? DirectoryPath { get; set; }

        public FindingState State => examination switch
        {
            _ when isKnown => FindingState.Known,
            { IsConfirmed: true } => FindingState.New,
            _ => FindingState.Unconfirmed,
        };
    }
}
