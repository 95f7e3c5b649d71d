using System.Buffers.Binary;
using System.Globalization;
using System.IO.Compression;
using HdrHistogram;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Tests.Unit.Architecture;
using Testbed.Tests.Unit.Support;
using static Testbed.Tests.Unit.Results.RecordedRun;

namespace Testbed.Tests.Unit.Results;

public sealed class HistogramLogTests
{
    private const string Jar = "/usr/share/java/hdrhistogram.jar";
    private const long Ms = 1_000_000;
    private const long Second = 1_000_000_000;

    // Prints tag, start and count of every line.
    private const string JavaScriptReader = """
        const { HistogramLogReader } = require('hdr-histogram-js');
        const text = require('fs').readFileSync(process.argv[1], 'utf8');
        const log = new HistogramLogReader(text);
        for (let next; (next = log.nextIntervalHistogram());) {
          console.log(next.tag, next.startTimeStampMsec, next.totalCount);
        }
        """;

    // Sums the lines of each tag, and prints the tag, the count and the percentiles in nanoseconds.
    private const string JavaScriptSums = """
        const hdr = require('hdr-histogram-js');
        const log = new hdr.HistogramLogReader(require('fs').readFileSync(process.argv[1], 'utf8'));
        const sums = {};
        for (let next; (next = log.nextIntervalHistogram());) {
          (sums[next.tag] ??= hdr.build({ highestTrackableValue: 3.6e12 })).add(next);
        }
        for (const [tag, sum] of Object.entries(sums)) {
          console.log([tag, sum.totalCount, ...[50, 90, 99, 99.9].map(p => sum.getValueAtPercentile(p))].join());
        }
        """;

    [Fact]
    public void The_log_is_read_back_by_the_library()
    {
        using var _ = new CommaCulture();
        using var run = new RecordedRun();
        RecordThreeSeconds(run);
        var bytes = File.ReadAllBytes(run.DirectoryPath.HistogramsPath);
        Assert.Equal((byte)'#', bytes[0]);
        var text = File.ReadAllLines(run.DirectoryPath.HistogramsPath);
        Assert.Equal("#[Histogram log format version 1.3]", text[0]);
        Assert.Equal(
            "#[StartTime: 1767355200.000 (seconds since epoch), 2026-01-02T12:00:00.0000000Z]", text[1]);
        Assert.Equal("#[BaseTime: 1767355200.000 (seconds since epoch)]", text[2]);
        Assert.Equal(
            "\"StartTimestamp\",\"Interval_Length\",\"Interval_Max\",\"Interval_Compressed_Histogram\"",
            text[3]);
        Assert.StartsWith("Tag=read.ok,0.000,1.000,", text[4], StringComparison.Ordinal);

        var histograms = Read(run).FindAll(IsOfSecond);
        Assert.Equal(["read.ok", "update.ok", "update.failed", ""],
            histograms.Take(4).Select(histogram => histogram.Tag ?? ""));
        var total = histograms.Where(histogram => histogram.Tag is null).ToList();
        Assert.Equal([1000, 1000, 1000], total.Select(histogram => histogram.TotalCount));
        Assert.InRange(total[0].GetValueAtPercentile(100), 999_000, 1_001_000);
    }

    [Fact]
    public void Operations_that_ended_late_are_in_the_line_of_their_second()
    {
        using var run = new RecordedRun();
        RecordWithLateOnes(run);
        var histograms = Read(run).FindAll(IsOfSecond);
        Assert.Equal(
            [
                "0 read.ok 1", "0 read.failed 1", "0  1", "1 read.ok 2", "1  2", "2 read.ok 2", "2  2",
                "9 read.ok 1", "9  1", "20 read.ok 1", "20  1",
            ],
            histograms.Select(h => $"{(h.StartTimeStamp - 1_767_355_200_000) / 1000} {h.Tag} {h.TotalCount}"));
        Assert.InRange(histograms[3].GetMaxValue(), 8 * Second, 8.01 * Second);
        Assert.Equal([run.DirectoryPath.HistogramsPath], Directory.GetFiles(run.DirectoryPath.FullPath, "*.hlog*"));
    }

    /// <summary>
    /// What the readers for C, Go and Python insist on: lengths that are exact, a complete zlib stream with
    /// its checksum, nothing behind the counts, and at least one of those.
    /// </summary>
    [Fact]
    public void Every_line_fits_the_strictest_readers()
    {
        using var run = new RecordedRun();
        RecordWithLateOnes(run);
        foreach (var line in File.ReadLines(run.DirectoryPath.HistogramsPath).Skip(4))
        {
            var bytes = Convert.FromBase64String(line[(line.LastIndexOf(',') + 1)..]);
            Assert.Equal(0x1c849314, BinaryPrimitives.ReadInt32BigEndian(bytes));
            Assert.Equal(bytes.Length - 8, BinaryPrimitives.ReadInt32BigEndian(bytes.AsSpan(4)));
            using var plain = new MemoryStream();
            using (var stream = new ZLibStream(new MemoryStream(bytes, 8, bytes.Length - 8),
                CompressionMode.Decompress))
            {
                stream.CopyTo(plain);
            }

            var encoded = plain.ToArray();
            Assert.Equal(Adler32(encoded), BinaryPrimitives.ReadUInt32BigEndian(bytes.AsSpan(^4..)));
            Assert.Equal(0x1c849313, BinaryPrimitives.ReadInt32BigEndian(encoded));
            Assert.Equal(encoded.Length - 40, BinaryPrimitives.ReadInt32BigEndian(encoded.AsSpan(4)));
            Assert.True(encoded.Length > 40);
        }
    }

    [Fact]
    [Slow]
    public void The_log_is_read_by_HdrHistograms_own_CPU()
    {
        Installed.Require(File.Exists(Jar), $"{Jar} is not there (Debian: libhdrhistogram-java)");
        Installed.Program("java");
        using var run = new RecordedRun();
        RecordThreeSeconds(run);
        var all = Cpu(run);
        Assert.Contains(
            "#[Max     =        1.000, Total count    =         3000]", all, StringComparison.Ordinal);
        Assert.Contains("Total count    =          300]", Cpu(run, "-tag", "update.failed"),
            StringComparison.Ordinal);
    }

    [Fact]
    [Slow]
    public void HdrHistograms_own_CPU_finds_late_operations_in_a_range_of_time()
    {
        Installed.Require(File.Exists(Jar), $"{Jar} is not there (Debian: libhdrhistogram-java)");
        Installed.Program("java");
        using var run = new RecordedRun();
        RecordWithLateOnes(run);
        // The slowest of seconds 1 and 2 took 8 s, and its second was written before it ended.
        Assert.Matches(@"#\[Max     = +80\d\d\.\d+, Total count    = +4\]",
            Cpu(run, "-tag", "read.ok", "-start", "1", "-end", "2"));
    }

    [Fact]
    [Slow]
    public void The_log_is_read_by_the_reader_for_JavaScript()
    {
        Programs.NeedNodePackage("hdr-histogram-js");
        using var run = new RecordedRun();
        RecordWithLateOnes(run);
        var (exitCode, text) = Programs.Run("node", "-e", JavaScriptReader, run.DirectoryPath.HistogramsPath);
        Assert.Equal(0, exitCode);
        Assert.Equal(
            Read(run).Select(h => $"{h.Tag ?? "NO TAG"} {h.StartTimeStamp} {h.TotalCount}"),
            text.Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }

    [Fact]
    [Slow]
    public void The_command_of_the_manual_gives_the_figures_of_the_summary()
    {
        Installed.Require(File.Exists(Jar), $"{Jar} is not there (Debian: libhdrhistogram-java)");
        Installed.Program("java");
        using var run = new RecordedRun();
        var summary = RecordPhases(run).Single(each => each is { Phase: PhaseNames.Measured, Operation: "read" });
        var command = File.ReadLines(Path.Combine(ProjectReferenceTests.Root, "docs", "reference", "results-format.md"))
            .Single(line => line.StartsWith("    java ", StringComparison.Ordinal));
        File.CreateSymbolicLink(Path.Combine(run.DirectoryPath.FullPath, "HdrHistogram.jar"), Jar);

        var (exitCode, _) = Programs.Run("sh", "-c", $"cd \"$0\" && {command}", run.DirectoryPath.FullPath);

        Assert.Equal(0, exitCode);
        var table = File.ReadLines(Path.Combine(run.DirectoryPath.FullPath, "read.csv")).TakeLast(2).ToList();
        var cells = table[0].Split(',').Zip(table[1].Split(',')).ToDictionary(
            cell => cell.First.Trim('"'), cell => double.Parse(cell.Second, CultureInfo.InvariantCulture));
        string[] columns = ["Total_50%", "Total_90%", "Total_99%", "Total_99.9%"];
        AssertFigures(summary, cells["Total_Count"], [.. columns.Select(column => 1000 * cells[column])]);
    }

    [Fact]
    [Slow]
    public void The_reader_for_JavaScript_gets_the_summary_of_each_phase_and_the_whole_run_from_the_released_tags()
    {
        Programs.NeedNodePackage("hdr-histogram-js");
        using var run = new RecordedRun();
        var summaries = RecordPhases(run);

        var (exitCode, text) = Programs.Run("node", "-e", JavaScriptSums, run.DirectoryPath.HistogramsPath);

        Assert.Equal(0, exitCode);
        var sums = text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split(',')).ToDictionary(
            cells => cells[0],
            cells => cells[1..].Select(cell => double.Parse(cell, CultureInfo.InvariantCulture)).ToList());
        foreach (var summary in summaries.Where(each => PhaseNames.IsMeasured(each.Phase)))
        {
            var found = sums[$"{summary.Operation}@{summary.Phase}"];
            AssertFigures(summary, found[0], [.. found[1..].Select(nanos => nanos / 1000)]);
        }

        var phases = summaries.Where(each => each.Phase != PhaseNames.Measured).ToList();
        Assert.Equal(phases.Where(each => each.Operation == "read").Sum(each => each.Ok), sums["read.ok"][0]);
        Assert.Equal(phases.Sum(each => each.Ok + each.NotFound), sums["NO TAG"][0]);
    }

    [Fact]
    public void The_lines_of_the_phases_keep_the_log_in_order()
    {
        using var run = new RecordedRun();
        RecordPhases(run);

        var starts = File.ReadLines(run.DirectoryPath.HistogramsPath).Select(HistogramLines.Start).ToList();

        Assert.Equal(starts.Order(), starts);
        Assert.Contains(1.35, starts);
    }

    private static bool IsOfSecond(HistogramBase histogram) =>
        histogram.Tag?.Contains('@', StringComparison.Ordinal) != true;

    private static void AssertFigures(OperationSummary summary, double count, double[] micros)
    {
        Assert.Equal(summary.Ok + summary.NotFound, count);
        double?[] expected = [summary.LatencyP50Us, summary.LatencyP90Us, summary.LatencyP99Us, summary.LatencyP999Us];
        Assert.All(expected.Zip(micros), pair => Assert.Equal(pair.First!.Value, pair.Second, tolerance: 1));
    }

    /// <summary>Phases that begin within seconds and differ in their latency. Some operations end very late.</summary>
    private static IReadOnlyList<OperationSummary> RecordPhases(RecordedRun run)
    {
        (string Name, long From, long Until, int Factor)[] phases =
        [
            (PhaseNames.WarmUp, 0, 1350, 30), (PhaseNames.Steady, 1350, 3700, 1), (PhaseNames.Fault, 3700, 4200, 10),
            (PhaseNames.Recovered, 4200, 5100, 2), (PhaseNames.Fault, 5100, 6350, 7),
            (PhaseNames.Drain, 6350, 7000, 50),
        ];
        Outcome[] outcomes = [Outcome.Ok, Outcome.Ok, Outcome.Ok, Outcome.NotFound, Outcome.Failed];
        var random = new Random(1);
        var worker = run.Recorder.CreateWorker();
        foreach (var (name, from, until, factor) in phases)
        {
            run.Recorder.SetPhase(name, from * Ms);
            for (var at = from; at < until; at++)
            {
                var type = random.Next(3) == 0 ? OperationType.Update : OperationType.Read;
                var outcome = outcomes[random.Next(outcomes.Length)];
                worker.Record(Operation(type, outcome, at * Ms, factor * random.NextInt64(Ms, 9 * Ms)));
            }
        }

        run.Recorder.Collect(20 * Second);
        worker.Record(Operation(OperationType.Read, Outcome.Ok, 2 * Second, 19 * Second));
        return run.Recorder.Finish(21 * Second).Operations;
    }

    private static void RecordThreeSeconds(RecordedRun run)
    {
        run.Recorder.SetPhase("steady", 0);
        var worker = run.Recorder.CreateWorker();
        for (var i = 0; i < 3000; i++)
        {
            var at = i * Ms;
            var type = i % 2 == 0 ? OperationType.Read : OperationType.Update;
            worker.Record(Operation(type, Outcome.Ok, at, (i % 1000 + 1) * 1000L));
            if (i % 10 == 1)
            {
                worker.Record(Operation(type, Outcome.Failed, at, 50 * Ms));
            }
        }

        run.Recorder.Finish(3 * Second);
    }

    /// <summary>Seconds 0, 1, 2, 9 and 20; all of second 9 and parts of 0, 1 and 2 come too late.</summary>
    private static void RecordWithLateOnes(RecordedRun run)
    {
        run.Recorder.SetPhase("steady", 0);
        var worker = run.Recorder.CreateWorker();
        foreach (var second in new long[] { 0, 1, 2, 20 })
        {
            worker.Record(Operation(OperationType.Read, Outcome.Ok, second * Second, Ms));
        }

        run.Recorder.Collect(30 * Second);
        worker.Record(Operation(OperationType.Read, Outcome.Ok, 9 * Second, 21 * Second));
        worker.Record(Operation(OperationType.Read, Outcome.Ok, 2 * Second, 7 * Second));
        worker.Record(Operation(OperationType.Read, Outcome.Ok, Second, 8 * Second));
        worker.Record(Operation(OperationType.Read, Outcome.Failed, 0, 9 * Second));
        run.Recorder.Finish(30 * Second);
    }

    // The library keeps a pattern's whole match as the tag, "Tag=" included or not.
    private static List<HistogramBase> Read(RecordedRun run)
    {
        using var log = File.OpenRead(run.DirectoryPath.HistogramsPath);
        using var reader = new HistogramLogReader(log);
        return [.. reader.ReadHistograms()];
    }

    private static uint Adler32(byte[] bytes)
    {
        var (a, b) = (1u, 0u);
        foreach (var next in bytes)
        {
            a = (a + next) % 65521;
            b = (b + a) % 65521;
        }

        return (b << 16) | a;
    }

    private static string Cpu(RecordedRun run, params string[] more)
    {
        var (exitCode, text) = Programs.Run("java",
            ["-Xmx128m", "-XX:TieredStopAtLevel=1", "-cp", Jar, "org.HdrHistogram.HistogramLogProcessor",
                "-i", run.DirectoryPath.HistogramsPath, .. more]);
        Assert.True(exitCode == 0, $"exit code {exitCode}");
        return text;
    }
}
