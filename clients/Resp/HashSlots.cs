using System.Globalization;
using System.Net;

namespace Testbed.Clients.Resp;

/// <summary>A range of Redis Cluster hash slots and its primary, as reported by one node.</summary>
/// <param name="Epoch">The config epoch. If two primaries claim a slot, the higher epoch wins.</param>
/// <param name="IsOwn">True if the reporting node is the primary.</param>
/// <param name="IsReplicated">True if the reporting node is a replica of the primary.</param>
internal sealed record HashSlots(int First, int Last, DnsEndPoint Primary, long Epoch, bool IsOwn, bool IsReplicated)
{
    public const int Count = 16384;

    /// <summary>Computes a key's slot from the CRC-16 (XMODEM) of the key, or of its hash tag in braces.</summary>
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

    /// <summary>Parses the reply to <c>CLUSTER NODES</c>, skipping the entries for slot migrations.</summary>
    public static HashSlots[] Parse(string nodes, DnsEndPoint asked)
    {
        // Each line has these fields: id, address, flags, primary id, ping sent, pong received, epoch, link state,
        // slots.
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

    /// <summary>
    /// Parses host:port in Redis's format: IPv6 has no brackets, and an empty host means the queried node.
    /// </summary>
    public static DnsEndPoint? Address(string text, DnsEndPoint asked) =>
        text.LastIndexOf(':') is >= 0 and var colon && Number(text[(colon + 1)..]) is > 0 and <= 65535 and var port
            ? new DnsEndPoint(colon == 0 ? asked.Host : text[..colon], (int)port) : null;

    public static long Number(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : -1;
}
