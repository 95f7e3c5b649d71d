using System.Globalization;
using Testbed.Benchmarks.Support;
using Testbed.Results;

namespace Testbed.Benchmarks.Calibration;

/// <summary>Compares the reported cost of faults with the reference store's own record.</summary>
internal static class KnownFaults
{
    public const string Source = "tests/Benchmarks/Calibration/reference";
    private const string Program = CalibrationRuns.Output + "/reference";
    private const int Repeats = 3;

    private static readonly string[] Faults =
        ["kill:n1", "pause:n1", "partition:n1", "isolate:n1", "slow-link:n1", "kill:n0", "pause:n0", "isolate:n0"];

    public static async Task RunAsync(TextWriter output, string? only, CancellationToken cancel)
    {
        Directory.CreateDirectory(CalibrationRuns.Output);
        await CalibrationRuns.ExecuteAsync(["cc", "-O2", "-o", Program, Source + ".c"], cancel);
        var table = new MetricTable(
            2, "cluster", "fault", "true duration", "reported", "true stall", "reported", "true downtime", "reported", "worst error");
        foreach (var cluster in only?.Split(',') ?? ["process", "docker"])
        {
            foreach (var fault in Faults)
            {
                var delay = fault == "slow-link:n1" ? " delay 100ms" : "";
                var run = await CalibrationRuns.RunAsync(
                    $"--system {Source}.json --node-program {Program} --cluster {cluster} --rate 300 --arrival constant "
                    + "--warmup 500ms --duration 7s --timeout 5s --allow-outage",
                    [.. Enumerable.Range(0, Repeats).Select(i => $"{fault}@{300 + (2200 * i)}ms for 1s{delay}")], cancel);
                table.Add([cluster, fault, .. Compare(run)]);
            }
        }

        output.WriteLine($"Milliseconds per fault, as the mean of {Repeats} faults that were planned for 1 s:");
        table.Print(output);
    }

    private static string[] Compare(RunDirectory run)
    {
        var cuts = Gaps(LogOf(run), "cut").OrderByDescending(cut => cut.Until - cut.From).Take(Repeats).ToList();

        // The store also sees a gap between loading and the warm-up, when no client sends anything.
        var gaps = Gaps(LogOf(run), "outage").ToList();
        var outages = cuts.ConvertAll(cut =>
            gaps.Where(gap => gap.From < cut.Until && cut.From < gap.Until).Select(gap => gap.Until - gap.From));
        var trueDuration = PerFault(cuts.Sum(cut => cut.Until - cut.From));
        var trueStall = PerFault(outages.Sum(lengths => lengths.Max()));
        var trueDowntime = PerFault(outages.Sum(lengths => lengths.Sum()));

        var summary = run.ReadSummary()!;
        var duration = PerFault(summary.Faults.Sum(fault => fault.HealedNs!.Value - fault.AppliedNs!.Value));
        var stall = CalibrationRuns.Stalls(run).Average();
        var downtime = PerFault(summary.Downtime!.Single(each => each.Phase == PhaseNames.Measured).EitherNs);

        double[] millis = [trueDuration, duration, trueStall, stall, trueDowntime, downtime];
        double[] ratios = [duration / trueDuration, stall / trueStall, downtime / trueDowntime];
        var error = ratios.Max(ratio => Math.Abs(ratio - 1));
        return [.. millis.Select(value => MetricTable.Number(value)), MetricTable.Number(100 * error, 1) + " %"];
    }

    private static double PerFault(long nanos) => nanos / 1e6 / Repeats;

    public static string[] LogOf(RunDirectory run) => File.ReadAllLines(Path.Combine(run.LogDirectory, "n0.log"));

    public static IEnumerable<(long From, long Until)> Gaps(string[] log, string name) =>
        from line in log
        let words = line.Split(' ')
        where words[0] == name
        select (long.Parse(words[1], CultureInfo.InvariantCulture), long.Parse(words[2], CultureInfo.InvariantCulture));
}
