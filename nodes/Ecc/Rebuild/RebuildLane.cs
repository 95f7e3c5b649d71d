using System.Numerics;
using Testbed.Wire;

namespace Testbed.Ecc;

/// <summary>
/// One of several concurrent rebuild workers, each of which rebuilds one hash range at a time. For each page of keys,
/// it lists the versions on q READY nodes. It then reconstructs this node's element of every version that the node may
/// have acknowledged before it lost its data. Small elements come with the listings, and the others are fetched.
/// </summary>
internal sealed class RebuildLane
{
    private const long AnswerTimeoutMicros = 500_000;

    /// <summary>
    /// The delay before all peers are queried. Listing is cheap, so this is much shorter than the timeout.
    /// </summary>
    private const long AskAllAfterMicros = 50_000;

    /// <summary>The pause after a listing with elements was late. On a slow link, each one would be wasted.</summary>
    private const long PlainListingsMicros = 10_000_000;
    private const int MaxScanDoublings = 1;
    private const int MaxPullDoublings = 7;
    private const int MaxDamagedPages = 3;
    private const uint Groups = 1u << EccSlotScan.GroupBits;

    private readonly EccCode _code;
    private readonly EccOptions _options;
    private readonly NodePort _port;
    private readonly Rebuild _rebuild;
    private readonly CrashVector _known;
    private readonly Readiness _readiness;
    private readonly PeerHealth _health;
    private readonly RebuildPeers _peers;
    private readonly RebuildPage _page;
    private bool _scanning;
    private bool _listsElements;
    private ulong _exchange;
    private long _now;
    private long _sentAt;
    private double _sentAtWindow;
    private long _roundTripMicros;
    private long _askAllAt;
    private long _notBefore;
    private long _plainUntil;
    private uint _cursor;
    private uint _end;
    private uint _awaited;
    private int _failures;
    private int _damaged;

    internal RebuildLane(EccCode code, EccOptions options, Replica replica, NodePort port, Rebuild rebuild,
        CrashVector known, Readiness readiness, PeerHealth health)
    {
        (_code, _options, _port, _rebuild) = (code, options, port, rebuild);
        (_known, _readiness, _health) = (known, readiness, health);
        _peers = new RebuildPeers(code, options.Self.Index, health);
        _page = new RebuildPage(code, options, replica, known);
    }

    internal long RebuiltBytes => _page.RebuiltBytes;

    internal long RebuiltKeys => _page.RebuiltKeys;

    /// <summary>True if the last attempt failed because too few peers have the data for this hash range.</summary>
    internal bool IsHopeless { get; private set; }

    /// <summary>The completed fraction of the current slot.</summary>
    internal double PartOfSlot => (double)(_cursor % EccSlotScan.GroupsPerSlot) / EccSlotScan.GroupsPerSlot;

    internal bool IsIdle => !_scanning && _awaited == 0;

    // The window fills two round trips, and may briefly overshoot.
    private long TimeoutMicros => AnswerTimeoutMicros + (4 * _options.Distances.LongestMicros);

    private bool HasDistantPeers => _options.Distances.LongestMicros > 0;

    /// <summary>Returns true if the slot is in this lane's remaining range.</summary>
    internal bool Has(int slot) =>
        slot >= _cursor / EccSlotScan.GroupsPerSlot && (uint)slot * EccSlotScan.GroupsPerSlot < _end;

    /// <summary>Abandons the current page and releases the lane's range.</summary>
    internal void Clear()
    {
        GiveUpPage();
        (_cursor, _end, _notBefore, _failures, _damaged, IsHopeless) = (0, 0, 0, 0, 0, false);
    }

    internal void Tick(long now)
    {
        _now = now;
        if (_scanning)
        {
            TendScan();
        }
        else if (_awaited != 0)
        {
            TendPull();
        }

        Continue();
    }

    // The timeout grows after a failure to allow for slow nodes, unless all nodes have already replied.
    private void TendScan()
    {
        var doublings = _peers.Awaited == 0 ? 0 : Math.Min(_failures, MaxScanDoublings);
        var isLate = _now - _sentAt >= TimeoutMicros << doublings;
        if (isLate && _listsElements)
        {
            _plainUntil = _now + PlainListingsMicros;
            FailTransfer(_peers.Awaited);
        }
        else if (isLate)
        {
            Fail();
        }
        else if (_now >= _askAllAt)
        {
            _askAllAt = long.MaxValue;
            _peers.KeptWaiting(_peers.Awaited, _now);
            Ask(_peers.AskMore(_code.Nodes));
        }
        else
        {
            AskInstead(ValidAnswers());
        }
    }

    // Transferring elements over a slow link takes time, so each failure doubles the timeout.
    private void TendPull()
    {
        if ((_awaited & ~_health.Up) != 0
            || _now - _sentAt >= TimeoutMicros << Math.Min(_failures, MaxPullDoublings))
        {
            FailTransfer(_awaited);
        }
    }

    private void FailTransfer(uint awaited)
    {
        _peers.KeptWaiting(awaited, _now);
        _rebuild.Window.Shrink();
        Fail();
    }

    private void GiveUpPage()
    {
        (_scanning, _awaited) = (false, 0);
        _page.Clear();
    }

    /// <summary>Abandons the page. The next attempt queries all peers, and fetches the elements later.</summary>
    private void Fail()
    {
        GiveUpPage();
        IsHopeless = BitOperations.PopCount(_peers.Refused) + 1 > _code.Tolerated;
        _failures++;
    }

    /// <summary>Sends the next request, unless replies are outstanding or the rate limit has been reached.</summary>
    internal void Continue()
    {
        if (!IsIdle || _now < _notBefore || !_rebuild.MayGoOn)
        {
            return;
        }

        if (_page.HasMore)
        {
            PullChunk();
        }
        else if (TryFindStretch())
        {
            ScanNext();
        }
    }

    // If a client needs a different slot, the lane finishes its current slot and then moves to that one. With distant
    // peers it always gives up its further slots, because the window may have grown since it took its share.
    private bool TryFindStretch()
    {
        var rest = _cursor % EccSlotScan.GroupsPerSlot;
        if (rest == 0)
        {
            return _rebuild.TryChoose(this, out _cursor, out _end);
        }

        var asked = _rebuild.FirstRequested(this);
        var isElsewhere = asked >= 0 && asked != _cursor / EccSlotScan.GroupsPerSlot;
        _end = isElsewhere || HasDistantPeers ? _cursor - rest + EccSlotScan.GroupsPerSlot : _end;
        return true;
    }

    private void ScanNext()
    {
        _page.Clear();
        _scanning = true;
        _peers.Begin(_now);
        var nodes = _peers.AskMore(_failures > 0 ? _code.Nodes : _code.Quorum);
        BeginExchange(nodes);
        _listsElements = _failures == 0 && _now >= _plainUntil && (nodes & ~_rebuild.Offering) == 0;
        if (_listsElements)
        {
            // Such replies may take long on a slow link, and another peer's quicker listing would waste them.
            _askAllAt = long.MaxValue;
            AskWithElements(nodes);
            return;
        }

        _askAllAt = _now + _options.Distances.Fit(AskAllAfterMicros);
        Ask(nodes);
    }

    private void BeginExchange(uint nodes)
    {
        _exchange = _rebuild.NextExchange();
        _sentAt = _now;
        _sentAtWindow = _rebuild.Window.Exact;
        _roundTripMicros = _options.Distances.MicrosToAll(nodes);
    }

    private void Ask(uint nodes, byte? rank = null)
    {
        var scan = new EccSlotScan(_exchange, _readiness.Incarnation, _cursor, _end, _options.RebuildKeysPerPage)
        {
            Rank = rank,
        };
        for (; nodes != 0; nodes &= nodes - 1)
        {
            _port.End(scan.Write(_port.Begin(BitOperations.TrailingZeroCount(nodes), EccSlotScan.Bytes)));
        }
    }

    // Only the first ranks send the elements of narrow values. So near peers get them, and equal ones take turns.
    private void AskWithElements(uint nodes)
    {
        byte rank = 0;
        foreach (var near in _options.Distances.NearestFirst)
        {
            for (var i = 0; i < _code.Nodes; i++)
            {
                var node = nodes & near & (1u << _code.NodeOf(i, _exchange));
                if (node != 0)
                {
                    nodes &= ~node;
                    Ask(node, rank++);
                }
            }
        }
    }

    // Queries replacements for nodes that are down, cannot vote in this range, or sent a reply that is now invalid.
    private void AskInstead(int valid)
    {
        var missing = _code.Quorum - valid - BitOperations.PopCount(_peers.Awaited);
        if (missing > 0)
        {
            Ask(_peers.AskMore(missing));
        }
    }

    private int ValidAnswers()
    {
        var valid = 0;
        for (var node = 0; node < _code.Nodes; node++)
        {
            valid += _page.HasAnswer(node) && !_known.IsVoid(node, _page.IncarnationOf(node)) ? 1 : 0;
        }

        return valid;
    }

    internal void OnScanReply(int node, in EccSlotScanReply reply)
    {
        if (!_scanning || reply.Head.OperationId != _exchange
            || !_peers.TakeAnswer(node, reply.Head.Ready || _rebuild.IsOutbidFor(reply.Head)))
        {
            return;
        }

        if (!reply.Head.Ready)
        {
            _health.Recovers(node, _now);
        }
        else if (reply.Next > _cursor && reply.Next <= Groups)
        {
            _page.Take(node, reply);
        }

        if (ValidAnswers() is var valid && valid < _code.Quorum)
        {
            AskInstead(valid);
            return;
        }

        _scanning = false;
        if (_listsElements)
        {
            Transferred(lastNode: node);
        }

        _page.Merge(_cursor, _peers.Prompt);
        GoOn();
    }

    private void PullChunk()
    {
        _awaited = _page.NextChunk();
        BeginExchange(_awaited);
        for (var rest = _awaited; rest != 0; rest &= rest - 1)
        {
            var node = BitOperations.TrailingZeroCount(rest);
            var pull = new EccPull(_exchange, _readiness.Incarnation, _page.WantedOf(node));
            _port.End(pull.Write(_port.Begin(node, pull.MaxBytes)));
        }
    }

    internal void OnPullReply(int node, in EccPullReply reply)
    {
        var bit = 1u << node;
        if ((_awaited & bit) == 0 || reply.Head.OperationId != _exchange)
        {
            return;
        }

        if (reply.Head.Incarnation != _page.IncarnationOf(node))
        {
            // The peer has restarted empty since it listed these elements.
            Fail();
            return;
        }

        _page.TakeElements(node, reply.Entries);
        _awaited &= ~bit;
        if (_awaited != 0)
        {
            return;
        }

        Transferred(lastNode: node);
        if (_page.ApplyChunk(giveUp: _damaged >= MaxDamagedPages))
        {
            GoOn();
            return;
        }

        _damaged++;
        Fail();
        _notBefore = _now + (AnswerTimeoutMicros / 10);
    }

    private void Transferred(int lastNode)
    {
        _rebuild.Window.Answered(_sentAtWindow, _roundTripMicros, _now - _sentAt);
        if (HasDistantPeers)
        {
            _peers.AnsweredLast(lastNode);
        }
    }

    private void GoOn()
    {
        if (!_page.HasMore)
        {
            EndPage();
        }

        Continue();
    }

    private void EndPage()
    {
        _page.FinaliseAll();
        (_failures, _damaged, IsHopeless) = (0, 0, false);
        var first = _cursor / EccSlotScan.GroupsPerSlot;
        _cursor = Math.Min(_page.Covered, _end);
        _rebuild.Recovered((int)first, (int)(_cursor / EccSlotScan.GroupsPerSlot));
    }
}
