using System.Collections.ObjectModel;
using System.Text.RegularExpressions;
using Testbed.Harness.Clusters;
using Testbed.Harness.Machine;

namespace Testbed.Harness.Docker.Images;

/// <summary>
/// Asks the dynamic loader which shared libraries a set of native files depends on. The result includes the loader.
/// </summary>
internal static partial class LoaderClosure
{
    private static readonly string[] Loaders =
    [
        "/lib64/ld-linux-x86-64.so.2", "/lib/ld-linux-aarch64.so.1", "/lib/ld-musl-x86_64.so.1",
        "/lib/ld-musl-aarch64.so.1",
    ];

    /// <summary>
    /// Returns the libraries under the paths that programs load them from. Throws <see cref="ClusterStartException"/>
    /// if this machine has no known loader.
    /// </summary>
    public static IReadOnlyList<ImageFile> Of(IEnumerable<string> nativeFiles)
    {
        var loader = Loaders.FirstOrDefault(File.Exists) ?? throw new ClusterStartException(
            "cannot find the dynamic loader on this machine; specify an image with --node-image");
        return
        [
            .. nativeFiles.SelectMany(file => Needed(loader, file)).Append(loader).Distinct()
                .Order(StringComparer.Ordinal).Select(InImage),
        ];
    }

    /// <summary>
    /// Places a library in the image. Conda's programs find theirs through <c>$ORIGIN/../lib</c>, which becomes
    /// <c>/lib</c> because the image has the program in its root directory.
    /// </summary>
    internal static ImageFile InImage(string library)
    {
        var isRelative = library.Contains("/../", StringComparison.Ordinal);
        var path = isRelative ? "lib/" + Path.GetFileName(library) : library[1..];
        return new ImageFile(path, library, Executable: true);
    }

    private static IEnumerable<string> Needed(string loader, string file)
    {
        var listed = ProgramRun.RunAsync(
            [loader, "--list", Path.GetFullPath(file)], "/", ReadOnlyDictionary<string, string>.Empty,
            CancellationToken.None).GetAwaiter().GetResult();
        return listed.ExitCode == 0 ? Library().Matches(listed.Output).Select(line => line.Groups[1].Value)
            : throw new ClusterStartException($"cannot list the shared libraries that {file} depends on: {listed.LastLine}");
    }

    /// <summary>
    /// Matches the path in a line of loader output: <c>libc.so.6 =&gt; /lib/.../libc.so.6 (0x7f...)</c>.
    /// </summary>
    [GeneratedRegex(@"=> (/.*) \(0x")]
    private static partial Regex Library();
}
