using System.Xml.Linq;
using Testbed.Reports.Runs;
using Testbed.Reports.Text;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Reports;

/// <summary>Test reports for CI servers.</summary>
public sealed class JUnitTextTests
{
    private static readonly JUnitCase Passed = new("ecc b", "read.p99 < 20ms", 0, null, null);

    [Fact]
    public void Suites_count_what_passed_failed_and_was_skipped()
    {
        using var comma = new CommaCulture();
        var report = XDocument.Parse(JUnitText.Render("harness run",
        [
            Passed with { Seconds = 1234.5, Output = "12.3 ms" },
            new JUnitCase("ecc b", "goodput > 1900", 0, "goodput 79.96/s is below 1900/s\nand more", null),
            new JUnitCase("raft b", "history", 0.25, null, "the run is void"),
        ]));

        var root = report.Root!;
        Assert.Equal("testsuites", root.Name);
        Assert.Equal("name=harness run tests=3 failures=1 errors=0 time=1234.750", Attributes(root));
        Assert.Equal(
            [
                "name=ecc b tests=2 failures=1 errors=0 time=1234.500 skipped=0",
                "name=raft b tests=1 failures=0 errors=0 time=0.250 skipped=1",
            ],
            root.Elements("testsuite").Select(Attributes));
        Assert.Equal(
            [
                "name=read.p99 < 20ms classname=ecc b time=1234.500",
                "name=goodput > 1900 classname=ecc b time=0.000",
                "name=history classname=raft b time=0.250",
            ],
            root.Descendants("testcase").Select(Attributes));
        var failure = Assert.Single(root.Descendants("failure"));
        Assert.Equal("goodput 79.96/s is below 1900/s", (string?)failure.Attribute("message"));
        Assert.Equal("goodput 79.96/s is below 1900/s\nand more", failure.Value);
        Assert.Equal("the run is void", Assert.Single(root.Descendants("skipped")).Value);
        Assert.Equal("12.3 ms", Assert.Single(root.Descendants("system-out")).Value);
    }

    [Theory]
    [InlineData(VerdictKind.Valid, null)]
    [InlineData(VerdictKind.Invalid, "failure")]
    [InlineData(VerdictKind.Found, "skipped")]
    public void Only_a_linearizable_history_passes(VerdictKind verdict, string? element)
    {
        var run = new FakeRun { Verdict = verdict }.Build();
        var report = XDocument.Parse(JUnitText.Render("harness run", SummaryForms.Cases(run)));

        Assert.Equal(element, report.Descendants("testcase").First().Elements()
            .Select(e => e.Name.LocalName).FirstOrDefault(name => name != "system-out"));
    }

    [Fact]
    public void Any_text_stays_text()
    {
        const string odd = "<a b=\"c\">&amp;</a> ]]> \u001b[2J \0 \ud800 é 中 🙂";
        const string kept = "<a b=\"c\">&amp;</a> ]]> \ufffd[2J \ufffd \ufffd é 中 🙂";
        var report = XDocument.Parse(JUnitText.Render(odd,
            [new JUnitCase(odd, "two\r\nlines", double.NaN, odd, null) { Output = odd }]));

        var item = Assert.Single(report.Descendants("testcase"));
        Assert.Equal($"name=two lines classname={kept} time=0.000", Attributes(item));
        Assert.Equal([kept, kept], item.Elements().Select(element => element.Value));
        Assert.Equal(kept, (string?)report.Root!.Attribute("name"));
    }

    [Fact]
    public void Cases_of_one_name_are_told_apart()
    {
        var report = XDocument.Parse(JUnitText.Render("r", [Passed, Passed, Passed with { Suite = "other" }]));

        Assert.Equal(["read.p99 < 20ms", "read.p99 < 20ms (2)", "read.p99 < 20ms"],
            report.Descendants("testcase").Select(item => (string?)item.Attribute("name")));
    }

    private static string Attributes(XElement element) =>
        string.Join(' ', element.Attributes().Select(a => $"{a.Name}={a.Value}"));
}
