using System.Globalization;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Explains the prediction formulas, using the parameters of the sweep's strategies.</summary>
internal static class SweepFormulas
{
    /// <summary>Returns lines on each strategy's storage, puts and gets, followed by general notes.</summary>
    public static IEnumerable<string> Lines(SweepModel model)
    {
        IEnumerable<BytePrediction> sides =
            model.Runs.Where(r => r.Run.Manifest.SystemFacts.IsPredicted).Select(SweepMetrics.Prediction);
        foreach (string line in sides
            .SelectMany(side => side.Redundancy == Redundancy.ErasureCoding ? Ecc(side) : Raft(side)).Distinct())
        {
            yield return line;
        }

        yield return $"Every message has a {WireBytes.LengthPrefix}-byte length prefix, as does "
            + "every frame. Over gRPC streams a frame has "
            + $"{WireBytes.Alone(1000) - 1000 - WireBytes.LengthPrefix} bytes of gRPC and HTTP/2 instead. "
            + "The lower bound assumes full frames; the upper bound assumes one gRPC frame per message.";
        yield return "The indexes of the store take about 16 bytes per key. Rounding to blocks and "
            + "free space in slabs are not predicted, nor is memory outside the store.";
        yield return "Not counted: hellos, idle heartbeats, digests, flow control, and the "
            + "nodes' responses to the sampler (about 10 kB/s per node), which matter most when rates "
            + "are low and values small.";
        yield return "Nothing is predicted for CPU time, goodput and latency.";
    }

    private static IEnumerable<string> Ecc(BytePrediction p)
    {
        int key = p.KeyBytes;
        yield return $"ECC stores, for a value of V bytes, n = {p.Nodes} elements of ceil(V "
            + $"/ {p.DataElements}); each takes "
            + $"{Extra(RecordBytes.Element(key, 342, 1024) - 342)} more: {WireBytes.ElementPrefix} for "
            + $"a checksum of the whole value, a header, a key of {key}, indexes.";
        yield return $"ECC put: to each of {p.Nodes} nodes a pre-write of {WireBytes.PreWrite(key, 0)} + "
            + $"element and a finalise of {WireBytes.Finalize(key)}, answered with {WireBytes.PreWriteAck} "
            + $"and {WireBytes.EccReply}.";
        yield return $"ECC get: a read of {WireBytes.Read(key)} to each node of a quorum, answered with "
            + $"{WireBytes.ReadReply(0)} + element by {p.DataElements} of them.";
    }

    private static IEnumerable<string> Raft(BytePrediction p)
    {
        int key = p.KeyBytes;
        yield return $"Raft stores n = {p.Nodes} copies; each "
            + $"takes {Extra(RecordBytes.Replica(key, 1024) - 1024)} bytes more: a "
            + $"header, a key of {key}, indexes. An entry that every member holds leaves the log in memory.";
        yield return $"Raft put: {WireBytes.Request(key, 0, isWrite: true)} + V to the leader, an entry of "
            + $"{WireBytes.Entry(key, 0)} + V to each of {p.Nodes - 1} followers after an append header of "
            + $"{WireBytes.AppendHead}, answered "
            + $"with {WireBytes.AppendReply}; {WireBytes.Reply(0)} to the client.";
        yield return $"Raft get: {WireBytes.Request(key, 0, isWrite: false)} to the "
            + $"leader, {WireBytes.Reply(0)} + V back"
            + (p.LeaseReads ? ", by lease without a round."
                : $"; a round of {WireBytes.Heartbeat} and {WireBytes.HeartbeatReply} with "
                    + $"{p.AskedFollowers} followers, shared by reads.");
    }

    private static string Extra(double bytes) => bytes.ToString("0", CultureInfo.InvariantCulture);
}
