using Testbed.Clients.Connections;
using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Machine;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Planning;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.Redaction;
using Testbed.Results;

namespace Testbed.Harness.Runs.Failovers;

/// <param name="Failure">A clause that says how the command failed, or null if it succeeded.</param>
/// <param name="Output">A clause that quotes the end of its output. It may hold secrets, so it is never saved.</param>
internal sealed record TriggerResult(string? Failure, string Output)
{
    /// <summary>A further clause on what to do, with its separator, or an empty string.</summary>
    public string Advice { get; init; } = "";
}

/// <summary>Runs the command of <c>--trigger</c>, and logs its output where only the user can read it.</summary>
internal sealed class TriggerCommand(
    FaultSettings faults, SystemDescription system, RunContext context, RunDirectory directory)
{
    private const int ShownLines = 3;
    private const int ShownChars = 300;

    /// <summary>A command that is stopped halfway may leave a node down, so it gets this long after Ctrl-C.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);

    private readonly string _command = Passwords.ExpandCommand(faults.Trigger ?? "");
    private readonly PrivateFiles _files = new(directory.RunId);

    /// <summary>True once a run of the command has failed, which ends the series.</summary>
    public bool HasFailed { get; private set; }

    /// <summary>Runs the command. It is stopped if it takes longer than <c>--failover-wait</c>.</summary>
    public async Task<TriggerResult> RunAsync(CancellationToken cancel)
    {
        var wait = faults.FailoverWaitNanos;
        using var grace = new TimeLimit(Timeout.InfiniteTimeSpan, context.Time);
        using var interruption = cancel.Register(() => grace.Restart(Grace));
        using var limit =
            new TimeLimit(TimeSpan.FromTicks(wait / TimeSpan.NanosecondsPerTick), context.Time, grace.Token);
        try
        {
            var result = await context.Shell(_command, context.DirectoryPath, system.File?.LoginVariables, limit.Token);
            var end = result.IsStopped ? "stopped" : FormattableString.Invariant($"exit code {result.ExitCode}");
            var output = OutputFilter.Apply(system.Redact(ColourCodes.Strip(result.Output + result.Errors)));
            _files.Log($"$ {_command}\n{output}\n{end}\n");
            var failure = result switch
            {
                { IsEndless: true } => $"was stopped, because {ProgramRun.Endless}",
                { IsStopped: true } when grace.IsCancellationRequested => "was stopped with the run",
                { IsStopped: true } => $"did not finish within {DurationText.Format(wait)} (--failover-wait)",
                { ExitCode: 0 } => null,
                _ => $"failed with {end}",
            };
            HasFailed = failure is not null;
            var advice = result.IsStopped ? "; check that all nodes run" : "";
            return new TriggerResult(failure, Quote(output)) { Advice = advice };
        }
        catch (UsageException e)
        {
            HasFailed = true;
            return new TriggerResult("could not be started", e.Message);
        }
    }

    private string Quote(string output)
    {
        var lines = output.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        if (lines.Length == 0)
        {
            return "it printed nothing";
        }

        var end = TableLayout.Printable(string.Join(" / ", lines.TakeLast(ShownLines)));
        return lines.Length <= ShownLines && end.Length <= ShownChars ? $"it printed '{end}'"
            : $"its output in {_files.TriggerLog} ends with '{end[Math.Max(0, end.Length - ShownChars)..]}'";
    }
}
