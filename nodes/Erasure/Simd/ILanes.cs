namespace Testbed.Erasure.Simd;

/// <summary>
/// GF(2^8) operations on one or more vector registers. The members are static so that loops are specialised for each
/// implementation.
/// </summary>
/// <typeparam name="TVector">The vector of bytes.</typeparam>
/// <typeparam name="TFactor">A coefficient prepared for multiplication.</typeparam>
internal interface IVectors<TVector, TFactor>
{
    static abstract TVector Load(ref byte row, nuint offset);

    static abstract void Store(TVector bytes, ref byte row, nuint offset);

    static abstract TVector Add(TVector a, TVector b);

    static abstract TVector Multiply(TVector bytes, TFactor factor);
}

/// <summary>The vector operations and tuning parameters of one instruction set.</summary>
/// <typeparam name="TVector">The vector register type.</typeparam>
/// <typeparam name="TFactor">A coefficient prepared for multiplication.</typeparam>
internal interface ILanes<TVector, TFactor> : IVectors<TVector, TFactor>
{
    static abstract string Name { get; }
    static abstract int Bytes { get; }

    /// <summary>The maximum number of coefficients that are loaded into registers before a tile's loop.</summary>
    static abstract int Hoisted { get; }

    /// <summary>The unroll factor (2 or 4) when coefficients must be loaded inside the loop.</summary>
    static abstract int Abreast { get; }

    /// <summary>The fallback kernel for rows shorter than a vector.</summary>
    static abstract Kernel Narrower { get; }

    /// <summary>Converts a coefficient to the precomputed form that <c>Factor</c> loads in the inner loop.</summary>
    static abstract ulong Cell(byte coefficient);

    static abstract TFactor Factor(ref ulong cell);
}
