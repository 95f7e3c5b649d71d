using Testbed.Node.Server;

namespace Testbed.Tests.Unit.Node;

public sealed class SocketMemoryTests
{
    [Fact]
    public void Blocks_are_used_again_until_they_are_given_back()
    {
        using var pool = new SocketMemory();
        using var inUse = pool.Rent();
        var first = Use(pool);
        Assert.True(first.Equals(Use(pool)));
        Assert.False(first.Equals(inUse.Memory));
        pool.GiveBack();
        Assert.False(first.Equals(Use(pool)));
    }

    private static Memory<byte> Use(SocketMemory pool)
    {
        using var block = pool.Rent(4096);
        return block.Memory;
    }
}
