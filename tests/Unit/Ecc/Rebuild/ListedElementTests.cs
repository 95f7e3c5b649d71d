using Testbed.Ecc;
using Testbed.Erasure;
using Testbed.Wire;

namespace Testbed.Tests.Unit.Ecc;

/// <summary>A rebuild takes small elements from the listings of the peers that offer them.</summary>
public sealed class ListedElementTests : EmptyNode
{
    private static readonly byte[] Value = FailureTableTests.MakeValue(30);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_value_of_any_width_is_rebuilt_without_a_fetch(int width)
    {
        var scans = AfterFirstPage(offering: 3);

        Assert.Equal([0, 1, 2], scans.Select(each => (int?)each.Scan.Rank).Order());
        scans.ForEach(each => List(each.Peer, each.Scan, V(10, width)));

        Assert.DoesNotContain(Output.Sent!, sent => sent.Message[0] == EccTypes.Pull);
        AssertRebuilt(V(10, width));
    }

    [Fact]
    public void A_corrupt_element_in_a_listing_is_fetched_again()
    {
        AfterFirstPage(offering: 3).ForEach(each => List(each.Peer, each.Scan, V(10), isCorrupt: each.Scan.Rank == 1));

        Assert.False(Core.Replica.HasElement(Key, Hash, V(10)));
        GiveElements();
        AssertRebuilt(V(10));
    }

    [Fact]
    public void No_rank_is_sent_until_all_asked_peers_have_made_an_offer() =>
        Assert.Equal([null, null, null], AfterFirstPage(offering: 2).Select(each => each.Scan.Rank));

    [Fact]
    public void A_peer_that_reconnects_must_offer_its_elements_again()
    {
        var scans = AfterFirstPage(offering: 3);
        scans.SkipLast(1).ToList().ForEach(each => List(each.Peer, each.Scan, next: 2));
        var peer = Endpoint.Peer(new NodeId(scans[0].Peer));
        Core.LinkDown(peer, Output);
        Core.LinkUp(peer, Output);

        List(scans[^1].Peer, scans[^1].Scan, next: 2);

        Assert.Equal([null, null, null], TakeScans().Select(each => each.Scan.Rank));
    }

    [Fact]
    public void Slow_listings_with_elements_are_awaited_and_then_replaced_by_plain_ones()
    {
        AfterFirstPage(offering: 3);

        Tick(400_000);
        Assert.Empty(TakeScans());
        Tick(100_000);
        var plain = TakeScans();
        Assert.Equal([null, null, null, null], plain.Select(each => each.Scan.Rank));

        // The link is still slow for the next page.
        plain.ForEach(each => List(each.Peer, each.Scan, next: 2));
        Assert.Equal([null, null, null], TakeScans().Select(each => each.Scan.Rank));
    }

    private void AssertRebuilt(EccVersion version)
    {
        var own = new byte[EccElement.BlobBytes(version.Width, Value.Length)];
        Code.Encode(Value, Checksum.Of(Value), version.Width, Code.ElementIndex(0, Hash), own);

        Assert.True(Core.Replica.Store.TryGet(Key, out var header, out var stored));
        Assert.Equal(version, Replica.VersionOf(header));
        Assert.Equal(own, stored.ToArray());
        Assert.True(Core.Readiness.IsReady);
    }

    /// <summary>Returns the scans that follow an empty first page, in which so many peers offered elements.</summary>
    private List<(byte Peer, EccSlotScan Scan)> AfterFirstPage(int offering)
    {
        Boot(Options(amnesia: true));
        Register();
        foreach (var (index, (peer, scan)) in TakeScans().Index())
        {
            Assert.Null(scan.Rank);
            List(peer, scan, next: 1, offers: index < offering);
        }

        return TakeScans();
    }

    private List<(byte Peer, EccSlotScan Scan)> TakeScans()
    {
        List<(byte, EccSlotScan)> scans = [];
        foreach (var (to, message, _) in Output.Sent!)
        {
            if (EccSlotScan.TryRead(message, out var scan))
            {
                scans.Add(((byte)to.Id, scan));
            }
        }

        Output.Sent!.Clear();
        return scans;
    }

    private void List(
        byte peer, EccSlotScan scan, EccVersion version = default, uint? next = null, bool offers = true,
        bool isCorrupt = false)
    {
        var entries = new byte[256];
        var length = 0;
        if (!version.IsNone)
        {
            var blob = new byte[EccElement.BlobBytes(version.Width, Value.Length)];
            Code.Encode(Value, Checksum.Of(Value), version.Width, Code.ElementIndex(peer, Hash), blob);
            blob[^1] ^= isCorrupt ? (byte)1 : (byte)0;
            length = EccSlotEntry.Write(
                entries, Key, version, Value.Length, isFin: true, holds: true, scan.Rank < version.Width ? blob : []);
        }

        var head = new EccReplyHead(
            scan.ExchangeId, Known[peer], true, Bytes(Known), offers ? EccSlotScanReply.Offer : EccVersion.None);
        var reply = new EccSlotScanReply(head, next ?? scan.End, entries.AsMemory(0, length));
        var buffer = new byte[reply.MaxBytes];
        Receive(peer, buffer[..reply.Write(buffer)]);
    }
}
