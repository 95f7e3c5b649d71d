using System.Globalization;
using Testbed.Results;

namespace Testbed.Harness.Machine.Usage;

/// <summary>Reads short hand-written text files, regardless of their encoding and line endings.</summary>
internal static class UserTextFile
{
    private static readonly string[] Comments = ["#", "!", ";", "//"];

    /// <summary>Reads the file given by an option. Throws <see cref="UsageException"/> on failure.</summary>
    public static string Read(INamedOption option, string path, string directory) =>
        Read(Path.Combine(directory, path), $"{option.Name}: {path}", 1024, option);

    /// <summary>Reads a file, referring to it as <paramref name="name"/> in error messages.</summary>
    public static string Read(string path, string name, int maxKibibytes, params INamedOption[] about)
    {
        try
        {
            return Directory.Exists(path) ? throw Wrong("is a directory; expected a file")
                : SavedText.ReadShort(path, maxKibibytes, Wrong);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw Wrong($"cannot be read: {e.Message.ReplaceLineEndings(" ")}");
        }

        UsageException Wrong(string why) => new($"{name} {why}", about);
    }

    /// <summary>Returns true for a file with content, and false for a pipe or a device.</summary>
    public static bool IsStored(string path)
    {
        try
        {
            var file = new FileInfo(path);
            var target = file.LinkTarget is null ? file : file.ResolveLinkTarget(returnFinalTarget: true);
            return target is FileInfo { Exists: true, Length: > 0 };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return false;
        }
    }

    /// <summary>Returns the lines with their file:line locations, skipping comments and blank lines.</summary>
    public static IEnumerable<(string Place, string Line)> Lines(string file, string text) =>
        from numbered in text.ReplaceLineEndings("\n").Split('\n').Index()
        let line = numbered.Item.Trim().Trim('\uFEFF')
        where line is not ("" or "---")
            && !Comments.Any(mark => line.StartsWith(mark, StringComparison.Ordinal))
        select (string.Create(CultureInfo.InvariantCulture, $"{file}:{numbered.Index + 1}"), line);
}
