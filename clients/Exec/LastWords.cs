using System.Text;

namespace Testbed.Clients.Exec;

/// <summary>Keeps the tail of a program's standard error, and optionally copies the stream to a log file.</summary>
internal sealed class LastWords
{
    private const int KeptBytes = 4096;
    private const int MaxShown = 200;
    private const long MaxLogged = 64L * 1024 * 1024;

    private static readonly string[] Causes =
        ["error", "exception", "panic", "fatal", "fail", "refused", "denied", "not found", "cannot"];

    private readonly byte[] _kept = new byte[KeptBytes];
    private int _length;

    /// <summary>
    /// The last line that looks like an error or, failing that, the last line. Empty if there was no output. Some
    /// interpreters print more after the error, such as their version.
    /// </summary>
    public string Line
    {
        get
        {
            string text;
            lock (_kept)
            {
                text = Encoding.UTF8.GetString(_kept, 0, _length);
            }

            var lines = text.Split(
                '\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
            return Plain(lines.LastOrDefault(SoundsLikeCause) ?? lines.LastOrDefault() ?? "");
        }
    }

    /// <summary>Prepares text for a one-line message by replacing control characters and truncating it.</summary>
    public static string Plain(string text)
    {
        var plain = string.Concat(text.Select(letter => char.IsControl(letter) ? ' ' : letter)).Trim();
        return plain.Length <= MaxShown ? plain : string.Concat(plain.AsSpan(0, MaxShown), "...");
    }

    /// <summary>
    /// Reads the stream to its end, even after the log is full. Otherwise the program would block on the pipe.
    /// </summary>
    public void Follow(Stream from, FileStream? log)
    {
        var buffer = new byte[KeptBytes];
        while (from.Read(buffer) is > 0 and var count)
        {
            Keep(buffer.AsSpan(0, count));
            if (log is { Position: < MaxLogged })
            {
                log = TryWrite(log, buffer.AsSpan(0, count)) ? log : null;
            }
        }
    }

    private static bool SoundsLikeCause(string line) =>
        Causes.Any(cause => line.Contains(cause, StringComparison.OrdinalIgnoreCase));

    private static bool TryWrite(FileStream log, ReadOnlySpan<byte> said)
    {
        try
        {
            log.Write(said);
            log.Flush();
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    private void Keep(ReadOnlySpan<byte> said)
    {
        lock (_kept)
        {
            var over = Math.Min(_length, Math.Max(0, _length + said.Length - KeptBytes));
            _kept.AsSpan(over, _length - over).CopyTo(_kept);
            _length -= over;
            said.CopyTo(_kept.AsSpan(_length));
            _length += said.Length;
        }
    }
}
