using Testbed.Results;

namespace Testbed.Reports.Text;

/// <summary>Explains why a run has no ratio of stored to logical bytes.</summary>
internal static class StoredWords
{
    public static string Sentence(Summary summary) =>
        !summary.Complete ? "not measured: the run ended before all keys were read back"
            : NothingRead(summary) ? "no key could be read back, so there is no ratio"
            : "nothing is stored, so there is no ratio";

    private static bool NothingRead(Summary summary) => summary.DeclaredLost is not null
        || summary.ReadBack is { AnsweredKeys: 0, UnansweredKeys: > 0 };
}
