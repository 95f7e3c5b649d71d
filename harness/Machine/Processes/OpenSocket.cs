using System.Globalization;
using System.Net;
using System.Runtime.InteropServices;
using System.Text.RegularExpressions;

namespace Testbed.Harness.Machine.Processes;

internal enum SocketRole
{
    Connected,
    Listening,
    Datagrams,
}

/// <summary>An entry in the socket tables under /proc/PID/net.</summary>
/// <param name="Inode">The inode in the format used by /proc/PID/fd, such as <c>socket:[4711]</c>.</param>
internal sealed partial record OpenSocket(SocketRole Role, IPEndPoint Local, IPEndPoint Remote, string Inode)
{
    public static IReadOnlyList<string> Tables { get; } = ["net/tcp", "net/tcp6", "net/udp", "net/udp6"];

    /// <summary>Parses the connected, listening and UDP sockets from the text of the tables.</summary>
    public static IEnumerable<OpenSocket> In(string tables) => Line().Matches(tables).Select(line => new OpenSocket(
        line.Groups["state"].Value switch
        {
            "01" => SocketRole.Connected,
            "0A" => SocketRole.Listening,
            _ => SocketRole.Datagrams,
        },
        EndOf(line.Groups["local"].Value), EndOf(line.Groups["remote"].Value),
        $"socket:[{line.Groups["inode"].Value}]"));

    /// <summary>
    /// Parses an endpoint such as <c>0100007F:1F90</c>. The address consists of 32-bit words in host byte order.
    /// </summary>
    private static IPEndPoint EndOf(string text)
    {
        uint[] words = [.. text[..^5].Chunk(8).Select(word => Hex(word))];
        var address = new IPAddress(MemoryMarshal.AsBytes(words.AsSpan()));
        return new(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address, (int)Hex(text.AsSpan()[^4..]));

        static uint Hex(ReadOnlySpan<char> digits) =>
            uint.Parse(digits, NumberStyles.HexNumber, CultureInfo.InvariantCulture);
    }

    // The five skipped columns are queues, timer, retransmits, user and timeout. State 07 (closed) appears only for
    // UDP.
    [GeneratedRegex(@"^ *\d+: (?<local>\w+:\w{4}) (?<remote>\w+:\w{4}) (?<state>01|0A|07)(?: +\S+){5} +(?<inode>\d+)", RegexOptions.Multiline)]
    private static partial Regex Line();
}
