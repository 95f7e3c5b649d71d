using Testbed.Reports.Documents;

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
        Assert.Equal(escaped, MarkdownWriter.Line(text));

    [Fact]
    public void A_block_is_longer_fenced_than_anything_in_it() =>
        Assert.Equal("````\na ``` b\n````\n", MarkdownWriter.Fenced("a ``` b\n"));
}
