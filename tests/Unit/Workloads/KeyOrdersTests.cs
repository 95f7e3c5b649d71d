using System.Text;
using CsCheck;
using Testbed.Workloads;

namespace Testbed.Tests.Unit.Workloads;

public sealed class KeyOrdersTests
{
    private static readonly Gen<long> Key = Gen.OneOf(Gen.Long[0, 2_000], Gen.Long[0, Fnv.MaxInvertible]);
    private static readonly OwnInserts Inserts = new(50, 0x1a2b3c);

    [Fact]
    public void A_name_gives_back_its_record_unless_another_run_inserted_it() =>
        Gen.Select(Gen.Bool, Gen.Int[0, 40], Key).Sample((ordered, padding, key) =>
        {
            var own = new KeyFormat(ordered, padding, "p:") { Inserts = Inserts };
            var other = new KeyFormat(ordered, padding, "p:") { Inserts = Inserts with { Writer = 7 } };
            var name = Encoding.ASCII.GetBytes(own.Text(key));

            Assert.Equal(key, own.NumberOf(name));
            Assert.Equal(key < Inserts.First ? key : null, other.NumberOf(name));
            Assert.Null(own.NumberOf([.. name, (byte)'x']));
        }, iter: 20_000, threads: 1);

    [Fact]
    public void Ranks_sort_as_the_names_do_under_each_collation() =>
        Gen.Select(Gen.Bool, Gen.Int[0, 25], Key.Array[200]).Sample((ordered, padding, keys) =>
        {
            var format = new KeyFormat(ordered, padding) { Inserts = Inserts };
            var orders = KeyOrders.Of(ordered, padding, Inserts);
            var byBytes = keys.OrderBy(format.Text, StringComparer.Ordinal).ToList();
            string Unpunctuated(long key) => string.Concat(format.Text(key).Split('-'));

            Assert.Equal(byBytes, keys.OrderBy(orders[0]));
            Assert.Equal(byBytes.OrderBy(key => format.Text(key).Split('-')[0].Length), keys.OrderBy(orders[1]));
            Assert.Equal(keys.OrderBy(Unpunctuated, StringComparer.Ordinal), keys.OrderBy(orders[2]));
            Assert.Equal(byBytes.OrderBy(key => format.Text(key).Length), keys.OrderBy(orders[3]));
        }, iter: 200, threads: 1);
}
