using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.Arm;
using System.Runtime.Intrinsics.X86;
using Testbed.Erasure.Simd;

namespace Testbed.Erasure;

/// <summary>
/// The inner loop of the codec for one kind of CPU: sums of multiples of byte rows. A kernel holds no
/// state. All kernels give the same bytes; the tests hold them to that.
/// </summary>
public abstract class Kernel
{
    private protected Kernel(int vectorBytes) => VectorBytes = vectorBytes;

    /// <summary>Every name that some CPU knows, the best kernel first.</summary>
    public static IReadOnlyList<string> Names { get; } =
        ["gfni512", "gfni256", "avx2", "avx512", "ssse3", "advsimd", "portable"];

    /// <summary>The kernels this CPU can run, the best first.</summary>
    public static IReadOnlyList<Kernel> Available { get; } = FindAvailable();

    /// <summary>The kernel that codecs use unless they are given one: the best.</summary>
    public static Kernel Default => Available[0];

    /// <summary>The name that options, benchmarks and manifests show.</summary>
    public abstract string Name { get; }

    /// <summary>The least bytes a <see cref="Tile"/> can be given.</summary>
    internal int VectorBytes { get; }

    /// <summary>The kernel for rows shorter than a vector; <see cref="ScalarKernel"/> takes any.</summary>
    internal abstract Kernel Narrower { get; }

    /// <summary>
    /// The kernel of that name (null or empty: the best). Throws <see cref="ArgumentException"/> with one
    /// line for a name that nobody knows or this CPU cannot run.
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

        throw new ArgumentException($"no kernel '{name}' here: this CPU has "
            + string.Join(", ", Available.Select(kernel => kernel.Name)));
    }

    /// <summary>
    /// A tile of that kind, which its coefficients must be of, with this kernel's loop for it.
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

        // It codes faster, but all else in a run takes longer with it, probably because CPUs with
        // AVX-512 and without GFNI lower their clock. So it is used only by name.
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
