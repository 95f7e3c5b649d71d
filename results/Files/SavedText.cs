using System.Text;
using System.Text.Unicode;

namespace Testbed.Results;

/// <summary>
/// The text of files that people write or save again, in whatever encoding their program likes.
/// </summary>
public static class SavedText
{
    // Java takes property files for Latin-1; this is that, with the dashes and quotes that Windows adds.
    private static readonly Encoding OfWindows = CodePagesEncodingProvider.Instance.GetEncoding(1252)!;

    /// <summary>
    /// A file that somebody wrote by hand. Throws <see cref="IOException"/> or its like when it cannot be
    /// read, and what <paramref name="wrong"/> makes of a phrase when it is no such file.
    /// </summary>
    public static string ReadShort(
        string path, int maxKibibytes, Func<string, Exception> wrong, bool takesPipes = true)
    {
        using var file = PartialFile.OpenRead(path);
        var bytes = new byte[(maxKibibytes * 1024) + 1];
        var length = takesPipes || file.CanSeek
            ? file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false) : 0;
        return length == 0 && !file.CanSeek ? throw wrong("is a pipe, which can be read only once; save it as a file")
            : length < bytes.Length ? Decode(bytes[..length])
            : throw wrong("is too large for this kind of file: more than " + (maxKibibytes < 1024
                ? FormattableString.Invariant($"{maxKibibytes} KiB")
                : FormattableString.Invariant($"{maxKibibytes / 1024} MiB")));
    }

    /// <summary>By the byte-order mark, else by where zeros stand, else as UTF-8, else as Latin-1.</summary>
    /// <param name="bytes">The whole file, which begins with an ASCII character or a mark.</param>
    /// <param name="mayBeCut">Its last line may end in half a character.</param>
    public static string Decode(byte[] bytes, bool mayBeCut = false)
    {
        var whole = mayBeCut ? bytes.AsSpan(..(bytes.AsSpan().LastIndexOf((byte)'\n') + 1)) : bytes;
        var withoutMark = bytes switch
        {
            [0, not 0, ..] => Encoding.BigEndianUnicode,
            [not 0, 0, ..] => Encoding.Unicode,
            _ => Utf8.IsValid(whole) ? Encoding.UTF8 : OfWindows,
        };
        using var reader = new StreamReader(new MemoryStream(bytes), withoutMark);
        return reader.ReadToEnd().TrimStart('\uFEFF');
    }

    /// <summary>A file of a run. Throws <see cref="ResultsException"/> when it cannot be read.</summary>
    internal static string Read(string path)
    {
        try
        {
            using var file = PartialFile.OpenRead(path);
            using var bytes = new MemoryStream();
            file.CopyTo(bytes);
            return Decode(bytes.ToArray(), mayBeCut: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ResultsException($"Cannot read {path}: {e.Message.ReplaceLineEndings(" ")}", e);
        }
    }
}
