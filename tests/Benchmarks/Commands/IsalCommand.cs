using System.Diagnostics;
using System.Globalization;
using System.Runtime;
using Testbed.Benchmarks.Isal;
using Testbed.Benchmarks.Support;
using Testbed.Erasure;

namespace Testbed.Benchmarks.Commands;

/// <summary>
/// <c>isal</c>: our codec against Intel ISA-L, same buffers, one process, one thread. Rounds alternate, so
/// that a ratio compares neighbours in time.
/// </summary>
internal static class IsalCommand
{
    private static readonly (int Data, int Parity)[] Codes = [(2, 1), (3, 2), (4, 2), (6, 3), (10, 4)];

    private const int WarmUpBytes = 4096;
    private const int QuietRounds = 3;
    private const int MaxWarmUpRounds = 100;
    private static readonly TimeSpan WarmUpSample = TimeSpan.FromMicroseconds(50);
    private static readonly TimeSpan WarmUpPause = TimeSpan.FromSeconds(0.4);

    /// <summary>
    /// Prints a table and writes codec-isal.csv (codec-isal-apart.csv) into the directory; says in one line when
    /// there is no ISA-L.
    /// </summary>
    public static void Run(TextWriter output, string directory, int rounds, TimeSpan sample, Kernel kernel,
        IsalOptions options, CancellationToken cancel)
    {
        if (!IsalLibrary.IsPresent)
        {
            output.WriteLine("isal: skipped: " + IsalLibrary.Absent);
            return;
        }

        output.WriteLine($"Our codec ({kernel.Name}) against ISA-L {IsalLibrary.Version}: one thread, same buffers, "
            + "used again and again.");
        output.WriteLine($"Ratio ours / ISA-L for blocks of so many bytes, median of {rounds} pairs; in brackets the "
            + "GB per second that ours reads.");
        output.WriteLine(options.IsApart ? "Ours is given a Memory for each block, ISA-L addresses."
            : "Blocks lie one behind the other; ours is given where they begin, ISA-L addresses.");
        if (rounds > 1)
        {
            WarmUp(kernel, options);
        }

        var table = new MetricTable(
            2, ["data+parity", "task", .. options.BlockBytes.Select(bytes => MetricTable.Number(bytes))]);
        var spreads = new List<double>();
        var csv = new List<string>
        {
            "data_blocks,parity_blocks,task,block_bytes,kernel,round,testbed_ns_per_call,isal_ns_per_call",
        };
        foreach (var (data, parity, task) in Tasks())
        {
            List<string> cells = [$"{data}+{parity}", Word(task)];
            foreach (var bytes in options.BlockBytes)
            {
                cancel.ThrowIfCancellationRequested();
                var work = new IsalCase(data, parity, bytes, task, kernel);
                var pairs = Measure(work.Ours(options.IsApart), work.Theirs, rounds, sample);
                csv.AddRange(pairs.Select((pair, round) => string.Create(CultureInfo.InvariantCulture,
                    $"{data},{parity},{Word(task)},{bytes},{kernel.Name},{round},{pair.Ours:F2},{pair.Theirs:F2}")));
                var ratios = pairs.Select(pair => pair.Theirs / pair.Ours).Order().ToArray();
                var median = ratios[rounds / 2];
                spreads.Add((ratios[rounds * 3 / 4] - ratios[rounds / 4]) / median);
                var rate = work.InputBytes / pairs.Select(pair => pair.Ours).Order().ElementAt(rounds / 2);
                cells.Add($"{MetricTable.Number(median, 2)} ({MetricTable.Number(rate)})");
            }

            table.Add([.. cells]);
        }

        table.Print(output);
        var spread = MetricTable.Number(100 * spreads.Order().ElementAt(spreads.Count / 2));
        output.WriteLine($"Noise: in a typical cell the middle half of the pairs spans {spread} % of their median.");
        output.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"The loop alone takes {Timing.MedianNanos(() =>
                { }, sample):F1} ns per call, with gf_mul of ISA-L in it "
            + $"{Timing.MedianNanos(() => IsalLibrary.Multiply(3, 5), sample):F1} ns."));
        Directory.CreateDirectory(directory);
        var path = Path.Combine(directory, options.IsApart ? "codec-isal-apart.csv" : "codec-isal.csv");
        File.WriteAllText(path, string.Join('\n', csv) + "\n");
        output.WriteLine("wrote " + path);
    }

    private static IEnumerable<(int Data, int Parity, IsalTask Task)> Tasks()
    {
        foreach (var (data, parity) in Codes)
        {
            foreach (var task in Enum.GetValues<IsalTask>())
            {
                // With one parity block the others rebuild one by XOR, too.
                if (parity > 1 || task is IsalTask.Encode or IsalTask.RebuildOne)
                {
                    yield return (data, parity, task);
                }
            }
        }
    }

    // The runtime compiles a loop well only when it was seen to be hot, in the background: on a busy machine
    // that takes seconds, so all is measured until nothing is compiled any more.
    private static void WarmUp(Kernel kernel, IsalOptions options)
    {
        var sizes = options.BlockBytes.Select(bytes => Math.Min(bytes, WarmUpBytes)).Distinct().ToArray();
        var quiet = 0;
        for (var round = 0; quiet < QuietRounds && round < MaxWarmUpRounds; round++)
        {
            var compiled = JitInfo.GetCompiledMethodCount();
            foreach (var (data, parity, task) in Tasks())
            {
                foreach (var bytes in sizes)
                {
                    var work = new IsalCase(data, parity, bytes, task, kernel);
                    Measure(work.Ours(options.IsApart), work.Theirs, 2, WarmUpSample);
                }
            }

            Thread.Sleep(WarmUpPause);
            quiet = JitInfo.GetCompiledMethodCount() == compiled ? quiet + 1 : 0;
        }
    }

    private static string Word(IsalTask task) => task switch
    {
        IsalTask.Encode => "encode",
        IsalTask.RebuildOne => "rebuild one",
        IsalTask.RebuildOneAny => "rebuild one without XOR",
        _ => "rebuild most",
    };

    private static (double Ours, double Theirs)[] Measure(Action ours, Action theirs, int rounds,
        TimeSpan sample)
    {
        Timing.MedianNanos(ours, sample);
        var calls = (int)Math.Clamp(
            sample.TotalNanoseconds / Timing.MedianNanos(theirs, sample), 1, 1 << 24);
        var pairs = new (double Ours, double Theirs)[rounds];
        for (var round = 0; round < rounds; round++)
        {
            if (round % 2 == 0)
            {
                pairs[round].Ours = Nanos(ours, calls);
                pairs[round].Theirs = Nanos(theirs, calls);
            }
            else
            {
                pairs[round].Theirs = Nanos(theirs, calls);
                pairs[round].Ours = Nanos(ours, calls);
            }
        }

        return pairs;
    }

    private static double Nanos(Action call, int calls)
    {
        var start = Stopwatch.GetTimestamp();
        for (var i = 0; i < calls; i++)
        {
            call();
        }

        return Stopwatch.GetElapsedTime(start).TotalNanoseconds / calls;
    }
}
