using Testbed.Checker;
using Testbed.Reports.Documents;

namespace Testbed.Reports.Runs;

/// <summary>Explains the terms of a text summary that its verdict and tables have no room to spell out.</summary>
internal static class SummaryTerms
{
    public static Labelled Of(RunAnalysis analysis)
    {
        List<string> terms = [];
        if (analysis.Run.Summary.Promises.Any(each => each.Promise == Promise.Linearizable))
        {
            terms.Add("linearizable: every read sees the latest write, as if the data had a single copy");
        }

        if (analysis.Total.Count > 0)
        {
            terms.Add("unknown: may have taken effect; mean ok, max ok: latency of the successful operations");
        }

        if (analysis.Total.Any(each => each.Succeeded < each.Offered))
        {
            terms.Add("no answer (as a percentile): it falls among the operations that did not succeed");
        }

        return new Labelled("terms", [.. terms, .. Counts(analysis)]);
    }

    /// <summary>Explains why the verdict counts more operations than the tables, if it does.</summary>
    public static string[] Counts(RunAnalysis analysis) => analysis.Run.Summary.Check.Operations > analysis.Attempted
        ? ["The counts of checked operations and writes include loading, warm-up and read-back."] : [];
}
