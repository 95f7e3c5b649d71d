using System.Globalization;

namespace Testbed.Benchmarks.Isal;

/// <summary>What <c>isal</c> compares.</summary>
/// <param name="BlockBytes">Sizes of blocks.</param>
/// <param name="IsApart">
/// Whether our codec is given every block as a <see cref="Memory{T}"/> of its own, as it is when elements
/// come from several nodes; else they lie one behind the other. ISA-L has the same blocks by their address.
/// </param>
internal sealed record IsalOptions(IReadOnlyList<int> BlockBytes, bool IsApart)
{
    private const int MaxBlockBytes = 1 << 24;

    // At 64 B a call is all there is.
    public static IsalOptions Default { get; } = new([64, 342, 1024, 4096, 65536, 1 << 20], IsApart: false);

    /// <summary>Reads "apart" and sizes with commas between them; null when there is another word.</summary>
    public static IsalOptions? Parse(ReadOnlySpan<string> words)
    {
        var options = Default;
        foreach (var word in words)
        {
            if (word == "apart")
            {
                options = options with { IsApart = true };
            }
            else if (TryParseSizes(word, out var sizes))
            {
                options = options with { BlockBytes = sizes };
            }
            else
            {
                return null;
            }
        }

        return options;
    }

    private static bool TryParseSizes(string word, out List<int> sizes)
    {
        sizes = [];
        foreach (var part in word.Split(','))
        {
            if (!int.TryParse(part, NumberStyles.None, CultureInfo.InvariantCulture, out var size)
                || size is < 1 or > MaxBlockBytes)
            {
                return false;
            }

            sizes.Add(size);
        }

        return true;
    }
}
