using System.Globalization;
using System.Net.Sockets;
using System.Text;
using System.Threading.Channels;

namespace DotNextStore;

/// <summary>
/// A connection in Redis' protocol. Its commands run concurrently, and are answered in order. Latin-1 makes a
/// character of each byte, so keys and values are strings.
/// </summary>
internal static class RespConnection
{
    private const int MaxInFlight = 1024;
    private const int MaxWords = 16;
    private const int MaxWordBytes = 1 << 20;

    public static async Task ServeAsync(Socket socket, Func<string[], Task<string>> answer)
    {
        socket.NoDelay = true;
        await using var stream = new NetworkStream(socket, ownsSocket: true);
        using var reader = new StreamReader(stream, Encoding.Latin1, detectEncodingFromByteOrderMarks: false, 1 << 16);
        var answers = Channel.CreateBounded<Task<string>>(MaxInFlight);
        var sending = SendAsync(answers, stream);
        try
        {
            while (await ReadAsync(reader) is [_, ..] words)
            {
                await answers.Writer.WriteAsync(answer(words));
            }
        }
        catch (Exception gone) when (gone is IOException or FormatException or ChannelClosedException)
        {
            // The client has left, or speaks something else.
        }

        answers.Writer.TryComplete();
        await sending;
    }

    private static async Task SendAsync(Channel<Task<string>> answers, Stream stream)
    {
        try
        {
            await foreach (var answer in answers.Reader.ReadAllAsync())
            {
                await stream.WriteAsync(Encoding.Latin1.GetBytes(await answer));
            }
        }
        catch (IOException)
        {
            answers.Writer.TryComplete();
        }
    }

    /// <summary>An array of bulk strings, or a line of words as probes send it; null at the end.</summary>
    private static async Task<string[]?> ReadAsync(StreamReader reader)
    {
        var line = await reader.ReadLineAsync();
        if (line is not ['*', ..])
        {
            return line is "QUIT" ? null : line?.Split(' ');
        }

        var words = new string[Length(line, MaxWords)];
        for (var i = 0; i < words.Length; i++)
        {
            var word = new char[Length(await reader.ReadLineAsync(), MaxWordBytes) + 2];
            words[i] = await reader.ReadBlockAsync(word) == word.Length
                ? new string(word, 0, word.Length - 2) : throw new EndOfStreamException();
        }

        return words;
    }

    private static int Length(string? line, int max) =>
        line is ['*' or '$', .. var digits]
        && int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var length) && length <= max
            ? length : throw new FormatException();
}
