using System.Globalization;
using System.Reflection;
using System.Reflection.PortableExecutable;
using System.Runtime.CompilerServices;
using System.Text;
using Testbed.Operations;
using Testbed.Wire;

namespace Testbed.Node.Server;

/// <summary>A snapshot of the core's metrics and the host's process, network and log metrics.</summary>
internal sealed class StatusMetrics : IStatusSink
{
    private readonly SortedDictionary<string, (long Value, bool IsCounter)> _numbers =
        new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, string> _texts = new(StringComparer.Ordinal);

    private readonly SortedDictionary<string, TimeBuckets> _times = new(StringComparer.Ordinal);

    /// <summary>The commit that this node was built from, marked if the working tree had changes.</summary>
    public static readonly string Source =
        typeof(StatusMetrics).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()
            ?.InformationalVersion.Split('+') is [_, var commit] ? commit : "unknown";

    // Native AOT, ReadyToRun or JIT.
    private static readonly string s_build =
        !RuntimeFeature.IsDynamicCodeSupported ? "aot" : IsReadyToRun() ? "readytorun" : "jit";

    /// <summary>
    /// Collects metrics from the host and the core. During log recovery, only host metrics are available.
    /// </summary>
    public static async Task<StatusMetrics> CollectAsync(NodeRuntime node, CancellationToken cancel)
    {
        var metrics = new StatusMetrics();
        var options = node.Options;
        metrics.Text("node", options.Id.ToString());
        metrics.Text("strategy", options.Core.Name);
        metrics.Text("durability", options.Durability.Word());
        metrics.Text("transport", options.UsesGrpc ? "grpc" : "raw");
        metrics.Text("build", s_build);
        metrics.Text("source", Source);
        metrics.Gauge("nodes", options.Nodes.Count);
        metrics.Gauge("founders", options.Founders);
        metrics.Gauge("data_elements", options.DataElements);
        metrics.Counter("network_rx_bytes", node.Network.Received);
        metrics.Counter("network_tx_bytes", node.Network.Sent);
        metrics.Counter("peer_frames_rx_bytes", node.PeerTraffic.Received);
        metrics.Counter("peer_frames_tx_bytes", node.PeerTraffic.Sent);
        metrics.Counter("client_frames_rx_bytes", node.ClientTraffic.Received);
        metrics.Counter("client_frames_tx_bytes", node.ClientTraffic.Sent);
        metrics.Counter("cpu_micros", (long)CpuTime().TotalMicroseconds);
        metrics.Counter("uptime_micros", (long)node.Uptime.TotalMicroseconds);
        metrics.Gauge("rss_bytes", Environment.WorkingSet);
        metrics.IfKnown("working_set_bytes", 1024 * OfProcess("status", "RssAnon:"), isCounter: false);
        metrics.IfKnown("disk_read_bytes", OfProcess("io", "read_bytes:"), isCounter: true);
        var written = node.DiskWrites.Update(OfProcess("io", "write_bytes:"), OfProcess("io", "cancelled_write_bytes:"));
        metrics.IfKnown("disk_write_bytes", written, isCounter: true);
        metrics.Gauge("gc_heap_bytes", GC.GetTotalMemory(forceFullCollection: false));
        metrics.Counter("gc_pause_micros", (long)GC.GetTotalPauseDuration().TotalMicroseconds);
        metrics.Gauge("unread_answer_bytes", node.Answers.Waiting.Bytes);
        metrics.Gauge("unfinished_frame_bytes", node.ClientFrames.Bytes + node.PeerFrames.Bytes);
        metrics.Gauge("log_bytes", node.Log?.LogBytes ?? 0);
        if (node.Log is { } log)
        {
            metrics.Counter("log_written_records", log.Durable.Value);
            metrics.Times("log_write_micros", log.WriteTimes);
        }

        if (node.Loop is { } loop)
        {
            metrics.Times("loop_batch_micros", loop.BatchTimes);
            await loop.ReportAsync(metrics).WaitAsync(cancel);
        }

        return metrics;
    }

    public void Gauge(string name, long value) => _numbers[name] = (value, false);

    public void Counter(string name, long value) => _numbers[name] = (value, true);

    public void Text(string name, string value) => _texts[name] = value;

    private void IfKnown(string name, long? value, bool isCounter)
    {
        if (value is { } known)
        {
            _numbers[name] = (known, isCounter);
        }
    }

    private void Times(string name, TimeBuckets times) => _times[name] = times;

    /// <summary>
    /// Returns all metrics as strings for the admin service. Histograms are reduced to their count and sum.
    /// </summary>
    public IEnumerable<KeyValuePair<string, string>> ByName() => _texts
        .Concat(_numbers.Select(number => Word(number.Key, number.Value.Value)))
        .Concat(_times.SelectMany(times => new[]
        {
            Word(times.Key + "_count", times.Value.Count), Word(times.Key + "_sum", times.Value.SumMicros),
        }));

    /// <summary>
    /// Formats the metrics in Prometheus text format 0.0.4. Text values become labels of <c>testbed_info</c>.
    /// </summary>
    public string ToPrometheus()
    {
        var text = new StringBuilder();
        foreach (var (name, (value, isCounter)) in _numbers)
        {
            var full = isCounter ? $"testbed_{name}_total" : $"testbed_{name}";
            text.Append(CultureInfo.InvariantCulture,
                $"# TYPE {full} {(isCounter ? "counter" : "gauge")}\n{full} {value}\n");
        }

        foreach (var (name, times) in _times)
        {
            times.Append(text, $"testbed_{name}");
        }

        text.Append("# TYPE testbed_info gauge\ntestbed_info{");
        text.AppendJoin(',', _texts.Select(word => $"{word.Key}=\"{Escaped(word.Value)}\""));
        return text.Append("} 1\n").ToString();
    }

    /// <summary>Reads a numeric field from a file in /proc/self. Returns null if it is unavailable.</summary>
    internal static long? OfProcess(string file, string name)
    {
        try
        {
            return File.ReadLines("/proc/self/" + file)
                .FirstOrDefault(line => line.StartsWith(name, StringComparison.Ordinal)) is { } found
                ? long.Parse(found[name.Length..].TrimEnd('k', 'B'), CultureInfo.InvariantCulture) : null;
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private static KeyValuePair<string, string> Word(string name, long value) =>
        KeyValuePair.Create(name, value.ToString(CultureInfo.InvariantCulture));

    private static string Escaped(string value) => value.Replace("\\", "\\\\", StringComparison.Ordinal)
        .Replace("\"", "\\\"", StringComparison.Ordinal).Replace("\n", "\\n", StringComparison.Ordinal);

    private static bool IsReadyToRun()
    {
        var assembly = Path.Combine(AppContext.BaseDirectory, "testbed-node.dll");
        if (!File.Exists(assembly))
        {
            return false;
        }

        using var file = File.OpenRead(assembly);
        using var image = new PEReader(file);
        return image.PEHeaders.CorHeader?.ManagedNativeHeaderDirectory.Size > 0;
    }

    private static TimeSpan CpuTime() =>
        OperatingSystem.IsIOS() || OperatingSystem.IsTvOS() ? TimeSpan.Zero : Environment.CpuUsage.TotalTime;
}
