using System.Globalization;
using Testbed.Harness.Machine.Usage;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Harness.Cli.Commands;

/// <summary><c>list</c>: lists the stored runs.</summary>
internal static class ListCommand
{
    private const int DefaultCount = 20;
    private const int MaxCount = 100_000;

    public static CliCommand Create(CliContext context)
    {
        var results = Values.Text("--results", "DIR", "Directory that holds the runs. [default: same as for 'harness run']");
        var count = Values.Number("--count", "Maximum number of runs to show, newest first. [default: 20]", 1, MaxCount);
        return new CliCommand(
            "list", "Lists the runs, newest first.", "harness list", "harness list --count 100")
            .With(results, count).Does((parse, cancel) =>
            {
                var root = ResultsRoot.Resolve(parse.GetValue(results), context);
                var runs = RunDirectory.List(root);
                if (runs.Count == 0)
                {
                    context.Error.WriteLine(
                        $"no runs in {root}; start one with: harness run --workload b --kill 2");
                    return ExitCodes.Ok;
                }

                var table = new ScreenTable("run", "strategy", "workload", "verdict", "goodput/s",
                    "read p99 ms", "write p99 ms", "faults", "label");
                foreach (var run in runs.Take(parse.GetValue(count) ?? DefaultCount))
                {
                    cancel.ThrowIfCancellationRequested();
                    table.Add(Row(run));
                }

                table.Write(context.Out, context.Width);
                return ExitCodes.Ok;
            });
    }

    private static string[] Row(RunDirectory run)
    {
        try
        {
            var manifest = run.ReadManifest();
            var summary = run.ReadSummary();
            var measured = summary?.Operations.Where(o => o.Phase == PhaseNames.Measured).ToList() ?? [];
            return
            [
                run.RunId, manifest.Strategy, manifest.Workload,
                summary is null
                    ? "incomplete" : summary.Complete
                        ? RunStatus.Of(summary).Word.ToLowerInvariant()
                        : summary.Verdict.Word() + ", incomplete",
                measured.Count == 0 ? "" : Number(measured.Sum(o => o.GoodputPerSecond), "F0"),
                P99(measured.Where(o => OperationNames.IsRead(o.Operation))),
                P99(measured.Where(o => OperationNames.IsWrite(o.Operation))),
                (summary?.Faults.Count ?? 0).ToString(CultureInfo.InvariantCulture),
                string.Join(", ", manifest.Labels),
            ];
        }
        catch (ResultsException)
        {
            return [run.RunId, "", "", "unreadable", "", "", "", "", ""];
        }
    }

    /// <summary>
    /// Formats the p99 of the most frequent operation type, since percentiles of several types cannot be merged.
    /// </summary>
    private static string P99(IEnumerable<OperationSummary> metrics) =>
        metrics.MaxBy(o => o.Ok) is not { Offered: > 0 } max ? ""
        : LatencyPoint.P99.Of(max) is var micros && double.IsFinite(micros) ? Number(micros / 1000, "F2")
        : "no answer";

    private static string Number(double value, string format) =>
        value.ToString(format, CultureInfo.InvariantCulture);
}
