using System.Buffers.Binary;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Testbed.Harness.Load.Generators;

internal enum MessageKind : byte
{
    Job = 1,

    /// <summary>Sent by the generator once it has connected to the cluster.</summary>
    Ready = 2,

    /// <summary>A clock probe from the harness, or the generator's response. See <see cref="ClockAnswer"/>.</summary>
    Clock = 3,

    /// <summary>Sent by the harness to start the load. The payload is a <see cref="RunOrder"/>.</summary>
    Run = 4,

    /// <summary>Sent by the harness to stop the generator from issuing operations.</summary>
    Stop = 5,

    /// <summary>Sent by the generator to report operations. The payload is an <see cref="EventBatch"/>.</summary>
    Events = 6,

    /// <summary>Sent by the generator after its last events. The payload is a <see cref="GeneratorEnd"/>.</summary>
    End = 7,
}

/// <summary>A bidirectional stream of length-prefixed messages between the harness and a generator.</summary>
internal sealed class GeneratorStream(Stream stream) : IAsyncDisposable
{
    private const int HeaderBytes = 5;
    private const int MaxBytes = 256 << 20;

    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>Sends a message. Throws <see cref="IOException"/> if the connection is broken.</summary>
    public async Task SendAsync(MessageKind kind, ReadOnlyMemory<byte> content, CancellationToken cancel)
    {
        var message = new byte[HeaderBytes + content.Length];
        message[0] = (byte)kind;
        BinaryPrimitives.WriteInt32LittleEndian(message.AsSpan(1), content.Length);
        content.CopyTo(message.AsMemory(HeaderBytes));
        await _turn.WaitAsync(cancel);
        try
        {
            // Not cancellable, because a partial write would corrupt the framing.
            await stream.WriteAsync(message, CancellationToken.None);
        }
        catch (ObjectDisposedException e)
        {
            throw new IOException("the connection was closed", e);
        }
        finally
        {
            _turn.Release();
        }
    }

    public Task SendAsync<T>(MessageKind kind, T content, JsonTypeInfo<T> type, CancellationToken cancel) =>
        SendAsync(kind, JsonSerializer.SerializeToUtf8Bytes(content, type), cancel);

    /// <summary>Reads the next message. Returns null once the connection has closed for any reason.</summary>
    public async Task<(MessageKind Kind, byte[] Content)?> ReadAsync(CancellationToken cancel)
    {
        try
        {
            var header = new byte[HeaderBytes];
            await stream.ReadExactlyAsync(header, cancel);
            var length = BinaryPrimitives.ReadInt32LittleEndian(header.AsSpan(1));
            if (length is < 0 or > MaxBytes)
            {
                return null;
            }

            var content = new byte[length];
            await stream.ReadExactlyAsync(content, cancel);
            return ((MessageKind)header[0], content);
        }
        catch (Exception e) when (e is IOException or InvalidOperationException or OperationCanceledException)
        {
            return null;
        }
    }

    public ValueTask DisposeAsync() => stream.DisposeAsync();
}
