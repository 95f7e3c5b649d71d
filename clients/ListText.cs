using System.Globalization;
using System.Text;
using Testbed.Operations;

namespace Testbed.Clients;

/// <summary>Encodes a list as text. Each number is followed by a space, so appending is just concatenation.</summary>
internal static class ListText
{
    public static byte[] KeyOf(in ListStep step) => Encoding.UTF8.GetBytes(step.Name);

    public static byte[] Element(long value) => Encoding.UTF8.GetBytes(FormattableString.Invariant($"{value} "));

    public static long[] Parse(ReadOnlySpan<byte> list) =>
    [
        .. Encoding.UTF8.GetString(list).Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(word =>
            long.TryParse(word, NumberStyles.None, CultureInfo.InvariantCulture, out var value)
                ? value : ListStep.Garbage),
    ];
}
