using System.Globalization;
using Testbed.Benchmarks.Support;
using Testbed.Erasure;

namespace Testbed.Benchmarks.Commands;

/// <summary><c>codec</c>: value bytes per second of the erasure code, by an own timing loop.</summary>
internal static class CodecCommand
{
    private static readonly string[] Geometries = ["3,2", "5,3", "6,4", "9,6"];
    private static readonly int[] Sizes = [100, 342, 1024, 4096, 65536];

    public static void Run(TextWriter output, TimeSpan sample, Kernel? kernel = null)
    {
        var table = new MetricTable(2, "code", "kernel", "value B", "encode GB/s", "decode degraded GB/s",
            "decode healthy GB/s", "rebuild one GB/s");

        // The runtime begins to optimise only some time after its start, which the first cell would show.
        Timing.MedianNanos(new CodecCase(Geometries[0], Sizes[0], kernel).Encode, 3 * sample);
        foreach (var geometry in Geometries)
        {
            foreach (var valueBytes in Sizes)
            {
                var codec = new CodecCase(geometry, valueBytes, kernel);
                table.Add($"({geometry})", codec.KernelName, MetricTable.Number(valueBytes),
                    Rate(codec.Encode), Rate(codec.DecodeDegraded), Rate(codec.DecodeHealthy),
                    Rate(codec.Rebuild));

                string Rate(Action call) => (valueBytes / Timing.MedianNanos(call, sample))
                    .ToString("F2", CultureInfo.InvariantCulture);
            }
        }

        output.WriteLine("Codec: GB of value per second, one thread, data in the cache, medians of nine.");
        output.WriteLine("Degraded: as many data elements missing as the code allows. Healthy: all there.");
        table.Print(output);
    }
}
