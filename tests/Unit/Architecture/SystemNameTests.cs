using System.Text.RegularExpressions;

namespace Testbed.Tests.Unit.Architecture;

/// <summary>
/// What holds for a system its description says; whoever compares a name instead would have to be found and
/// changed for the next one.
/// </summary>
public sealed partial class SystemNameTests
{
    private static readonly string[] Descriptions =
    [
        "harness/Stores/BuiltIn/EccSystem.cs", "harness/Stores/BuiltIn/RaftSystem.cs",
        "nodes/Client/KvClients.cs", "nodes/Node/Cores/EccDescription.cs", "nodes/Node/Cores/RaftDescription.cs",
        "results/Schema/SystemFacts.cs",
    ];

    [Fact]
    public void The_name_of_a_system_stands_only_where_it_is_described_or_made()
    {
        var lines = Lines().Where(line => Name().IsMatch(line.Text)).ToList();

        Assert.Equal(Descriptions, lines.Select(line => line.File).Distinct().Order(StringComparer.Ordinal));
        Assert.True(lines.Count < 10, string.Join('\n', lines));
    }

    [Fact]
    public void Nobody_else_asks_which_system_it_is() => Assert.DoesNotContain(
        Lines(), line => !Descriptions.Contains(line.File) && Asks(line.Text));

    [Theory]
    [InlineData("if (options.Strategy == Names.Raft)", true)]
    [InlineData("strategy is not Raft", true)]
    [InlineData("manifest is { Strategy: Ecc }", true)]
    [InlineData("options.Strategy switch", true)]
    [InlineData("if (cluster.System is EccSystem)", true)]
    [InlineData("system == KnownSystems.Usual", true)]
    [InlineData("typed.Strategy is { } strategy && strategy != state.Strategy", false)]
    [InlineData("strategy is null", false)]
    [InlineData("Strategy = options.Strategy,", false)]
    public void A_comparison_is_found_behind_constants_and_types_too(string line, bool asks) =>
        Assert.Equal(asks, Asks(line));

    private static bool Asks(string line) =>
        !line.StartsWith("//", StringComparison.Ordinal)
        && (TypeTest().IsMatch(line) || Comparison().Matches(line)
            .Any(match => !match.Groups["with"].Value.EndsWith("trategy", StringComparison.Ordinal)));

    /// <summary>All but those of the file in which the simulator finds a strategy's description.</summary>
    private static IEnumerable<(string File, string Text)> Lines() =>
        from directory in (string[])["chaos", "clients", "harness", "evaluation", "judging", "nodes", "reports", "results", "workloads"]
        from path in Directory.EnumerateFiles(
            Path.Combine(ProjectReferenceTests.Root, directory), "*.cs", SearchOption.AllDirectories)
        let file = Path.GetRelativePath(ProjectReferenceTests.Root, path).Replace('\\', '/')
        where !SourceText.IsBuilt(path) && file != "chaos/Simulator/SimStrategy.cs"
        from line in File.ReadLines(path)
        select (file, line.Trim());

    [GeneratedRegex("\"(raft|ecc)\"")]
    private static partial Regex Name();

    [GeneratedRegex(@"\b[sS]trategy (?:==|!=|is not|is) (?!null\b|not\b|\{)(?<with>[\w.""([\]]+)"
        + @"|\{[^}]*\b[sS]trategy: (?<with>\w+)|\b[sS]trategy switch\b")]
    private static partial Regex Comparison();

    [GeneratedRegex(@"(?:\bis|\bis not|==|!=) (?:KnownSystems\.|KnownCores\.|(?:Raft|Ecc)(?:System|Description)\b)")]
    private static partial Regex TypeTest();
}
