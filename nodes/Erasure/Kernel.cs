using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.Arm;
using System.Runtime.Intrinsics.X86;
using Testbed.Erasure.Simd;

namespace Testbed.Erasure;

/// <summary>
/// The codec's inner loop for one instruction set, which computes linear combinations of byte rows. Kernels are
/// stateless. Tests verify that all kernels produce identical output.
/// </summary>
public abstract class Kernel
{
    private protected Kernel(int vectorBytes) => VectorBytes = vectorBytes;

    /// <summary>
    /// The names of all kernels in order of preference, including those that this CPU does not support.
    /// </summary>
    public static IReadOnlyList<string> Names { get; } =
        ["gfni512", "gfni256", "avx2", "avx512", "ssse3", "advsimd", "portable"];

    /// <summary>The kernels that this CPU supports, in order of preference.</summary>
    public static IReadOnlyList<Kernel> Available { get; } = FindAvailable();

    /// <summary>The preferred kernel for this CPU, used when none is specified.</summary>
    public static Kernel Default => Available[0];

    /// <summary>The name used in options, benchmarks and manifests.</summary>
    public abstract string Name { get; }

    /// <summary>The vector size, which is the minimum row length that a <see cref="Tile"/> accepts.</summary>
    internal int VectorBytes { get; }

    /// <summary>
    /// The fallback kernel for rows shorter than a vector. <see cref="ScalarKernel"/> accepts any length.
    /// </summary>
    internal abstract Kernel Narrower { get; }

    /// <summary>
    /// Returns the named kernel, or the default if the name is null or empty. Throws <see cref="ArgumentException"/>
    /// with a one-line message if the kernel is unknown or unsupported on this CPU.
    /// </summary>
    public static Kernel Named(string? name)
    {
        if (string.IsNullOrEmpty(name))
        {
            return Default;
        }

        foreach (var kernel in Available)
        {
            if (kernel.Name == name)
            {
                return kernel;
            }
        }

        throw new ArgumentException($"kernel '{name}' is not available; this CPU supports "
            + string.Join(", ", Available.Select(kernel => kernel.Name)));
    }

    /// <summary>
    /// Creates a tile that uses this kernel's loop. The coefficients must have the structure that <c>kind</c>
    /// describes.
    /// </summary>
    internal abstract Tile Prepare(TileKind kind, CoefficientMatrix cells);

    private static List<Kernel> FindAvailable()
    {
        var found = new List<Kernel>();
        if (Gfni.V512.IsSupported)
        {
            found.Add(new VectorKernel<GfniLanes512, Vector512<byte>, Vector512<byte>>());
        }

        if (Gfni.V256.IsSupported && Avx2.IsSupported)
        {
            found.Add(new VectorKernel<GfniLanes256, Vector256<byte>, Vector256<byte>>());
        }

        if (Avx2.IsSupported)
        {
            found.Add(new VectorKernel<ShuffleLanes256, Vector256<byte>, ShuffleLanes256.Tables>());
        }

        // AVX-512 encodes faster but slows down the rest of the node, probably because CPUs with AVX-512 and no GFNI
        // reduce their clock speed. It is therefore used only if requested by name.
        if (Avx512BW.IsSupported)
        {
            found.Add(new VectorKernel<ShuffleLanes512, Vector512<byte>, ShuffleLanes512.Tables>());
        }

        if (Ssse3.IsSupported || AdvSimd.Arm64.IsSupported)
        {
            found.Add(new VectorKernel<ShuffleLanes128, Vector128<byte>, ShuffleLanes128.Tables>());
        }

        found.Add(ScalarKernel.Instance);
        return found;
    }
}
