using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using System.Runtime.CompilerServices;

namespace Testbed.Erasure;

/// <summary>
/// A systematic Reed-Solomon code over GF(2^8). A value is split into k data elements, and up to 64 - k parity elements
/// are computed as linear combinations of them. Any k elements recover the value, by inverting their rows of the
/// generator matrix. The first parity element is the XOR of the data, and with k = 1 every element is a copy of the
/// value. This class is not thread-safe, because it caches decode plans.
/// </summary>
public sealed class ReedSolomon
{
    // Sets of elements are represented as 64-bit masks.
    private const int MaxElements = 64;

    private readonly Kernel _kernel;
    private readonly DecodePlanCache _plans;

    // The single-row product for each parity element, created on first use.
    private readonly MatrixProduct?[] _parityRows;

    // A scratch buffer for tiny values, whose padding covers at least one whole element.
    private readonly byte[] _tiny;

    /// <summary>
    /// Creates a code with n = <paramref name="elements"/> and k = <paramref name="dataElements"/>, where 1 &lt;= k
    /// &lt;= n &lt;= 64. Uses the default kernel unless one is given.
    /// </summary>
    public ReedSolomon(int elements, int dataElements, Kernel? kernel = null)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(dataElements, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(elements, MaxElements);
        ArgumentOutOfRangeException.ThrowIfLessThan(elements, dataElements);
        Elements = elements;
        DataElements = dataElements;
        Generator = CodingMatrix.Generator(elements, dataElements);
        _tiny = new byte[dataElements * dataElements];
        _kernel = kernel ?? Kernel.Default;
        Parity = Prepare(Generator.Part(dataElements, 0, elements - dataElements, dataElements));
        _parityRows = new MatrixProduct?[elements];
        _plans = new DecodePlanCache(this);
    }

    /// <summary>The total number of elements, n.</summary>
    public int Elements { get; }

    /// <summary>The number of data elements, k.</summary>
    public int DataElements { get; }

    /// <summary>The name of the kernel in use, for manifests and benchmarks.</summary>
    public string KernelName => _kernel.Name;

    /// <summary>The generator matrix. Row e computes element e from the data elements.</summary>
    internal CoefficientMatrix Generator { get; }

    /// <summary>The parity rows of the generator matrix.</summary>
    internal MatrixProduct Parity { get; }

    internal int CachedPlans => _plans.Count;

    /// <summary>
    /// Returns the size of one element, ceil(valueBytes / k). The value is padded with zeros to fill k elements.
    /// </summary>
    public int ElementBytes(int valueBytes)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(valueBytes);
        return (int)(((uint)valueBytes + (uint)DataElements - 1) / (uint)DataElements);
    }

    /// <summary>
    /// Writes element <paramref name="index"/> (0 to n-1; data elements come first) of the value.
    /// </summary>
    public void EncodeElement(ReadOnlySpan<byte> value, int index, Span<byte> element)
    {
        CheckIndex(index);
        if (index >= DataElements)
        {
            var row = _parityRows[index] ?? PrepareRow(index);
            Encode(row, value, new SliceRows(element, 0), element.Length);
            return;
        }

        Padding(element.Length, value.Length);
        var data = DataSlice(value, index, element.Length);
        data.CopyTo(element);
        element[data.Length..].Clear();
    }

    /// <summary>
    /// Writes the n - k parity elements consecutively, in one pass over the value. <paramref name="elementBytes"/> must
    /// be the value's <see cref="ElementBytes"/>.
    /// </summary>
    public void EncodeParity(ReadOnlySpan<byte> value, Span<byte> parity, int elementBytes)
    {
        Lengths.Check(parity.Length, Elements - DataElements, elementBytes);
        Encode(Parity, value, new SliceRows(parity, elementBytes), elementBytes);
    }

    /// <summary>
    /// Decodes the value from any k distinct elements. If more are given, the lowest indices are used.
    /// <c>indices[i]</c> is the index of <c>elements[i]</c>. Each element must be <c>ElementBytes(value.Length)</c>
    /// bytes long.
    /// </summary>
    public void Decode(ReadOnlySpan<byte> indices, ReadOnlySpan<ReadOnlyMemory<byte>> elements,
        Span<byte> value)
    {
        Lengths.Check(elements.Length, indices.Length);
        var set = SetOf(indices, out var isAscending);
        if (!isAscending || indices.Length != DataElements)
        {
            DecodeLowest(set, indices, elements, value);
            return;
        }

        var elementBytes = elements[0].Length;
        var padding = Padding(elementBytes, value.Length);
        var found = 0;
        for (; found < indices.Length && indices[found] < DataElements; found++)
        {
            var target = DataSlice(value, indices[found], elementBytes);
            var source = elements[found].Span;
            Lengths.Check(source.Length, elementBytes);
            source[..target.Length].CopyTo(target);
        }

        if (found == DataElements)
        {
            return;
        }

        if (padding > 0 && padding >= elementBytes)
        {
            DecodeTiny(indices, elements, value, elementBytes);
            return;
        }

        var plan = _plans.Get(set, indices);
        var missing = plan.Missing;
        var lastBytes = missing[^1] == DataElements - 1 ? elementBytes - padding : elementBytes;
        var inputs = new SourceRows(elements, elementBytes);
        var outputs = new ChosenSlices(value, elementBytes, missing);
        plan.Product.Run(inputs, outputs, 0, lastBytes);
        if (lastBytes < elementBytes && missing.Length > 1)
        {
            plan.Product.Part(missing.Length - 1, DataElements)
                .Run(inputs, outputs, RestFrom(lastBytes, elementBytes), elementBytes);
        }
    }

    internal MatrixProduct Prepare(CoefficientMatrix matrix) => new(_kernel, matrix);

    private MatrixProduct PrepareRow(int index) =>
        _parityRows[index] = Prepare(Generator.Part(index, 0, 1, DataElements));

    // Inlined because call overhead is significant for short elements.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void Encode<TOutputs>(MatrixProduct rows, ReadOnlySpan<byte> value, scoped TOutputs outputs,
        int elementBytes)
        where TOutputs : IRows, allows ref struct
    {
        if (value.Length == (long)DataElements * elementBytes)
        {
            rows.Run(new SliceRows(value, elementBytes), outputs, 0, elementBytes);
        }
        else
        {
            EncodePadded(rows, value, outputs, elementBytes);
        }
    }

    // The last data element is short, so bytes past its end are computed without the last column.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private void EncodePadded<TOutputs>(MatrixProduct rows, ReadOnlySpan<byte> value, scoped TOutputs outputs,
        int elementBytes)
        where TOutputs : IRows, allows ref struct
    {
        var inputs = new SliceRows(value, elementBytes);
        var padding = Padding(elementBytes, value.Length);
        if (padding >= elementBytes)
        {
            EncodeTiny(rows, value, outputs, elementBytes);
        }
        else
        {
            var lastBytes = elementBytes - padding;
            rows.Part(rows.Rows, DataElements - 1)
                .Run(inputs, outputs, RestFrom(lastBytes, elementBytes), elementBytes);
            rows.Run(inputs, outputs, 0, lastBytes);
        }
    }

    // Handles padding of a whole element or more. Elements are then shorter than k bytes, so they fit in _tiny.
    private void EncodeTiny<TOutputs>(MatrixProduct rows, ReadOnlySpan<byte> value, scoped TOutputs outputs,
        int elementBytes)
        where TOutputs : IRows, allows ref struct
    {
        var whole = _tiny.AsSpan(0, DataElements * elementBytes);
        value.CopyTo(whole);
        whole[value.Length..].Clear();
        var inputs = new SliceRows(whole, elementBytes);
        rows.Run(inputs, outputs, 0, elementBytes);
    }

    private void DecodeTiny(ReadOnlySpan<byte> indices, ReadOnlySpan<ReadOnlyMemory<byte>> elements,
        Span<byte> value, int elementBytes)
    {
        var whole = _tiny.AsSpan(0, DataElements * elementBytes);
        Decode(indices, elements, whole);
        whole[..value.Length].CopyTo(value);
    }

    // Returns the start offset for processing the bytes past a short element's end. The range is extended to a full
    // vector, because computing some bytes twice is faster than processing a partial vector.
    private static int RestFrom(int lastBytes, int elementBytes) =>
        Math.Min(lastBytes, Math.Max(0, elementBytes - MatrixProduct.MaxVectorBytes));

    // Converts the indices to a bit set.
    internal ulong SetOf(ReadOnlySpan<byte> indices, out bool isAscending)
    {
        var set = 0UL;
        var last = -1;
        isAscending = true;
        foreach (int index in indices)
        {
            CheckIndex(index);
            set |= 1UL << index;
            isAscending &= index > last;
            last = index;
        }

        return set;
    }

    // Selects the k lowest elements, sorts them and decodes. This is rare, because callers normally collect elements in
    // index order.
    private void DecodeLowest(ulong set, ReadOnlySpan<byte> indices,
        ReadOnlySpan<ReadOnlyMemory<byte>> elements, Span<byte> value)
    {
        if (BitOperations.PopCount(set) < DataElements)
        {
            throw new ArgumentException("decoding requires k distinct elements");
        }

        var lowest = new byte[DataElements];
        var chosen = new ReadOnlyMemory<byte>[DataElements];
        for (var i = 0; i < lowest.Length; i++)
        {
            lowest[i] = (byte)BitOperations.TrailingZeroCount(set);
            chosen[i] = elements[indices.IndexOf(lowest[i])];
            set &= set - 1;
        }

        Decode(lowest, chosen, value);
    }

    private static ReadOnlySpan<byte> DataSlice(ReadOnlySpan<byte> value, int index, int elementBytes)
    {
        var begin = (int)Math.Min((long)index * elementBytes, value.Length);
        return value.Slice(begin, Math.Min(elementBytes, value.Length - begin));
    }

    private static Span<byte> DataSlice(Span<byte> value, int index, int elementBytes)
    {
        var begin = (int)Math.Min((long)index * elementBytes, value.Length);
        return value.Slice(begin, Math.Min(elementBytes, value.Length - begin));
    }

    private void CheckIndex(int index)
    {
        if ((uint)index >= (uint)Elements)
        {
            ThrowIndex(index);
        }
    }

    // Returns the number of padding bytes and validates the element size. Avoids a division, which would be costly for
    // small values.
    private int Padding(int elementBytes, int valueBytes)
    {
        var padding = ((long)elementBytes * DataElements) - valueBytes;
        if ((ulong)padding >= (ulong)DataElements)
        {
            Lengths.Throw(elementBytes, ElementBytes(valueBytes));
        }

        return (int)padding;
    }

    // A separate throw helper lets the check be inlined.
    [DoesNotReturn]
    private static void ThrowIndex(int index) =>
        throw new ArgumentOutOfRangeException(nameof(index), index, "the element index must be between 0 and n-1");
}
