using Testbed.Reports.Documents;
using Testbed.Reports.Text;
using Testbed.Results;

namespace Testbed.Reports.Runs;

/// <summary>Chooses the few figures at the top of a run's page. They depend on the run's question.</summary>
internal static class RunTiles
{
    public static Tiles Of(RunAnalysis analysis)
    {
        KeyTile lost = LostWrites(analysis);
        return new Tiles(analysis.Question switch
        {
            RunQuestion.Failovers =>
            [
                .. WritesDown(analysis), .. AppMessages.Tiles(analysis.Run.Summary), lost, .. Rejoin(analysis),
                .. OfWorkload(analysis), .. Tails(analysis),
            ],
            RunQuestion.Capacity => [.. Capacity(analysis), .. Recovery(analysis), lost],
            RunQuestion.Recovery => [.. Recovery(analysis), .. Spike(analysis), lost],
            RunQuestion.Sites => [.. Medians(analysis), .. Network(analysis), .. OfWorkload(analysis), lost],

            // A mean over different rates describes none of them.
            _ when analysis.Run.Manifest.Load.HasStages => [.. Recovery(analysis), lost, .. Incidents(analysis)],
            _ =>
            [
                Goodput(analysis), .. OfWorkload(analysis), .. Tails(analysis),
                .. AppMessages.Tiles(analysis.Run.Summary), lost, .. Incidents(analysis),
                .. analysis.Run.Summary.Network is null ? Costs(analysis) : Network(analysis),
            ],
        });
    }

    private static IEnumerable<KeyTile> WritesDown(RunAnalysis analysis)
    {
        if (analysis.Series!.WorstWritesDownNs is not null)
        {
            IReadOnlyList<Incident> completed = analysis.CompletedFailovers;
            string name = completed.All(each => each.IsStall) ? "longest wait" : "downtime";
            string context = completed.Count > 1 ? $"median; {IncidentText.Worst(analysis)} at worst" : "";
            yield return new KeyTile(name, IncidentText.Median(analysis), context);
        }
    }

    private static IEnumerable<KeyTile> Rejoin(RunAnalysis analysis)
    {
        IReadOnlyList<Incident> completed = analysis.CompletedFailovers;
        int count = completed.Count;
        if (completed.Max(each => each.RejoinedNs - each.StartNs) is long rejoined)
        {
            int complete = completed.Count(each => each.RejoinedNs is not null);
            string times = complete == count ? "" : $"; only {Units.Count(complete)} of {Units.Count(count)} did";
            yield return new KeyTile("rejoined after", Units.Nanos(rejoined), count > 1 ? "at worst" + times : "");
        }
    }

    private static IEnumerable<KeyTile> Capacity(RunAnalysis analysis)
    {
        StageSteps steps = new(analysis.Run.Summary);
        yield return new KeyTile("capacity", StageFigures.CapacityText(analysis), steps.FirstBehind switch
        {
            null => "the store never fell behind",
            { LimitedBy: StageLimits.Store } => StageText.FellBehind(steps),
            var behind => $"the {behind.LimitedBy} was the limit",
        });
        yield return new KeyTile("peak goodput", Units.Rate(steps.All.Max(step => step.GoodputPerSecond)),
            $"up to {Units.Rate(steps.Peak!.PlannedPerSecond)} offered");

        StageRow? highest = steps.FirstBehind is null ? steps.Peak : steps.LastKeptUp;
        StageRow? lowest = steps.All.Where(step => step.Offered > 0).MinBy(step => step.PlannedPerSecond);
        foreach (StageRow step in new[] { lowest, highest }.OfType<StageRow>().Distinct())
        {
            yield return Tail($"p99 at {Units.Rate(step.PlannedPerSecond)}", step);
        }
    }

    private static IEnumerable<KeyTile> Recovery(RunAnalysis analysis)
    {
        if (analysis.Run.Summary.Spikes is [_, ..])
        {
            int count = analysis.Run.Summary.Recoveries.Count;
            yield return new KeyTile("recovery", StageFigures.RecoveryOrBound(analysis),
                count > 1 ? $"the worst of {Units.Count(count)}" : "after the spike");
        }
    }

    private static IEnumerable<KeyTile> Spike(RunAnalysis analysis)
    {
        StageSteps steps = new(analysis.Run.Summary);
        StageRow peak = steps.Peak!;
        yield return new KeyTile(
            "goodput at the peak", Units.Rate(peak.GoodputPerSecond), $"of {Units.Rate(peak.OfferedPerSecond)} offered");
        if (steps.All[0] != peak && steps.All[0].Offered > 0)
        {
            yield return Tail("p99 before", steps.All[0]);
        }

        yield return Tail("p99 at the peak", peak);
    }

    private static KeyTile Tail(string name, StageRow step)
    {
        if (step.OfferedP99Us is double p99)
        {
            return new KeyTile(name, Units.Micros(p99), $"median {Units.Micros(step.OfferedP50Us)}");
        }

        long failed = step.Failed + step.Unknown + step.Shed;
        return new KeyTile(name, Units.NoAnswer, $"{Units.Count(failed)} of {Units.Count(step.Offered)} failed");
    }

    private static IEnumerable<KeyTile> Medians(RunAnalysis analysis) => analysis.Total.Select(each => new KeyTile(
        $"median of {OperationWords.Plural(each.Operation)}", Units.Micros(LatencyPoint.P50.Of(each)),
        $"p99 {Units.Micros(LatencyPoint.P99.Of(each))}"));

    private static IEnumerable<KeyTile> Network(RunAnalysis analysis)
    {
        NetworkMetrics network = analysis.Run.Summary.Network!;
        if (network.CrossSiteBytesPerOperation is double bytes)
        {
            yield return new KeyTile("between sites", Units.Bytes(bytes), "per operation");
        }

        if (network.RoundTrips.Max(trip => trip.MeasuredNs) is long longest)
        {
            long? shortest = network.RoundTrips.Min(trip => trip.MeasuredNs);
            yield return new KeyTile("longest round trip", Units.Nanos(longest), $"shortest {Units.Nanos(shortest)}");
        }

        if (network.Leaders is [var first, ..] && NetworkText.AreNamed(network))
        {
            string name = network.Leaders.Count > 1 ? "first primary" : "primary";
            yield return new KeyTile(name, first.Node, "at " + NetworkText.Place(network, first));
        }
    }

    private static KeyTile Goodput(RunAnalysis analysis) => new("goodput", Units.Rate(analysis.Goodput),
        analysis.Run.Manifest.OfferedRate is double rate ? $"of {Units.Rate(rate)} offered" : "closed loop");

    private static IEnumerable<KeyTile> OfWorkload(RunAnalysis analysis)
    {
        Summary summary = analysis.Run.Summary;
        if (summary.AbortRate is double aborted)
        {
            yield return new("aborted", Units.Percent(aborted), $"of {Units.Count(analysis.Attempted, "transaction")}");
        }

        if (summary.Cache is { } cache)
        {
            yield return new("hit ratio", CacheText.Ratio(cache.HitRatio), CacheText.Hits(cache));
        }
    }

    private static IEnumerable<KeyTile> Tails(RunAnalysis analysis)
    {
        foreach (OperationSummary o in analysis.Total)
        {
            string name = $"p99 of {OperationWords.Plural(o.Operation)}" + (analysis.Run.Manifest.HasRelay ? ", with the relay" : "");
            double p99 = LatencyPoint.P99.Of(o);
            double? Calm(string when) => analysis.Run.Summary.OutsideOutages
                ?.FirstOrDefault(row => row.Operation == o.Operation && row.When == when)?.P99Us;

            // Over a series of failovers, the p99 would only repeat their length.
            if ((!double.IsFinite(p99) || analysis.Series is not null) && Calm(CalmLatency.Before) is double before)
            {
                yield return new(name, Units.Micros(before), "before the downtime"
                    + (Calm(CalmLatency.After) is double after ? $"; {Units.Micros(after)} after" : ""));
            }
            else if (double.IsFinite(p99))
            {
                yield return new(name, Units.Micros(p99), $"median {Units.Micros(LatencyPoint.P50.Of(o))}");
            }
            else if (analysis.Series is null)
            {
                yield return new(name, Units.NoAnswer, $"{Units.Count(o.Succeeded)} of {Units.Count(o.Offered)} succeeded");
            }
        }
    }

    private static KeyTile LostWrites(RunAnalysis analysis)
    {
        CheckMetrics check = analysis.Run.Summary.Check;
        string context = $"of {Units.Count(check.AcknowledgedWrites)} acknowledged";

        // A further line would push the chart that answers the run's question off the screen.
        if (check.UnreadWrites > 0 && analysis.Question == RunQuestion.None)
        {
            context += $", {Units.Count(check.UnreadWrites.Value)} never read";
        }

        string name = analysis.Run.Summary.App is null ? "lost writes" : "harness's lost writes";
        return new(name, LossText.Count(analysis), context);
    }

    /// <summary>Returns the longest incident, unless the banner opens with it, and the availability of keys.</summary>
    private static IEnumerable<KeyTile> Incidents(RunAnalysis analysis)
    {
        IEnumerable<KeyTile> tiles = analysis.Question == RunQuestion.Faults ? [] : Longest(analysis);
        if (analysis.Run.Summary.KeyAvailability is not { } keys)
        {
            return tiles;
        }

        return tiles.Append(
            new KeyTile("keys available", Units.Percent(keys.LowestShare), $"in the worst second; mean {Units.Percent(keys.MeanShare)}"));
    }

    private static IEnumerable<KeyTile> Longest(RunAnalysis analysis)
    {
        if ((analysis.Downs.Count > 0 ? analysis.Downs : analysis.Stalls).MaxBy(each => each.LengthNs) is { } longest)
        {
            yield return new("longest " + OutageText.Noun(longest), OutageText.Qualified(longest.LengthNs, longest),
                $"from {OutageText.TimeOfDay(longest)} UTC");
        }
        else if (analysis.Deepest is not null)
        {
            yield return new("longest wait", StallText.Longest(analysis), StallText.Where(analysis) + StallText.Doubt(analysis));
        }
    }

    private static IEnumerable<KeyTile> Costs(RunAnalysis analysis)
    {
        Summary summary = analysis.Run.Summary;
        if (!analysis.Run.Manifest.SystemFacts.HidesStored)
        {
            yield return new("stored per byte of data", Units.Times(summary.Bytes.PayloadPerLogical),
                $"{Units.Times(summary.Bytes.TheoryStoredPerLogical)} by design");
        }

        double? nodes = summary.Bytes.CpuMicrosPerOperation;
        double? client = summary.Instrument?.CpuMicrosPerOperation;
        if (nodes + client is double total)
        {
            yield return new("CPU per operation", Units.Micros(total),
                $"nodes {Units.Micros(nodes)}, client {Units.Micros(client)}");
        }
        else if ((nodes ?? client) is double known)
        {
            yield return new(nodes is null ? "client CPU" : "node CPU", Units.Micros(known), "per operation");
        }

        if (summary.Syncs is { PerWrite: double each, Uncounted: null } syncs)
        {
            yield return new("syncs per write", Units.Three(each),
                syncs.Timed == 0 ? "all nodes" : $"all nodes; median {Units.Micros(syncs.LatencyP50Us)}");
        }
    }
}
