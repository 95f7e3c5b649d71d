using Testbed.Reports;

namespace Testbed.Tests.Unit.Reports;

/// <summary>Summaries for pull requests.</summary>
public sealed class MarkdownTextTests
{
    [Theory]
    [InlineData("plain text, 12.3 ms (p99)", "plain text, 12.3 ms (p99)")]
    [InlineData("<b>|`*_[x](y)_*`|</b>", @"\<b\>\|\`\*\_\[x\](y)\_\*\`\|\</b\>")]
    [InlineData("@octocat mends #17, a@b.c", "@&#8203;octocat mends #&#8203;17, a@&#8203;b.c")]
    [InlineData("http://x.y www.x.y &lt;", @"http\://x.y www\.x.y \&lt;")]
    [InlineData("two\r\nlines\u001b[2J", @"two lines \[2J")]
    [InlineData("# no heading", @"\# no heading")]
    [InlineData("- no list", @"\- no list")]
    [InlineData("12. no list", @"12\. no list")]
    public void Texts_from_outside_mean_nothing_to_Markdown(string text, string escaped) =>
        Assert.Equal(escaped, MarkdownText.Line(text));

    [Fact]
    public void A_block_is_longer_fenced_than_anything_in_it() =>
        Assert.Equal("````\na ``` b\n````\n", MarkdownText.Block("a ``` b\n"));

    [Fact]
    public void A_summary_says_first_what_decides_and_folds_the_rest()
    {
        var run = new FakeRun { Gap = true }.Build();
        run = run with
        {
            Manifest = run.Manifest with
            {
                Workload = "a|b", Options = new Dictionary<string, string> { ["label"] = "<img> @me" },
            },
        };

        var text = SummaryForms.Render(run, SummaryForm.Markdown);
        Assert.StartsWith("### VALID\n\nall 60,012 operations", text, StringComparison.Ordinal);
        Assert.Contains(@"workload a\|b; ", text, StringComparison.Ordinal);
        Assert.Contains(@"label \<img\> @&#8203;me", text, StringComparison.Ordinal);
        Assert.Matches(@"\n\| operation \| ok \| failed \| unknown \| p50 .*\|\n\|---\|--:\|", text);
        Assert.Contains("\n- n1 killed at 10.0 s", text, StringComparison.Ordinal);
        Assert.Contains("\n- writes: lost at least 0 of 3,021 acknowledged", text, StringComparison.Ordinal);
        var folded = text[text.IndexOf("<details>", StringComparison.Ordinal)..];
        Assert.Contains("\nharness run --strategy ecc", folded, StringComparison.Ordinal);
        Assert.DoesNotContain("<img>", text, StringComparison.Ordinal);
    }
}
