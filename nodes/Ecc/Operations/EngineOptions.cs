namespace Testbed.Ecc;

/// <summary>The options of an <see cref="OperationEngine"/>, derived from the client or node options.</summary>
/// <param name="Slots">The maximum number of concurrent operations, excluding gets issued by scans.</param>
/// <param name="ScanBytes">The caller's limit on the size of a scan result. A scan stops once it exceeds this size and
/// has more than one key.</param>
/// <param name="Self">The index of the node that runs the engine. Unused in a client, which performs no
/// repairs.</param>
internal readonly record struct EngineOptions(EccSettings Settings, int Slots, long ScanBytes, int Self = 0);
