using System.Globalization;
using System.Net;

namespace Testbed.Clients.Resp;

/// <summary>Slots of Redis Cluster and their primary, as one node sees them.</summary>
/// <param name="Epoch">Of two claims on a slot, that with the higher one holds.</param>
/// <param name="IsOwn">The node is that primary.</param>
/// <param name="IsReplicated">The node is a replica of that primary.</param>
internal sealed record HashSlots(int First, int Last, DnsEndPoint Primary, long Epoch, bool IsOwn, bool IsReplicated)
{
    public const int Count = 16384;

    /// <summary>The CRC-16 (XMODEM) of the key, or of what it has in its first braces.</summary>
    public static int Of(ReadOnlySpan<byte> key)
    {
        if (key.IndexOf((byte)'{') + 1 is > 0 and var open && key[open..].IndexOf((byte)'}') is > 0 and var length)
        {
            key = key.Slice(open, length);
        }

        var crc = 0;
        foreach (var each in key)
        {
            var top = (crc >> 8) ^ each;
            top ^= top >> 4;
            crc = ((crc << 8) ^ (top << 12) ^ (top << 5) ^ top) & 0xFFFF;
        }

        return crc % Count;
    }

    /// <summary>Reads the reply to <c>CLUSTER NODES</c>, without slots that are on their way.</summary>
    public static HashSlots[] Parse(string nodes, DnsEndPoint asked)
    {
        // id, address, flags, id of its primary, ping, pong, epoch, link, slots
        var lines = nodes.Split('\n').Select(line => line.Trim().Split(' ')).Where(line => line.Length >= 8).ToList();
        var self = lines.Find(line => line[2].Split(',').Contains("myself"));
        return
        [
            .. from line in lines
               let primary = Address(line[1].Split('@', ',')[0], asked)
               where primary is not null
               from range in line[8..].Select(slots => slots.Split('-'))
               let first = Number(range[0])
               let last = Number(range[^1])
               where first >= 0 && first <= last && last < Count
               select new HashSlots((int)first, (int)last, primary, Number(line[6]), line == self, line[0] == self?[3]),
        ];
    }

    /// <summary>Reads host:port as a node writes it: IPv6 has no brackets, and no host means the node's own.</summary>
    public static DnsEndPoint? Address(string text, DnsEndPoint asked) =>
        text.LastIndexOf(':') is >= 0 and var colon && Number(text[(colon + 1)..]) is > 0 and <= 65535 and var port
            ? new DnsEndPoint(colon == 0 ? asked.Host : text[..colon], (int)port) : null;

    public static long Number(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : -1;
}
