using System.Buffers.Binary;
using System.IO.Hashing;
using Testbed.Erasure;
using Testbed.Wire;

namespace Testbed.Ecc;

/// <summary>
/// The cluster's coding parameters (n, k). Holds one Reed-Solomon code for each width from 1 to k, where the width is
/// the number of data elements that a value is split into.
/// </summary>
internal sealed class EccCode
{
    private readonly ReedSolomon[] _codes;

    internal EccCode(int nodes, int dataElements, Kernel? kernel = null)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(nodes, 2);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(nodes, Limits.Nodes);
        ArgumentOutOfRangeException.ThrowIfLessThan(dataElements, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(dataElements, nodes);
        Nodes = nodes;
        DataElements = dataElements;
        Tolerated = Math.Min(nodes - dataElements, (nodes - 1) / 2);
        Quorum = nodes - Tolerated;
        AllNodes = nodes == 32 ? uint.MaxValue : (1u << nodes) - 1;
        _codes = new ReedSolomon[dataElements + 1];
        for (var width = 1; width <= dataElements; width++)
        {
            _codes[width] = new ReedSolomon(nodes, width, kernel ?? Kernel.Default);
        }
    }

    /// <summary>The number of nodes, n.</summary>
    internal int Nodes { get; }

    /// <summary>The number of data elements at full width, k.</summary>
    internal int DataElements { get; }

    /// <summary>The number of tolerated node failures, f.</summary>
    internal int Tolerated { get; }

    /// <summary>The quorum size, q = n - f. Any two quorums intersect.</summary>
    internal int Quorum { get; }

    /// <summary>A bit mask that contains every node.</summary>
    internal uint AllNodes { get; }

    /// <summary>
    /// Returns the number of pre-write acks that a version of this width needs, so that any q nodes hold enough
    /// elements to decode it.
    /// </summary>
    internal int Need(int width) => width == 0 ? Quorum : Tolerated + width;

    internal static ulong HashOf(ReadOnlySpan<byte> key) => XxHash3.HashToUInt64(key);

    /// <summary>
    /// Returns the index of the element that a node stores for a key. Rotating by the key's hash spreads data and
    /// parity evenly over the nodes.
    /// </summary>
    internal int ElementIndex(int node, ulong hash)
    {
        var index = node - (int)(hash % (uint)Nodes);
        return index < 0 ? index + Nodes : index;
    }

    /// <summary>Returns the node that stores the given element of a key.</summary>
    internal int NodeOf(int element, ulong hash)
    {
        var node = element + (int)(hash % (uint)Nodes);
        return node >= Nodes ? node - Nodes : node;
    }

    /// <summary>Encodes one element of the value and writes it as a blob.</summary>
    internal void Encode(ReadOnlySpan<byte> value, ulong valueChecksum, int width, int elementIndex,
        Span<byte> blob)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(blob, valueChecksum);
        if (value.Length > 0)
        {
            // At width 1, every element is a copy of the value.
            _codes[width].EncodeElement(value, width == 1 ? 0 : elementIndex, blob[EccElement.PrefixBytes..]);
        }
    }

    /// <summary>Writes the value's checksum, followed by an already encoded element, to <c>blob</c>.</summary>
    internal static void Copy(ReadOnlySpan<byte> element, ulong valueChecksum, Span<byte> blob)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(blob, valueChecksum);
        element.CopyTo(blob[EccElement.PrefixBytes..]);
    }

    /// <summary>Writes all parity elements consecutively, in a single pass over the value.</summary>
    internal void EncodeParity(ReadOnlySpan<byte> value, int width, Span<byte> parity, int elementBytes) =>
        _codes[width].EncodeParity(value, parity, elementBytes);

    /// <summary>
    /// Decodes a value and verifies its checksum (invariant E8). Returns null on a mismatch, which means that an
    /// element is corrupt.
    /// </summary>
    internal byte[]? Decode(ReadOnlySpan<byte> indices, ReadOnlySpan<ReadOnlyMemory<byte>> elements,
        int valueBytes, ulong valueChecksum)
    {
        var value = valueBytes == 0 ? [] : GC.AllocateUninitializedArray<byte>(valueBytes);
        return TryDecode(indices, elements, value, valueChecksum) ? value : null;
    }

    /// <summary>Decodes into the caller's buffer. Returns false if the value's checksum does not match.</summary>
    internal bool TryDecode(ReadOnlySpan<byte> indices, ReadOnlySpan<ReadOnlyMemory<byte>> elements,
        Span<byte> value, ulong valueChecksum)
    {
        if (!value.IsEmpty)
        {
            _codes[indices.Length].Decode(indices, elements, value);
        }

        return Checksum.Of(value) == valueChecksum;
    }
}
