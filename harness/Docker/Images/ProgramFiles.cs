using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Containers;
using Testbed.Harness.Clusters.Processes;

namespace Testbed.Harness.Docker.Images;

/// <summary>
/// The files that a program needs to run in an otherwise empty image: the program, this machine's .NET runtime for a
/// JIT build, and the system libraries they depend on.
/// </summary>
/// <param name="Entry">The command that starts the program in the image.</param>
/// <param name="Build">How the program was compiled; see <see cref="ProgramBuild"/>.</param>
internal sealed record ProgramFiles(IReadOnlyList<ImageFile> Files, IReadOnlyList<string> Entry, string Build)
{
    /// <summary>
    /// The health check command, which probes the port that all node images use. Null if the program has no health
    /// check. Compose files rely on this, because only the image knows the program's path.
    /// </summary>
    public IReadOnlyList<string>? Health => Path.GetFileNameWithoutExtension(Entry[^1]) == "testbed-node"
        ? [.. Entry, "--health", "127.0.0.1:7000"]
        : null;

    /// <summary>The value of the image's title label.</summary>
    public string Title { get; init; } = "testbed-node";

    public string WorkDirectory { get; init; } = ContainerLayout.DataDirectory[1..];

    /// <summary>Whether the container starts as root instead of as an unprivileged user.</summary>
    public bool BeginsAsRoot { get; init; }

    /// <summary>Environment variables to set in addition to those common to all images.</summary>
    public IReadOnlyList<string> Variables { get; init; } = [];

    /// <summary>
    /// Collects a program's files: the binary of a native program, or the whole directory of a managed one.
    /// </summary>
    /// <param name="program">The local path of the program or its assembly. Null selects the built-in node.</param>
    public static ProgramFiles Of(string? program)
    {
        RequireLinux();
        program ??= NodeProgram.Command(null)[^1];
        var directory = Path.GetDirectoryName(Path.GetFullPath(program))!;
        var name = Path.GetFileNameWithoutExtension(program);
        return File.Exists(Path.Combine(directory, name + ".dll")) ? Compiled(directory, name) : Native(program);
    }

    /// <summary>Returns a copy that also has the given native tools on its PATH. Scripts are skipped.</summary>
    public ProgramFiles With(IEnumerable<string> tools) => this with
    {
        Files = [.. tools.Where(ImageFile.IsNative).Distinct().SelectMany(tool => Native(tool).Files)
            .Concat(Files).DistinctBy(file => file.Path)],
    };

    /// <summary>
    /// Throws unless this machine runs Linux: images are built from local binaries, and containers need Linux ones.
    /// </summary>
    public static void RequireLinux()
    {
        if (!OperatingSystem.IsLinux())
        {
            throw new ClusterStartException(
                "the harness can build images only on Linux: build one with 'docker build -f compose/Dockerfile -t "
                + "testbed-node:local .' and pass --node-image testbed-node:local");
        }
    }

    /// <summary>Returns true if a managed program needs ASP.NET Core.</summary>
    public static bool IsServer(string directory, string name) =>
        File.ReadAllText(Path.Combine(directory, name + ".runtimeconfig.json"))
            .Contains("Microsoft.AspNetCore.App", StringComparison.Ordinal);

    public static IReadOnlyList<ImageFile> WithLibraries(IEnumerable<ImageFile> files)
    {
        ImageFile[] all = [.. files, .. OpenSsl()];
        var needed = LoaderClosure.Of(all.Where(file => file.Executable).Select(file => file.Source));
        return [.. all.Concat(needed).DistinctBy(file => file.Path)];
    }

    /// <summary>Finds OpenSSL. .NET loads it on demand for hashing and TLS, so the loader does not list it.</summary>
    private static IEnumerable<ImageFile> OpenSsl() => LoaderClosure.Of(["/bin/sh"])
        .Select(library => Path.GetDirectoryName(library.Source)!).Distinct()
        .SelectMany(directory => new[] { "libssl.so.3", "libssl.so.1.1" }.Select(n => Path.Combine(directory, n)))
        .Where(File.Exists).Take(1)
        .Select(path => new ImageFile(path[1..], path, Executable: true));

    private static ProgramFiles Native(string program)
    {
        var name = Path.GetFileName(program);
        return new ProgramFiles(
            WithLibraries([new ImageFile(name, program, Executable: true)]), ["/" + name], ProgramBuild.Aot);
    }

    private static ProgramFiles Compiled(string directory, string name)
    {
        List<ImageFile> files =
            [.. ImageFile.Of(directory, "app"), .. RuntimeFiles.Of(IsServer(directory, name))];
        return new ProgramFiles(
            WithLibraries(files), [ContainerLayout.Dotnet, $"/app/{name}.dll"],
            ProgramBuild.Of(Path.Combine(directory, name + ".dll")));
    }
}
