using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net;
using Docker.DotNet.Models;

namespace Testbed.Harness.Docker.Attached;

/// <summary>
/// Predicts the IPv4 addresses that Docker hands out. It takes the lowest free one of a subnet's range, and uses a
/// later subnet only if the earlier ones are full.
/// </summary>
internal static class AddressOrder
{
    /// <summary>
    /// Returns the number of containers that must start before one gets the address. Returns null if that is more than
    /// the limit, or if the address is not free.
    /// </summary>
    public static int? CountBefore(NetworkResponse network, string address, int limit)
    {
        var index = FreeIn(network).Take(limit + 1).ToList().IndexOf(NumberOf(address));
        return index < 0 ? null : index;
    }

    private static IEnumerable<long> FreeIn(NetworkResponse network)
    {
        var used = (network.Containers?.Values ?? []).Select(each => each.IPv4Address).Where(IsV4).Select(NumberOf);
        foreach (var pool in network.IPAM?.Config ?? [])
        {
            if (!IsV4(pool.Subnet))
            {
                continue;
            }

            var subnet = BoundsOf(pool.Subnet);
            var range = IsV4(pool.IPRange) ? BoundsOf(pool.IPRange) : subnet;
            var first = Math.Max(range.First, subnet.First + 1);
            var last = Math.Min(range.Last, subnet.Last - 1);

            // Older engines do not report a gateway that they chose themselves.
            var gateway = IsV4(pool.Gateway) ? NumberOf(pool.Gateway) : first;
            HashSet<long> taken = [gateway, .. used, .. (pool.AuxAddress?.Values ?? []).Where(IsV4).Select(NumberOf)];
            for (var number = first; number <= last; number++)
            {
                if (!taken.Contains(number))
                {
                    yield return number;
                }
            }
        }
    }

    private static bool IsV4([NotNullWhen(true)] string? address) =>
        address?.Contains('.', StringComparison.Ordinal) == true;

    private static (long First, long Last) BoundsOf(string prefix)
    {
        var size = 1L << (32 - int.Parse(prefix.Split('/')[1], CultureInfo.InvariantCulture));
        var first = NumberOf(prefix) / size * size;
        return (first, first + size - 1);
    }

    /// <summary>Returns the number of an IPv4 address, which may be followed by the length of its prefix.</summary>
    private static long NumberOf(string address) =>
        BinaryPrimitives.ReadUInt32BigEndian(IPAddress.Parse(address.Split('/')[0]).GetAddressBytes());
}
