namespace Testbed.Harness.Docker.Images;

/// <summary>One file of an image.</summary>
/// <param name="Path">The path in the image, without a leading slash.</param>
/// <param name="Executable">Whether the file gets execute permission.</param>
internal readonly record struct ImageFile(string Path, string Source, bool Executable)
{
    /// <summary>The suffixes of files to omit: symbols, documentation, and debugger and profiler support.</summary>
    private static readonly string[] NotNeeded =
    [
        ".pdb", ".xml", "libmscordbi.so", "libmscordaccore.so", "libcoreclrtraceptprovider.so", "createdump",
    ];

    /// <summary>Returns the files of a directory that are needed at run time. Skips subdirectories.</summary>
    public static IEnumerable<ImageFile> Of(string directory, string inImage) =>
        Directory.EnumerateFiles(directory).Order(StringComparer.Ordinal)
            .Where(file => !Array.Exists(NotNeeded, end => file.EndsWith(end, StringComparison.Ordinal)))
            .Select(file => new ImageFile(
                $"{inImage}/{System.IO.Path.GetFileName(file)}", file, IsNative(file)));

    /// <summary>Checks for the ELF magic number, since a file may have lost its execute permission.</summary>
    public static bool IsNative(string file)
    {
        Span<byte> start = stackalloc byte[4];
        using var stream = File.OpenRead(file);
        return stream.ReadAtLeast(start, start.Length, throwOnEndOfStream: false) == start.Length
            && start.SequenceEqual("\u007fELF"u8);
    }
}
