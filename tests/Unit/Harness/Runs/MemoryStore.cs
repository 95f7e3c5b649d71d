using System.Text;
using Testbed.Checker;
using Testbed.Client;
using Testbed.Clients;
using Testbed.Harness.Stores;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Tests.Unit.Clusters;
using Testbed.Tests.Unit.Load;

namespace Testbed.Tests.Unit.Runs;

/// <summary>
/// A store in memory on a fake host, and its client. Only n0 serves. An answer takes a millisecond; while n0
/// does not serve, a request fails after that time.
/// </summary>
internal sealed class MemoryStore(FakeHost host, TimeProvider time) : SystemDescription, IKvClient
{
    public MemoryClient Data { get; } = new();

    /// <summary>Replaces the rule that only n0 serves.</summary>
    public Func<bool> Serves { get; set; } = () => host.IsServing(0);

    public bool HasLeader { get; set; } = true;

    public bool IsLinearizable { get; set; } = true;

    /// <summary>Null: only what <see cref="IsLinearizable"/> says.</summary>
    public Promises? Promises { get; set; }

    /// <summary>Lets nodes be asked alone. They hold what n0 holds, unless it gives another outcome.</summary>
    public Func<int, KvOperation, Outcome?>? ReplicaScript { get; set; }

    public bool MayForward { get; set; }

    public Func<KvOperation, int> Millis { get; set; } = _ => 1;

    /// <summary>Replaces the way in which operations travel and are answered.</summary>
    public Func<KvOperation, Task>? Serve { get; set; }

    /// <summary>Carries out transactions.</summary>
    public Func<KvOperation, Outcome>? Transact { get; set; }

    /// <summary>Makes it count as a store that is reached by its client alone.</summary>
    public bool OutlivesRuns { get; set; }

    /// <summary>The protocol whose abilities the client claims, or null for those of a built-in store.</summary>
    public ClientKind? Protocol { get; set; }

    public bool LacksDelete { get; set; }

    public bool Bootstraps { get; set; }

    public override NodeLauncher Launcher => new NoProgram(this);

    public override SystemClient Client =>
        new((options, _, _) =>
            options.PinnedNode is { } node && ReplicaScript is not null ? new Replica(this, node) : this)
        {
            CanDelete = !LacksDelete, ReadsSingleNodes = ReplicaScript is not null, Kind = Protocol,
        };

    public override int MaxNodes => OutlivesRuns ? 0 : base.MaxNodes;

    public override string Name => "memory-store";

    public override string Kind => "a dictionary";

    public override SystemFacts Facts => Promises is null
        ? new() { Title = "Memory", IsLinearizable = IsLinearizable, HasLeader = HasLeader }
        : new() { Title = "Memory", Promises = Promises, HasLeader = HasLeader };

    public override INodeProbe CreateProbe(IReadOnlyList<NodePlace> places, string? certificates = null) => host;

    public void Submit(KvOperation operation) => _ = (Serve ?? AnswerAsync)(operation);

    public IReadOnlyDictionary<string, long> Counters() => Data.Counters();

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private async Task AnswerAsync(KvOperation operation)
    {
        await Task.Delay(TimeSpan.FromMilliseconds(Millis(operation)), time);
        if (Serves() && Transact is not null)
        {
            operation.CompleteAs(Transact(operation));
        }
        else if (Serves())
        {
            Data.Submit(operation);
        }
        else
        {
            operation.CompleteAs(Outcome.Failed, reason: "n0 does not serve");
        }
    }

    private sealed class NoProgram(MemoryStore store) : NodeLauncher
    {
        public override string Program => "none";

        public override bool NeedsBootstrap => store.Bootstraps;

        public override IEnumerable<string> Arguments(NodeStart node) => [];
    }

    private sealed class Replica(MemoryStore store, int node) : IKvClient
    {
        public void Submit(KvOperation operation)
        {
            var isHeld = store.Data.Records.TryGetValue(Encoding.ASCII.GetString(operation.Key.Span), out var value);
            var outcome = store.ReplicaScript!(node, operation) ?? (isHeld ? Outcome.Ok : Outcome.NotFound);
            operation.MayBeForwarded = store.MayForward;
            operation.CompleteAs(outcome, value, node: node);
        }

        public IReadOnlyDictionary<string, long> Counters() => new Dictionary<string, long>();

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
