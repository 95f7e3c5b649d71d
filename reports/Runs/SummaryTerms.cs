using Testbed.Checker;

namespace Testbed.Reports;

/// <summary>Explains the terms of a text summary that its verdict and tables have no room to spell out.</summary>
internal static class SummaryTerms
{
    public static Labelled Of(Findings findings)
    {
        List<string> terms = [];
        if (findings.Run.Summary.Promises.Any(each => each.Promise == Promise.Linearizable))
        {
            terms.Add("linearizable: every read sees the latest write, as if the data had a single copy");
        }

        if (findings.Total.Count > 0)
        {
            terms.Add("unknown: may have taken effect; mean ok, max ok: latency of the successful operations");
        }

        if (findings.Total.Any(each => each.Succeeded < each.Offered))
        {
            terms.Add("no answer (as a percentile): it falls among the operations that did not succeed");
        }

        return new Labelled("terms", [.. terms, .. Counts(findings)]);
    }

    /// <summary>Explains why the verdict counts more operations than the tables, if it does.</summary>
    public static string[] Counts(Findings findings) => findings.Run.Summary.Check.Operations > findings.Attempted
        ? ["The counts of checked operations and writes include loading, warm-up and read-back."] : [];
}
