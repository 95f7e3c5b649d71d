using Testbed.Client;
using Testbed.Harness.Systems;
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

    public bool IsLinearizable { get; set; } = true;

    public Func<KvOperation, int> Millis { get; set; } = _ => 1;

    /// <summary>Carries out transactions.</summary>
    public Func<KvOperation, Outcome>? Transact { get; set; }

    public override string Name => "memory-store";

    public override string Kind => "a dictionary";

    public override SystemFacts Facts =>
        new() { Title = "Memory", IsLinearizable = IsLinearizable, HasLeader = true };

    public override string Program => "none";

    public override IEnumerable<string> Arguments(NodeStart node) => [];

    public override INodeProbe CreateProbe(IReadOnlyList<NodePlace> places, string? certificates = null) => host;

    public override IKvClient Connect(
        KvClientOptions options, SystemSettings settings,
        IReadOnlyDictionary<string, IReadOnlyList<string>>? further = null) => this;

    public void Submit(KvOperation operation) => _ = AnswerAsync(operation);

    public IReadOnlyDictionary<string, long> Counters() => Data.Counters();

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private async Task AnswerAsync(KvOperation operation)
    {
        await Task.Delay(TimeSpan.FromMilliseconds(Millis(operation)), time).ConfigureAwait(false);
        if (host.IsServing(0) && Transact is not null)
        {
            operation.CompleteAs(Transact(operation));
        }
        else if (host.IsServing(0))
        {
            Data.Submit(operation);
        }
        else
        {
            operation.CompleteAs(Outcome.Failed, reason: "n0 does not serve");
        }
    }
}
