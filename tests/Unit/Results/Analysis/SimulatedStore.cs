using Testbed.Checker;
using Testbed.Operations;

namespace Testbed.Tests.Unit.Results;

/// <summary>The outcome of a request that arrives while its part of the store is down.</summary>
internal enum Manner
{
    Refuse,
    Wait,
    Drop,
}

/// <summary>A load. Times are in seconds.</summary>
/// <param name="Rate">The offered rate. A closed loop gets enough clients to reach about this rate.</param>
internal sealed record SimulatedLoad(bool IsClosed, double Rate, double Latency, double ReadShare, int Keys, int Seed)
{
    public int Clients => (int)Math.Clamp(Rate * Latency, 1, 256);

    public double Timeout => 1 + (4 * Latency);

    /// <summary>A closed loop runs as fast as its store, whose latency therefore must not be too low.</summary>
    public double UsualLatency => IsClosed ? Math.Max(Latency, Math.Min(0.2, Clients / Rate)) : Latency;

    public double UsualRate => IsClosed ? Clients / UsualLatency : Rate;
}

/// <summary>The truth about one incident. Times are in seconds.</summary>
internal sealed record ModelIncident(double From, double Until)
{
    public Manner Manner { get; init; }

    /// <summary>The share of the requests that find the store down. It is 0 if the incident is no outage.</summary>
    public double Share { get; init; } = 1;

    /// <summary>The length of each stall of a series, or null if the store is down throughout.</summary>
    public double? Stall { get; init; }

    /// <summary>The time between the stalls of a series.</summary>
    public double Gap { get; init; }

    /// <summary>The latency during a slow period.</summary>
    public double? Latency { get; init; }

    /// <summary>At its start, the store forgets the writes of this many seconds.</summary>
    public double Forgets { get; init; }

    public double Length => Until - From;

    /// <summary>Returns the time at which the store is up again, or null if it is up at the given time.</summary>
    public double? DownUntil(double time)
    {
        if (time < From || time >= Until)
        {
            return null;
        }

        if (Stall is not { } stall)
        {
            return Until;
        }

        var within = (time - From) % (stall + Gap);
        return within < stall ? time - within + stall : null;
    }
}

/// <param name="Served">The time at which the request took effect, or null if it never did.</param>
/// <param name="Met">The incident that failed or held up the request.</param>
internal sealed record SimulatedRequest(
    bool IsRead, double Sent, double Ended, Outcome Outcome, double? Served = null, ModelIncident? Met = null);

/// <summary>A store in virtual time, whose incidents are known.</summary>
internal sealed class SimulatedStore(SimulatedLoad load, ModelIncident[] incidents)
{
    private readonly Random _random = new(load.Seed);

    /// <summary>The share of requests that fail for no reason.</summary>
    public double StrayShare { get; init; }

    /// <summary>The number of writes that each incident undid, once <see cref="History"/> has run.</summary>
    public Dictionary<ModelIncident, long> Undone { get; } = [];

    public static long Nanos(double seconds) => (long)(seconds * 1e9);

    /// <summary>Serves the load, and returns its requests in the order in which they were sent.</summary>
    public List<SimulatedRequest> Serve(double seconds)
    {
        List<SimulatedRequest> requests = [];
        var isPoisson = _random.Next(2) == 0;
        for (var client = 0; client < (load.IsClosed ? load.Clients : 1); client++)
        {
            for (var now = 0.0; now < seconds;)
            {
                requests.Add(Send(now));
                var interval = (isPoisson ? -Math.Log(1 - _random.NextDouble()) : 1) / load.Rate;
                now = load.IsClosed ? requests[^1].Ended : now + interval;
            }
        }

        return [.. requests.OrderBy(request => request.Sent)];
    }

    /// <summary>Gives the requests keys and values, and appends a final read of every key.</summary>
    public List<HistoryOperation> History(List<SimulatedRequest> requests)
    {
        var versions = Enumerable.Range(0, load.Keys).Select(_ => new Stack<(double At, ulong Value)>()).ToArray();
        var pending = new Queue<ModelIncident>(incidents.Where(incident => incident.Forgets > 0));
        List<HistoryOperation> history = [];
        foreach (var request in requests.Where(each => each.Served is not null).OrderBy(each => each.Served))
        {
            while (pending.TryPeek(out var incident) && incident.From <= request.Served)
            {
                Undone[incident] = versions.Sum(key => Forget(key, pending.Peek()));
                pending.Dequeue();
            }

            Add(request, _random.Next(load.Keys));
        }

        var end = requests.Max(request => request.Ended) + 1;
        for (var key = 0; key < load.Keys; key++)
        {
            Add(new SimulatedRequest(IsRead: true, end, end + load.UsualLatency, Outcome.Ok), key);
        }

        return [.. history.OrderBy(operation => operation.CompleteNanos)];

        void Add(SimulatedRequest request, int key)
        {
            if (!request.IsRead)
            {
                versions[key].Push((request.Served!.Value, ValueIdentity.Compose(1, (ulong)history.Count + 1)));
            }

            history.Add(new HistoryOperation(
                history.Count, request.IsRead ? HistoryKind.Read : HistoryKind.Write, key,
                versions[key].FirstOrDefault().Value, Nanos(request.Sent), Nanos(request.Ended), Outcome.Ok));
        }
    }

    private static long Forget(Stack<(double At, ulong Value)> versions, ModelIncident incident)
    {
        var before = versions.Count;
        while (versions.TryPeek(out var newest) && newest.At >= incident.From - incident.Forgets)
        {
            versions.Pop();
        }

        return before - versions.Count;
    }

    private SimulatedRequest Send(double sent)
    {
        var isRead = _random.NextDouble() < load.ReadShare;
        var slow = Array.Find(incidents, each => each.Latency is not null && each.DownUntil(sent) is not null);
        var oneWay = (slow?.Latency ?? load.UsualLatency) * (0.35 + (0.3 * _random.NextDouble()));
        var arrival = sent + oneWay;
        var met = Array.Find(incidents, each => each.DownUntil(arrival) is not null);
        if (met is null || _random.NextDouble() >= met.Share)
        {
            return _random.NextDouble() < StrayShare
                ? new SimulatedRequest(isRead, sent, arrival + oneWay, Outcome.Failed)
                : new SimulatedRequest(isRead, sent, arrival + oneWay, Outcome.Ok, arrival);
        }

        var up = met.DownUntil(arrival)!.Value;
        return met.Manner switch
        {
            Manner.Refuse => new SimulatedRequest(isRead, sent, arrival + oneWay, Outcome.Failed, Met: met),
            Manner.Wait when up + oneWay < sent + load.Timeout =>
                new SimulatedRequest(isRead, sent, up + oneWay, Outcome.Ok, up, met),
            _ => new SimulatedRequest(isRead, sent, sent + load.Timeout, Outcome.Unknown, Met: met),
        };
    }
}
