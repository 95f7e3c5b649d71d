using System.Globalization;
using Testbed.Workloads;

namespace Testbed.Harness.Runs.Specs;

/// <summary>Reads short files that people write by hand, however they were saved.</summary>
internal static class TypedFile
{
    private const int MostBytes = 1 << 20;
    private static readonly string[] Comments = ["#", "!", ";", "//"];

    /// <summary>The text; throws <see cref="UsageException"/> with one line.</summary>
    /// <param name="option">The option that names the file.</param>
    /// <param name="path">The file as it was typed.</param>
    /// <param name="folder">Where relative paths begin.</param>
    public static string Read(Flag option, string path, string folder)
    {
        if (Directory.Exists(Path.Combine(folder, path)))
        {
            throw Wrong("is a directory; name a file");
        }

        try
        {
            using var file = File.OpenRead(Path.GetFullPath(path, folder));
            var bytes = new byte[MostBytes + 1];
            var length = file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
            return length == 0 && !file.CanSeek
                ? throw Wrong("is a pipe, which can be read only once; save it as a file")
                : length <= MostBytes
                ? WorkloadFile.Decode(bytes.AsSpan(0, length))
                : throw Wrong("is another kind of file: it has more than 1 MiB");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw Wrong($"cannot be read: {e.Message.ReplaceLineEndings(" ")}");
        }

        UsageException Wrong(string why) => new($"{option.Name}: {path} {why}", option);
    }

    /// <summary>The lines of a text that say something, with their places: no comments, no blanks.</summary>
    /// <param name="file">What places call the file.</param>
    /// <param name="text">Its text.</param>
    public static IEnumerable<(string Place, string Line)> Lines(string file, string text) =>
        from numbered in text.ReplaceLineEndings("\n").Split('\n').Index()
        let line = numbered.Item.Trim().Trim('\uFEFF')
        where line is not ("" or "---")
            && !Comments.Any(mark => line.StartsWith(mark, StringComparison.Ordinal))
        select (string.Create(CultureInfo.InvariantCulture, $"{file}:{numbered.Index + 1}"), line);
}
