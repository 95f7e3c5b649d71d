using System.Buffers;
using System.IO.Compression;
using System.Net;

namespace Testbed.Clients.Http;

/// <summary>The body of a response, without its content codings.</summary>
internal sealed record HttpBody(byte[] Bytes)
{
    // Room for an envelope or an error page, and for a value that is encoded and escaped.
    private const int EnvelopeBytes = 256 * 1024;
    private const int BytesPerValueByte = 8;
    private const int DefaultValueBytes = 8 * 1024 * 1024;
    private const int ReadBytes = 16 * 1024;

    /// <summary>Only the end of the connection ended it, so a cut cannot be noticed (RFC 9112, 6.3).</summary>
    public bool IsUnframed { get; private init; }

    /// <summary>Why <see cref="Bytes"/> are not the whole body, and what to do; null: they are.</summary>
    public string? Problem { get; private init; }

    /// <summary>Its own Content-Length says that it is longer than any value.</summary>
    public bool IsDeclaredTooLong { get; private init; }

    /// <summary>The limit follows the values, so that answers in flight take memory in proportion to them.</summary>
    public static long LimitFor(long? maxValueBytes) =>
        EnvelopeBytes + (BytesPerValueByte * (maxValueBytes ?? DefaultValueBytes));

    public static async Task<HttpBody> ReadAsync(HttpResponseMessage response, long limit, CancellationToken cancel)
    {
        var headers = response.Content.Headers;
        var stream = await response.Content.ReadAsStreamAsync(cancel).ConfigureAwait(false);
        var body = await ReadAsync(stream, limit, cancel).ConfigureAwait(false);
        foreach (var coding in headers.ContentEncoding.Reverse())
        {
            body = await body.DecodeAsync(coding, limit, cancel).ConfigureAwait(false);
        }

        return body with
        {
            IsDeclaredTooLong = headers.ContentLength > limit,
            IsUnframed = headers.ContentLength is null && response.Headers.TransferEncodingChunked != true
                && response.StatusCode is not (HttpStatusCode.NoContent or HttpStatusCode.NotModified),
        };
    }

    private static async Task<HttpBody> ReadAsync(Stream stream, long limit, CancellationToken cancel)
    {
        using var bytes = new MemoryStream();
        using var buffer = MemoryPool<byte>.Shared.Rent(ReadBytes);
        while (bytes.Length <= limit)
        {
            var count = await stream.ReadAsync(buffer.Memory, cancel).ConfigureAwait(false);
            if (count == 0)
            {
                return new HttpBody(bytes.ToArray());
            }

            bytes.Write(buffer.Memory.Span[..count]);
        }

        return new HttpBody(bytes.ToArray())
        {
            Problem = FormattableString.Invariant(
                $"the answer is too long, over {limit / 1024} KiB; check that the request asks for one value"),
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
            return this with { Problem = $"the answer is compressed with {coding}; ask for gzip, deflate, br or identity" };
        }

        try
        {
            return await ReadAsync(decoder, limit, cancel).ConfigureAwait(false);
        }
        catch (Exception e) when (e is InvalidDataException or InvalidOperationException)
        {
            // The bytes go on as they are, so that the check finds a damaged value.
            return this;
        }
    }

    /// <summary>Null for a coding that .NET lacks.</summary>
    private Stream? DecoderOf(string coding)
    {
        const int ZlibMethod = 8;
        var coded = new MemoryStream(Bytes);
        return coding.ToLowerInvariant() switch
        {
            "gzip" or "x-gzip" => new GZipStream(coded, CompressionMode.Decompress),
            "br" => new BrotliStream(coded, CompressionMode.Decompress),

            // Some servers leave out the header of zlib (RFC 9110, 8.4.1.2).
            "deflate" when (Bytes[0] & 15) == ZlibMethod => new ZLibStream(coded, CompressionMode.Decompress),
            "deflate" => new DeflateStream(coded, CompressionMode.Decompress),
            "zstd" or "compress" or "x-compress" or "lz4" or "snappy" => null,

            // Some name a charset here, or repeat a label of the upload.
            _ => coded,
        };
    }
}
