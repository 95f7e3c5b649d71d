using System.Text.RegularExpressions;
using Testbed.Tests.EndToEnd.Compose;

namespace Testbed.Tests.EndToEnd.Ci;

/// <summary>Which slow tests <c>.ci/select</c> finds for a change in <c>.ci/map</c>.</summary>
public sealed class CiMapTests
{
    [Fact, Quick]
    public void The_map_names_only_directories_and_tests_that_exist()
    {
        var classes = Directory.GetFiles(Repository.Of("tests"), "*Tests.cs", SearchOption.AllDirectories)
            .Select(file => $"{NamespaceOf(file)}.{Path.GetFileNameWithoutExtension(file)}.").ToList();
        var lines = File.ReadLines(Repository.Of(".ci", "map")).Where(line => line is not ([] or ['#', ..]))
            .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries)).ToList();

        var directories = lines.Select(words => words[0]).Except(["always"]);
        Assert.All(directories, directory => Assert.True(Directory.Exists(Repository.Of(directory))));
        Assert.All(lines.SelectMany(words => words[1..]).Except(["everything"]), tests =>
            Assert.Contains(classes, name => name.StartsWith($"Testbed.Tests.{tests}.", StringComparison.Ordinal)));

        static string NamespaceOf(string file) =>
            Regex.Match(File.ReadAllText(file), @"namespace (\S+);").Groups[1].Value;
    }

    [Theory, Concurrent]
    [InlineData("", "A.*")]
    [InlineData("touch reports/New.cs", "A.*,R.*")]
    [InlineData("mkdir reports/Gate; touch 'reports/Gate/a b.cs'", "A.*,G.*,H.*,R.*")]
    [InlineData("touch nodes/README.md", "A.*,D.*")]
    [InlineData("touch tests/OneTests.cs tests/TwoTests.verified.txt", "*.OneTests.*,*.TwoTests.*,A.*")]
    [InlineData("mkdir reports/Core; touch reports/Core/New.cs", "everything")]
    [InlineData("touch tests/Tests.props", "everything")]
    [InlineData("mkdir reports2; touch reports/New.cs reports2/New.cs", "everything")]
    [InlineData("git mv nodes/Old.cs reports", "everything")]
    public async Task A_file_selects_the_tests_of_its_directories_and_an_unknown_one_selects_everything(
        string change, string expected)
    {
        using var clone = await ScratchClone.CreateAsync();

        var output = await clone.RunAsync($"""
            printf '%s\n' 'always A' 'docs D' 'reports R' 'reports/Gate G H' 'reports/Core everything' >.ci/map
            git -c user.name=t -c user.email=t commit -qam map
            {change}
            .ci/select HEAD
            """);

        Assert.Equal(expected, output.Trim().Replace("Testbed.Tests.", "", StringComparison.Ordinal).Replace('\n', ','));
    }
}
