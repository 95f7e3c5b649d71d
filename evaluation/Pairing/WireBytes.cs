namespace Testbed.Evaluation;

/// <summary>
/// The message sizes used in predictions, in bytes. This project does not reference the codecs, so a test checks each
/// size against their output.
/// </summary>
internal static class WireBytes
{
    /// <summary>The size of the length prefix before each message in a frame.</summary>
    public const int LengthPrefix = 4;

    private const int Type = 1;
    private const int OperationId = 8;
    private const int KeyLength = 2;
    private const int ValueLength = 4;
    private const int Version = 16;
    private const int Checksum = 8;
    private const int Flag = 1;

    // The header of an ECC element: version, value length, element checksum and element length.
    private const int ElementHead = Version + ValueLength + Checksum + ValueLength;
    private const int NodeMask = 4;
    private const int Incarnation = 4;

    // The header of a Raft peer message: type, term, and the sender's and receiver's incarnation numbers.
    private const int MemberHead = Type + Number + (2 * Incarnation);
    private const int Number = 8;

    // A write's deduplication stamp: session ID, sequence number, and offset from the oldest unacknowledged write.
    private const int Stamp = 8 + 8 + 2;

    // gRPC framing overhead: the message prefix, plus the protobuf tag and length of the single payload field.
    private const int GrpcPrefix = 5;
    private const int FieldTag = 1;
    private const int HttpFrameHead = 9;
    private const int HttpFrameBytes = 16 * 1024;

    /// <summary>The checksum of the whole value, which ECC stores and sends before each element.</summary>
    public const int ElementPrefix = Checksum;

    /// <summary>
    /// The header of every ECC reply: operation, incarnation, readiness, crash vector length and finalised version. The
    /// crash vector is empty until a node restarts without its data, and then takes four bytes per node.
    /// </summary>
    public const int EccReply = Type + OperationId + Incarnation + Flag + 1 + Version;

    /// <summary>A pre-write acknowledgement: the reply header, the echoed version and a status.</summary>
    public const int PreWriteAck = EccReply + Version + Flag;

    /// <summary>
    /// The size of a Raft append request without entries: the header, four 8-byte fields, and the byte length of the
    /// entries.
    /// </summary>
    public const int AppendHead = MemberHead + (4 * Number) + ValueLength;

    public const int AppendReply = MemberHead + Flag + (3 * Number);

    /// <summary>The size of a Raft heartbeat, including the round number used to confirm reads.</summary>
    public const int Heartbeat = MemberHead + (4 * Number);

    public const int HeartbeatReply = MemberHead + Number;

    /// <summary>
    /// Returns the size of a pre-write request, including a second version field that is zero in an ordinary put.
    /// </summary>
    public static int PreWrite(int keyBytes, int elementBytes) =>
        Type + OperationId + KeyLength + keyBytes + Version + ElementHead + ElementPrefix + elementBytes;

    /// <summary>
    /// Returns the size of a finalise request, which is answered with <see cref="EccReply"/>. The request names a node
    /// that vouches for the version, and grows by four bytes once that node has restarted without its data.
    /// </summary>
    public static int Finalize(int keyBytes) => Read(keyBytes) + Version + Flag;

    /// <summary>Returns the size of a request for the finalised version and its element.</summary>
    public static int Read(int keyBytes) => Type + OperationId + KeyLength + keyBytes + NodeMask + Flag;

    public static int ReadReply(int elementBytes) => EccReply + ElementHead + ElementPrefix + elementBytes;

    /// <summary>
    /// Returns the size of a client request to a Raft leader. Only writes carry a deduplication stamp.
    /// </summary>
    public static int Request(int keyBytes, int valueBytes, bool isWrite) =>
        Type + OperationId + Flag + 4 + 4 + (isWrite ? Stamp : 0) + KeyLength + keyBytes + ValueLength
            + valueBytes;

    /// <summary>Returns the size of a Raft reply: status, leader, value and the length of the scan entries.</summary>
    public static int Reply(int valueBytes) =>
        Type + OperationId + Flag + 1 + ValueLength + valueBytes + ValueLength;

    /// <summary>
    /// Returns the size of a Raft log entry: length, index, term, type, deduplication stamp, key and value.
    /// </summary>
    public static int Entry(int keyBytes, int valueBytes) =>
        4 + Number + Number + Flag + Stamp + KeyLength + keyBytes + valueBytes;

    /// <summary>Returns the wire size of a frame that contains a single message.</summary>
    public static int Alone(int messageBytes)
    {
        int payload = LengthPrefix + messageBytes;
        int message = GrpcPrefix + FieldTag + VarintBytes(payload) + payload;
        int httpFrames = (message + HttpFrameBytes - 1) / HttpFrameBytes;
        return message + (httpFrames * HttpFrameHead);
    }

    private static int VarintBytes(int number)
    {
        int bytes = 1;
        while ((number >>= 7) > 0)
        {
            bytes++;
        }

        return bytes;
    }
}
