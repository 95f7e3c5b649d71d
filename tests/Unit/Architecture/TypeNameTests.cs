using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace Testbed.Tests.Unit.Architecture;

/// <summary>One name means one thing wherever it can be read.</summary>
public sealed partial class TypeNameTests
{
    [Fact]
    public void No_project_sees_two_types_of_one_name()
    {
        var projects = Directory
            .EnumerateFiles(ProjectReferenceTests.Root, "Testbed.*.csproj", SearchOption.AllDirectories)
            .Where(file => !SourceText.IsBuilt(file))
            .Select(file => (File: file, Types: TypesOf(Path.GetDirectoryName(file)!)))
            .ToDictionary(project => project.File, project => project.Types, StringComparer.Ordinal);
        Assert.NotEmpty(projects);

        Assert.Empty(projects.Keys
            .SelectMany(project => Doubles(Seen(project).SelectMany(seen => projects[seen])))
            .Distinct(StringComparer.Ordinal));
    }

    [Fact]
    public void A_double_is_found_and_named() =>
        Assert.Equal(["Apple: Bush.cs, Tree.cs"],
            Doubles([("Apple", "Tree.cs"), ("Pear", "Tree.cs"), ("Apple", "Bush.cs"), ("Pear", "Tree.cs")]));

    private static IEnumerable<string> Doubles(IEnumerable<(string Type, string File)> types) =>
        types.Distinct().GroupBy(type => type.Type, type => type.File, StringComparer.Ordinal)
            .Where(files => files.Count() > 1)
            .Select(files => $"{files.Key}: {string.Join(", ", files.Order(StringComparer.Ordinal))}");

    /// <summary>The project and those whose types it can name.</summary>
    private static IEnumerable<string> Seen(string project) =>
        XDocument.Load(project).Descendants("ProjectReference")
            .Where(reference => !ProjectReferenceTests.IsBuildOrderOnly(reference))
            .Select(reference => Path.GetFullPath(
                (string)reference.Attribute("Include")!, Path.GetDirectoryName(project)!))
            .Prepend(project);

    /// <summary>Of the files of a partial type the first one stands for it.</summary>
    private static List<(string Type, string File)> TypesOf(string directory) =>
        [.. Directory.EnumerateFiles(directory, "*.cs", SearchOption.AllDirectories)
            .Where(file => !SourceText.IsBuilt(file))
            .Order(StringComparer.Ordinal)
            .SelectMany(file => DeclaredType().Matches(File.ReadAllText(file)).Select(match =>
                (Type: match.Groups["name"].Value,
                    File: Path.GetRelativePath(ProjectReferenceTests.Root, file))))
            .DistinctBy(type => type.Type, StringComparer.Ordinal)];

    /// <summary>Types that stand in no other begin at the beginning of a line.</summary>
    [GeneratedRegex(@"^(?!file )([a-z]+ )*(class|struct|interface|enum|record|delegate [\w<>?\[\]]+) (?<name>[A-Z]\w*)",
        RegexOptions.Multiline)]
    private static partial Regex DeclaredType();
}
