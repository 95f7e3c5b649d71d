using System.Globalization;
using Testbed.Results;

namespace Testbed.Reports.Comparisons;

/// <summary>Explains the predictions of bytes, using the parameters of the sweep's strategies.</summary>
internal static class PredictionText
{
    /// <summary>Returns lines on each strategy's storage, puts and gets, followed by general notes.</summary>
    public static IEnumerable<string> Lines(ComparisonModel model)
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
            + $"{WireBytes.Alone(1000) - 1000 - WireBytes.LengthPrefix} bytes of gRPC and HTTP/2 overhead instead. "
            + "The lower bound assumes full frames; the upper bound assumes one gRPC frame per message.";
        yield return "The indexes of the store take about 16 bytes per key. Rounding to blocks and "
            + "free space in slabs are not predicted, nor is memory outside the store.";
        yield return "Predictions exclude handshakes, idle heartbeats, digests, flow control, and "
            + "monitoring responses (about 10 kB/s per node), which matter most when rates "
            + "are low and values small.";
        yield return "Bytes are counted at the sender's socket, including HTTP/2 and gRPC but not TCP or IP. "
            + "When nodes seem slow, ECC sends more requests and stores more.";
        yield return "Off by: how far a measured value is outside its predicted range; 0 % if it is inside.";
        yield return "CPU time, goodput and latency are not predicted.";
    }

    public static IEnumerable<string?> Notes(ComparisonModel model) => model.Pairs.Select(PredictedCrossover).Prepend(
        "stored, sent and memory are per value byte. predicted: derived from the design, not fitted; the bounds range "
        + "from unlimited batching of frames and rounds to no batching.");

    /// <summary>Formats bounds, such as "1.67x" or "6.61-9.90x".</summary>
    public static string Range(Bounds? bounds)
    {
        if (bounds is not Bounds b)
        {
            return "";
        }

        string min = Units.Times(b.Min);
        string max = Units.Times(b.Max);
        return min == max ? min : $"{min[..^1]}-{max}";
    }

    private static string? PredictedCrossover(PairedRuns pair)
    {
        BytePrediction baseline = SweepMetrics.Prediction(pair.Baseline[0]);
        BytePrediction candidate = SweepMetrics.Prediction(pair.Candidate[0]);
        int?[] from =
            [candidate.SendsLessPerPutFrom(baseline, b => b.Min), candidate.SendsLessPerPutFrom(baseline, b => b.Max)];
        return baseline.Redundancy != candidate.Redundancy && pair.Runs.All(r => r.Run.Manifest.SystemFacts.IsPredicted)
            && from.Min() is int low && from.Max() is int high
            ? $"predicted: {pair.CandidateLabel} sends less per put once values reach {Units.Size(low)} to "
                + $"{Units.Size(high)}, depending on batching."
            : null;
    }

    private static IEnumerable<string> Ecc(BytePrediction p)
    {
        int key = p.KeyBytes;
        yield return $"ECC stores a value of V bytes as n = {p.Nodes} elements of ceil(V "
            + $"/ {p.DataElements}) bytes. Each element has "
            + $"{Extra(RecordBytes.Element(key, 342, 1024) - 342)} bytes of overhead: a checksum of the whole value ({WireBytes.ElementPrefix} bytes), "
            + $"a header, the key ({key} bytes) and index entries.";
        yield return $"ECC put: the client sends each of {p.Nodes} nodes a pre-write ({WireBytes.PreWrite(key, 0)} bytes plus "
            + $"the element) and a finalise request ({WireBytes.Finalize(key)} bytes). The replies are {WireBytes.PreWriteAck} "
            + $"and {WireBytes.EccReply} bytes.";
        yield return $"ECC get: the client sends {WireBytes.Read(key)} bytes to each node of a quorum, and "
            + $"{p.DataElements} of those nodes reply with {WireBytes.ReadReply(0)} bytes plus an element.";
    }

    private static IEnumerable<string> Raft(BytePrediction p)
    {
        int key = p.KeyBytes;
        yield return $"Raft stores n = {p.Nodes} copies. Each copy "
            + $"has {Extra(RecordBytes.Replica(key, 1024) - 1024)} bytes of overhead: a "
            + $"header, the key ({key} bytes) and index entries. A log entry is dropped from memory once every member has it.";
        yield return $"Raft put: the client sends {WireBytes.Request(key, 0, isWrite: true)} + V bytes to the primary, which sends an entry of "
            + $"{WireBytes.Entry(key, 0)} + V bytes to each of {p.Nodes - 1} replicas, with an append header of "
            + $"{WireBytes.AppendHead} bytes. Each replica replies "
            + $"with {WireBytes.AppendReply} bytes, and the client receives {WireBytes.Reply(0)} bytes.";
        yield return $"Raft get: the client sends {WireBytes.Request(key, 0, isWrite: false)} bytes to the "
            + $"primary and receives {WireBytes.Reply(0)} + V bytes"
            + (p.LeaseReads ? ". Lease reads need no heartbeat round."
                : $". Concurrent reads share a heartbeat round ({WireBytes.Heartbeat} bytes per request, {WireBytes.HeartbeatReply} per reply) with "
                    + $"{p.AskedFollowers} replicas.");
    }

    private static string Extra(double bytes) => bytes.ToString("0", CultureInfo.InvariantCulture);
}
