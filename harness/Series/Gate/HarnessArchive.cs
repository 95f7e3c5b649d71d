using System.Formats.Tar;
using System.IO.Compression;
using System.Runtime.InteropServices;
using System.Text;

namespace Testbed.Harness.Series.Gate;

/// <summary>
/// Packs this harness for Linux in the same layout as <c>pack.sh</c>, with a <c>harness</c> launcher script.
/// </summary>
internal static class HarnessArchive
{
    private const UnixFileMode Runnable = (UnixFileMode)0b111_101_101;

    /// <summary>
    /// True if the archive targets arm64. A harness on Linux may contain binaries for its own architecture only; on
    /// other systems it is portable.
    /// </summary>
    public static bool IsForArm =>
        OperatingSystem.IsLinux() && RuntimeInformation.ProcessArchitecture == Architecture.Arm64;

    public static void Write(Stream to)
    {
        var root = AppContext.BaseDirectory;
        using var zip = new GZipStream(to, CompressionLevel.Optimal, leaveOpen: true);
        using var tar = new TarWriter(zip);
        var start = File.Exists(Path.Combine(root, "libcoreclr.so")) ? "\"$here/harness\"" : "dotnet \"$here/harness.dll\"";
        var script = $"#!/bin/sh\nhere=$(dirname -- \"$0\")/testbed\nexec {start} \"$@\"\n";
        Add("harness", new MemoryStream(Encoding.UTF8.GetBytes(script)));
        foreach (var file in Directory.GetFiles(root, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal))
        {
            var name = Path.GetRelativePath(root, file).Replace('\\', '/');
            var isNeeded = Path.GetExtension(name) is not (".pdb" or ".xml");
            if (isNeeded && (name.Split('/') is not ["runtimes", var platform, ..]
                || platform is "unix" or "linux" || platform == (IsForArm ? "linux-arm64" : "linux-x64")))
            {
                Add("testbed/" + name, File.OpenRead(file));
            }
        }

        // Use a fixed timestamp, so that packing the same harness again produces no change in git.
        void Add(string name, Stream data)
        {
            using (data)
            {
                tar.WriteEntry(new UstarTarEntry(TarEntryType.RegularFile, name)
                {
                    DataStream = data, Mode = Runnable, ModificationTime = DateTimeOffset.UnixEpoch,
                });
            }
        }
    }
}
