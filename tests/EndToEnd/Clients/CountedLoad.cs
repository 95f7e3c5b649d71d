using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using Testbed.Benchmarks.Support;
using Testbed.Client;
using Testbed.Harness.Clusters;
using Testbed.Harness.Load;
using Testbed.Harness.Load.Workloads;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Stores;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Tests.EndToEnd.Nodes;
using Testbed.Workloads;

namespace Testbed.Tests.EndToEnd.Clients;

/// <summary>
/// The real engine, client and recorder, behind a relay for each node. The relays count requests by their keys, and so
/// need not know any protocol, except for the ids of ECC's reads.
/// </summary>
internal sealed class CountedLoad : IOperationSink, IAsyncDisposable
{
    public const int Rate = 80;

    // Its length is a multiple of three, so its Base64 form does not depend on what follows.
    private const string KeyPrefix = "countedkeys_";
    private const int PoolSize = 4;
    private const double Tolerance = 0.02;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(10);
    private static readonly byte[] PlainKey = Encoding.ASCII.GetBytes(KeyPrefix);
    private static readonly byte[] EncodedKey = Encoding.ASCII.GetBytes(Convert.ToBase64String(PlainKey));

    private readonly Lock _lock = new();
    private readonly ScratchDirectory _files = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly RunClock _clock = new(TimeProvider.System);
    private readonly string _name;
    private readonly Connections _client;
    private readonly RunRecorder _recorder;
    private readonly WorkerRecorder _worker;
    private readonly LoadGenerator _generator;
    private readonly OperationType _awaited;
    private readonly ConcurrentDictionary<int, bool> _usedConnections = new();

    // How often each node has received each of ECC's reads, by the read's id.
    private readonly Dictionary<ulong, int[]> _copies = [];
    private readonly bool _isCoded;
    private Task _running = Task.CompletedTask;
    private int _acceptedBefore;
    private long _received;
    private long _served;
    private long _ended;
    private TimeSpan _busyUntil;

    public CountedLoad(string condition, Cluster cluster, int retries, ulong seed)
    {
        _name = $"{condition}, {retries} retries";

        _isCoded = cluster.Options.Strategy == "ecc";
        Relays =
        [
            .. cluster.Addresses.Select((address, node) =>
                new Relay(address) { Inspect = (connection, data) => Receive(node, connection, data) }),
        ];
        var options = new KvClientOptions
        {
            Strategy = cluster.Options.Strategy, Nodes = [.. Relays.Select(relay => relay.Address)],
            Seed = seed, MaxConnections = PoolSize, DataElements = 1,
        };
        _client = new Connections(
            1, options, _clock.Time, each => cluster.Options.System.Client.Connect(each, SystemSettings.None));
        var directory = RunDirectory.Create(_files.Path, DateTimeOffset.UnixEpoch, "store", "a", "none");
        _recorder = new RunRecorder(directory, DateTimeOffset.UnixEpoch, () => _clock.NowNanos);
        _worker = _recorder.CreateWorker();
        _awaited = _isCoded ? OperationType.Read : OperationType.Update;
        var file = WorkloadFile.Shipped(_isCoded ? "c" : "a")!;
        var spec = WorkloadSpec.Parse(file, ["fieldlength=10", "writeallfields=true"]).Spec!;
        var load = new LoadOptions
        {
            Seed = seed, Shape = LoadShape.Of(Rate), Arrival = ArrivalKind.Constant, TimeoutMicros = 300_000,
            Retries = retries, BackoffNanos = 10_000_000, OpenConnections = PoolSize,
        };
        var workload = new YcsbWorkload(spec with { KeyPrefix = KeyPrefix });
        _generator = new LoadGenerator(_client, workload, load, this, _clock);
    }

    public IReadOnlyList<Relay> Relays { get; }

    /// <summary>The delay of everything that the client sends, including its logins and pings.</summary>
    public TimeSpan Delay { get; set; }

    /// <summary>The delay of the requests to ECC's first node, which the other delays spare.</summary>
    public TimeSpan FirstNodeDelay { get; set; }

    /// <summary>The time for which each request occupies one shared queue. Logins and pings do not enter it.</summary>
    public TimeSpan ServiceTime { get; set; }

    public IReadOnlyList<OperationSummary> Reported { get; private set; } = [];

    /// <summary>True if every connection that has carried a request to the last node is still open.</summary>
    public bool HasKeptConnections => !_usedConnections.Keys.Except(Relays[^1].Open).Any();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private int Accepted => Relays.Sum(relay => relay.Accepted);

    public async Task ConnectAsync()
    {
        var clock = Stopwatch.StartNew();
        while (await _client.ProbeAsync() is { Outcome: not Outcome.NotFound } probe)
        {
            Assert.True(clock.Elapsed < Patience, probe.Reason);
        }

        await _client.OpenForMeasuringAsync(_generator.Options, Cancel);
    }

    public async Task StartAsync()
    {
        // Let the last logins end. The totals may still differ, because a slow start makes the client check for TLS.
        await UntilAsync(() =>
        {
            _client.BeginCounting();
            _acceptedBefore = Accepted;
            return _client.Counters()[ClientCounterNames.Connections] == _acceptedBefore;
        }, TimeSpan.FromSeconds(2));
        _recorder.SetPhase(PhaseNames.Steady, _clock.NowNanos);
        _running = _generator.RunAsync(2 * (long)Patience.TotalNanoseconds, 0, null, _stop.Token);
        await AwaitServiceAsync();
    }

    /// <summary>Waits until some more writes have succeeded, or reads if there are no writes.</summary>
    public async Task AwaitServiceAsync()
    {
        var goal = Interlocked.Read(ref _served) + 10;
        Assert.True(await UntilAsync(() => Interlocked.Read(ref _served) >= goal, Patience), $"{_name}: no service");
    }

    /// <summary>Waits until this many more operations have ended, with any outcome.</summary>
    public async Task AwaitOperationsAsync(int count)
    {
        var goal = Interlocked.Read(ref _ended) + count;
        Assert.True(await UntilAsync(() => Interlocked.Read(ref _ended) >= goal, Patience), $"{_name}: no progress");
    }

    /// <summary>Ends the load, and asserts that its report agrees with the relays.</summary>
    /// <param name="lost">The number of requests that may have met a closing socket. Fewer logins do so.</param>
    public async Task EndAsync(int lost)
    {
        await _stop.CancelAsync();
        await _running;
        Reported = [.. _recorder.Finish(_clock.NowNanos).Operations.Where(each => each.Phase == PhaseNames.Measured)];
        var requests = Reported.Sum(each => each.Requests);
        var text = "";
        var agrees = await UntilAsync(() =>
        {
            _client.EndCounting();
            var connections = _client.Counters()[ClientCounterNames.NewConnections];
            var accepted = Accepted - _acceptedBefore;
            var received = Interlocked.Read(ref _received);
            text = $"{this}; requests {requests} of {received}, new connections {connections} of {accepted}";
            return IsClose(requests, received, lost) && IsClose(connections, accepted, lost / 4);
        }, Settling);
        TestContext.Current.TestOutputHelper?.WriteLine(text);
        Assert.True(agrees, text);

        static bool IsClose(long reported, long counted, int lost)
        {
            var margin = Math.Ceiling(Tolerance * counted);
            return counted - margin <= reported && reported <= counted + margin + lost;
        }
    }

    public override string ToString() =>
        $"{_name}: {Reported.Sum(each => each.Offered)} operations, {Reported.Sum(each => each.Attempts)} attempts";

    public void Take(ReadOnlySpan<HistoryEvent> events, ReadOnlySpan<CompletedOperation> operations)
    {
        _worker.Record(operations);
        Interlocked.Add(ref _ended, operations.Length);
        foreach (var operation in operations)
        {
            var isServed = operation.Type == _awaited && operation.Outcome is Outcome.Ok or Outcome.NotFound;
            Interlocked.Add(ref _served, isServed ? 1 : 0);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        foreach (var relay in Relays)
        {
            relay.Dispose();
        }

        await _client.DisposeAsync();
        _recorder.Dispose();
        _files.Dispose();
        _stop.Dispose();
    }

    private static async Task<bool> UntilAsync(Func<bool> isDone, TimeSpan limit)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < limit; await pace.WaitForNextTickAsync(Cancel))
        {
            if (isDone())
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Counts the requests, and cuts the data before each key, so that each waits for its own turn.</summary>
    private List<Relay.Piece> Receive(int node, int connection, byte[] data)
    {
        var key = data.AsSpan().IndexOf(PlainKey) >= 0 ? PlainKey : EncodedKey;
        Count(node, data, key);

        // A read of ECC's is one message to each of its two nodes, and must wait in the queue only once.
        if (_isCoded && node == 0)
        {
            var hasRequest = data.AsSpan().IndexOf(key) >= 0;
            return [new Relay.Piece(data, hasRequest ? FirstNodeDelay : TimeSpan.Zero)];
        }

        List<Relay.Piece> pieces = [];
        foreach (var range in new ReadOnlySpan<byte>(data).Split(new ReadOnlySpan<byte>(key)))
        {
            if (pieces.Count == 0)
            {
                pieces.Add(new Relay.Piece(data[range], Delay));
                continue;
            }

            _usedConnections[connection] = true;
            pieces.Add(new Relay.Piece([.. key, .. data[range]], Delay + Enqueue()));
        }

        return pieces;
    }

    private void Count(int node, ReadOnlySpan<byte> data, ReadOnlySpan<byte> key)
    {
        for (var at = data.IndexOf(key); at >= 0; at = data.IndexOf(key))
        {
            var isRequest = !_isCoded || AddCopy(node, data[..at]);
            Interlocked.Add(ref _received, isRequest ? 1 : 0);
            data = data[(at + key.Length)..];
        }
    }

    /// <summary>
    /// Notes a message of an ECC read, and returns true if it counts as a request. A read counts as often as it reached
    /// the node that was asked most, since a resend goes only to the nodes that still owe a vote.
    /// </summary>
    private bool AddCopy(int node, ReadOnlySpan<byte> beforeKey)
    {
        // The id and the key's length precede the key, unless they came with earlier data.
        const int IdAndLengthBytes = sizeof(ulong) + sizeof(ushort);
        if (beforeKey.Length < IdAndLengthBytes)
        {
            return false;
        }

        var id = BinaryPrimitives.ReadUInt64LittleEndian(beforeKey[^IdAndLengthBytes..]);
        lock (_lock)
        {
            _copies.TryAdd(id, new int[Relays.Count]);
            var copies = _copies[id];
            var most = copies.Max();
            copies[node]++;
            return copies[node] > most;
        }
    }

    /// <summary>Returns the time until a request that arrives now has been served.</summary>
    private TimeSpan Enqueue()
    {
        lock (_lock)
        {
            var now = Stopwatch.GetElapsedTime(0);
            var start = _busyUntil > now ? _busyUntil : now;
            _busyUntil = start + ServiceTime;
            return _busyUntil - now;
        }
    }
}
