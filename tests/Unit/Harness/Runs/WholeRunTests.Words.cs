using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using CsCheck;
using Testbed.Evaluation;
using Testbed.Reports.Documents;
using Testbed.Reports.Runs;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Runs;

/// <summary>
/// Holds the words of a finished summary to the truth of a simulated store. Times are in seconds; the timeout is 1 s.
/// </summary>
public sealed partial class WholeRunTests
{
    /// <summary>An outage ends with the next read and the next write, and up to 15 in a row may be alike.</summary>
    private const double Resolution = 0.15;

    private const string AnyDenial = "No lost write was seen|No acknowledged write was lost|no loss seen|none seen";

    private static readonly Gen<int> PoolSizes = AnyOf(4, 16, 256);

    private static readonly Gen<ModelIncident> ShortWaits =
        Seconds(0.3, 0.7).Select(length => new ModelIncident(3, 3 + length) { Manner = Manner.Wait });

    private static readonly Gen<ModelIncident> SlowPeriods =
        Seconds(0.2, 0.98).Select(latency => new ModelIncident(2, 6) { Share = 0, Latency = latency });

    private static readonly Gen<ModelIncident> Failures = Gen.Select(
        Seconds(1.3, 3), AnyOf(Manner.Refuse, Manner.Wait),
        (length, manner) => new ModelIncident(3, 3 + length) { Manner = manner });

    [Fact]
    public void A_store_that_answers_every_request_within_the_timeout_is_never_called_down() =>
        Gen.Select(Gen.OneOf(SlowPeriods, SlowPeriods, ShortWaits), PoolSizes).Sample((incident, poolSize) =>
        {
            var told = Tell([incident], poolSize);

            Assert.StartsWith("VALID  ", told.Text, StringComparison.Ordinal);
            Assert.Contains("are linearizable", told.Answer, StringComparison.Ordinal);
            Assert.DoesNotMatch(@"\b[Dd]own\b|unavailable|lost\.", told.Text);
            if (incident.Latency is null)
            {
                Assert.Equal(incident.Length, SecondsAfter("waited for", told.Answer), Resolution);
            }
        }, iter: 16);

    [Fact]
    public void An_outage_has_its_true_length_everywhere_and_a_stall_beside_it_does_not_count() =>
        Gen.Select(Failures, Gen.Bool, PoolSizes).Sample((failure, hasStall, poolSize) =>
        {
            var stall = new ModelIncident(7, hasStall ? 7.4 : 7) { Manner = Manner.Wait };

            var told = Tell([failure, stall], poolSize);

            var seconds = SecondsAfter("^Down for", told.Answer);
            Assert.Equal(failure.Length, seconds, Resolution);
            Assert.Equal(seconds, SecondsAfter("were down for", told.Text));
            Assert.Equal(seconds, SecondsAfter("longest downtime", told.Page));
            Assert.Equal(seconds, SecondsAfter("; downtime", told.Page));
            Assert.Equal(hasStall, told.Answer.Contains("also waited", StringComparison.Ordinal));
            Assert.Matches(AnyDenial, told.Answer);

            // Updates were the slower operation before the outage.
            Assert.Matches(@"The p99 of reads was 2\.0\d ms before and 5\.0\d ms after", told.Answer);
        }, iter: 8);

    [Fact]
    public void Lost_writes_precede_the_outage_and_no_line_denies_or_exaggerates_them()
    {
        var incidents = Gen.Select(
            Gen.OneOf(Failures, ShortWaits, AnyOf(new ModelIncident(3, 3))), Seconds(0.3, 2),
            (incident, seconds) => incident with { Forgets = seconds });
        Gen.Select(incidents, AnyOf(10, 50, 500), Gen.Bool).Sample((incident, records, isLinearizable) =>
        {
            var told = Tell([incident], poolSize: 16, records, isLinearizable);

            var certain = CountBefore("acknowledged writes? w(as|ere) lost", told.Answer);
            var possible = CountBefore("(more|acknowledged) writes? w(as|ere) possibly lost", told.Answer);
            Assert.InRange(certain + possible, 0, told.Undone);
            Assert.Equal((told.Summary.LostWrites, told.Summary.Check.SuspectWrites ?? 0), (certain, possible));
            Assert.Equal(possible, CountBefore("possibly lost", told.Text));
            Assert.DoesNotMatch("(Down|waited) for.*( lost| stale)", Regex.Replace(told.Answer, AnyDenial, ""));
            Assert.DoesNotMatch("possibly lost.* stale", told.Answer);
            if (certain + possible > 0)
            {
                Assert.DoesNotMatch(AnyDenial, told.Text + told.Page);
            }

            if (told.Summary.Verdict != VerdictKind.Valid)
            {
                Assert.DoesNotMatch(AnyDenial + "|^Down", told.Answer);
            }
        }, iter: 16);
    }

    private static Gen<T> AnyOf<T>(params T[] values) => Gen.Int[0, values.Length - 1].Select(i => values[i]);

    private static Gen<double> Seconds(double least, double most) =>
        Gen.Int[(int)(least * 100), (int)(most * 100)].Select(hundredths => hundredths / 100.0);

    private static double SecondsAfter(string pattern, string text)
    {
        var match = Regex.Match(text, pattern + @"\s+(?:about )?([\d.]+) (m?)s");
        Assert.True(match.Success, $"no '{pattern}' in {text}");
        var number = double.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture);
        return match.Groups[2].Length == 0 ? number : number / 1000;
    }

    private static long CountBefore(string pattern, string text) =>
        Regex.Match(text, @"([\d,]+) " + pattern) is { Success: true } match
            ? long.Parse(match.Groups[1].Value, NumberStyles.AllowThousands, CultureInfo.InvariantCulture) : 0;

    /// <summary>Makes a run, and checks that all forms of its summary have the same headline.</summary>
    private static Told Tell(ModelIncident[] incidents, int poolSize, int records = Records, bool isLinearizable = true)
    {
        using var test = new WholeRunTests();
        using var store = new PooledStore(test._store.Data, incidents, poolSize, test._time);
        test._store.Serve = store.ServeAsync;
        test._store.IsLinearizable = isLinearizable;
        test.After(PhaseNames.Steady, 0, store.Begin);

        var (summary, directory) = test.Run(test.Options with { Records = records, DurationNanos = 9 * Second });

        var run = RunData.Load(directory.FullPath);
        var headline = RunHeadline.Of(new RunAnalysis(run));
        var answer = headline.Whole;
        var text = SummaryForms.Render(run, width: TableLayout.Unlimited);
        var page = WebUtility.HtmlDecode(Regex.Replace(HtmlWriter.Write(RunDocument.Of(run)), "<[^>]*>", " "));
        var junit = SummaryForms.Cases(run)[0];
        string[] forms =
        [
            text.Split('\n')[0], page, SummaryForms.Render(run, SummaryForm.Markdown).Replace("\\", "", StringComparison.Ordinal),
            junit.Failure ?? junit.Skipped ?? junit.Output!,
        ];
        Assert.All(forms, form => Assert.Contains(headline.Answer, form, StringComparison.Ordinal));
        if (summary.Verdict.Counts())
        {
            Assert.InRange(SummaryForms.ForScreen(run, 80).Count(c => c == '\n'), 1, ScreenSummary.MaxLines);
        }

        return new Told(summary, answer, text, page, store.Undone);
    }

    private sealed record Told(Summary Summary, string Answer, string Text, string Page, long Undone);
}
