using Testbed.Harness.Clusters.Containers;
using Testbed.Harness.Clusters.Processes;

namespace Testbed.Harness.Clusters.Docker.Images;

/// <summary>
/// What an image must hold so that one of our programs runs in it with nothing else: the program; for a build
/// that the runtime compiles also this machine's .NET; and the system libraries they need.
/// </summary>
/// <param name="Entry">The command that starts the program in the image.</param>
/// <param name="Build">How it was compiled, see <see cref="ProgramBuild"/>.</param>
internal sealed record ProgramFiles(IReadOnlyList<ImageFile> Files, IReadOnlyList<string> Entry, string Build)
{
    /// <summary>
    /// The command that tells whether a node in a container serves, on the port that all images agree on;
    /// null for programs that cannot be asked. Compose files leave it to the image, which knows where its
    /// program is.
    /// </summary>
    public IReadOnlyList<string>? Health => Path.GetFileNameWithoutExtension(Entry[^1]) == "testbed-node"
        ? [.. Entry, "--health", "127.0.0.1:7000"]
        : null;

    /// <summary>What the image is called in its own label.</summary>
    public string Title { get; init; } = "testbed-node";

    public string WorkDirectory { get; init; } = ContainerLayout.DataDirectory[1..];

    /// <summary>Whether it begins as root; otherwise it is nobody in particular.</summary>
    public bool BeginsAsRoot { get; init; }

    /// <summary>Variables of its environment besides those that every image has.</summary>
    public IReadOnlyList<string> Variables { get; init; } = [];

    /// <summary>
    /// The files of a program: a native one stands alone, one with an assembly beside it brings its directory.
    /// </summary>
    /// <param name="program">Path of the program or of its assembly on this machine; null: the node's.</param>
    public static ProgramFiles Of(string? program)
    {
        RequireLinux();
        program ??= NodeProgram.Command(null)[^1];
        var directory = Path.GetDirectoryName(Path.GetFullPath(program))!;
        var name = Path.GetFileNameWithoutExtension(program);
        return File.Exists(Path.Combine(directory, name + ".dll")) ? Compiled(directory, name) : Native(program);
    }

    /// <summary>With further programs of this machine, which are found by their names. Scripts stay out.</summary>
    public ProgramFiles With(IEnumerable<string> tools) => this with
    {
        Files = [.. tools.Where(ImageFile.IsNative).Distinct().SelectMany(tool => Native(tool).Files)
            .Concat(Files).DistinctBy(file => file.Path)],
    };

    /// <summary>Images hold programs of this machine, and engines run those of Linux.</summary>
    public static void RequireLinux()
    {
        if (!OperatingSystem.IsLinux())
        {
            throw new ClusterStartException(
                "the harness can build images only on Linux: build one with 'docker build -f compose/Dockerfile -t "
                + "testbed-node:local .' and pass --node-image testbed-node:local");
        }
    }

    /// <summary>Whether a program that the runtime compiles needs ASP.NET Core.</summary>
    public static bool IsServer(string directory, string name) =>
        File.ReadAllText(Path.Combine(directory, name + ".runtimeconfig.json"))
            .Contains("Microsoft.AspNetCore.App", StringComparison.Ordinal);

    public static IReadOnlyList<ImageFile> WithLibraries(IEnumerable<ImageFile> files)
    {
        ImageFile[] all = [.. files, .. OpenSsl()];
        var needed = LoaderClosure.Of(all.Where(file => file.Executable).Select(file => file.Source));
        return [.. all.Concat(needed).DistinctBy(file => file.Path)];
    }

    /// <summary>.NET hashes and speaks TLS with it, and looks for it only when it does.</summary>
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
