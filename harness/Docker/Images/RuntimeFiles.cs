using System.Runtime.InteropServices;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Containers;
using Testbed.Harness.Machine.Processes;

namespace Testbed.Harness.Docker.Images;

/// <summary>Collects this machine's .NET runtime files for the image of a managed program.</summary>
internal static class RuntimeFiles
{
    private const string DirectoryPath = ContainerLayout.DotnetRoot;

    /// <summary>Returns the host and the runtime, plus ASP.NET Core if <paramref name="web"/> is true.</summary>
    public static IReadOnlyList<ImageFile> Of(bool web)
    {
        var root = DotnetInstallation.Root ?? throw new ClusterStartException(
            "this harness has no .NET installation to copy into the image; pass --node-program with a native build, or --node-image");
        var runtime = Path.GetFileName(RuntimeEnvironment.GetRuntimeDirectory().TrimEnd('/'));
        var host = Newest(Path.Combine(root, "host", "fxr"));
        List<ImageFile> files =
        [
            new ImageFile(DirectoryPath + "/dotnet", Path.Combine(root, "dotnet"), Executable: true),
            .. ImageFile.Of(host, $"{DirectoryPath}/host/fxr/{Path.GetFileName(host)}"),
            .. ImageFile.Of(Path.Combine(root, "shared", "Microsoft.NETCore.App", runtime),
                $"{DirectoryPath}/shared/Microsoft.NETCore.App/{runtime}"),
        ];
        if (web)
        {
            var directory = Newest(Path.Combine(root, "shared", "Microsoft.AspNetCore.App"));
            files.AddRange(ImageFile.Of(
                directory, $"{DirectoryPath}/shared/Microsoft.AspNetCore.App/{Path.GetFileName(directory)}"));
        }

        return files;
    }

    /// <summary>Returns the newest version subdirectory with the same major version as the running .NET.</summary>
    private static string Newest(string directory)
    {
        var wanted = Environment.Version.Major;
        var found = Directory.Exists(directory)
            ? Directory.EnumerateDirectories(directory)
                .Select(d => (Path: d, Version: Version.TryParse(Path.GetFileName(d), out var v) ? v : null))
                .Where(d => d.Version?.Major == wanted).OrderByDescending(d => d.Version)
                .FirstOrDefault().Path
            : null;
        return found ?? throw new ClusterStartException(
            $"cannot find .NET {wanted} in {directory}; pass --node-program with a native build, or --node-image");
    }
}
