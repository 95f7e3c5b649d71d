using System.Text;
using System.Text.Json.Nodes;
using Testbed.Node.Cores;
using Testbed.Node.Server;
using Testbed.Operations;
using Testbed.Wire;

namespace Testbed.Node.Costs;

/// <summary>
/// Implements <c>testbed-node --costs</c>, which prints the messages, log writes and allocations of each operation on a
/// healthy cluster as JSON. The output is deterministic, so any difference between two builds comes from their code.
/// </summary>
internal static class CostReport
{
    /// <summary>The command-line option that selects this report.</summary>
    public const string Option = "--costs";

    private const int Nodes = 5;
    private const int Keys = 16;

    // The numbers of warm-up and measured operations. The warm-up fills the buffer pools and grows the stores.
    // Measuring many operations amortises infrequent costs.
    private const int Unmeasured = 128;
    private const int Measured = 256;

    // Long enough for the nodes to finish their startup exchanges.
    private const long SettlingMicros = 3_000_000;

    private static readonly int[] s_valueBytes = [128, 1024, 16 * 1024];

    private static readonly (string Name, KvKind Kind)[] s_operations =
        [("put", KvKind.Put), ("get", KvKind.Get), ("cas", KvKind.CompareAndSet)];

    /// <summary>Measures all operations and prints the report.</summary>
    /// <param name="args">The command line, which may also contain <c>--test-</c> options.</param>
    /// <param name="output">The stream that receives the JSON.</param>
    public static void Write(IReadOnlyList<string> args, Stream output)
    {
        string[] more = [.. args.Where(arg => arg != Option)];
        var other = more.FirstOrDefault(arg => !arg.StartsWith("--test-", StringComparison.Ordinal));
        NodeOptionsException.ThrowIf(other is not null, $"{Option} cannot be combined with {other}");
        var costs = new List<JsonNode>();
        foreach (var core in KnownCores.All)
        {
            var cluster = new LockstepCluster(core, Nodes, more);
            _ = cluster.Run(KvKind.Put, "first"u8.ToArray(), "value"u8.ToArray());
            cluster.Advance(SettlingMicros);
            foreach (var bytes in s_valueBytes)
            {
                foreach (var (name, kind) in s_operations)
                {
                    if (Count(cluster, kind, bytes) is { } tally)
                    {
                        costs.Add(new JsonObject
                        {
                            ["strategy"] = core.Name, ["operation"] = name, ["value_bytes"] = bytes,
                            ["operations"] = tally.Operations, ["messages"] = tally.Messages,
                            ["message_bytes"] = tally.MessageBytes, ["rounds"] = tally.Rounds,
                            ["log_records"] = tally.LogRecords, ["log_bytes"] = tally.LogBytes,
                            ["allocated_bytes"] = tally.AllocatedBytes,
                        });
                    }
                }
            }
        }

        FormatReport.Print(output, new JsonObject
        {
            ["schema"] = "testbed.costs/1", ["source"] = StatusMetrics.Source, ["nodes"] = Nodes,
            ["costs"] = new JsonArray([.. costs]),
        });
    }

    /// <summary>
    /// Returns the total cost of the measured operations, or null if the core does not support this operation type.
    /// </summary>
    internal static CostTally? Count(LockstepCluster cluster, KvKind kind, int valueBytes)
    {
        ReadOnlyMemory<byte>[] keys =
            [.. Enumerable.Range(0, Keys).Select(key => Encoding.ASCII.GetBytes($"key-{valueBytes}-{key:00}"))];
        var present = new ReadOnlyMemory<byte>[Keys];
        for (var key = 0; key < Keys; key++)
        {
            present[key] = Value(valueBytes, key);
            _ = cluster.Run(KvKind.Put, keys[key], present[key]);
        }

        for (var i = 0; i < Unmeasured + Measured; i++)
        {
            if (i == Unmeasured)
            {
                cluster.Tally = new CostTally();
            }

            var key = i % Keys;
            var value = kind == KvKind.Get ? default : Value(valueBytes, i);
            var result = cluster.Run(
                kind, keys[key], value, kind == KvKind.CompareAndSet ? present[key] : default);
            if (result.Outcome != Outcome.Ok)
            {
                return i == 0 && result.Outcome == Outcome.Failed ? null
                    : throw new InvalidOperationException(
                        $"a {kind} on a healthy cluster returned {result.Outcome}: {result.Reason}");
            }

            present[key] = kind == KvKind.Get ? present[key] : value;
        }

        return cluster.Tally;
    }

    private static byte[] Value(int bytes, int number)
    {
        var value = new byte[bytes];
        value.AsSpan().Fill((byte)(number + 1));
        return value;
    }
}
