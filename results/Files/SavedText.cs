using System.Text;
using System.Text.Unicode;

namespace Testbed.Results;

/// <summary>Reads text files that users write or edit, detecting the encoding.</summary>
public static class SavedText
{
    // Java reads property files as Latin-1. Windows-1252 is Latin-1 plus typographic dashes and quotes.
    private static readonly Encoding OfWindows = CodePagesEncodingProvider.Instance.GetEncoding(1252)!;

    /// <summary>
    /// Reads a small hand-written file. I/O errors such as <see cref="IOException"/> propagate. If the file is too
    /// large or is an unusable pipe, throws the exception that <paramref name="wrong"/> creates from the reason.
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
            : throw wrong("is too large: the limit is " + (maxKibibytes < 1024
                ? FormattableString.Invariant($"{maxKibibytes} KiB")
                : FormattableString.Invariant($"{maxKibibytes / 1024} MiB")));
    }

    /// <summary>
    /// Decodes text, detecting the encoding from the byte-order mark or the position of zero bytes. Otherwise uses
    /// UTF-8 if it is valid, and Windows-1252 if not.
    /// </summary>
    /// <param name="bytes">The whole file, which must begin with an ASCII character or a byte-order mark.</param>
    /// <param name="mayBeCut">True if the last line may be truncated in the middle of a character.</param>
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

    /// <summary>Reads one of a run's files. Throws <see cref="ResultsException"/> on failure.</summary>
    internal static string Read(string path, int maxMebibytes)
    {
        try
        {
            using var file = PartialFile.OpenRead(path);
            using var bytes = new MemoryStream();
            var limit = (long)maxMebibytes << 20;
            var length = file.CanSeek ? file.Length : 0;
            var buffer = new byte[1 << 16];

            // A pipe or a device has no length, and may have no end.
            while (length <= limit && file.Read(buffer) is > 0 and var count)
            {
                bytes.Write(buffer, 0, count);
                length = Math.Max(length, bytes.Length);
            }

            return length <= limit ? Decode(bytes.ToArray(), mayBeCut: true) : throw new ResultsException(
                FormattableString.Invariant($"{path} is too large: the limit is {maxMebibytes} MiB"));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ResultsException($"Cannot read {path}: {e.Message.ReplaceLineEndings(" ")}", e);
        }
    }
}
