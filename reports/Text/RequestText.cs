using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Reports.Text;

/// <summary>Describes the load that the clients really put on the store, and the part that they held back.</summary>
internal static class RequestText
{
    /// <summary>A smaller difference between the offered and the real load does not change the picture.</summary>
    private const double NotableShare = 0.02;

    /// <summary>Returns true if the store got clearly more or less than was offered, apart from retries.</summary>
    public static bool IsNotable(Summary run) =>
        Sum(run, each => each.Resends + each.Unsent) > NotableShare * Sum(run, each => each.Offered);

    /// <summary>Returns the line about requests and connections, or none if the run did not count them.</summary>
    public static string[] Lines(Summary run)
    {
        long requests = Sum(run, each => each.Requests);
        long unsent = Sum(run, each => each.Unsent);
        if (requests + unsent == 0)
        {
            return [];
        }

        string line = $"{Units.Count(requests)} sent for {Units.Count(Sum(run, each => each.Offered), "operation")}";
        if (Sum(run, each => each.Resends) is > 0 and long resends)
        {
            line += $", including {Units.Count(resends, "resend")}";
        }

        if (run.FreshWrites is { } fresh)
        {
            line += $", and {Units.Count(fresh.Requests)} more over new connections";
        }

        if (run.KeptWrites is { } kept)
        {
            line += $", and {Units.Count(kept.Requests)} more over a kept connection";
        }

        if (Sum(run, each => each.Shed) is > 0 and long shed)
        {
            line += $"; {Units.Count(shed)} shed before an attempt";
        }

        if (unsent > 0)
        {
            line += $"; {Units.Count(unsent)} never left the client";
        }

        if (run.ClientCounters.TryGetValue(ClientCounterNames.NewConnections, out long connections))
        {
            connections += (run.FreshWrites?.Connections ?? 0) + (run.KeptWrites?.Connections ?? 0);
            line += $"; {Units.Count(connections, "new connection")}";
        }

        return [line];
    }

    /// <summary>Returns the headline's sentence about shed load, or null if the client shed little or none.</summary>
    public static string? Shedding(Summary run)
    {
        double share = HeldBackShare([run]);
        return run.ClientCounters.ContainsKey(ClientCounterNames.Refused) && share > NotableShare
            ? $"The client shed {Units.Percent(share)} of the operations to spare the store" : null;
    }

    /// <summary>Says how the clients of a comparison treat an overload. Returns nothing if they are alike.</summary>
    public static string[] Policies(IEnumerable<(string Side, Summary Run)> runs)
    {
        var policies = runs.Where(each => each.Run.ClientCounters.Count > 0).ToLookup(each => PolicyOf(each.Run));
        if (policies.Count < 2)
        {
            return [];
        }

        IEnumerable<string> clauses =
            from policy in policies
            let sides = string.Join(" and ", policy.Select(each => each.Side).Distinct())
            let share = HeldBackShare([.. policy.Select(each => each.Run)])
            let effect = share > 0 ? $" ({Units.Percent(share)} of the operations failed unsent)" : ""
            select $"that of {sides} {policy.Key}{effect}";
        return [$"The clients differ in an overload: {string.Join("; ", clauses)}."];
    }

    private static string PolicyOf(Summary run)
    {
        if (run.ClientCounters.ContainsKey(ClientCounterNames.Refused))
        {
            return "sheds load";
        }

        if (run.ClientCounters.ContainsKey(ClientCounterNames.PoolWaits))
        {
            return "waits for a free connection";
        }

        bool isProgram = run.ClientCounters.ContainsKey(ClientCounterNames.ProgramBytes)
            || run.ClientCounters.ContainsKey(ClientCounterNames.ClassCalls);
        return isProgram ? "is a program with its own rules" : "keeps sending";
    }

    private static double HeldBackShare(Summary[] runs)
    {
        double heldBack = runs.Sum(run => Sum(run, each => each.HeldBack));
        return heldBack / Math.Max(1, runs.Sum(run => Sum(run, each => each.Offered)));
    }

    private static long Sum(Summary run, Func<OperationSummary, long> count) =>
        run.Operations.Where(each => each.Phase == PhaseNames.Measured).Sum(count);
}
