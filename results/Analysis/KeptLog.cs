using Testbed.Operations;

namespace Testbed.Results;

/// <summary>How a write over a kept connection ended.</summary>
public enum KeptFate
{
    Acknowledged,

    /// <summary>The server answered with an error, and kept the connection.</summary>
    Refused,

    /// <summary>The connection ended, or the server said that it is a replica. A driver then connects again.</summary>
    Released,

    /// <summary>The write was still waiting when the run ended, or the writer gave up.</summary>
    Abandoned,
}

public sealed record KeptWrite(SideWrite Write, KeptFate Fate);

/// <summary>The measured writes over connections that had worked before, in the order of sending.</summary>
/// <param name="Keys">The keys of all of the writer's writes.</param>
public sealed record KeptLog(IReadOnlyList<KeptWrite> Writes, IReadOnlySet<long> Keys)
{
    /// <summary>The times at which the run undid a fault that in real life might have lasted.</summary>
    public IReadOnlyList<long> Healings { get; init; } = [];

    /// <summary>The server's most frequent reason for refusing a write, or null if it refused none.</summary>
    public string? UsualRefusal =>
        Refusals.CountBy(write => write.Error!).OrderByDescending(each => each.Value).FirstOrDefault().Key;

    private IEnumerable<SideWrite> Refusals =>
        Writes.Where(each => each.Fate == KeptFate.Refused).Select(each => each.Write);

    /// <summary>
    /// Finds the periods in which a server held the connection without accepting its writes. The release of the
    /// connection ends such a period, since any further downtime is that of a new connection.
    /// </summary>
    /// <param name="pauses">The periods in which the harness could not see the store, disjoint and in order.</param>
    public List<SideOutage> Outages(List<Period> pauses)
    {
        if (Writes.Count == 0)
        {
            return [];
        }

        var log = new ServiceLog();
        foreach (var (write, fate) in Writes)
        {
            var outcome = fate is KeptFate.Acknowledged or KeptFate.Released ? Outcome.Ok : Outcome.Unknown;
            log.Add(outcome, write.SentNanos, write.TookNanos, isUsual: write.TookNanos < ServiceLog.StuckNanos);
        }

        var within = new Period(Writes[0].Write.SentNanos - 1, Writes[^1].Write.EndNanos + 1);
        var abandoned = Writes.Where(each => each.Fate == KeptFate.Abandoned);
        List<long> cuts = [.. Healings, .. abandoned.Select(each => each.Write.EndNanos - 1)];
        var outages =
            from outage in OutageFinder.Find(log, pauses, within)
            where !outage.IsPartial && outage.LengthNs >= Outage.CalmNanos
            let refused = Refusals.Count(write => write.EndNanos >= outage.StartNs && write.SentNanos <= outage.EndNs)
            select new SideOutage(outage.StartNs, outage.EndNs, refused, outage.HasEnded)
            {
                HiddenNs = outage.HiddenNs,
                WasCutShort = cuts.Exists(at => outage.StartNs < at && at < outage.EndNs),
            };
        return [.. outages];
    }
}
