using System.Threading.Channels;
using Testbed.Client;
using Testbed.Operations;
using Testbed.Wire;

namespace Testbed.Tests.Unit.Client;

/// <summary>The client's own rules, with a core that does what the test says and no node at all.</summary>
public sealed class KvClientTests
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(20);

    private readonly TestCore _core = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task One_operation_more_than_allowed_ends_at_once_as_failed()
    {
        await using var client = Make(maxInFlight: 2);
        var first = client.PutAsync(Key, Key);
        var second = client.PutAsync(Key, Key);
        var third = await client.PutAsync(Key, Key).WaitAsync(WaitTimeout, Cancel);
        Assert.Equal((Outcome.Failed, "client full"), (third.Outcome, third.Reason));
        Assert.False(first.IsCompleted || second.IsCompleted);
    }

    [Fact]
    public async Task Writes_that_are_held_back_fail_without_reaching_the_core()
    {
        await using var client = Make(maxInFlight: SendWindow.Floor + 2);

        // A timeout of zero ends a period with each operation, so the window soon learns that nothing is answered.
        var sent = Enumerable.Range(0, SendWindow.Floor).Select(_ => Put(timeoutMicros: 0)).ToList();
        var expired = await Put(timeoutMicros: 20_000).WaitAsync(WaitTimeout, Cancel);
        Task<KvOperation>[] held = [Put(timeoutMicros: 60_000_000), Put(timeoutMicros: 60_000_000)];
        var refused = await Put(timeoutMicros: 60_000_000).WaitAsync(WaitTimeout, Cancel);
        Assert.Equal(1, client.Counters()["refused_unsent"]);
        await client.DisposeAsync();

        Assert.Equal((Outcome.Failed, "client full"), (expired.Outcome, refused.Reason));

        // A cluster that answers nothing is down, so the failure is not the client's.
        Assert.Equal((0, false), (expired.Sends, expired.WasShed));
        Assert.All(await Task.WhenAll(held), put => Assert.Equal(Outcome.Failed, put.Outcome));
        Assert.All(await Task.WhenAll(sent), put => Assert.Equal(Outcome.Unknown, put.Outcome));
        Assert.Equal(SendWindow.Floor, _core.Submitted);

        Task<KvOperation> Put(long timeoutMicros)
        {
            var put = new Awaited { Kind = RequestKind.Put, Key = Key, TimeoutMicros = timeoutMicros };
            client.Submit(put);
            return put.Done.Task;
        }
    }

    [Fact]
    public async Task Disposing_ends_writes_as_unknown_and_reads_as_failed_and_later_ones_as_failed()
    {
        var client = Make(maxInFlight: 8);
        var put = client.PutAsync(Key, Key);
        var get = client.GetAsync(Key);
        await _core.HasTwo.Task.WaitAsync(WaitTimeout, Cancel);
        await client.DisposeAsync();
        Assert.Equal(Outcome.Unknown, (await put.WaitAsync(WaitTimeout, Cancel)).Outcome);
        Assert.Equal(Outcome.Failed, (await get.WaitAsync(WaitTimeout, Cancel)).Outcome);
        var late = await client.PutAsync(Key, Key).WaitAsync(WaitTimeout, Cancel);
        Assert.Equal((Outcome.Failed, "client closed"), (late.Outcome, late.Reason));
        await client.DisposeAsync();
    }

    [Fact]
    public async Task A_bug_in_the_core_ends_what_is_outstanding_and_the_client_but_not_the_process()
    {
        _core.Bug = new InvariantViolation("planted");
        await using var client = Make(maxInFlight: 8);
        var results = await Task.WhenAll(client.PutAsync(Key, Key), client.GetAsync(Key))
            .WaitAsync(WaitTimeout, Cancel);
        Assert.Equal([Outcome.Unknown, Outcome.Failed], results.Select(result => result.Outcome));
        Assert.Contains(_core.Bug.Message, client.Fault, StringComparison.Ordinal);
        Assert.Equal(Outcome.Failed, (await client.PutAsync(Key, Key).WaitAsync(WaitTimeout, Cancel)).Outcome);
        Assert.Equal((0, 2), (client.Counters()["outstanding"], _core.Submitted));
    }

    [Fact]
    public async Task What_breaks_a_limit_fails_before_the_core_sees_it()
    {
        await using var client = Make(maxInFlight: 8);
        var results = await Task.WhenAll(
            client.GetAsync(default),
            client.GetAsync(new byte[Limits.KeyBytes + 1]),
            client.PutAsync(Key, new byte[Limits.ValueBytes + 1]),
            client.ScanAsync(Key, 0),
            client.TransactAsync([])).WaitAsync(WaitTimeout, Cancel);
        Wording.Hold(results.Select(result => result.Reason));
        Assert.All(results, result => Assert.Equal(Outcome.Failed, result.Outcome));
        Assert.Equal(0, _core.Submitted);
    }

    [Fact]
    public async Task A_completion_may_submit_the_same_operation_again()
    {
        _core.CompletesAtOnce = true;
        await using var client = Make(maxInFlight: 1);
        var chain = new Chain(client, 1_000) { Kind = RequestKind.Get, Key = Key };
        client.Submit(chain);
        await chain.Done.WaitAsync(WaitTimeout, Cancel);
        Assert.Equal(1_000, _core.Submitted);
    }

    [Fact]
    public async Task Operations_of_many_threads_all_end_once()
    {
        _core.CompletesAtOnce = true;
        await using var client = Make(maxInFlight: 64);
        var chains = Enumerable.Range(0, 32)
            .Select(_ => new Chain(client, 500) { Kind = RequestKind.Get, Key = Key }).ToArray();
        await Task.WhenAll(chains.Select(chain => Task.Run(() => client.Submit(chain), Cancel)));
        await Task.WhenAll(chains.Select(chain => chain.Done)).WaitAsync(WaitTimeout, Cancel);
        Assert.Equal(32 * 500, _core.Submitted);
    }

    [Fact]
    public async Task A_core_is_not_ticked_before_it_has_something_due_though_operations_are_outstanding()
    {
        const long rest = 30_000;
        _core.RestMicros = rest;

        // Without nodes no news of links come in between.
        await using var client = new KvClient(
            new KvClientOptions { Strategy = "raft", Nodes = [], Seed = 1 }, _core, TimeProvider.System);
        Task[] outstanding = [client.GetAsync(Key), client.GetAsync(Key)];
        var ticks = new List<long>();
        while (ticks.Count < 8)
        {
            ticks.Add(await _core.TicksWithTwo.Reader.ReadAsync(Cancel));
        }

        // The first may still come from the call that woke it.
        var gaps = ticks.Skip(1).Zip(ticks.Skip(2), (one, next) => next - one);
        Assert.DoesNotContain(gaps, gap => gap < rest);
        Assert.DoesNotContain(outstanding, operation => operation.IsCompleted);
    }

    private static byte[] Key { get; } = "k"u8.ToArray();

    // Port 9 (discard) of an address nobody has: the links keep trying, which is all they need here.
    private KvClient Make(int maxInFlight) => new(
        new KvClientOptions
        {
            Strategy = "raft",
            Nodes = ["127.0.0.1:9"],
            MaxInFlight = maxInFlight,
            Seed = 1,
        },
        _core, TimeProvider.System);

    private sealed class Awaited : KvOperation
    {
        public TaskCompletionSource<KvOperation> Done { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        protected internal override void OnCompleted() => Done.SetResult(this);
    }

    /// <summary>Submits itself again until it was completed a number of times.</summary>
    private sealed class Chain(IKvClient client, int times) : KvOperation
    {
        private readonly TaskCompletionSource _done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int _left = times;

        public Task Done => _done.Task;

        protected internal override void OnCompleted()
        {
            if (Outcome != Outcome.Ok)
            {
                _done.SetException(new InvalidOperationException(Reason));
            }
            else if (--_left == 0)
            {
                _done.SetResult();
            }
            else
            {
                client.Submit(this);
            }
        }
    }

    private sealed class TestCore : IClientCore
    {
        private long _now;

        public bool CompletesAtOnce { get; set; }

        /// <summary>Thrown at the second operation.</summary>
        public Exception? Bug { get; set; }

        public long RestMicros { get; set; }

        public long DueMicros => _now + RestMicros;

        /// <summary>The times of the ticks since two operations were submitted.</summary>
        public Channel<long> TicksWithTwo { get; } = Channel.CreateUnbounded<long>();

        public int Submitted { get; private set; }

        public TaskCompletionSource HasTwo { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Submit(int slot, in ClientOperation operation, IClientOutput output)
        {
            if (++Submitted == 2)
            {
                HasTwo.TrySetResult();
                if (Bug is not null)
                {
                    throw Bug;
                }
            }

            if (CompletesAtOnce)
            {
                output.Complete(slot, new ClientResult { Outcome = Outcome.Ok });
            }
        }

        public void Tick(CoreTime now, IClientOutput output)
        {
            _now = now.MonotonicMicros;
            if (Submitted == 2)
            {
                TicksWithTwo.Writer.TryWrite(_now);
            }
        }

        public bool Receive(NodeId from, ReadOnlyMemory<byte> message, IClientOutput output) => true;

        public void LinkUp(NodeId node, IClientOutput output)
        {
        }

        public void LinkDown(NodeId node, IClientOutput output)
        {
        }

        public void Report(IStatusSink sink) => sink.Counter("submitted", Submitted);
    }
}
