using Testbed.Checker;

namespace Testbed.Results;

/// <summary>The field <c>scans</c> of a history's header.</summary>
/// <param name="OrderedKeys">True if a key's name contains its number, and false if it contains the hash.</param>
/// <param name="ZeroPadding">The minimum number of digits in a key's name.</param>
/// <param name="Generators">The number of load generators with their own clocks.</param>
public sealed record ScanSetup(bool OrderedKeys, int ZeroPadding, int Generators);

/// <summary>The input of the check of scans.</summary>
/// <param name="Log">All operations, including the scans, in order of completion.</param>
public sealed record ScanHistory(ScanSetup Setup, IEnumerable<LoggedOperation> Log)
{
    /// <summary>The orders in which a correct store may keep the keys, as ranks. Byte order comes first.</summary>
    public IReadOnlyList<Func<long, UInt128>> Orders { get; init; } = [];

    /// <summary>The highest key that the load could recognize in a response.</summary>
    public long MaxKey { get; init; } = long.MaxValue;

    /// <summary>The bound on the error of each generator's clock. Null unless all generators finished.</summary>
    public long? ClockErrorNanos { get; init; }
}
