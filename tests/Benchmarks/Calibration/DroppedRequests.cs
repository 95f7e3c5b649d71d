using System.Diagnostics;
using Testbed.Benchmarks.Support;
using Testbed.Harness.Clusters.Processes;
using Testbed.Results;

namespace Testbed.Benchmarks.Calibration;

/// <summary>
/// Compares reported outages with the record of a reference store that drops the requests of its failover. Its leader
/// is killed by the harness, or from outside.
/// </summary>
internal static class DroppedRequests
{
    private const string Program = CalibrationRuns.Output + "/dropping";
    private const int Kills = 5;

    public static async Task RunAsync(TextWriter output, CancellationToken cancel)
    {
        Directory.CreateDirectory(CalibrationRuns.Output);
        await CalibrationRuns.ExecuteAsync(["cc", "-O2", "-DDROPS", "-o", Program, KnownFaults.Source + ".c"], cancel);
        var table = new MetricTable(2, "killed by", "timeout", "outages", "true length", "reported", "worst error");
        foreach (var timeout in (string[])["1s", "5s"])
        {
            var options = $"--system {KnownFaults.Source}.json --rate 300 --arrival constant --warmup 500ms "
                + $"--duration {(2 * Kills) + 1}s --timeout {timeout}";
            var run = await CalibrationRuns.RunAsync(
                $"{options} --node-program {Program} --allow-outage",
                [.. Enumerable.Range(0, Kills).Select(i => $"kill:n1@{1 + (2 * i)}s for 1s")], cancel);
            table.Add(["schedule", timeout, .. Compare(KnownFaults.LogOf(run))]);
            table.Add(["outside", timeout, .. Compare(await KillFromOutsideAsync(options, cancel))]);
        }

        output.WriteLine($"Milliseconds, as the mean of {Kills} kills of the leader; the error is that of the worst kill:");
        table.Print(output);
    }

    /// <summary>Compares the latest run with the log of n0.</summary>
    private static string[] Compare(string[] log)
    {
        var cuts = KnownFaults.Gaps(log, "cut").ToList();
        var truth = KnownFaults.Gaps(log, "outage")
            .Where(gap => cuts.Exists(cut => gap.From < cut.Until && cut.From < gap.Until))
            .Select(gap => (gap.Until - gap.From) / 1e6).ToList();
        var reported = RunDirectory.Latest(CalibrationRuns.Output)!.ReadSummary()!.Outages!
            .Select(outage => outage.LengthNs / 1e6).ToList();
        var error = truth.Zip(reported).Max(pair => Math.Abs((pair.Second / pair.First) - 1));
        return
        [
            $"{reported.Count} of {truth.Count}", MetricTable.Number(truth.Average()),
            MetricTable.Number(reported.Average()), MetricTable.Number(100 * error, 1) + " %",
        ];
    }

    /// <summary>Starts the store, attaches a run to it, and returns the log of n0.</summary>
    private static async Task<string[]> KillFromOutsideAsync(string options, CancellationToken cancel)
    {
        var ports = Ports.Choose(4);
        var data = Directory.CreateTempSubdirectory("testbed-calibration-");
        List<Process> started = [];
        try
        {
            var leader = StartNode(1);
            var server = StartNode(0);
            var harness = Start(CalibrationRuns.Command(
                $"{options} --cluster attach --nodes {Ports.Loopback(ports[0])},{Ports.Loopback(ports[1])}"));
            var said = "";
            while (said != "phase: " + PhaseNames.Steady)
            {
                said = await harness.StandardError.ReadLineAsync(cancel)
                    ?? throw new InvalidOperationException("the run did not start: " + said);
            }

            for (var i = 0; i < Kills; i++)
            {
                await Task.Delay(TimeSpan.FromSeconds(1), cancel);
                leader.Kill();
                await Task.Delay(TimeSpan.FromSeconds(1), cancel);
                leader = StartNode(1);
            }

            await harness.StandardOutput.ReadToEndAsync(cancel);
            server.Kill();
            return (await server.StandardError.ReadToEndAsync(cancel)).Split('\n');
        }
        finally
        {
            foreach (var process in started)
            {
                process.Kill();
                process.Dispose();
            }

            data.Delete(recursive: true);
        }

        Process StartNode(int id) => Start(
            Program, $"{id}", "127.0.0.1", $"{ports[id]}", $"{ports[2 + id]}", Ports.Loopback(ports[3 - id]),
            data.CreateSubdirectory($"n{id}").FullName, "300");

        Process Start(params string[] command)
        {
            started.Add(Process.Start(new ProcessStartInfo(command[0], command[1..])
            {
                RedirectStandardOutput = true, RedirectStandardError = true,
            })!);
            return started[^1];
        }
    }
}
