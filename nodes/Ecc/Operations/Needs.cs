namespace Testbed.Ecc;

/// <summary>
/// The number of replies that an operation requires at each step. Test-injected bugs that alter quorum sizes are
/// applied here.
/// </summary>
internal sealed class Needs
{
    private readonly int[] _stores;

    internal Needs(EccCode code, EccMutants planted)
    {
        Votes = planted.HasFlag(EccMutants.ReadTrustsFirstAnswer) ? 1 : code.Quorum;
        FinalsOfGet = planted.HasFlag(EccMutants.ReadBeforeQuorumFinalised) ? 0 : Votes;
        FinalsOfPut = planted.HasFlag(EccMutants.PutBeforeQuorumFinalised) ? 1 : code.Quorum;
        _stores = new int[code.DataElements + 1];
        for (var width = 0; width < _stores.Length; width++)
        {
            _stores[width] = planted.HasFlag(EccMutants.CompleteAtQuorumAtAnyWidth) ? code.Quorum
                : planted.HasFlag(EccMutants.CompleteOneAckShort) && width > 0 ? code.Need(width) - 1
                : code.Need(width);
        }
    }

    /// <summary>The number of votes that a get must collect.</summary>
    internal int Votes { get; }

    /// <summary>The number of nodes that must have finalised a version before a get returns it.</summary>
    internal int FinalsOfGet { get; }

    /// <summary>The number of nodes that must have finalised a version before its put completes.</summary>
    internal int FinalsOfPut { get; }

    /// <summary>Returns the number of nodes that must store a version of this width before it is finalised.</summary>
    internal int StoresOf(int width) => _stores[width];
}
