using System.Text.RegularExpressions;
using Testbed.Harness.Stores.Syntax;

namespace Testbed.Harness.Stores.External;

/// <summary>One step of a custom action, such as a compaction, that is defined in a store description.</summary>
internal sealed record ActionStep : ClusterStep
{
    [Key("A regular expression for errors that count as success because the action is already done or in progress.")]
    public Regex? AlreadyDone { get; init; }

    public bool IsAlreadyDone(ProbeResult answer, NodeValues node)
    {
        if (AlreadyDone is null || (answer.Text ?? answer.Refusal) is not { } text)
        {
            return false;
        }

        try
        {
            return node.Expand(AlreadyDone).IsMatch(text);
        }
        catch (Exception e) when (e is RegexMatchTimeoutException or UsageException)
        {
            // Treat a broken pattern as no match, so that the node's error is reported.
            return false;
        }
    }
}
