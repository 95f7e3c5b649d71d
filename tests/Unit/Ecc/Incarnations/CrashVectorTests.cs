using Testbed.Ecc;
using Testbed.Wire;

namespace Testbed.Tests.Unit.Ecc;

/// <summary>Whom a node takes for the latest process of another one.</summary>
public sealed class CrashVectorTests
{
    private static readonly EccProcess Old = new(1, 11, 1);
    private static readonly EccProcess Successor = new(2, 22, 2);

    /// <summary>What the old process asks for when it hears of its successor's incarnation.</summary>
    private static readonly EccProcess Attempt = new(3, 11, 1);

    private readonly CrashVector _vector = new(5);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_successor_stays_known_whatever_its_predecessor_attempts(bool first)
    {
        _vector.Learn(0, Old);
        _vector.Learn(0, first ? Attempt : Successor);
        _vector.Learn(0, first ? Successor : Attempt);
        Assert.Equal((Successor, 3U), (_vector.ProcessOf(0), _vector[0]));
        Assert.False(_vector.Register(0, new EccRegister(Attempt with { Incarnation = 4 }, true)));
    }

    [Fact]
    public void Where_two_processes_are_as_late_a_node_that_heard_of_both_speaks_for_neither()
    {
        var other = Successor with { Nonce = 33 };
        Assert.True(_vector.Adopt(0, Successor));
        Assert.True(_vector.Adopt(0, other));
        Assert.False(_vector.Adopt(0, Successor) || _vector.Adopt(0, other));
        Assert.False(_vector.ProcessOf(0).Is(2, Successor.Nonce) || _vector.ProcessOf(0).Is(2, other.Nonce));
        Assert.True(_vector.Adopt(0, new EccProcess(3, 33, 3)));
        Assert.True(_vector.ProcessOf(0).Is(3, 33));
    }

    [Fact]
    public void An_incarnation_of_which_somebody_has_only_heard_goes_to_nobody_new()
    {
        _vector.Hear(0, 3);
        Assert.False(_vector.Register(0, new EccRegister(new EccProcess(3, 33, 3), false)));
        Assert.True(_vector.Register(0, new EccRegister(new EccProcess(4, 33, 4), false)));

        // Who acknowledges under it already is the one that was heard of.
        _vector.Hear(1, 3);
        Assert.True(_vector.Register(1, new EccRegister(new EccProcess(3, 33, 3), true)));
    }
}
