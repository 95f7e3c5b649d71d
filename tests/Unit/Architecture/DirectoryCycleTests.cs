namespace Testbed.Tests.Unit.Architecture;

/// <summary>Directories side by side use each other one way only.</summary>
public sealed class DirectoryCycleTests
{
    private static readonly string[] ProductDirectories =
        ["chaos", "clients", "harness", "evaluation", "judging", "nodes", "reports", "results", "workloads"];

    [Fact]
    public void Directories_side_by_side_do_not_use_each_other_in_a_circle()
    {
        var uses = Projects()
            .SelectMany(project => DirectoryUses.Of(project, ProjectReferenceTests.Root))
            .ToList();
        Assert.NotEmpty(uses);

        Assert.Empty(DirectoryUses.InCircles(uses).Select(use =>
            $"{use.Parent}: {use.From} -> {use.To} by {string.Join(", ", use.Types.Take(5))}"));
    }

    [Fact]
    public void A_circle_is_found_and_named()
    {
        DirectoryUse[] uses =
        [
            new("a", "Left", "Right", ["Apple in Tree.cs"]),
            new("a", "Right", "Middle", ["Pear in Bush.cs"]),
            new("a", "Middle", "Left", ["Plum in Hedge.cs"]),
            new("a", "Left", "Far", ["Fig in Tree.cs"]),
            new("b", "Right", "Left", ["Nut in Shrub.cs"]),
        ];

        Assert.Equal(uses[..3], DirectoryUses.InCircles(uses));
    }

    private static IEnumerable<string> Projects() =>
        ProductDirectories.Select(directory => Path.Combine(ProjectReferenceTests.Root, directory))
            .SelectMany(directory =>
                Directory.EnumerateFiles(directory, "Testbed.*.csproj", SearchOption.AllDirectories))
            .Select(file => Path.GetDirectoryName(file)!)
            .Concat(EngineLayerTests.Directories);
}
