using System.Runtime.CompilerServices;

namespace Testbed.Erasure;

/// <summary>
/// A portable kernel that performs one table lookup per byte. It is the reference for testing the other kernels, and
/// handles rows that are too short for vectors.
/// </summary>
internal sealed class ScalarKernel : Kernel
{
    private ScalarKernel()
        : base(vectorBytes: 0)
    {
    }

    public static ScalarKernel Instance { get; } = new();

    public override string Name => "portable";

    internal override Kernel Narrower => this;

    internal override Tile Prepare(TileKind kind, CoefficientMatrix cells) => new ScalarTile(kind, cells);

    private sealed class ScalarTile(TileKind kind, CoefficientMatrix cells) : Tile
    {
        public override void Run(in TileRefs refs, nuint begin, nuint end)
        {
            for (var row = 0; row < cells.Rows; row++)
            {
                ref var output = ref refs.Output(row);
                for (var column = 0; column < cells.Columns; column++)
                {
                    var isAdded = column > 0 || kind >= TileKind.Add;
                    Multiply(cells.Row(row)[column], ref refs.Input(column), ref output, begin, end, isAdded);
                }
            }
        }

        public override int MaxSliceBytes => int.MaxValue;

        public override void RunSlices(ref byte inputs, nuint inputStride, ref byte outputs,
            nuint outputStride, nuint bytes)
        {
            for (var row = 0; row < cells.Rows; row++)
            {
                ref var output = ref Unsafe.Add(ref outputs, (nuint)row * outputStride);
                for (var column = 0; column < cells.Columns; column++)
                {
                    Multiply(cells.Row(row)[column], ref Unsafe.Add(ref inputs, (nuint)column * inputStride),
                        ref output, 0, bytes, isAdded: column > 0);
                }
            }
        }

        private static void Multiply(byte coefficient, ref byte input, ref byte output, nuint begin,
            nuint end, bool isAdded)
        {
            var products = GaloisField.Row(coefficient);
            for (var i = begin; i < end; i++)
            {
                var product = products[Unsafe.Add(ref input, i)];
                ref var target = ref Unsafe.Add(ref output, i);
                target = isAdded ? (byte)(target ^ product) : product;
            }
        }
    }
}
