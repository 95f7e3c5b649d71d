using Testbed.Harness.Load;
using Testbed.Harness.Runs;
using Testbed.Harness.Runs.Verdicts;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Runs;

/// <summary>Five nodes hold values of 600 bytes. They are sampled each second, and measured from 2 to 10 s.</summary>
public sealed class StoredSamplesTests
{
    private const long Second = 1_000_000_000;
    private const double Theory = 5 / 3.0;

    [Fact]
    public void Values_that_were_narrow_under_load_are_reported_although_the_drain_widened_them()
    {
        using var scratch = new ScratchDirectory();
        var directory = RunDirectory.Create(scratch.FullPath, DateTimeOffset.UnixEpoch, "ecc", "a", "faults1");
        CsvRows.Write(directory.NodesPath, Run(second => second is >= 4 and <= 10 ? 100 * second : 0).ToList());
        var found = new RunFindings
        {
            Check = HistoryCheck.Run([]), MeasuredFromNanos = 2 * Second,
            Metrics = new RunMetrics
            {
                Phases = [], MeasuredNs = 8 * Second, Operations = [], ScheduleLagP99Ns = null, Attempted = 0,
                Offered = 0, Corrupt = 0, Reasons = [], Clamped = 0, Problem = null,
            },
            FinalRead = new LoadReport
            {
                Offered = 1000, Attempted = 1000, Ok = 1000, NotFound = 0, Unfinished = 0, StartNanos = 0,
                EndNanos = 1, Interrupted = false, ReadBytes = 600_000,
            },
        };

        var summary = new TestRun { Strategy = "ecc" }.Resolve().Summarize(directory, found);

        Assert.Equal(2.5, summary.Bytes.PeakStoredPerLogical!.Value, 9);
        Wording.Hold(summary.Notes);
    }

    [Fact]
    public void Values_that_remain_narrow_are_reported_however_late_they_were_written() =>
        Wording.Hold(Of(Run(second => second >= 10 ? 400 : 0)).NarrowNote(Theory));

    [Fact]
    public void Without_the_size_of_the_values_there_is_no_ratio()
    {
        var stored = new StoredSamples(Run(_ => 400), 2 * Second, 10 * Second, valueBytes: null);
        Assert.Null(stored.PeakPerLogical);
        Wording.Hold(stored.NarrowNote(Theory));
    }

    [Theory]
    [InlineData(0, 12, 99)]
    [InlineData(0, 1, 1000)]
    [InlineData(5, 6, 1000)]
    [InlineData(9, 11, 1000)]
    public void Few_narrow_values_or_a_short_part_of_the_measurement_are_not_reported(int from, int to, int narrow) =>
        Assert.Null(Of(Run(second => second >= from && second <= to ? narrow : 0)).NarrowNote(Theory));

    [Fact]
    public void Values_that_became_narrow_while_a_node_was_down_are_reported_with_their_cost_after_its_return()
    {
        var stored = Of(Run(second => second is >= 3 and <= 10 ? 1000 : 0).Select(row =>
            row is { Node: "n0", NarrowKeys: > 0, TNs: < 10 * Second } ? Down(row) : row));
        Assert.Contains("2.50x the logical bytes", stored.NarrowNote(Theory), StringComparison.Ordinal);

        static NodeRow Down(NodeRow row) => row with
        {
            State = NodeRow.Down, StorePayloadBytes = null, StoreKeys = null, NarrowKeys = null, Standing = "",
        };
    }

    [Fact]
    public void Keys_that_were_deleted_later_do_not_raise_the_peak()
    {
        var rows = Enumerable.Range(0, 13).SelectMany(second => Sample(second, keys: 2000 - (100 * second), narrow: 0));
        Assert.Equal(Theory, Of(rows).PeakPerLogical!.Value, 9);
    }

    [Fact]
    public void A_run_without_samples_has_neither_a_peak_nor_a_note()
    {
        Assert.Null(Of([]).PeakPerLogical);
        Assert.Null(Of([]).NarrowNote(Theory));
    }

    private static StoredSamples Of(IEnumerable<NodeRow> rows) => new(rows, 2 * Second, 10 * Second, valueBytes: 600);

    private static IEnumerable<NodeRow> Run(Func<int, int> narrowAt) =>
        Enumerable.Range(0, 13).SelectMany(second => Sample(second, keys: 1000, narrowAt(second)));

    private static IEnumerable<NodeRow> Sample(int second, int keys, int narrow) =>
        Enumerable.Range(0, 5).Select(node => new NodeRow(
            second * Second, $"n{node}", "up", null, null, null, null, null, null, null, null, null, null,
            (200 * (keys - narrow)) + (300 * narrow), null, keys, "replica", Standing: "ready", NarrowKeys: narrow));
}
