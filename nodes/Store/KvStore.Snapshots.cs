namespace Testbed.Store;

/// <content>Point-in-time snapshots, which are emitted incrementally while writes continue.</content>
public sealed partial class KvStore
{
    private SnapshotSink? _snapshotSink;

    // All records with a lower hash have already been emitted.
    private uint _snapshotHash;

    /// <summary>True while a snapshot is in progress.</summary>
    public bool IsSnapshotting => _snapshotSink is not null;

    /// <summary>
    /// Starts a point-in-time snapshot in constant time, without allocating. Only one can be in progress. The sink
    /// receives each existing record exactly once, normally from <see cref="AdvanceSnapshot"/> in hash order. If
    /// <see cref="Put"/> or <see cref="Delete"/> changes a record that has not been emitted, it emits the old record
    /// first. Records added later are excluded.
    /// </summary>
    /// <exception cref="InvalidOperationException">Another snapshot is in progress.</exception>
    public void BeginSnapshot(SnapshotSink sink)
    {
        ArgumentNullException.ThrowIfNull(sink);
        if (IsSnapshotting)
        {
            throw new InvalidOperationException("another snapshot is in progress");
        }

        _index.BeginRound();
        _snapshotSink = sink;
        _snapshotHash = 0;
    }

    /// <summary>
    /// Emits records until at least <c>maxBytes</c> of keys and payloads have been passed to the sink. Returns false
    /// when the snapshot is complete.
    /// </summary>
    /// <exception cref="InvalidOperationException">No snapshot is in progress.</exception>
    public bool AdvanceSnapshot(int maxBytes)
    {
        if (!IsSnapshotting)
        {
            throw new InvalidOperationException("no snapshot is in progress");
        }

        var place = _index.Home(_snapshotHash);
        for (var bytes = 0L; bytes < maxBytes || bytes == 0;)
        {
            place = _index.NextWaiting(place);
            if (place < 0)
            {
                _snapshotSink = null;
                return false;
            }

            _snapshotHash = _index.HashAt(place);
            bytes += Math.Max(1, Give(place));
        }

        return true;
    }

    /// <summary>Cancels the current snapshot. This takes one pass over the rest of the index.</summary>
    public void CancelSnapshot()
    {
        if (IsSnapshotting)
        {
            _index.SettleFrom(_index.Home(_snapshotHash));
            _snapshotSink = null;
        }
    }

    // Emits the record before it changes if the current snapshot has not yet emitted it.
    private void GiveBeforeChange(int place)
    {
        if (_index.Waits(place))
        {
            Give(place);
        }
    }

    private long Give(int place)
    {
        var key = _records.Read(_index[place], out var header, out var payload);
        _snapshotSink!(key, in header, payload);
        _index.Settle(place);
        return (long)key.Length + payload.Length;
    }
}
