using Testbed.Evaluation;
using Testbed.Harness.Options;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs;
using Testbed.Harness.Series.Rounds;

namespace Testbed.Harness.Series.Comparing;

/// <summary>
/// Finds the peaks of a comparison, and turns its shares of them into rates. Runs that are compared with each other
/// need the same load, so a share is always one of the slowest peak among them.
/// </summary>
internal sealed class ComparedPeaks(CompareOptions options, RunSeries series)
{
    /// <summary>The peaks by the arguments of their search, so that cells with other rates share one.</summary>
    private readonly Dictionary<string, FoundPeak> _found = [];

    private readonly HashSet<string> _stores = [];

    /// <summary>The run that ended the last search without a peak, or null if none has.</summary>
    public FinishedRun? Failed { get; private set; }

    /// <summary>Finds the peaks that the rates of a cell depend on. Returns false if one was not found.</summary>
    public async Task<bool> FindAsync(int cell)
    {
        foreach (var (place, side) in ComparedWith(cell))
        {
            var run = options.RunOf(place, side, options.Cells[place][side].Seed);
            if (_found.ContainsKey(KeyOf(place, side)))
            {
                continue;
            }

            var name = options.Plan!.NameOf(place, side);
            var (peak, last) = await PeakSearch.FindAsync(run, name, series, isCold: _stores.Add(run.System.Name));
            if (peak is null)
            {
                Failed = last;
                return false;
            }

            _found[KeyOf(place, side)] = peak;
        }

        return true;
    }

    /// <summary>Returns the peak of each side in a cell, once they are found.</summary>
    public IReadOnlyList<FoundPeak> Of(int cell) =>
        [.. options.Cells[cell].Select((_, side) => _found[KeyOf(cell, side)])];

    /// <summary>Returns the method's sentence on the search.</summary>
    public string Describe(int cell)
    {
        var sides = options.Plan!.Sides.Zip(Of(cell), (name, peak) => $"{name} reached about {PeakSearch.Describe(peak)}");
        var limit = options.Cells[cell][0].Load.AreClientsChosen ? ""
            : $" The clients were quadrupled until that gained less than {Units.WholePercent(PeakSearch.MinGain - 1)}, up to 4,096.";
        return $"search: {string.Join("; ", sides)}.{limit}";
    }

    /// <summary>Gives a run its rate, if it has a share of the peak.</summary>
    /// <param name="usual">The share for a run without one of its own, or null to keep its rate.</param>
    public RunRequest AtShare(RunRequest run, int cell, PeakShare? usual = null)
    {
        if ((run.Load.Share ?? usual) is not { } share)
        {
            return run;
        }

        var peaks = ComparedWith(cell).Select(each => _found[KeyOf(each.Cell, each.Side)]);
        var slowest = peaks.MinBy(peak => peak.Goodput)!;
        var spec = PeakSearch.AtShare(run, share, slowest).Spec.Derive(LoadSettings.MayOverloadFlag, true);
        return run.With(run.Load.IsMaxLagChosen ? spec : spec.With(Flags.MaxLag, ComparedKills.MaxLagNanos));
    }

    private IEnumerable<(int Cell, int Side)> ComparedWith(int cell) =>
        from other in Enumerable.Range(0, options.Cells.Count)
        where options.Plan!.BaselineCell(other) == options.Plan.BaselineCell(cell)
        from side in Enumerable.Range(0, options.Cells[other].Count)
        select (other, side);

    private string KeyOf(int cell, int side)
    {
        var run = options.Cells[cell][side];
        return PeakSearch.At(run, run.Load.Clients).Spec.ToString();
    }
}
