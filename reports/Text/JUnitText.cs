using System.Globalization;
using System.Text;
using System.Xml;

namespace Testbed.Reports.Text;

/// <summary>A test case in a JUnit report. It passed unless it has a failure or skip reason.</summary>
/// <param name="Suite">The name of the suite. CI servers group cases by it.</param>
/// <param name="Name">The case name. It must be stable so that CI servers can track the case across builds.</param>
/// <param name="Seconds">The duration, or 0 if it is not meaningful.</param>
/// <param name="Failure">The failure text, whose first line is the headline, or null if the case did not fail.</param>
/// <param name="Skipped">The reason for skipping the case, or null if it was not skipped.</param>
public sealed record JUnitCase(string Suite, string Name, double Seconds, string? Failure, string? Skipped)
{
    /// <summary>Optional text for the <c>system-out</c> element, written regardless of the outcome.</summary>
    public string? Output { get; init; }
}

/// <summary>
/// Writes the subset of JUnit XML that CI servers commonly support. Reasons are written both as attributes and as
/// element text, because GitLab shows the text. GitLab also drops cases with duplicate names, so duplicates get a
/// numeric suffix.
/// </summary>
public static class JUnitText
{
    private static readonly XmlWriterSettings Form = new()
    {
        Indent = true, NewLineChars = "\n", OmitXmlDeclaration = true,
    };

    /// <summary>Renders the report, grouping cases into suites in order of first appearance.</summary>
    public static string Render(string name, IReadOnlyList<JUnitCase> cases)
    {
        // Write the declaration by hand, because an XmlWriter over a StringBuilder would declare UTF-16.
        StringBuilder text = new("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n");
        using (XmlWriter xml = XmlWriter.Create(text, Form))
        {
            xml.WriteStartElement("testsuites");
            Totals(xml, name, cases);
            foreach (var suite in cases.GroupBy(c => c.Suite, StringComparer.Ordinal))
            {
                xml.WriteStartElement("testsuite");
                Totals(xml, suite.Key, [.. suite]);
                Attribute(xml, "skipped", Count(suite.Count(IsSkipped)));
                HashSet<string> names = new(StringComparer.Ordinal);
                foreach (JUnitCase item in suite)
                {
                    Case(xml, item, Unused(item.Name, names));
                }

                xml.WriteEndElement();
            }

            xml.WriteEndElement();
        }

        return text.Append('\n').ToString();
    }

    private static bool IsSkipped(JUnitCase item) => item is { Failure: null, Skipped: not null };

    private static void Totals(XmlWriter xml, string name, IReadOnlyList<JUnitCase> cases)
    {
        Attribute(xml, "name", name);
        Attribute(xml, "tests", Count(cases.Count));
        Attribute(xml, "failures", Count(cases.Count(c => c.Failure is not null)));
        Attribute(xml, "errors", "0");
        Attribute(xml, "time", Time(cases.Sum(c => c.Seconds)));
    }

    private static void Case(XmlWriter xml, JUnitCase item, string name)
    {
        xml.WriteStartElement("testcase");
        Attribute(xml, "name", name);
        Attribute(xml, "classname", item.Suite);
        Attribute(xml, "time", Time(item.Seconds));
        if (item.Failure is string failure)
        {
            Reason(xml, "failure", failure);
        }
        else if (item.Skipped is string skipped)
        {
            Reason(xml, "skipped", skipped);
        }

        if (item.Output is string output)
        {
            xml.WriteElementString("system-out", Allowed(output));
        }

        xml.WriteEndElement();
    }

    private static void Reason(XmlWriter xml, string element, string why)
    {
        xml.WriteStartElement(element);
        Attribute(xml, "message", why.ReplaceLineEndings("\n").Split('\n')[0]);
        Attribute(xml, "type", element);
        xml.WriteString(Allowed(why));
        xml.WriteEndElement();
    }

    private static string Unused(string name, HashSet<string> names)
    {
        string unused = name;
        for (int number = 2; !names.Add(unused); number++)
        {
            unused = string.Create(CultureInfo.InvariantCulture, $"{name} ({number})");
        }

        return unused;
    }

    private static void Attribute(XmlWriter xml, string name, string value) =>
        xml.WriteAttributeString(name, Allowed(value.ReplaceLineEndings(" ")));

    private static string Count(int count) => count.ToString(CultureInfo.InvariantCulture);

    /// <summary>Formats a duration without an exponent, which JUnit parsers do not accept.</summary>
    private static string Time(double seconds) =>
        (double.IsFinite(seconds) ? Math.Max(0, seconds) : 0).ToString("F3", CultureInfo.InvariantCulture);

    /// <summary>Replaces characters that XML cannot represent, such as most control characters, with U+FFFD.</summary>
    private static string Allowed(string text) => string.Concat(text.EnumerateRunes().Select(
        rune => rune.IsBmp && !XmlConvert.IsXmlChar((char)rune.Value) ? Rune.ReplacementChar : rune));
}
