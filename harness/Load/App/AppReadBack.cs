using Testbed.Results;

namespace Testbed.Harness.Load.App;

/// <summary>A write that the application acknowledged.</summary>
/// <param name="Call">The index of its request.</param>
internal readonly record struct AppWrite(int Call, AppValues Values, int Status, bool HasId);

/// <summary>The result of reading a write straight after its acknowledgement.</summary>
internal readonly record struct SpotCheck(int Call, bool IsFound);

/// <summary>The result of reading all acknowledged writes back at the end of a run.</summary>
/// <param name="Gone">The writes that are not there, in the order of sending.</param>
internal sealed record AppReadBack(List<AppWrite> Writes, List<AppWrite> Gone)
{
    private const int MaxNamedIds = 10;

    /// <summary>The number of spot checks that must succeed first, to show that a write is visible at once.</summary>
    private const int Calibration = 3;

    public int Unread { get; init; }

    /// <summary>False if a record that was found may be another client's.</summary>
    public bool IsProven { get; init; }

    public bool AreIdsOurs { get; init; }

    /// <summary>
    /// Returns the requests whose writes are gone and were never there. One missed spot check may be a replica's lag,
    /// so a write counts only if the nearest check is one of several in a row that missed.
    /// </summary>
    /// <param name="checks">The spot checks in the order of sending.</param>
    public HashSet<int> NeverStored(IReadOnlyList<SpotCheck> checks)
    {
        if (checks.Count < Calibration || checks.Take(Calibration).Any(check => !check.IsFound))
        {
            return [];
        }

        int[] calls = [.. checks.Select(check => check.Call)];
        return [.. Gone.Select(write => write.Call).Where(call => IsInMissedRow(Nearest(call)))];

        bool IsMissed(int index) => index >= 0 && index < checks.Count && !checks[index].IsFound;

        bool IsInMissedRow(int index) => IsMissed(index) && (IsMissed(index - 1) || IsMissed(index + 1));

        int Nearest(int call)
        {
            var found = Array.BinarySearch(calls, call);
            var after = Math.Min(found < 0 ? ~found : found, calls.Length - 1);
            return after > 0 && call - calls[after - 1] < calls[after] - call ? after - 1 : after;
        }
    }

    /// <param name="calls">All requests, which date the writes.</param>
    public AppLosses Losses(IReadOnlyList<AppCall> calls, int neverStored)
    {
        var status = Writes.CountBy(write => write.Status).MaxBy(each => each.Value).Key;
        string[] named = AreIdsOurs ? [.. Gone.Take(MaxNamedIds).Select(write => write.Values.Id.ToString())] : [];

        // Each write is extended for the union, so that writes in quick succession form one period.
        var times = Gone.Select(write => calls[write.Call].SentNanos);
        var periods = Period.Union(times.Select(at => new Period(at, at + Outage.CalmNanos)));
        return new AppLosses(Writes.Count, status, Gone.Count, Unread, named)
        {
            IsUnproven = !IsProven, NeverStored = neverStored,
            Periods = [.. periods.Select(each => new AppLossPeriod(each.From, each.Until - Outage.CalmNanos))],
        };
    }
}
