using System.Text;
using Google.Protobuf;

namespace Testbed.Clients.Etcd;

/// <summary>Keeps the client's keys under a prefix, which may be empty. A user may be limited to one.</summary>
internal sealed class EtcdKeys(string prefix)
{
    public const string PrefixSetting = "prefix";

    // As the end of a range, a zero byte means no upper bound. As the start, it is the smallest possible key.
    private static readonly ByteString Zero = ByteString.CopyFrom(0);

    private readonly byte[] _prefix = Encoding.UTF8.GetBytes(prefix);

    public ByteString Of(ReadOnlySpan<byte> key) => Wrap([.. _prefix, .. key]);

    public ByteString Of(string key) => ByteString.CopyFromUtf8(prefix + key);

    public ReadOnlyMemory<byte> WithoutPrefix(ByteString key) => key.Memory[_prefix.Length..];

    /// <summary>Returns the range from a key to the end of the prefix.</summary>
    public RangeRequest From(ByteString key, long limit) => new()
    {
        Key = key.IsEmpty ? Zero : key,
        Limit = limit,

        // UTF-8 has no byte 255, so the last byte cannot overflow.
        RangeEnd = _prefix is [.. var first, var last] ? Wrap([.. first, (byte)(last + 1)]) : Zero,
    };

    private static ByteString Wrap(byte[] bytes) => UnsafeByteOperations.UnsafeWrap(bytes);
}
