namespace Testbed.Ecc;

/// <summary>What an <see cref="OperationEngine"/> keeps to; a client's or a node's options say it.</summary>
internal readonly record struct EngineOptions
{
    /// <summary>
    /// The node that carries out the operations; of no account for a client, which repairs nothing.
    /// </summary>
    internal int Self { get; init; }

    /// <summary>Operations at the same time, besides the gets of scans.</summary>
    internal required int Slots { get; init; }

    /// <summary>Values up to this size are written at width 1, unless widths are fixed.</summary>
    internal required int TinyValueBytes { get; init; }

    /// <summary>Puts code at width k and never step down.</summary>
    internal required bool FixedWidth { get; init; }

    /// <summary>Least time until a hedge or a message sent again.</summary>
    internal required long MinHedgeMicros { get; init; }

    /// <summary>
    /// A scan of several keys ends once it has gathered more bytes than this, whatever follows: its asker has
    /// no room for them.
    /// </summary>
    internal required long ScanBytes { get; init; }

    /// <summary>Test only: planted bugs.</summary>
    internal required EccMutants Mutants { get; init; }
}
