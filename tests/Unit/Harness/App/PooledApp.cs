using System.Globalization;
using Testbed.Tests.Unit.Support;

namespace Testbed.Tests.Unit.App;

/// <summary>The things that a pool does with its connections to a former primary.</summary>
internal enum Stale
{
    Replaced,
    FailsOnce,
    ReplacedLate,
    HangsForEver,
    FailsForEver,
    SomeFailForEver,
}

/// <param name="Hangs">True if requests wait while the database is down. Otherwise they fail.</param>
/// <param name="IsRandom">True if a request takes any connection. Otherwise they take turns.</param>
internal sealed record Pool(Stale Stale, int Size = 10, int Millis = 5, bool Hangs = false, bool IsRandom = false)
{
    /// <summary>The share of the requests that fail for no reason, with or without a fault.</summary>
    public double Stray { get; init; }

    public int Seed { get; init; }

    /// <summary>True if the application works on one request at a time.</summary>
    public bool IsSerial { get; init; }
}

/// <summary>An application with a pool of connections, in virtual time. It logs when its writes succeed.</summary>
/// <param name="primary">Returns the number of elections so far, or null while the database is down.</param>
internal sealed class PooledApp(Pool pool, VirtualClock time, Func<int?> primary) : HttpMessageHandler
{
    private const long LateNanos = 4_000_000_000;

    private readonly Random _random = new(pool.Seed);
    private readonly int[] _connections = new int[pool.Size];
    private (int Term, long SinceNanos) _seen;
    private readonly Dictionary<string, string> _texts = [];
    private int _turn;
    private long _busyUntilNanos;

    public Dialect Dialect { get; set; } = Dialect.Plain;

    /// <summary>Returns the answer that replaces the usual one, or null.</summary>
    public Func<HttpRequestMessage, HttpResponseMessage?> Front { get; set; } = _ => null;

    public List<long> Log { get; } = [];

    /// <summary>The ids in the order of writing. A write without an id of its own gets the next number.</summary>
    public List<string> Orders { get; } = [];

    /// <summary>Returns a status that replaces the answer to a request, or null.</summary>
    public Func<HttpRequestMessage, int?> Gate { get; set; } = _ => null;

    /// <summary>Loses the latest orders, and lets other clients write under their numbers.</summary>
    public void Lose(int count, int ofOthers)
    {
        Orders[^count..].ForEach(id => _texts.Remove(id));
        Orders.RemoveRange(Orders.Count - count, count);
        Orders.AddRange(Enumerable.Range(Orders.Count + 1, ofOthers).Select(id => $"{id}").ToList());
    }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancel)
    {
        var work = (pool.Millis + _random.Next(pool.Millis / 4)) * 1_000_000L;
        _busyUntilNanos = (pool.IsSerial ? Math.Max(_busyUntilNanos, time.Nanos) : time.Nanos) + work;
        await Task.Delay(TimeSpan.FromTicks((_busyUntilNanos - time.Nanos) / 100), time, cancel);
        if (Front(request) is { } answer)
        {
            return answer;
        }

        if (Gate(request) is { } status)
        {
            return AppClientTests.Response(status, $"no, {request.Headers.Authorization} {request.RequestUri!.Query}");
        }

        var id = request.RequestUri!.Segments.ElementAtOrDefault(2);
        if (request.Method == HttpMethod.Get)
        {
            return id is null || Orders.Contains(id)
                ? Dialect.Found(id, _texts.GetValueOrDefault(id ?? "", "another client"))
                : Dialect.Missing(id);
        }

        while (primary() is null && pool.Hangs)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(40), time, cancel);
        }

        if (primary() is not { } term || !await ConnectAsync(term, cancel) || _random.NextDouble() < pool.Stray)
        {
            return Dialect.Refused(Orders.Count);
        }

        Log.Add(time.Nanos);
        Orders.Add(id ?? (Orders.Count + 1).ToString(CultureInfo.InvariantCulture));
        _texts[Orders[^1]] = request.Content is null ? "" : await request.Content.ReadAsStringAsync(cancel);
        return Dialect.Written(Orders[^1]);
    }

    private async Task<bool> ConnectAsync(int term, CancellationToken cancel)
    {
        _seen = term == _seen.Term ? _seen : (term, time.Nanos);
        var index = pool.IsRandom ? _random.Next(pool.Size) : _turn++ % pool.Size;
        if (_connections[index] == term)
        {
            return true;
        }

        await Task.Delay(pool.Stale == Stale.HangsForEver ? Timeout.InfiniteTimeSpan : TimeSpan.Zero, time, cancel);
        var isReplaced = pool.Stale switch
        {
            Stale.Replaced or Stale.FailsOnce => true,
            Stale.ReplacedLate => time.Nanos - _seen.SinceNanos >= LateNanos,
            Stale.SomeFailForEver => index > pool.Seed % (pool.Size - 1),
            _ => false,
        };
        _connections[index] = isReplaced ? term : _connections[index];
        return isReplaced && pool.Stale != Stale.FailsOnce;
    }
}
