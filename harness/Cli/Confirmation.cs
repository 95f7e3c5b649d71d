using Testbed.Evaluation;
using Testbed.Harness.Options;

namespace Testbed.Harness.Cli;

/// <summary>Asks for the user's consent to something that the command line did not spell out.</summary>
internal static class Confirmation
{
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
