using Testbed.Store;
using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>Serves gets and scans from the current state of the store.</summary>
internal sealed class ReadAnswers
{
    private readonly RaftOptions _options;
    private readonly StateMachine _machine;
    private readonly Replies _replies;
    private readonly ScanVisitor _visit;

    /// <summary>The buffer and progress of the scan reply being built.</summary>
    private byte[] _page = [];
    private int _bytes;
    private int _found;
    private int _left;
    private bool _isCut;

    public ReadAnswers(RaftOptions options, StateMachine machine, Replies replies)
    {
        (_options, _machine, _replies) = (options, machine, replies);
        _visit = Visit;
    }

    /// <inheritdoc cref="KvStore.Expect"/>
    public void Expect(ReadOnlySpan<byte> key) => _machine.Store.Expect(key);

    /// <inheritdoc cref="KvStore.FetchExpected"/>
    public void FetchExpected() => _machine.Store.FetchExpected();

    /// <summary>Replies to a read and returns the size of the reply in bytes.</summary>
    public int Answer(in PendingRead read, ICoreOutput output)
    {
        if (read.Kind == KvKind.Scan)
        {
            return AnswerScan(read, output);
        }

        var found = _machine.Store.TryGet(read.Key.Span, out _, out var value);
        var room = output.Begin(read.From, KvReply.HeaderBytes + value.Length);
        output.End(KvReply.Write(
            room, read.CorrelationId, found ? KvStatus.Ok : KvStatus.NotFound, _replies.LeaderHint, value,
            default));
        return KvReply.HeaderBytes + value.Length;
    }

    private int AnswerScan(in PendingRead read, ICoreOutput output)
    {
        (_bytes, _left, _found, _isCut) = (0, read.ScanLimit, 0, false);
        if (_left > 0)
        {
            _machine.Store.Scan(read.Key.Span, _visit);
        }

        var room = output.Begin(read.From, KvReply.HeaderBytes + _bytes);
        output.End(KvReply.Write(
            room, read.CorrelationId, _isCut ? KvStatus.More : KvStatus.Ok, _replies.LeaderHint, default,
            _page.AsSpan(0, _bytes)));
        return KvReply.HeaderBytes + _bytes;
    }

    /// <summary>
    /// Adds one record to the scan reply. The first record is added regardless of size, so that a scan always makes
    /// progress.
    /// </summary>
    private bool Visit(ReadOnlySpan<byte> key, in RecordHeader header, ReadOnlySpan<byte> payload)
    {
        var bytes = KvEntryCodec.Bytes(key.Length, payload.Length);
        if (_found > 0 && _bytes + bytes > _options.ScanReplyBytes)
        {
            _isCut = true;
            return false;
        }

        if (_bytes + bytes > _page.Length)
        {
            Array.Resize(ref _page, int.Max(_bytes + bytes, 2 * _page.Length));
        }

        var writer = new WireWriter(_page.AsSpan(_bytes));
        writer.Short(key);
        writer.Long(payload);
        _bytes += bytes;
        _found++;
        return --_left > 0;
    }
}
