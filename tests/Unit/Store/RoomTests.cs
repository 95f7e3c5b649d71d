using CsCheck;
using Testbed.Store;
using Testbed.Wire;

namespace Testbed.Tests.Unit.Store;

/// <summary>What a store occupies, when it is full, and what it does when records lie scattered.</summary>
public sealed class RoomTests
{
    [Fact]
    public void Stores_that_hold_the_same_occupy_the_same_whatever_was_there_before() =>
        Gen.Int[0, 300_000].Array[1, 12].Sample(
            sizes =>
            {
                var (changed, fresh) = (new KvStore(), new KvStore());
                for (var i = 0; i < sizes.Length; i++)
                {
                    changed.Put(Key(i), default, new byte[sizes[^(i + 1)]]);
                    changed.Put(Key(i + 100), default, new byte[100]);
                }

                for (var i = sizes.Length - 1; i >= 0; i--)
                {
                    changed.Put(Key(i), default, new byte[sizes[i]]);
                    changed.Delete(Key(i + 100));
                    fresh.Put(Key(i), default, new byte[sizes[i]]);
                }

                Assert.Equal(fresh.OccupiedBytes, changed.OccupiedBytes);
                Assert.InRange(fresh.OccupiedBytes, sizes.Sum(size => (long)size), long.MaxValue);
                for (var i = 0; i < sizes.Length; i++)
                {
                    changed.Delete(Key(i));
                }

                Assert.Equal(0, changed.OccupiedBytes);
            },
            iter: 30);

    [Fact]
    public void Memory_that_still_holds_a_record_stays_when_all_beside_it_has_become_free()
    {
        // Five of these records fill a segment; the last one has the third to itself.
        const int bytes = 200 * 1024;
        var store = new KvStore();
        for (var i = 0; i <= 10; i++)
        {
            store.Put(Key(i), default, Payload(i, bytes));
        }

        for (var i = 9; i >= 0; i--)
        {
            Assert.True(store.Delete(Key(i)));
        }

        Assert.True(store.TryGet(Key(10), out _, out var kept));
        Assert.True(kept.SequenceEqual(Payload(10, bytes)));
        store.Verify();
    }

    [Fact]
    public void The_limit_is_met_to_the_byte_and_deleting_makes_room()
    {
        var store = new KvStore { LimitBytes = 10_000 };
        store.Put(Key(1), default, new byte[4_000]);
        var left = 10_000 - store.OccupiedBytes;
        Assert.InRange(left, 5_000, 6_000);
        Assert.Equal((true, false), (store.HasRoomFor(left), store.HasRoomFor(left + 1)));
        store.Delete(Key(1));
        Assert.True(store.HasRoomFor(10_000));
    }

    [Fact]
    public void The_reason_that_people_read_names_the_usual_limit() => Assert.Contains(
        $"takes writes up to {KvStore.DefaultLimitBytes >> 30};", KvReply.StoreFull, StringComparison.Ordinal);

    [Fact]
    public void Records_that_lie_scattered_over_all_memory_are_packed_and_a_snapshot_under_way_goes_on()
    {
        // Seven segments of 102 records each. What one in five leaves free is too short for larger ones.
        const int small = 7 * 102;
        var store = new KvStore(maxSegments: 8);
        for (var i = 0; i < small; i++)
        {
            store.Put(Key(i), default, Payload(i, 10_000));
        }

        for (var i = 0; i < small; i++)
        {
            _ = i % 5 == 0 || store.Delete(Key(i));
        }

        var given = new List<int>();
        store.BeginSnapshot((key, in _, payload) =>
        {
            given.Add(BitConverter.ToInt32(key));
            Assert.True(payload.SequenceEqual(Payload(given[^1], 10_000)));
        });
        store.AdvanceSnapshot(300_000);
        for (var i = small; i < small + 20; i++)
        {
            store.Put(Key(i), default, Payload(i, 200_000));
        }

        store.Verify();
        while (store.AdvanceSnapshot(300_000))
        {
            // The rest comes from where it lies now.
        }

        Assert.Equal(Enumerable.Range(0, small).Where(i => i % 5 == 0), given.Order());
        for (var i = 0; i < small + 20; i++)
        {
            var isThere = store.TryGet(Key(i), out _, out var payload);
            Assert.Equal(i >= small || i % 5 == 0, isThere);
            Assert.True(!isThere || payload.SequenceEqual(Payload(i, i < small ? 10_000 : 200_000)));
        }
    }

    [Fact]
    public void Records_that_fill_no_segment_together_are_packed_by_size_before_memory_is_said_to_be_full()
    {
        // Two of each take nine tenths of a segment. Four of the larger ones fill it, as do five of the
        // others: so all nine segments have room for them.
        var store = new KvStore(maxSegments: 10);
        for (var i = 0; i < 38; i++)
        {
            store.Put(Key(i), default, Payload(i, Bytes(i)));
        }

        store.Verify();
        for (var i = 0; i < 38; i++)
        {
            Assert.True(store.TryGet(Key(i), out _, out var payload));
            Assert.True(payload.SequenceEqual(Payload(i, Bytes(i))));
        }

        static int Bytes(int number) => number % 2 == 0 ? 262_000 : 208_000;
    }

    private static byte[] Key(int number) => BitConverter.GetBytes(number);

    private static byte[] Payload(int number, int bytes)
    {
        var payload = new byte[bytes];
        payload.AsSpan().Fill((byte)(number * 7));
        return payload;
    }
}
