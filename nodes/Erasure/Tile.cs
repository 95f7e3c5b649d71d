using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Testbed.Erasure;

/// <summary>Specifies whether a tile overwrites or accumulates, and which multiplications it can skip.</summary>
internal enum TileKind
{
    /// <summary>Overwrites the outputs. The coefficients are arbitrary.</summary>
    Set,

    /// <summary>Overwrites the outputs. Row 0 and column 0 are all ones and need no multiplication.</summary>
    SetOnes,

    /// <summary>
    /// Overwrites the outputs. The sum of the r outputs equals the sum of all but the last r - 1 inputs, so row 0
    /// follows from the other rows without multiplication. This occurs when decoding from the remaining data, the XOR
    /// parity and further parity elements.
    /// </summary>
    SetRest,

    /// <summary>Adds to the outputs. The coefficients are arbitrary.</summary>
    Add,

    /// <summary>Adds to the outputs. Row 0 is all ones.</summary>
    AddOnes,
}

/// <summary>
/// An immutable submatrix of at most 4 rows and 16 columns, with the kernel loop that multiplies by it.
/// </summary>
internal abstract class Tile
{
    public const int MaxRows = 4;
    public const int MaxColumns = 16;

    /// <summary>
    /// Computes the sum over c of coefficients[r][c] * inputs[c], and stores it in or adds it to outputs[r]. The range
    /// from <paramref name="begin"/> to <paramref name="end"/> must be at least one vector long. Outputs must not
    /// overlap each other or any input.
    /// </summary>
    public abstract void Run(in TileRefs refs, nuint begin, nuint end);

    /// <summary>
    /// The maximum row length for which <see cref="RunSlices"/> is faster. Longer rows benefit from a more unrolled
    /// loop.
    /// </summary>
    public abstract int MaxSliceBytes { get; }

    /// <summary>
    /// Like <c>Run</c>, for the first <paramref name="bytes"/> bytes of evenly spaced rows. It avoids collecting row
    /// references, which costs more than processing a short element. It always overwrites the outputs, regardless of
    /// the tile's kind.
    /// </summary>
    public abstract void RunSlices(ref byte inputs, nuint inputStride, ref byte outputs, nuint outputStride,
        nuint bytes);
}

/// <summary>
/// A tile with two to four inputs, which are passed as arguments. Zeroing and filling a <c>TileRefs</c> on every call
/// would cost more than processing a short element.
/// </summary>
internal abstract class SmallTile : Tile
{
    public sealed override void Run(in TileRefs refs, nuint begin, nuint end) =>
        Run(ref refs.Input(0), ref refs.Input(1), ref refs.Output(0), begin, end, ref refs.Input(2),
            ref refs.Input(3), ref refs.Output(1), ref refs.Output(2), ref refs.Output(3));

    /// <summary>
    /// Runs the tile on individually passed rows. Unused rows may be any reference. The arguments that every tile needs
    /// come first, so that they are passed in registers.
    /// </summary>
    public abstract void Run(ref byte in0, ref byte in1, ref byte out0, nuint begin, nuint end, ref byte in2,
        ref byte in3, ref byte out1, ref byte out2, ref byte out3);
}

/// <summary>
/// References to the first byte of each output and input row. Only the entries that the tile uses are set.
/// </summary>
// CS9184 warns that C# cannot index an inline array of ref structs. The runtime still lays it out normally, and the
// garbage collector tracks all its references.
#pragma warning disable CS9184
[InlineArray(Tile.MaxRows + Tile.MaxColumns)]
internal ref struct TileRefs
#pragma warning restore CS9184
{
    private RowRef _first;

    public readonly ref byte Output(int row) => ref Get(row);

    public readonly ref byte Input(int column) => ref Get(Tile.MaxRows + column);

    public void SetOutput(int row, ref byte output) => Set(row, ref output);

    public void SetInput(int column, ref byte input) => Set(Tile.MaxRows + column, ref input);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private readonly ref byte Get(int index) => ref Unsafe.Add(ref Unsafe.AsRef(in _first), index).First;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Set(int index, ref byte row) =>
        Unsafe.Add(ref _first, index) = new RowRef(MemoryMarshal.CreateReadOnlySpan(ref row, 1));

    // Takes a span because C# ref safety rules do not allow storing a ref argument in the struct.
    private readonly ref struct RowRef(ReadOnlySpan<byte> row)
    {
        public readonly ref byte First = ref MemoryMarshal.GetReference(row);
    }
}
