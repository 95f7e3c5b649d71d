using System.Globalization;
using Testbed.Faults;
using Testbed.Injectors;
using Testbed.Tests.Unit.Support;

namespace Testbed.Tests.Unit.Faults;

/// <summary>A cluster that only remembers what was done to it, with the time.</summary>
internal sealed class FakeNodes : INodeControl, IFaultLog
{
    private readonly Func<long> _nowNanos;
    private readonly string[] _states;

    public FakeNodes(int count, VirtualClock time)
        : this(count, () => time.Nanos)
    {
    }

    public FakeNodes(int count, Func<long> nowNanos)
    {
        _nowNanos = nowNanos;
        _states = [.. Enumerable.Repeat("up", count)];
    }

    public List<string> Actions { get; } = [];

    public List<FaultRecord> Log { get; } = [];

    /// <summary>Lowest node that is up leads, when true.</summary>
    public bool HasLeader { get; set; }

    /// <summary>Nodes whose next start fails.</summary>
    public HashSet<int> FailingStarts { get; } = [];

    /// <summary>What every healing shows; null: that it was done.</summary>
    public FaultEvidence? HealEvidence { get; init; }

    public EventHub Events { get; } = new();

    public int Count => _states.Length;

    public IReadOnlyList<string> States => _states;

    public Task<FaultEvidence> InjectAsync(PlannedFault fault, int node, CancellationToken cancel) =>
        fault.Kind.Name is "kill" or "stop" or "restart" or "pause" or "partition" or "throttle"
            ? Act(fault.Kind == FaultKinds.Restart ? "stop" : fault.Kind.Name, node, "up", StateUnder(fault.Kind))
            : throw new NodeControlException($"{fault.Kind} cannot be done to a fake");

    public Task<FaultEvidence> HealAsync(PlannedFault fault, int node, CancellationToken cancel) =>
        HealEvidence is { } given ? Task.FromResult(given) : Heal(fault, node);

    private Task<FaultEvidence> Heal(PlannedFault fault, int node) =>
        fault.Kind.EndsNode && FailingStarts.Remove(node)
            ? Task.FromException<FaultEvidence>(new NodeControlException($"n{node} did not start"))
            : Act(
                fault.Kind.EndsNode ? "start" : fault.Kind == FaultKinds.Pause ? "resume" : $"end of {fault.Kind}",
                node, StateUnder(fault.Kind), "up");

    public Task<int?> LeaderAsync(CancellationToken cancel)
    {
        var up = Array.IndexOf(_states, "up");
        return Task.FromResult<int?>(HasLeader && up >= 0 ? up : null);
    }

    public void Updated(FaultRecord record) => Log.Add(record);

    private static string StateUnder(FaultKind kind) =>
        kind.EndsNode ? "down" : kind == FaultKinds.Pause ? "paused" : "up";

    /// <summary>The node goes down by itself.</summary>
    public void Crash(int node) => _states[node] = "down";

    private Task<FaultEvidence> Act(string what, int node, string from, string to)
    {
        if (_states[node] != from)
        {
            return Task.FromException<FaultEvidence>(
                new NodeControlException($"n{node} is already {_states[node]}"));
        }

        _states[node] = to;
        Actions.Add(string.Create(
            CultureInfo.InvariantCulture, $"{DurationText.Format(_nowNanos())} {what} n{node}"));
        return Task.FromResult<FaultEvidence>("evidence of " + what);
    }
}
