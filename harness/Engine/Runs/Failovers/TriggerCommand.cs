using System.Globalization;
using Testbed.Clients.Connections;
using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Runs.Planning;
using Testbed.Harness.Systems;
using Testbed.Harness.Systems.External;
using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Harness.Runs.Failovers;

/// <param name="Failure">A clause that says how the command failed, or null if it succeeded.</param>
/// <param name="Output">A clause that quotes the end of its output.</param>
internal sealed record TriggerResult(string? Failure, string Output);

/// <summary>Runs the command of <c>--trigger</c>, and appends its output to a log without passwords.</summary>
internal sealed class TriggerCommand(
    FaultSettings faults, SystemDescription system, RunContext context, RunDirectory directory)
{
    private const int ShownLines = 3;
    private const int ShownChars = 300;

    private readonly string _command = ShellPasswords.Expand(faults.Trigger ?? "");

    /// <summary>Runs the command. It is killed if it takes longer than <c>--failover-wait</c>.</summary>
    public async Task<TriggerResult> RunAsync(CancellationToken cancel)
    {
        var wait = faults.FailoverWaitNanos;
        using var limit = new TimeLimit(TimeSpan.FromTicks(wait / TimeSpan.NanosecondsPerTick), context.Time, cancel);
        try
        {
            var result = await context.Shell(_command, context.DirectoryPath, limit.Token);
            var code = result.ExitCode.ToString(CultureInfo.InvariantCulture);
            var output = Redact(result.Output + result.Errors);
            new DiskGuard().Try(() => Log($"$ {Redact(_command)}\n{output}\nexit code {code}\n"));
            return new TriggerResult(result.ExitCode == 0 ? null : $"failed with exit code {code}", Quote(output));
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return new TriggerResult(
                $"did not finish within {DurationText.Format(wait)}",
                "it was killed, so check that all nodes run, and raise --failover-wait");
        }
        catch (UsageException e)
        {
            return new TriggerResult("could not be started", e.Message);
        }
    }

    private static string Quote(string output)
    {
        var lines = output.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        if (lines.Length == 0)
        {
            return "it printed nothing";
        }

        var end = TableLayout.Printable(string.Join(" / ", lines.TakeLast(ShownLines)));
        return lines.Length <= ShownLines && end.Length <= ShownChars ? $"it printed '{end}'"
            : $"its output in logs/trigger.log ends with '{end[Math.Max(0, end.Length - ShownChars)..]}'";
    }

    private string Redact(string text)
    {
        text = ShellPasswords.HideIn(ColourCodes.Strip(text), _command);
        return OutputFilter.Apply(system.Redact(text));
    }

    private void Log(string text)
    {
        Directory.CreateDirectory(directory.LogDirectory);
        File.AppendAllText(Path.Combine(directory.LogDirectory, "trigger.log"), text);
    }
}
