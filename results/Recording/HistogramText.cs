using System.Buffers.Binary;
using System.IO.Compression;
using HdrHistogram;
using HdrHistogram.Encoding;
using HdrHistogram.Utilities;

namespace Testbed.Results;

/// <summary>
/// Converts histograms to and from the base64 form of HdrHistogram's V2 encoding. The library encodes the counts, but
/// this class compresses them. The library's compression omits the checksum and covers its whole buffer, so the C, Go
/// and Python readers reject its output.
/// </summary>
internal sealed class HistogramText
{
    private const int CompressedCookie = 0x1c849304 | 0x10;
    private const int HeadBytes = 8;

    private readonly ByteBuffer _plain = ByteBuffer.Allocate(
        Histograms.Create().GetNeededByteBufferCapacity());

    public string Encode(IntervalHistogram histogram)
    {
        _plain.Position = 0;
        var bytes = new byte[HistogramEncoderV2.Instance.Encode(histogram.ToRecordedData(), _plain)];
        _plain.Position = 0;
        for (var i = 0; i < bytes.Length; i++)
        {
            bytes[i] = _plain.Get();
        }

        using var text = new MemoryStream();
        text.Write(stackalloc byte[HeadBytes]);
        using (var compressor = new ZLibStream(text, CompressionLevel.Optimal, leaveOpen: true))
        {
            compressor.Write(bytes);
        }

        var whole = text.GetBuffer().AsSpan(0, (int)text.Length);
        BinaryPrimitives.WriteInt32BigEndian(whole, CompressedCookie);
        BinaryPrimitives.WriteInt32BigEndian(whole[4..], whole.Length - HeadBytes);
        return Convert.ToBase64String(whole);
    }

    /// <summary>Decodes the histograms and returns their sum.</summary>
    public static IntervalHistogram Sum(IEnumerable<string> texts)
    {
        var sum = new IntervalHistogram();
        foreach (var text in texts)
        {
            sum.Add(Decode(text));
        }

        return sum;
    }

    public static HistogramBase Decode(string text)
    {
        // The library decompresses with a single read, which returns too little for more than 8 KiB of input.
        using var compressed = new MemoryStream(Convert.FromBase64String(text)) { Position = HeadBytes };
        using var decompressor = new ZLibStream(compressed, CompressionMode.Decompress);
        using var plain = new MemoryStream();
        decompressor.CopyTo(plain);
        return HistogramEncoding.DecodeFromByteBuffer(ByteBuffer.Allocate(plain.ToArray()), 0);
    }
}
