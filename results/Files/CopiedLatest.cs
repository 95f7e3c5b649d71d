using System.Security.Cryptography;

namespace Testbed.Results;

/// <summary>
/// Handles a directory named <c>latest</c>. Archives and CI artifacts turn the link into a copy of the run that was the
/// newest then.
/// </summary>
internal static class CopiedLatest
{
    public static bool IsAt(string path) =>
        new DirectoryInfo(path) is { Name: RunDirectory.LatestName, Exists: true, LinkTarget: null };

    /// <summary>Returns the newest of the copy and the runs beside it. The original goes before its copy.</summary>
    public static RunDirectory Newest(RunDirectory copy) => RunDirectory.List(Path.GetDirectoryName(copy.FullPath)!)
        .Append(copy).MaxBy(run => ManifestOf(run)?.StartedUtc ?? "", StringComparer.Ordinal)!;

    /// <summary>Frees the name for a new link, and loses no file. A directory that holds no run stays.</summary>
    public static void MoveAside(RunDirectory copy)
    {
        if (ManifestOf(copy)?.RunId is not { } id || id != Path.GetFileName(id)
            || id is "" or "." or ".." or RunDirectory.LatestName)
        {
            return;
        }

        var original = Path.Combine(Path.GetDirectoryName(copy.FullPath)!, id);
        if (!Directory.Exists(original))
        {
            Directory.Move(copy.FullPath, original);
        }
        else if (new DirectoryInfo(copy.FullPath).EnumerateFiles("*", SearchOption.AllDirectories).All(IsInOriginal))
        {
            Directory.Delete(copy.FullPath, recursive: true);
        }
        else
        {
            Directory.Move(copy.FullPath, Path.Combine(original, "copy-" + Path.GetRandomFileName()));
        }

        bool IsInOriginal(FileInfo file)
        {
            var twin = new FileInfo(Path.Combine(original, Path.GetRelativePath(copy.FullPath, file.FullName)));
            return twin.Exists && twin.Length == file.Length && HashOf(twin).SequenceEqual(HashOf(file));
        }
    }

    private static byte[] HashOf(FileInfo file)
    {
        using var stream = file.OpenRead();
        return SHA256.HashData(stream);
    }

    private static Manifest? ManifestOf(RunDirectory run)
    {
        try
        {
            return run.ReadManifest();
        }
        catch (ResultsException)
        {
            return null;
        }
    }
}
