namespace Testbed.Harness.Clusters.DiskModel;

/// <summary>A byte range from <paramref name="From"/> (inclusive) to <paramref name="To"/> (exclusive).</summary>
internal readonly record struct ByteRange(long From, long To)
{
    public static ByteRange Onward(long from) => new(from, long.MaxValue);

    /// <summary>Creates a range, clamping the values because a store may pass invalid system call arguments.</summary>
    public static ByteRange Of(long offset, long count)
    {
        var from = Math.Max(0, offset);
        return new ByteRange(from, from + Math.Clamp(count, 0, long.MaxValue - from));
    }
}

/// <summary>The current contents of a file, including unsynced changes.</summary>
internal interface IFileContents
{
    long Length { get; set; }

    /// <summary>
    /// Returns the parts of a range that are not holes. Stores often preallocate far more than they use.
    /// </summary>
    IEnumerable<ByteRange> DataIn(ByteRange range);

    /// <summary>Fills the buffer, with zeros past the end of the file.</summary>
    void Read(long offset, Span<byte> buffer);

    void Write(long offset, ReadOnlySpan<byte> bytes);
}
