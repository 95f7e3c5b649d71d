using Testbed.Harness.Clusters.Containers;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Machine;
using Testbed.Harness.Machine.Processes;

namespace Testbed.Harness.Docker.Images;

/// <summary>
/// Collects the files for an image of the harness: the harness itself, the programs it starts (in the same layout), the
/// .NET runtime if needed, and a shell.
/// </summary>
internal static class HarnessFiles
{
    /// <summary>The directory where the user mounts a volume for the results.</summary>
    private const string WorkDirectory = "results";

    /// <summary>The shell and the commands needed to start nodes and to clean up after a killed harness.</summary>
    private static readonly string[] Commands = ["sh", "cat", "rm", "rmdir", "setsid"];

    /// <summary>Collects the files. If a node program is given, it replaces the one next to the harness.</summary>
    public static ProgramFiles Of(string? nodeProgram)
    {
        ProgramFiles.RequireLinux();
        var directory = Path.TrimEndingDirectorySeparator(AppContext.BaseDirectory);
        var node = NodeProgram.Command(nodeProgram)[^1];
        var link = LinkProgram.Command()[^1];
        var isCompiled = AssemblyOf(node) is not null;
        var needsRuntime = DotnetInstallation.Root is not null;
        var notices = Path.Combine(directory, "notices");
        List<ImageFile> files =
        [
            .. ImageFile.Of(directory, "app"), .. LibrariesBelow(directory),
            .. Directory.Exists(notices) ? ImageFile.Of(notices, "app/notices") : [],
            .. Program(node, "app/node", "testbed-node"), .. Program(link, "app/linkd", "testbed-linkd"),
            .. needsRuntime || isCompiled ? RuntimeFiles.Of(web: isCompiled) : [],
            .. Commands.Select(Find).OfType<ImageFile>(),
        ];
        return new ProgramFiles(
            ProgramFiles.WithLibraries(files),
            needsRuntime ? [ContainerLayout.Dotnet, "/app/harness.dll"] : ["/app/harness"],
            ProgramBuild.Of(Path.ChangeExtension(node, ".dll")))
        {
            Title = ContainerLayout.HarnessImage,
            WorkDirectory = WorkDirectory,
            BeginsAsRoot = true,
            Variables = [$"{DirectoryOwner.Variable}=/{WorkDirectory}"],
        };
    }

    /// <summary>
    /// Returns the files of a Testbed program, under the name that the harness expects. A JIT build omits its apphost,
    /// which would not find .NET in the image; the harness starts the assembly instead.
    /// </summary>
    internal static IEnumerable<ImageFile> Program(string program, string inImage, string name) =>
        AssemblyOf(program) is { } assembly
            ? ImageFile.Of(Path.GetDirectoryName(assembly)!, inImage)
                .Where(file => Path.GetFileName(file.Path) != Path.GetFileNameWithoutExtension(assembly))
            : [new ImageFile($"{inImage}/{name}", program, Executable: true)];

    /// <summary>Returns the path of a program's managed assembly, or null for a Native AOT build.</summary>
    private static string? AssemblyOf(string program)
    {
        var assembly = Path.ChangeExtension(program, ".dll");
        return File.Exists(assembly) ? assembly : null;
    }

    /// <summary>
    /// Returns the native libraries on this process's search path. A portable build keeps them in one subdirectory per
    /// platform.
    /// </summary>
    private static IEnumerable<ImageFile> LibrariesBelow(string directory) =>
        (AppContext.GetData("NATIVE_DLL_SEARCH_DIRECTORIES") as string ?? "")
            .Split(Path.PathSeparator).Select(Path.TrimEndingDirectorySeparator)
            .Where(below => below.StartsWith(directory + "/", StringComparison.Ordinal))
            .SelectMany(below => ImageFile.Of(below, "app/" + Path.GetRelativePath(directory, below)));

    private static ImageFile? Find(string command) =>
        new[] { "/bin", "/usr/bin" }.Select(directory => $"{directory}/{command}").FirstOrDefault(File.Exists)
            is { } path ? new ImageFile(path[1..], path, Executable: true) : null;
}
