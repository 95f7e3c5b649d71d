namespace Testbed.Benchmarks.Peers;

/// <summary>One load that the harness and its peers send in turns. Keys are drawn uniformly.</summary>
/// <param name="Rate">Operations per second with random arrivals, or null for a closed loop.</param>
internal sealed record PeerCell(int Clients, int ValueBytes, int? Rate = null, int ReadPercent = 95)
{
    public const int WarmupSeconds = 2;
    public const int MeasuredSeconds = 3;

    /// <summary>The number of records, which keeps large values within 64 MiB.</summary>
    public int Records => Math.Min(10_000, (64 << 20) / ValueBytes);

    /// <summary>The cell's name in the table, by which the command line selects it.</summary>
    public string Load => (Rate is null ? $"{Clients}" : $"{Rate}/s") + (ReadPercent == 100 ? "-reads" : "");

    public string Size => ValueBytes < 1024 ? $"{ValueBytes} B" : $"{ValueBytes / 1024} KiB";
}

/// <summary>The results of one turn. Latencies are those of reads.</summary>
/// <param name="CpuMicros">The CPU time of the load's process for each operation.</param>
internal sealed record Measurement(double PerSecond, double P50Micros, double P99Micros, double CpuMicros)
{
    public override string ToString() =>
        $"{PerSecond:F0}/s, p50 {P50Micros:F0} us, p99 {P99Micros:F0} us, CPU {CpuMicros:F1} us";
}

/// <summary>A program that sends the same load as the harness, and checks nothing.</summary>
internal sealed record Peer(string Name, Func<PeerCell, bool> Suits, Func<PeerCell, Task<Measurement>> MeasureAsync);
