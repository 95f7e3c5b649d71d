using Testbed.Results;

namespace Testbed.Reports.Comparisons;

/// <summary>
/// Describes the qualitative differences expected from the designs of Raft and ECC, so that readers can check the
/// results against them.
/// </summary>
internal static class Expectations
{
    /// <summary>
    /// Returns each system's caveats, followed by the expected differences if Raft is compared with ECC.
    /// </summary>
    public static IEnumerable<string> Of(PairedRuns model)
    {
        foreach (string note in model.Runs.Select(f => f.Run.Manifest.SystemFacts.Notes)
            .OfType<string>().Distinct())
        {
            yield return note;
        }

        RunData[] runs = [.. model.Runs.Select(f => f.Run).Where(r => r.Manifest.SystemFacts.IsPredicted)];
        if (model.BaselineLabel == "baseline"
            || runs.FirstOrDefault(r => r.Manifest.SystemFacts.Redundancy == Redundancy.ErasureCoding)
                is not { } ecc
            || runs.FirstOrDefault(r => r.Manifest.SystemFacts.HasLeader) is not { } raft)
        {
            yield break;
        }

        Manifest m = ecc.Manifest;
        int slowest = Math.Min(m.Nodes - m.DataElements, (m.Nodes - 1) / 2) + m.DataElements;
        string reads = raft.Manifest.Options.GetValueOrDefault("reads") == "lease"
            ? "one round in both" : "one round in ECC and two in Raft";
        yield return $"expected latency: a put takes two rounds of messages in both systems, but "
            + $"ECC waits for {slowest} of "
            + $"{m.Nodes} nodes and Raft for {(raft.Manifest.Nodes / 2) + 1} of {raft.Manifest.Nodes}; a get takes {reads}.";
        if (runs.Any(r => r.Faults.Count > 0))
        {
            yield return "expected under faults: after losing its primary, Raft is unavailable until "
                + "it elects another; ECC has no "
                + "primary, so it needs no election.";
        }
    }
}
