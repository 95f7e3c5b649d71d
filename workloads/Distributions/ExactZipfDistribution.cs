using System.Numerics;

namespace Testbed.Workloads.Distributions;

/// <summary>
/// An exact Zipf distribution (<c>requestdistribution=zipf-exact</c>, not in YCSB). Rank r has a probability
/// proportional to r^-exponent. It is sampled by rejection-inversion (Hormann, Derflinger, "Rejection-inversion to
/// generate variates from monotone discrete distributions", ACM TOMACS 1996). A permutation scatters the ranks over the
/// key range, so no two ranks share a key.
/// </summary>
internal sealed class ExactZipfDistribution : Distribution
{
    /// <summary>An exponent this close to 1 counts as 1, because the general integral loses its precision.</summary>
    private const double NearOne = 1e-6;

    private readonly double _exponent;
    private readonly long _min;
    private readonly long _items;
    private readonly long _stride;
    private readonly double _areaFirst;
    private readonly double _areaLast;
    private readonly double _acceptWithin;

    public ExactZipfDistribution(long min, long max, double exponent)
    {
        _exponent = Math.Abs(exponent - 1) < NearOne ? 1 : exponent;
        _min = min;
        _items = max - min + 1;
        _stride = CoprimeStride(_items);
        _areaFirst = Area(1.5) - 1;
        _areaLast = Area(_items + 0.5);
        _acceptWithin = 2 - InverseArea(Area(2.5) - Weight(2));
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
            if (rank - x <= _acceptWithin || u >= Area(rank + 0.5) - Weight(rank))
            {
                return rank;
            }
        }
    }

    private double Weight(long rank) => StableMath.Pow(rank, -_exponent);

    // The integral of x^-exponent and its inverse.
    private double Area(double x) =>
        _exponent == 1 ? StableMath.Log(x) : StableMath.Pow(x, 1 - _exponent) / (1 - _exponent);

    private double InverseArea(double area) =>
        _exponent == 1 ? StableMath.Exp(area) : StableMath.Pow(area * (1 - _exponent), 1 / (1 - _exponent));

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
