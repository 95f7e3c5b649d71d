using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;

namespace Testbed.Harness.Cli;

/// <summary>Asks for the user's consent to something that the command line did not spell out.</summary>
internal static class Confirmation
{
    /// <summary>Asks before the search for a peak saturates a store that belongs to the user.</summary>
    public static Task RequireForPeakAsync(CliContext context, IEnumerable<RunRequest> runs, CancellationToken cancel)
    {
        const string Reason = "a share in --rate needs the peak, so your running store gets all the load it can take for some seconds";
        var asking = runs.FirstOrDefault(run =>
            run is { Load.Share: not null, Place.Kind: ClusterKind.Attach } && !run.Spec.Get(Flags.DryRun));
        return asking is null ? Task.CompletedTask : RequireAsync(context, asking.Spec, Reason, [], cancel);
    }

    /// <summary>
    /// Returns if the spec has <c>--yes</c> or the user agrees, and otherwise throws <see cref="UsageException"/>. It
    /// writes to standard error, and must be called before a view takes over the terminal.
    /// </summary>
    /// <param name="reason">A clause that says what needs consent.</param>
    /// <param name="details">The lines to show before the question.</param>
    public static async Task RequireAsync(
        CliContext context, RunSpec spec, string reason, IEnumerable<string> details, CancellationToken cancel)
    {
        if (spec.Get(Flags.Yes))
        {
            return;
        }

        foreach (var line in details)
        {
            context.Error.WriteLine(TableLayout.Printable(line));
        }

        reason = TableLayout.Printable(reason);
        var read = context.ReadAnswer ?? throw new UsageException($"{reason}; to go ahead, add --yes");
        context.Error.Write($"{reason}; go ahead? [y/N] ");
        context.Error.Flush();

        // A read from the console cannot be cancelled, so Ctrl-C abandons it.
        var answer = await Task.Run(read, cancel).WaitAsync(cancel);
        UsageException.ThrowIf(answer?.Trim().ToLowerInvariant() is not ("y" or "yes"), "nothing was changed");
    }
}
