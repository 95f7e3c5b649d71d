using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Testbed.Benchmarks.Support;
using Testbed.Checker;
using Testbed.Harness.Clusters.Processes;
using Testbed.Judging;
using Testbed.Operations;

namespace Testbed.Benchmarks.Commands;

/// <summary><c>promises</c>: what <c>harness check</c> costs with all checkers, as more reads are stale.</summary>
internal static partial class PromisesCommand
{
    private const int Rounds = 3;

    public static void Run(TextWriter output, int operations, CancellationToken cancel)
    {
        var table = new MetricTable(1, "history", "stale %", "check s", "process s", "peak MB");
        foreach (var (name, keys, lag) in (ReadOnlySpan<(string, int, int)>)
            [("linearizable", 10_000, 0), ("stale", 10_000, 20_000), ("stale, 10 keys", 10, 200)])
        {
            var (history, stale) = Draw(operations, keys, lag);
            CheckerCommand.WithFile(history, path =>
            {
                var rounds = Enumerable.Range(0, Rounds).Select(_ => Check(path, cancel)).ToList();
                string Median(Func<Cost, double> value, int decimals) =>
                    MetricTable.Number(Quantiles.Median([.. rounds.Select(value)]), decimals);
                table.Add(
                    name, MetricTable.Number(100 * stale), Median(cost => cost.CheckSeconds, 2),
                    Median(cost => cost.ProcessSeconds, 2), Median(cost => cost.PeakMegabytes, 0));
            });
        }

        output.WriteLine($"Promises: harness check on {MetricTable.Number(operations)} operations of 120 sessions at 3 "
            + "nodes, half of them reads; medians of three.");
        output.WriteLine("Check: without reading the file.");
        table.Print(output);
    }

    private static Cost Check(string path, CancellationToken cancel)
    {
        string[] program = [.. NodeProgram.In(AppContext.BaseDirectory, "harness")];
        var begun = Stopwatch.GetTimestamp();
        using var process = Process.Start(
            new ProcessStartInfo(program[0], [.. program[1..], "check", path]) { RedirectStandardOutput = true })!;
        var said = process.StandardOutput.ReadToEndAsync(cancel);
        long bytes = 0;
        try
        {
            for (; !process.WaitForExit(10); process.Refresh())
            {
                bytes = Math.Max(bytes, process.PeakWorkingSet64);
            }
        }
        catch (InvalidOperationException)
        {
            // It ended between two looks.
        }

        var seconds = Stopwatch.GetElapsedTime(begun).TotalSeconds;
        return Checked().Match(said.GetAwaiter().GetResult()) is { Success: true } match
            ? new Cost(double.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture), seconds, bytes / 1e6)
            : throw new InvalidOperationException($"{program[0]} gave no verdict");
    }

    /// <summary>Two nodes in three answer reads as they were so many operations ago; with the share of such.</summary>
    private static (HistoryOperation[] History, double Stale) Draw(int count, int keys, int lag)
    {
        var history = CheckerCommand.Draw(count, keys, deletePercent: 0);
        var (replica, stale) = (new ulong[keys], 0);
        for (var i = 0; i < count; i++)
        {
            if (i >= lag && history[i - lag] is { Kind: HistoryKind.Write, Outcome: Outcome.Ok } write)
            {
                replica[write.Key] = write.Value;
            }

            var (operation, node) = (history[i], history[i].Process % 3);
            var value = operation.Kind == HistoryKind.Read && node > 0 ? replica[operation.Key] : operation.Value;
            stale += value == operation.Value ? 0 : 1;
            history[i] = operation with { Value = value, Session = operation.Process, Node = node };
        }

        return (history, stale / (count / 2.0));
    }

    [GeneratedRegex(@"checked in ([\d.]+) s")]
    private static partial Regex Checked();

    private sealed record Cost(double CheckSeconds, double ProcessSeconds, double PeakMegabytes);
}
