using System.Buffers.Binary;
using Testbed.Wire;

namespace Testbed.Transport;

/// <summary>The destination of an <see cref="Outbox"/>: a stream, or the local host.</summary>
internal interface IFrameSink
{
    /// <summary>Sends one frame. Calls never overlap. Throws if the stream is broken.</summary>
    Task WriteAsync(StreamFrame frame);

    /// <summary>
    /// Aborts the stream because the receiver is not reading. Called from the event loop, so it must not block.
    /// </summary>
    void Abort();
}

/// <summary>A memory budget shared by several outboxes for their queued messages.</summary>
internal interface IOutboxBudget
{
    ByteGate Waiting { get; }

    /// <summary>Returns true if a message of this size fits. May free memory to make it fit.</summary>
    bool Has(int bytes);
}

/// <summary>
/// Queues messages for one endpoint. The event loop writes messages in place (<see cref="Begin"/>, <see cref="End"/>)
/// and publishes them once per batch. An asynchronous send loop (the pump) sends the published messages as soon as the
/// previous frame is written. An idle stream therefore adds no delay, and frames grow naturally under load.
/// </summary>
/// <remarks>Only the thread that runs the event loop accesses the first group of fields. The second group is guarded by
/// the lock on <c>_ready</c>. An outbox belongs to one stream and is discarded with it.</remarks>
internal sealed class Outbox(
    FrameBuffers pool, IFrameSink sink, long limitBytes, ByteCounters traffic, IOutboxBudget? room = null)
{
    // Messages up to this size are always accepted, so that a short error can replace a reply that does not fit.
    private const int SmallBytes = 1024;

    // Batch updates to the shared byte count, because one atomic update per reply has a measurable cost at full load.
    private const int MaxUncountedBytes = 32 * 1024;

    // The backlog above which the endpoint's requests are paused. The stream is aborted only above limitBytes.
    private const long PauseBytes = 1024 * 1024;

    // Accessed only by the thread that runs the event loop.
    private readonly Builder _plain = new(pool);
    private Builder? _held;
    private bool _writingHeld;
    private int _uncounted;

    // Shared between the event loop and the send loop (PumpAsync).
    private readonly Queue<FramePart> _ready = new();
    private readonly StreamFrame _frame = new();
    private bool _pumping;
    private volatile bool _closed;
    private volatile bool _isWriting;
    private TaskCompletionSource? _idle;

    /// <summary>True if messages have been written but not yet published.</summary>
    public bool IsDirty { get; set; }

    /// <summary>True while a frame is being written to the transport.</summary>
    public bool IsWriting => _isWriting;

    /// <summary>True once the outbox has stopped sending.</summary>
    public bool IsClosed => _closed;

    /// <summary>
    /// Counts the bytes written but not yet sent, including messages that wait for the log to become durable. The count
    /// may lag by up to 32 KiB until the batch is published.
    /// </summary>
    public ByteGate Waiting { get; } = new(PauseBytes, room?.Waiting);

    /// <summary>Returns true if a message of this size may be written.</summary>
    public bool HasRoom(int maxBytes) =>
        !_closed && (room is null || maxBytes <= SmallBytes || room.Has(maxBytes));

    /// <summary>Returns a buffer for one message. The caller must then call <see cref="End"/>.</summary>
    public Span<byte> Begin(int maxBytes, bool held)
    {
        _writingHeld = held;
        return held ? (_held ??= new Builder(pool)).Begin(maxBytes) : _plain.Begin(maxBytes);
    }

    /// <summary>Completes the current message. A length of 0 discards it.</summary>
    public void End(int writtenBytes)
    {
        _uncounted += writtenBytes > 0 ? FrameReader.PrefixBytes + writtenBytes : 0;
        if (_uncounted > MaxUncountedBytes)
        {
            Count();
        }

        if (_writingHeld)
        {
            _held!.End(writtenBytes);
        }
        else
        {
            _plain.End(writtenBytes);
        }
    }

    /// <summary>
    /// Queues the written messages for sending, except those that wait for durability, and starts the send loop if it
    /// is idle.
    /// </summary>
    public void Publish()
    {
        Count();
        _plain.Seal();
        if (_plain.Sealed.Count > 0)
        {
            ReleaseAll(_plain.Sealed);
            _plain.Sealed.Clear();
        }

        Kick();
        if (Waiting.Bytes > limitBytes)
        {
            sink.Abort();
        }
    }

    public void Abort() => sink.Abort();

    /// <summary>
    /// Hands the caller the messages that must wait for durability. The caller later passes them to
    /// <see cref="Release"/>.
    /// </summary>
    public void TakeHeld(List<FramePart> destination)
    {
        if (_held is null)
        {
            return;
        }

        _held.Seal();
        destination.AddRange(_held.Sealed);
        _held.Sealed.Clear();
    }

    /// <summary>
    /// Queues messages that were waiting for durability. The caller must then call <see cref="Publish"/>.
    /// </summary>
    public void Release(FramePart part)
    {
        lock (_ready)
        {
            Enqueue(part);
        }
    }

    private void Count()
    {
        if (_uncounted > 0)
        {
            Waiting.Enter(_uncounted);
            _uncounted = 0;
        }
    }

    private void Kick()
    {
        lock (_ready)
        {
            if (_pumping || _closed || _ready.Count == 0)
            {
                return;
            }

            _pumping = true;
        }

        _ = PumpAsync();
    }

    /// <summary>Discards unsent messages and stops sending. Completes when any write in flight has finished.</summary>
    public Task CloseAsync()
    {
        lock (_ready)
        {
            _closed = true;
            DropReady();
            if (!_pumping)
            {
                return Task.CompletedTask;
            }

            _idle ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return _idle.Task;
        }
    }

    private void ReleaseAll(List<FramePart> parts)
    {
        lock (_ready)
        {
            foreach (var part in parts)
            {
                Enqueue(part);
            }
        }
    }

    private void Enqueue(FramePart part)
    {
        if (_closed)
        {
            Drop(part);
            return;
        }

        _ready.Enqueue(part);
    }

    private async Task PumpAsync()
    {
        var bytes = 0;
        try
        {
            while (TakeFrame())
            {
                bytes = _frame.Bytes;
                _isWriting = true;
                await sink.WriteAsync(_frame);
                _isWriting = false;
                _frame.ReturnTo(pool);
                traffic.AddSent(bytes);
                Waiting.Leave(bytes);
                bytes = 0;
            }
        }
        catch (Exception)
        {
            // Just stop sending: the stream's reader sees the same failure and reports it. The frame's buffers are not
            // returned to the pool, because the transport may still be using them.
            Waiting.Leave(bytes);
            lock (_ready)
            {
                _closed = true;
                _pumping = false;
                DropReady();
                _idle?.TrySetResult();
            }
        }
    }

    // Builds the next frame from queued parts, up to the target size. Returns false if the pump should stop.
    private bool TakeFrame()
    {
        lock (_ready)
        {
            if (_closed || _ready.Count == 0)
            {
                _pumping = false;
                _idle?.TrySetResult();
                return false;
            }

            do
            {
                _frame.Add(_ready.Dequeue());
            }
            while (_ready.TryPeek(out var next) && _frame.Bytes + next.Length <= Limits.FrameTargetBytes);
            return true;
        }
    }

    private void DropReady()
    {
        while (_ready.TryDequeue(out var part))
        {
            Drop(part);
        }

        Waiting.Open();
    }

    private void Drop(FramePart part)
    {
        pool.Return(part.Buffer);
        Waiting.Leave(part.Length);
    }

    /// <summary>Packs messages into pooled buffers of about the target frame size.</summary>
    private sealed class Builder(FrameBuffers pool)
    {
        private byte[]? _buffer;
        private int _used;
        private int _firstBytes;

        public List<FramePart> Sealed { get; } = [];

        public Span<byte> Begin(int maxBytes)
        {
            var needed = FrameReader.PrefixBytes + maxBytes;
            if (_buffer is null || _used + needed > _buffer.Length
                || (_used > 0 && _used + needed > Limits.FrameTargetBytes))
            {
                MakeRoom(needed);
            }

            return _buffer.AsSpan(_used + FrameReader.PrefixBytes, maxBytes);
        }

        public void End(int writtenBytes)
        {
            if (writtenBytes == 0)
            {
                return;
            }

            BinaryPrimitives.WriteUInt32LittleEndian(_buffer.AsSpan(_used), (uint)writtenBytes);
            _used += FrameReader.PrefixBytes + writtenBytes;
        }

        public void Seal()
        {
            // Remember how much a batch needs, so that the next one does not grow its buffer step by step
            // again.
            _firstBytes = Math.Min(Math.Max(_used, _firstBytes / 2), Limits.FrameTargetBytes);
            SealBuffer();
        }

        private void SealBuffer()
        {
            if (_used > 0)
            {
                Sealed.Add(new FramePart(_buffer!, _used));
                _buffer = null;
                _used = 0;
            }
        }

        private void MakeRoom(int needed)
        {
            if (_used > 0 && _used + needed > Limits.FrameTargetBytes)
            {
                SealBuffer();
            }

            var larger = pool.Rent(Math.Max(_used + needed, _firstBytes));
            if (_buffer is not null)
            {
                _buffer.AsSpan(0, _used).CopyTo(larger);
                pool.Return(_buffer);
            }

            _buffer = larger;
        }
    }
}
