using System.Buffers;
using System.IO.Compression;
using System.Net;

namespace Testbed.Clients.Http;

/// <summary>The decompressed body of a response.</summary>
internal sealed record HttpBody(byte[] Bytes)
{
    // The size limit allows for an envelope or an error page, and for the encoding and escaping of a value.
    private const int EnvelopeBytes = 256 * 1024;
    private const int BytesPerValueByte = 8;
    private const int DefaultValueBytes = 8 * 1024 * 1024;
    private const int ReadBytes = 16 * 1024;

    /// <summary>
    /// True if the body was delimited only by closing the connection, so truncation is undetectable (RFC 9112, 6.3).
    /// </summary>
    public bool IsUnframed { get; private init; }

    /// <summary>
    /// Explains why <see cref="Bytes"/> is not the complete body, and how to fix that. Null if it is complete.
    /// </summary>
    public string? Problem { get; private init; }

    /// <summary>True if the Content-Length header exceeds the size of any possible value.</summary>
    public bool IsDeclaredTooLong { get; private init; }

    /// <summary>
    /// Returns the size limit for a body. It scales with the value size, which bounds the memory of responses in
    /// flight.
    /// </summary>
    public static long LimitFor(long? maxValueBytes) =>
        EnvelopeBytes + (BytesPerValueByte * (maxValueBytes ?? DefaultValueBytes));

    public static async Task<HttpBody> ReadAsync(HttpResponseMessage response, long limit, CancellationToken cancel)
    {
        var headers = response.Content.Headers;
        var stream = await response.Content.ReadAsStreamAsync(cancel);
        var body = response.Headers.TransferEncodingChunked != true && headers.ContentLength is { } length
            && length <= Math.Min(limit, Array.MaxLength)
            ? await ReadDeclaredAsync(stream, (int)length, cancel)
            : await ReadAsync(stream, limit, cancel);
        foreach (var coding in headers.ContentEncoding.Reverse())
        {
            body = await body.DecodeAsync(coding, limit, cancel);
        }

        return body with
        {
            IsDeclaredTooLong = headers.ContentLength > limit,
            IsUnframed = headers.ContentLength is null && response.Headers.TransferEncodingChunked != true
                && response.StatusCode is not (HttpStatusCode.NoContent or HttpStatusCode.NotModified),
        };
    }

    /// <summary>Reads a body without copying it. The stream throws if the connection ends before the body.</summary>
    private static async Task<HttpBody> ReadDeclaredAsync(Stream stream, int length, CancellationToken cancel)
    {
        var bytes = GC.AllocateUninitializedArray<byte>(length);

        // A response to HEAD declares a length and has no body.
        var count = await stream.ReadAtLeastAsync(bytes, length, throwOnEndOfStream: false, cancel);
        return new HttpBody(count == length ? bytes : bytes[..count]);
    }

    private static async Task<HttpBody> ReadAsync(Stream stream, long limit, CancellationToken cancel)
    {
        using var bytes = new MemoryStream();
        using var buffer = MemoryPool<byte>.Shared.Rent(ReadBytes);
        while (bytes.Length <= limit)
        {
            var count = await stream.ReadAsync(buffer.Memory, cancel);
            if (count == 0)
            {
                return new HttpBody(bytes.ToArray());
            }

            bytes.Write(buffer.Memory.Span[..count]);
        }

        return new HttpBody(bytes.ToArray())
        {
            Problem = FormattableString.Invariant(
                $"the response is too long (over {limit / 1024} KiB); check that the request fetches a single value"),
        };
    }

    private async Task<HttpBody> DecodeAsync(string coding, long limit, CancellationToken cancel)
    {
        if (Problem is not null || Bytes.Length == 0)
        {
            return this;
        }

        using var decoder = DecoderOf(coding);
        if (decoder is null)
        {
            return this with { Problem = $"the response is compressed with {coding}; ask for gzip, deflate, br or identity" };
        }

        try
        {
            return await ReadAsync(decoder, limit, cancel);
        }
        catch (Exception e) when (e is InvalidDataException or InvalidOperationException)
        {
            // Return the raw bytes, so that the checker reports a corrupt value.
            return this;
        }
    }

    /// <summary>Returns a decompressing stream, or null if .NET does not support the content coding.</summary>
    private Stream? DecoderOf(string coding)
    {
        const int ZlibMethod = 8;
        var coded = new MemoryStream(Bytes);
        return coding.ToLowerInvariant() switch
        {
            "gzip" or "x-gzip" => new GZipStream(coded, CompressionMode.Decompress),
            "br" => new BrotliStream(coded, CompressionMode.Decompress),

            // Some servers omit the zlib header (RFC 9110, 8.4.1.2).
            "deflate" when (Bytes[0] & 15) == ZlibMethod => new ZLibStream(coded, CompressionMode.Decompress),
            "deflate" => new DeflateStream(coded, CompressionMode.Decompress),
            "zstd" or "compress" or "x-compress" or "lz4" or "snappy" => null,

            // Ignore other Content-Encoding values. Some servers put a charset there, or echo what the writer sent.
            _ => coded,
        };
    }
}
