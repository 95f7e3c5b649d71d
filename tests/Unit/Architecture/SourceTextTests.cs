using System.Text.RegularExpressions;

namespace Testbed.Tests.Unit.Architecture;

/// <summary>How long files and lines may be.</summary>
public sealed class SourceTextTests
{
    private const int MaxLines = 800;
    private const int MaxColumns = 120;
    private const string RawText = "\"\"\"";

    [Fact]
    public void No_source_file_is_longer_than_800_lines()
    {
        var tooLong = Sources().Where(file => File.ReadLines(file).Count() > MaxLines);
        Assert.Empty(tooLong);
    }

    [Fact]
    public void No_line_of_code_is_longer_than_120_columns_but_for_text_and_the_sentences_that_name_tests()
    {
        List<string> tooLong = [];
        foreach (var file in Sources())
        {
            var (number, isText) = (0, false);
            foreach (var line in File.ReadLines(file))
            {
                number++;
                isText = isText ? !line.TrimStart().StartsWith(RawText, StringComparison.Ordinal)
                    : line.EndsWith(RawText, StringComparison.Ordinal);
                if (line.Length > MaxColumns && !isText && !line.Contains('"') && !NamesTest(line))
                {
                    tooLong.Add($"{file}:{number}");
                }
            }
        }

        Assert.Empty(tooLong);
    }

    [Fact]
    public void The_files_of_a_folder_share_one_namespace()
    {
        // In the harness, the analyzer enforces a stricter rule, with exceptions for the library's API.
        var harness = Path.Combine(ProjectReferenceTests.Root, "harness");
        var mixed = Sources().Where(file => !file.StartsWith(harness, StringComparison.Ordinal))
            .GroupBy(file => Path.GetDirectoryName(file), NamespaceOf)
            .Where(folder => folder.OfType<string>().Distinct().Count() > 1);

        Assert.Empty(mixed.Select(folder => folder.Key));
    }

    [Fact]
    public void Reports_write_text_only_through_the_filter_that_hides_passwords()
    {
        var reports = Path.Combine(ProjectReferenceTests.Root, "reports");
        var writes = Sources().Where(file => file.StartsWith(reports, StringComparison.Ordinal))
            .SelectMany(File.ReadLines)
            .Where(line => Regex.IsMatch(line, @"\bFile\.(Write|Append|Create)\w*(Text|Lines)|new StreamWriter|\bConsole\."));

        Assert.All(writes, line => Assert.Contains("OutputFilter.Apply", line, StringComparison.Ordinal));
    }

    // A file that is linked into another project declares that project's namespace first.
    private static string? NamespaceOf(string file) =>
        File.ReadLines(file).LastOrDefault(line => line.StartsWith("namespace ", StringComparison.Ordinal));

    private static bool NamesTest(string line) =>
        line.StartsWith("    public ", StringComparison.Ordinal) && line.Count(c => c == '_') > 5;

    private static IEnumerable<string> Sources() =>
        new[] { "nodes", "clients", "workloads", "chaos", "judging", "results", "evaluation", "reports", "harness", "tests" }
            .Select(directory => Path.Combine(ProjectReferenceTests.Root, directory))
            .SelectMany(directory => Directory.EnumerateFiles(directory, "*.cs", SearchOption.AllDirectories))
            .Where(file => !SourceText.IsBuilt(file));
}
