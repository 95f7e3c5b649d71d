namespace Testbed.Ecc;

/// <summary>
/// A reusable buffer for the parity elements of one value. They are computed in a single pass and then copied into the
/// messages for each node.
/// </summary>
internal sealed class ParityElements(EccCode code)
{
    /// <summary>Above this total size, each parity element is encoded directly into its message instead.</summary>
    internal const int LimitBytes = 1024 * 1024;

    /// <summary>
    /// The smallest width at which precomputing pays off. Up to four inputs fit in one codec tile, so encoding each
    /// element directly into its message is cheaper than copying. The measured relative speed of precomputing is 0.65
    /// to 1.1 at widths 2 to 4, and 1.1 to 1.8 at widths 6 and 8.
    /// </summary>
    internal const int MinWidth = 5;

    private byte[] _buffer = [];
    private int _elementBytes;
    private int _width;
    private int _count;

    /// <summary>
    /// Computes the parity elements. Does nothing if the code is narrow, there is only one parity element, or the value
    /// is too large.
    /// </summary>
    internal void Compute(ReadOnlySpan<byte> value, int width)
    {
        var count = code.Nodes - width;
        if (value.IsEmpty || width < MinWidth || count < 2)
        {
            return;
        }

        var elementBytes = (value.Length + width - 1) / width;
        if ((long)count * elementBytes > LimitBytes)
        {
            return;
        }

        if (_buffer.Length < count * elementBytes)
        {
            _buffer = GC.AllocateUninitializedArray<byte>(Math.Max(count * elementBytes, 2 * _buffer.Length));
        }

        code.EncodeParity(value, width, _buffer.AsSpan(0, count * elementBytes), elementBytes);
        (_elementBytes, _width, _count) = (elementBytes, width, count);
    }

    /// <summary>Returns the element with this index, or an empty span if it was not precomputed.</summary>
    internal ReadOnlySpan<byte> Of(int index, int width) =>
        width == _width && index >= width && index < width + _count
            ? _buffer.AsSpan((index - width) * _elementBytes, _elementBytes)
            : default;

    /// <summary>Invalidates the computed elements.</summary>
    internal void Clear() => _count = 0;
}
