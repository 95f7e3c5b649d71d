namespace Testbed.Evaluation;

/// <summary>
/// Predicts the size of a record in a node's store, excluding block rounding and free space in slabs. A test checks the
/// prediction against real stores.
/// </summary>
internal static class RecordBytes
{
    // The record header: layout byte, key length, flags, payload length and the lower half of the version.
    private const int Fields = 1 + 1 + 1 + 2 + 8;

    // ECC records also store the upper half of the version and the element's checksum.
    private const int UpperVersion = 6;
    private const int Checksum = 8;

    // The largest length that fits in a two-byte field. Larger lengths use four bytes.
    private const int ShortLength = ushort.MaxValue;

    // Index overhead per key: an 8-byte hash slot at a load factor of 0.70 to 0.88, plus a 4-byte reference in tree
    // nodes that are two thirds full.
    private const double IndexBytes = (8 / 0.79) + (4 / 0.67);

    /// <summary>Returns the size of one replica, including its header, key and index overhead.</summary>
    public static double Replica(int keyBytes, int valueBytes) =>
        Fields + Long(valueBytes) + keyBytes + valueBytes + IndexBytes;

    /// <summary>
    /// Returns the size of one coded element. Its record stores both the element length and the value length.
    /// </summary>
    public static double Element(int keyBytes, int elementBytes, int valueBytes)
    {
        int payload = WireBytes.ElementPrefix + elementBytes;
        return Fields + Long(payload) + 2 + Long(valueBytes) + UpperVersion + Checksum + keyBytes + payload
            + IndexBytes;
    }

    private static int Long(int length) => length > ShortLength ? 2 : 0;
}
