using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Chooses the few figures at the top of a run's page. They depend on the run's question.</summary>
internal static class RunTiles
{
    public static Tiles Of(Findings findings)
    {
        KeyTile lost = LostWrites(findings);
        return new Tiles(findings.Question switch
        {
            RunQuestion.Failovers =>
            [
                .. WritesDown(findings), .. AppNews.Tiles(findings.Run.Summary), lost, .. Rejoin(findings),
                .. OfWorkload(findings), .. Tails(findings),
            ],
            RunQuestion.Capacity => [.. Capacity(findings), .. Recovery(findings), lost],
            RunQuestion.Recovery => [.. Recovery(findings), .. Spike(findings), lost],
            RunQuestion.Sites => [.. Medians(findings), .. Network(findings), .. OfWorkload(findings), lost],

            // A mean over different rates describes none of them.
            _ when findings.Run.Manifest.Load.HasStages => [.. Recovery(findings), lost, .. Incidents(findings)],
            _ =>
            [
                Goodput(findings), .. OfWorkload(findings), .. Tails(findings),
                .. AppNews.Tiles(findings.Run.Summary), lost, .. Incidents(findings),
                .. findings.Run.Summary.Network is null ? Costs(findings) : Network(findings),
            ],
        });
    }

    private static IEnumerable<KeyTile> WritesDown(Findings findings)
    {
        if (findings.Series!.WorstWritesDownNs is not null)
        {
            IReadOnlyList<Incident> completed = findings.CompletedFailovers;
            string name = completed.All(each => each.IsStall) ? "longest wait" : "downtime";
            string context = completed.Count > 1 ? $"median; {IncidentText.Worst(findings)} at worst" : "";
            yield return new KeyTile(name, IncidentText.Median(findings), context);
        }
    }

    private static IEnumerable<KeyTile> Rejoin(Findings findings)
    {
        IReadOnlyList<Incident> completed = findings.CompletedFailovers;
        int count = completed.Count;
        if (completed.Max(each => each.RejoinedNs - each.StartNs) is long rejoined)
        {
            int complete = completed.Count(each => each.RejoinedNs is not null);
            string times = complete == count ? "" : $"; only {Units.Count(complete)} of {Units.Count(count)} did";
            yield return new KeyTile("rejoined after", Units.Nanos(rejoined), count > 1 ? "at worst" + times : "");
        }
    }

    private static IEnumerable<KeyTile> Capacity(Findings findings)
    {
        StageSteps steps = new(findings.Run.Summary);
        yield return new KeyTile("capacity", StageFigures.CapacityText(findings), steps.FirstBehind switch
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

    private static IEnumerable<KeyTile> Recovery(Findings findings)
    {
        if (findings.Run.Summary.Spikes is [_, ..])
        {
            int count = findings.Run.Summary.Recoveries.Count;
            yield return new KeyTile("recovery", StageFigures.RecoveryOrBound(findings),
                count > 1 ? $"the worst of {Units.Count(count)}" : "after the spike");
        }
    }

    private static IEnumerable<KeyTile> Spike(Findings findings)
    {
        StageSteps steps = new(findings.Run.Summary);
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

    private static IEnumerable<KeyTile> Medians(Findings findings) => findings.Total.Select(each => new KeyTile(
        $"median of {OperationWords.Plural(each.Operation)}", Units.Micros(LatencyPoint.P50.Of(each)),
        $"p99 {Units.Micros(LatencyPoint.P99.Of(each))}"));

    private static IEnumerable<KeyTile> Network(Findings findings)
    {
        NetworkMetrics network = findings.Run.Summary.Network!;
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

    private static KeyTile Goodput(Findings findings) => new("goodput", Units.Rate(findings.Goodput),
        findings.Run.Manifest.OfferedRate is double rate ? $"of {Units.Rate(rate)} offered" : "closed loop");

    private static IEnumerable<KeyTile> OfWorkload(Findings findings)
    {
        Summary summary = findings.Run.Summary;
        if (summary.AbortRate is double aborted)
        {
            yield return new("aborted", Units.Percent(aborted), $"of {Units.Count(findings.Attempted, "transaction")}");
        }

        if (summary.Cache is { } cache)
        {
            yield return new("hit ratio", CacheText.Ratio(cache.HitRatio), CacheText.Hits(cache));
        }
    }

    private static IEnumerable<KeyTile> Tails(Findings findings)
    {
        foreach (OperationSummary o in findings.Total)
        {
            string name = $"p99 of {OperationWords.Plural(o.Operation)}" + (findings.Run.Manifest.HasRelay ? ", with the relay" : "");
            double p99 = LatencyPoint.P99.Of(o);
            double? Calm(string when) => findings.Run.Summary.OutsideOutages
                ?.FirstOrDefault(row => row.Operation == o.Operation && row.When == when)?.P99Us;

            // Over a series of failovers, the p99 would only repeat their length.
            if ((!double.IsFinite(p99) || findings.Series is not null) && Calm(CalmLatency.Before) is double before)
            {
                yield return new(name, Units.Micros(before), "before the downtime"
                    + (Calm(CalmLatency.After) is double after ? $"; {Units.Micros(after)} after" : ""));
            }
            else if (double.IsFinite(p99))
            {
                yield return new(name, Units.Micros(p99), $"median {Units.Micros(LatencyPoint.P50.Of(o))}");
            }
            else if (findings.Series is null)
            {
                yield return new(name, Units.NoAnswer, $"{Units.Count(o.Succeeded)} of {Units.Count(o.Offered)} succeeded");
            }
        }
    }

    private static KeyTile LostWrites(Findings findings)
    {
        CheckMetrics check = findings.Run.Summary.Check;
        string context = $"of {Units.Count(check.AcknowledgedWrites)} acknowledged";

        // A further line would push the chart that answers the run's question off the screen.
        if (check.UnreadWrites > 0 && findings.Question == RunQuestion.None)
        {
            context += $", {Units.Count(check.UnreadWrites.Value)} never read";
        }

        string name = findings.Run.Summary.App is null ? "lost writes" : "harness's lost writes";
        return new(name, LossText.Count(findings), context);
    }

    /// <summary>Returns the longest incident, unless the banner opens with it, and the availability of keys.</summary>
    private static IEnumerable<KeyTile> Incidents(Findings findings)
    {
        IEnumerable<KeyTile> tiles = findings.Question == RunQuestion.Faults ? [] : Longest(findings);
        if (findings.Run.Summary.KeyAvailability is not { } keys)
        {
            return tiles;
        }

        return tiles.Append(
            new KeyTile("keys available", Units.Percent(keys.LowestShare), $"in the worst second; mean {Units.Percent(keys.MeanShare)}"));
    }

    private static IEnumerable<KeyTile> Longest(Findings findings)
    {
        if ((findings.Downs.Count > 0 ? findings.Downs : findings.Stalls).MaxBy(each => each.LengthNs) is { } longest)
        {
            yield return new("longest " + OutageText.Noun(longest), OutageText.Qualified(longest.LengthNs, longest),
                $"from {OutageText.TimeOfDay(longest)} UTC");
        }
        else if (findings.Deepest is not null)
        {
            yield return new("longest wait", Units.Nanos(findings.StallNs),
                "at a fault" + FaultSentences.Doubt(findings.AreFaultsDisturbed));
        }
    }

    private static IEnumerable<KeyTile> Costs(Findings findings)
    {
        Summary summary = findings.Run.Summary;
        if (!findings.Run.Manifest.SystemFacts.HidesStored)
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
