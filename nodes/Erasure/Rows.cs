using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Testbed.Erasure;

/// <summary>
/// Indexed access to rows of bytes in any memory layout. The indexer returns a reference to a row's first byte.
/// </summary>
internal interface IRows
{
    ref byte this[int row] { get; }

    /// <summary>True if the rows are evenly spaced, <see cref="Stride"/> bytes apart.</summary>
    static abstract bool AreSlices { get; }

    /// <summary>The distance in bytes between rows, if they are evenly spaced.</summary>
    int Stride { get; }
}

/// <summary>
/// Rows that start every <paramref name="stride"/> bytes in one buffer. The caller must have checked the buffer's
/// length.
/// </summary>
internal readonly ref struct SliceRows(ReadOnlySpan<byte> buffer, int stride) : IRows
{
    private readonly ref byte _first = ref MemoryMarshal.GetReference(buffer);

    public ref byte this[int row]
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => ref Unsafe.Add(ref _first, (nint)row * stride);
    }

    public static bool AreSlices => true;

    public int Stride => stride;
}

/// <summary>The slices of a buffer whose indices are listed in <paramref name="chosen"/>.</summary>
internal readonly ref struct ChosenSlices(
    ReadOnlySpan<byte> buffer, int stride, ReadOnlySpan<byte> chosen) : IRows
{
    private readonly SliceRows _slices = new(buffer, stride);
    private readonly ReadOnlySpan<byte> _chosen = chosen;

    public ref byte this[int row]
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => ref _slices[_chosen[row]];
    }

    public static bool AreSlices => false;

    public int Stride => 0;
}

/// <summary>Rows stored in separate buffers. A buffer's length is checked on access.</summary>
internal readonly ref struct SourceRows(ReadOnlySpan<ReadOnlyMemory<byte>> buffers, int bytes) : IRows
{
    private readonly ReadOnlySpan<ReadOnlyMemory<byte>> _buffers = buffers;

    public ref byte this[int row]
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => ref Lengths.First(_buffers[row].Span, bytes);
    }

    public static bool AreSlices => false;

    public int Stride => 0;
}

/// <summary>Length checks. They use a separate throw helper so that they can be inlined.</summary>
internal static class Lengths
{
    /// <summary>Checks the row's length and returns a reference to its first byte.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ref byte First(ReadOnlySpan<byte> row, int bytes)
    {
        Check(row.Length, bytes);
        return ref MemoryMarshal.GetReference(row);
    }

    /// <summary>Throws if the two lengths differ.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Check(int given, int needed)
    {
        if (given != needed)
        {
            Throw(given, needed);
        }
    }

    /// <summary>Throws if the buffer length is not exactly <c>rows * rowBytes</c>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Check(int given, int rows, int rowBytes)
    {
        var needed = (long)rows * rowBytes;
        if (given != needed)
        {
            Throw(given, needed);
        }
    }

    [DoesNotReturn]
    public static void Throw(int given, long needed) =>
        throw new ArgumentException($"invalid length: expected {needed}, got {given}");
}
