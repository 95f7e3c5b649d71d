using System.Numerics;

namespace Testbed.Workloads.Distributions;

/// <summary>
/// An exact Zipf distribution (<c>requestdistribution=zipf-exact</c>, not in YCSB). Rank r has a probability
/// proportional to r^-0.99. It is sampled by rejection-inversion (Hormann, Derflinger, "Rejection-inversion to generate
/// variates from monotone discrete distributions", ACM TOMACS 1996). A permutation scatters the ranks over the key
/// range, so no two ranks share a key.
/// </summary>
internal sealed class ExactZipfDistribution : Distribution
{
    private const double OneMinusTheta = 1 - Zeta.Theta;
    private readonly long _min;
    private readonly long _items;
    private readonly long _stride;
    private readonly double _areaFirst;
    private readonly double _areaLast;
    private readonly double _acceptWithin;

    public ExactZipfDistribution(long min, long max)
    {
        _min = min;
        _items = max - min + 1;
        _stride = CoprimeStride(_items);
        _areaFirst = Area(1.5) - 1;
        _areaLast = Area(_items + 0.5);
        _acceptWithin = 2 - InverseArea(Area(2.5) - Zeta.Term(2));
    }

    public override long Next(SeededRandom random)
    {
        var scattered = (UInt128)(ulong)(NextRank(random) - 1) * (ulong)_stride % (ulong)_items;
        return _min + (long)scattered;
    }

    /// <summary>Returns a rank from 1 to n. Fewer than one sample in ten is rejected, so the loop is short.</summary>
    internal long NextRank(SeededRandom random)
    {
        while (true)
        {
            var u = _areaLast + (random.NextUnit() * (_areaFirst - _areaLast));
            var x = InverseArea(u);
            var rank = Math.Clamp((long)(x + 0.5), 1, _items);
            if (rank - x <= _acceptWithin || u >= Area(rank + 0.5) - Zeta.Term(rank))
            {
                return rank;
            }
        }
    }

    // The integral of x^-theta and its inverse.
    private static double Area(double x) => StableMath.Pow(x, OneMinusTheta) / OneMinusTheta;

    private static double InverseArea(double area) => StableMath.Pow(area * OneMinusTheta, 1 / OneMinusTheta);

    // Returns a stride near n / golden ratio that is coprime to n, so that (r * stride) mod n is a permutation.
    private static long CoprimeStride(long items)
    {
        var stride = Math.Max(1, (long)(items * 0.6180339887498949));
        while (BigInteger.GreatestCommonDivisor(stride, items) != 1)
        {
            stride++;
        }

        return stride;
    }
}
