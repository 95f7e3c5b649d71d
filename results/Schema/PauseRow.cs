using CsvHelper;

namespace Testbed.Results;

/// <summary>
/// A row of <c>pauses.csv</c>: a 100 ms window in which the harness stalled and sent operations late. The delay is
/// included in their latency, although the store did not cause it.
/// </summary>
/// <param name="LongestNs">The longest send delay of any operation in the window.</param>
/// <param name="Operations">The number of operations sent at least <see cref="MinNanos"/> late.</param>
[CsvRecord]
public sealed partial record PauseRow(
    [CsvColumn("t_ns")] long TNs,
    [CsvColumn("longest_ns")] long LongestNs,
    [CsvColumn("operations")] long Operations)
{
    public const long MinNanos = 1_000_000;
    public const long WindowNanos = 100_000_000;
}
