using System.Text.Json;
using System.Text.RegularExpressions;

namespace Testbed.Tests.Unit.Architecture;

/// <summary>Works of others are shipped in packages and archives, whose licences ask to be named.</summary>
public sealed partial class NoticeTests
{
    /// <summary>Of use to compilers only.</summary>
    private static readonly string[] NotShipped =
        ["Grpc.Tools", "Microsoft.NET.ILLink.Tasks", "Microsoft.NETCore.Platforms", "NETStandard.Library"];

    [Theory]
    [InlineData("harness")]
    [InlineData("nodes/Node")]
    public void Every_package_in_a_program_is_named_in_the_notices(string project)
    {
        var notices = File.ReadAllText(
            Path.Combine(ProjectReferenceTests.Root, "harness", "Package", "NOTICES.txt"));
        var named = Works().Matches(notices).SelectMany(line => line.Value.Split(", ")).ToList();
        using var locks = JsonDocument.Parse(File.ReadAllText(
            Path.Combine(ProjectReferenceTests.Root, project, "packages.lock.json")));
        var packages = locks.RootElement.GetProperty("dependencies").GetProperty("net11.0").EnumerateObject()
            .Where(package => package.Value.GetProperty("type").GetString() != "Project")
            .Select(package => package.Name).Except(NotShipped).ToList();

        Assert.NotEmpty(named);
        Assert.All(packages, package => Assert.Contains(
            named, name => package.StartsWith(name, StringComparison.Ordinal)));
    }

    /// <summary>Lines at the margin that are followed by an indented one.</summary>
    [GeneratedRegex(@"^\S[^\n]*(?=\n    \S)", RegexOptions.Multiline)]
    private static partial Regex Works();
}
