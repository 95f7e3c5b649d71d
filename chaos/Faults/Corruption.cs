using System.Globalization;

namespace Testbed.Faults;

public enum CorruptionForm
{
    Bits,
    TruncateBytes,
    TruncatePercent,
    Remove,
    Older,
}

/// <summary>A file's path relative to the data directory, and its byte ranges that hold data, in order.</summary>
public sealed record DataFile(string Name, IReadOnlyList<(long From, long To)> Data)
{
    public long DataBytes { get; } = Data.Sum(run => run.To - run.From);
}

/// <summary>A change to a file, starting at the given offset.</summary>
/// <param name="Bit">The zero-based index of the bit to flip in the byte at that offset.</param>
public sealed record FileDamage(string File, long Offset, int Bit = 0);

/// <summary>Describes how a <c>corrupt</c> fault damages a node's files.</summary>
/// <param name="Amount">The amount in bits, bytes, percent or nanoseconds, depending on the form.</param>
/// <param name="Files">A glob that selects the files to damage. If null, files are chosen at random.</param>
public sealed record Corruption(CorruptionForm Form = CorruptionForm.Bits, double Amount = 1, string? Files = null)
{
    internal const string Forms = "one of 'bits N', 'truncate SIZE', 'truncate PERCENT', 'remove' or 'older'";

    private const int MaxBits = 1_000;
    private const double DefaultAgeNanos = 1e9;
    private const double MaxAgeNanos = 30e9;

    /// <summary>
    /// Parses a corruption argument. Returns null if the value is invalid; <paramref name="expected"/> then describes
    /// the valid values.
    /// </summary>
    internal static Corruption? Read(string word, string? value, out string expected)
    {
        (var form, var amount, var max, expected) = (word, value) switch
        {
            ("remove", _) => (CorruptionForm.Remove, 1, 1, ""),
            ("older", _) => (CorruptionForm.Older, value is null ? DefaultAgeNanos : FaultAmounts.Time(value),
                MaxAgeNanos, "a duration of at most 30s, such as 2s"),
            ("bits", _) => (CorruptionForm.Bits, Quantity.TryCount(value!, out var bits) ? bits : null, MaxBits,
                "a number of bits from 1 to 1000, such as 3"),
            (_, [.., '%']) => (CorruptionForm.TruncatePercent, ShareText.Percent(value), 100,
                "a percentage of at most 100%, such as 50%"),
            _ => (CorruptionForm.TruncateBytes, Quantity.TrySize(value!, out var bytes) ? (double?)bytes : null, 1e12,
                "a size or a percentage, such as 4KiB or 50%"),
        };
        return amount > 0 && amount <= max ? new Corruption(form, amount.Value) : null;
    }

    /// <summary>
    /// Chooses where to damage the files. The result depends only on the files and the random numbers. Bit flips are
    /// distributed uniformly over all data. Without a glob, one file is truncated or removed, chosen with a probability
    /// proportional to the amount of data it holds.
    /// </summary>
    public IReadOnlyList<FileDamage> Choose(IEnumerable<DataFile> all, FaultRandom random)
    {
        var files = all.Where(file => file.DataBytes > 0).OrderBy(file => file.Name, StringComparer.Ordinal).ToList();
        var total = files.Sum(file => file.DataBytes);
        if (Form == CorruptionForm.Bits)
        {
            // Choose distinct bits, because flipping a bit twice would restore it.
            SortedSet<long> bits = [];
            while (bits.Count < Math.Min(Amount, total * 8))
            {
                bits.Add(random.Below(total * 8));
            }

            return [.. from bit in bits
                       let place = Find(files, bit / 8)
                       select new FileDamage(place.File.Name, place.Offset, (int)(bit % 8))];
        }

        return [.. from file in Files is null && total > 0 ? [Find(files, random.Below(total)).File] : files
                   let end = file.Data[^1].To
                   select new FileDamage(file.Name, Math.Max(0, end - CutOf(end)))];
    }

    /// <summary>Formats the arguments in <c>--fault</c> syntax.</summary>
    public override string ToString() => Form switch
    {
        CorruptionForm.Bits => string.Create(CultureInfo.InvariantCulture, $"bits {Amount}"),
        CorruptionForm.TruncateBytes => "truncate " + FaultAmounts.BytesText(Amount),
        CorruptionForm.TruncatePercent => "truncate " + ShareText.PercentText(Amount),
        CorruptionForm.Remove => "remove",
        _ => "older " + FaultAmounts.TimeText(Amount),
    } + (Files is null ? "" : " files " + Files);

    /// <summary>Returns the file and offset of the n-th data byte.</summary>
    private static (DataFile File, long Offset) Find(List<DataFile> files, long n)
    {
        var place = 0;
        for (; n >= files[place].DataBytes; place++)
        {
            n -= files[place].DataBytes;
        }

        var (data, run) = (files[place].Data, 0);
        for (; n >= data[run].To - data[run].From; run++)
        {
            n -= data[run].To - data[run].From;
        }

        return (files[place], data[run].From + n);
    }

    // Returns the number of bytes to remove. They are counted back from the end of the data rather than the end of the
    // file, because truncating only preallocated space would have no effect.
    private long CutOf(long end) => Form switch
    {
        CorruptionForm.TruncateBytes => (long)Amount,
        CorruptionForm.TruncatePercent => (long)Math.Ceiling(end * Amount / 100),
        _ => end,
    };
}
