using ArchUnitNET.Domain;
using ArchUnitNET.Domain.Dependencies;
using ArchUnitNET.Loader;
using Testbed.Harness;

namespace Testbed.Tests.Unit.Architecture;

/// <summary>The engine's parts are layers, and each uses only those below it.</summary>
public sealed class EngineLayerTests
{
    private const int MaxLines = 12_000;

    /// <summary>The parts from the bottom up, as docs/design/architecture.md draws them.</summary>
    private static readonly string[] Parts =
        ["Machine", "Stores", "Clusters", "Load", "Options", "Attached", "Planning", "Runs", "Series"];

    private static readonly string[] ApiFiles = ["IStoreClient", "RunSpec", "RunSpec.Values", "StoreSpec", "UsageException"];

    /// <summary>The layers by file name, for the library's API, whose namespace names no part.</summary>
    private static readonly ILookup<string, int> FileLayers = Parts.Index()
        .SelectMany(part => FilesOf(part.Item), (part, file) => (Layer: part.Index, File: file))
        .ToLookup(each => Path.GetFileNameWithoutExtension(each.File), each => each.Layer);

    internal static IEnumerable<string> Directories => Parts.Select(DirectoryOf);

    public static TheoryData<string> EachPart => [.. Parts];

    [Fact]
    public void No_part_of_the_engine_uses_a_higher_one()
    {
        var engine = new ArchLoader().LoadAssembly(typeof(Runner).Assembly).Build();
        var types = engine.Types.Where(type => LayerOf(type) >= 0).ToList();

        // The loader confuses type parameters of the same name in the generated JSON contexts.
        var upward = from type in types
                     from dependency in type.Dependencies
                     where dependency.Target is not GenericParameter
                     where LayerOf(dependency.Target) > LayerOf(type)
                     select $"{type.FullName} uses {dependency.Target.FullName}";

        Assert.Equal(Parts.Length, types.Select(LayerOf).Distinct().Count());
        Assert.All(upward.Distinct(), Assert.Fail);
    }

    /// <summary>Data flows one way: plan, runs, samples, verdicts, report.</summary>
    [Fact]
    public void The_engine_uses_the_reports_only_to_print_what_it_has_decided()
    {
        string[] writers = ["RunSummary", "FindingDirectory"];
        string[] passedOn = ["ChartPainter", "SummaryForm"];
        var engine = new ArchLoader().LoadAssembly(typeof(Runner).Assembly).Build();
        var uses = (from type in engine.Types
                    from use in type.Dependencies
                    where use.Target.FullName.StartsWith("Testbed.Reports.", StringComparison.Ordinal)
                    select use).ToList();

        var wrong = uses.Where(use => !IsWriter(use.Origin.FullName.Split('.', '+'))
            && !passedOn.Contains(use.Target.Name) && !OnlyWords(use));

        Assert.Contains(uses, use => use.Target.Name == "ComparisonReport");
        Assert.Empty(wrong.Select(use => $"{use.Origin.FullName} uses {use.Target.FullName}").Distinct());

        bool IsWriter(string[] names) =>
            names.Any(name => name.EndsWith("Executor", StringComparison.Ordinal) || writers.Contains(name));

        static bool OnlyWords(ITypeDependency use) => use.Target.Namespace.FullName == "Testbed.Reports.Text"
            && use is not MethodCallDependency { TargetMember: MethodMember { ReturnType.Name: "Boolean" } };
    }

    /// <summary>This reads the source, since the compiled code no longer says where a constant came from.</summary>
    [Fact]
    public void The_engine_knows_the_clients_of_servers_only_by_what_they_declare()
    {
        // This finds a using directive, an alias, and a name that is qualified fully or in part.
        const string ClientNamespace = @"\bClients\.(Etcd|Mongo|MySql|Nats|Postgres|Resp|Sql)\b";

        Assert.All(Parts.SelectMany(FilesOf), file => Assert.DoesNotMatch(ClientNamespace, File.ReadAllText(file)));
    }

    /// <summary>
    /// The test of the layers goes by namespaces. An analyzer checks them, but a wrong setting silently disables it.
    /// </summary>
    [Fact]
    public void The_namespace_of_every_file_is_its_directory_unless_it_is_the_librarys_API() =>
        Assert.All(Parts.SelectMany(FilesOf), file =>
        {
            var directory = Path.GetRelativePath(DirectoryOf(""), Path.GetDirectoryName(file)!);
            var expected = "Testbed.Harness";
            if (!ApiFiles.Contains(Path.GetFileNameWithoutExtension(file)))
            {
                expected += "." + directory.Replace(Path.DirectorySeparatorChar, '.');
            }

            // .NET looks for a startup hook in the global namespace.
            string[] declaration = file.EndsWith("StartupHook.cs", StringComparison.Ordinal) ? [] : [$"namespace {expected};"];
            Assert.Equal(declaration, File.ReadLines(file).Where(line => line.StartsWith("namespace ", StringComparison.Ordinal)));
        });

    [Theory]
    [MemberData(nameof(EachPart))]
    public void A_part_is_small_and_its_folders_have_no_folders(string part)
    {
        var lines = FilesOf(part).Sum(file => File.ReadLines(file).Count());

        Assert.InRange(lines, 1, MaxLines);
        Assert.Empty(Directory.EnumerateDirectories(DirectoryOf(part)).SelectMany(Directory.EnumerateDirectories));
    }

    private static string DirectoryOf(string part) => Path.Combine(ProjectReferenceTests.Root, "harness", part);

    private static IEnumerable<string> FilesOf(string part) =>
        Directory.EnumerateFiles(DirectoryOf(part), "*.cs", SearchOption.AllDirectories);

    /// <summary>Returns -1 for a type outside the parts.</summary>
    private static int LayerOf(IType type) => type.Namespace?.FullName.Split('.') switch
    {
        ["Testbed", "Harness", var part, ..] => Array.IndexOf(Parts, part),
        ["Testbed", "Harness"] => FileLayers[type.Name].FirstOrDefault(-1),
        _ => -1,
    };
}
