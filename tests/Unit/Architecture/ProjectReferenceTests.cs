using System.Xml.Linq;

namespace Testbed.Tests.Unit.Architecture;

/// <summary>Enforces which project may reference which, and what core projects may use.</summary>
public sealed class ProjectReferenceTests
{
    /// <summary>Words that all use for the same things, and nothing else: any project may.</summary>
    private const string Vocabulary = "Operations";

    private static readonly Dictionary<string, string[]> AllowedReferences = new(StringComparer.Ordinal)
    {
        [Vocabulary] = [],
        ["Erasure"] = [],
        ["Store"] = [],
        ["Wire"] = [],
        ["Log"] = [],
        ["Raft"] = ["Store", "Wire"],
        ["Ecc"] = ["Store", "Erasure", "Wire"],
        ["Transport"] = ["Wire"],
        ["Node"] = ["Raft", "Ecc", "Store", "Erasure", "Wire", "Log", "Transport"],
        ["Client.Abstractions"] = [],
        ["Client"] = ["Client.Abstractions", "Wire", "Raft", "Ecc", "Erasure", "Transport"],
        ["Clients"] = ["Client.Abstractions", "Transport"],
        ["Workloads"] = [],
        ["Faults"] = [],
        ["Checker"] = [],
        ["Injectors"] = ["Faults"],
        ["Links"] = [],
        ["Simulator"] = ["Raft", "Ecc", "Store", "Erasure", "Wire", "Log", "Faults", "Workloads", "Checker"],
        ["Judging"] = [],
        ["Results"] = ["Checker", "Workloads"],
        ["Evaluation"] = ["Results", "Faults", "Checker", "Judging", "Workloads"],
        ["Reports"] = ["Evaluation", "Results", "Faults", "Checker", "Judging", "Workloads"],
        ["Reports.Png"] = ["Evaluation", "Reports"],
        ["Engine"] =
        [
            "Client", "Clients", "Workloads", "Faults", "Injectors", "Checker", "Results", "Reports", "Simulator",
            "Judging", "Evaluation", "Client.Abstractions",
        ],
        ["Docker"] = ["Engine", "Faults", "Injectors", "Results", "Evaluation", "Reports"],
        ["Kubernetes"] = ["Engine", "Clients", "Faults", "Injectors", "Results", "Evaluation", "Reports"],
        ["Harness"] =
        [
            "Reports.Png",
            "Client", "Clients", "Workloads", "Faults", "Injectors", "Checker", "Results", "Reports", "Simulator",
            "Judging", "Evaluation", "Client.Abstractions",
            "Engine", "Docker", "Kubernetes",
        ],
    };

    private static readonly HashSet<string> CoreProjects = new(StringComparer.Ordinal)
    {
        Vocabulary, "Erasure", "Store", "Wire", "Log", "Raft", "Ecc", "Workloads", "Faults", "Checker",
        "Simulator", "Judging",
    };

    internal static string Root { get; } = FindRoot();

    [Fact]
    public void Every_project_references_only_what_the_table_allows()
    {
        var wrong = new List<string>();
        foreach (var (name, project) in ProductProjects())
        {
            string[] allowed = [Vocabulary, .. AllowedReferences[name]];
            wrong.AddRange(References(project).Where(reference => !allowed.Contains(reference))
                .Select(reference => $"{name} -> {reference}"));
        }

        Assert.Empty(wrong);
    }

    [Fact]
    public void The_table_names_every_product_project_and_no_other() =>
        Assert.Equal(AllowedReferences.Keys.Order(StringComparer.Ordinal),
            ProductProjects().Keys.Order(StringComparer.Ordinal));

    [Fact]
    public void Core_projects_are_built_with_the_banned_symbols_and_hosts_are_not_called_core()
    {
        foreach (var (name, project) in ProductProjects())
        {
            var tier = project.Descendants("Tier").Single().Value;
            Assert.Equal(CoreProjects.Contains(name) ? "core" : "host", tier);
        }

        var targets = File.ReadAllText(Path.Combine(Root, "Directory.Build.targets"));
        Assert.Contains("BannedSymbols.core.txt", targets, StringComparison.Ordinal);
    }

    [Fact]
    public void Core_projects_use_no_package_that_does_input_or_output()
    {
        foreach (var (name, project) in ProductProjects().Where(pair => CoreProjects.Contains(pair.Key)))
        {
            var packages = project.Descendants("PackageReference")
                .Select(p => (string)p.Attribute("Include")!);
            Assert.All(
                packages, package => Assert.True(package == "System.IO.Hashing", $"{name} uses {package}"));
        }
    }

    [Theory]
    [InlineData("Docker.DotNet", "Docker")]
    [InlineData("KubernetesClient", "Kubernetes")]
    public void Only_a_platform_brings_its_packages(string package, string platform) =>
        Assert.Equal([platform], ProductProjects()
            .Where(project => project.Value.Descendants("PackageReference").Attributes("Include")
                .Any(used => used.Value.StartsWith(package, StringComparison.Ordinal)))
            .Select(project => project.Key));

    [Fact]
    public void The_library_depends_on_the_packages_that_the_engine_needs_and_draws_no_charts()
    {
        var projects = ProductProjects();
        var library = Packages(XDocument.Load(Path.Combine(Root, "harness", "Library", "Testbed.csproj")));
        Assert.Equal(Needs("Engine").Distinct().Order(), library.Order());
        Assert.Empty(library.Intersect(Packages(projects["Reports.Png"])));

        IEnumerable<string> Needs(string name) =>
            Packages(projects[name]).Concat(References(projects[name]).SelectMany(Needs));

        static IEnumerable<string> Packages(XDocument project) => project.Descendants("PackageReference")
            .Where(package => package.Attribute("PrivateAssets") is null)
            .Select(package => (string)package.Attribute("Include")!);
    }

    /// <summary>
    /// References the compiler sees; build-order-only references (the node program next to the harness) do not
    /// count.
    /// </summary>
    private static IEnumerable<string> References(XDocument project) =>
        project.Descendants("ProjectReference")
            .Where(reference => !IsBuildOrderOnly(reference))
            .Select(reference => NameOf((string)reference.Attribute("Include")!));

    internal static bool IsBuildOrderOnly(XElement reference) =>
        ((string?)reference.Attribute("ReferenceOutputAssembly")
            ?? reference.Element("ReferenceOutputAssembly")?.Value)
            is "false";

    private static string NameOf(string path) =>
        Path.GetFileNameWithoutExtension(path.Replace('\\', '/'))["Testbed.".Length..];

    private static Dictionary<string, XDocument> ProductProjects() =>
        Directory.EnumerateFiles(Root, "Testbed.*.csproj", SearchOption.AllDirectories)
            .Where(file => !Path.GetRelativePath(Root, file).StartsWith("tests", StringComparison.Ordinal))
            .Where(file => !Path.GetRelativePath(Root, file)
                .StartsWith("artifacts", StringComparison.Ordinal))
            .ToDictionary(NameOf, XDocument.Load, StringComparer.Ordinal);

    private static string FindRoot()
    {
        var directory = new DirectoryInfo(AppContext.BaseDirectory);
        while (directory is not null && !File.Exists(Path.Combine(directory.FullName, "Testbed.sln")))
        {
            directory = directory.Parent;
        }

        return directory?.FullName
            ?? throw new InvalidOperationException("Testbed.sln is in no directory above the tests");
    }
}
