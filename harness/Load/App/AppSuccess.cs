using System.Text.RegularExpressions;
using Testbed.Results;

namespace Testbed.Harness.Load.App;

/// <summary>Decides whether an answer with a good status looks like the successes before any fault.</summary>
/// <param name="expected">The text of <c>--app-expect</c>, which replaces all other rules, or null.</param>
internal sealed partial class AppSuccess(string? expected)
{
    private const int MaxSearchedChars = 1024;

    private volatile AnswerForm? _usual;

    /// <summary>True if nothing but the status and the headers distinguishes a success.</summary>
    public bool KnowsOnlyStatus => expected is null && _usual?.CoversBody != true;

    public void Learn(IEnumerable<AnswerForm> successes) => _usual = AnswerForm.CommonTo(successes);

    /// <summary>Returns the answer, or a failure in its place if it is no success.</summary>
    public AppAnswer Judge(AppAnswer answer)
    {
        if (answer is not { IsOk: true, Form: { } form })
        {
            return answer;
        }

        if (expected is not null)
        {
            return answer.Body.Contains(expected, StringComparison.Ordinal) ? answer
                : Failure(AppReply.Failed, "without the text of --app-expect");
        }

        if (form.ReportsError)
        {
            var isLimited = RateLimit().IsMatch(answer.Body.AsSpan(0, Math.Min(answer.Body.Length, MaxSearchedChars)));
            return isLimited ? Failure(AppReply.RateLimited, "with a rate limit")
                : Failure(AppReply.Failed, "with an error");
        }

        return _usual?.Fits(form) != false ? answer : Failure(AppReply.Failed, "in another form than before");

        AppAnswer Failure(AppReply reply, string how) => answer with { Reply = reply, Lead = $"{answer.Lead} {how}" };
    }

    // These are the error codes of MediaWiki, GitHub and Shopify, which have no status for them.
    [GeneratedRegex("\"(?:rate_?limited|throttled)\"", RegexOptions.IgnoreCase)]
    private static partial Regex RateLimit();
}
