using System.Diagnostics.CodeAnalysis;

namespace Testbed.Clients;

/// <summary>The reasons why a fact about a server can be unknown.</summary>
internal enum Gap
{
    /// <summary>The server responded, but has no such fact or no way to report it.</summary>
    NotReported,

    /// <summary>The connection failed or broke, or no response arrived in time.</summary>
    Unreachable,

    /// <summary>The server runs, but refuses requests until it has finished starting.</summary>
    Starting,

    /// <summary>The server rejected the login, or requires one.</summary>
    LoginRefused,

    /// <summary>The user may not read the fact.</summary>
    Denied,
}

/// <param name="Words">A clause for the user. It may quote the server, and is not redacted.</param>
internal sealed record Unknown(Gap Gap, string Words)
{
    public static Unknown NotReported { get; } = new(Gap.NotReported, "the server does not report it");

    /// <summary>Explains a request that failed before the server could answer it.</summary>
    public static Unknown Of(StoreFault fault) => fault.Mistake is null
        ? new(Gap.Unreachable, fault.Words ?? fault.Reason) : new(Gap.LoginRefused, fault.Words ?? fault.Reason);
}

/// <summary>A value that a server reported, or the reason why it is unknown. Null converts to "not reported".</summary>
internal readonly record struct Fact<T>
{
    private readonly Unknown? _why;

    private Fact(T? value, bool isKnown, Unknown? why)
    {
        Value = value;
        IsKnown = isKnown;
        _why = why;
    }

    [MemberNotNullWhen(true, nameof(Value))]
    [MemberNotNullWhen(false, nameof(Why))]
    public bool IsKnown { get; }

    /// <summary>The type's default if the fact is unknown.</summary>
    public T? Value { get; }

    public Unknown? Why => IsKnown ? null : _why ?? Unknown.NotReported;

    public static implicit operator Fact<T>(T? value) => new(value, value is not null, null);

    public static implicit operator Fact<T>(Unknown why) => new(default, false, why);

    public bool Is(T value) => IsKnown && EqualityComparer<T>.Default.Equals(Value, value);

    /// <summary>Derives another fact, which is unknown for the same reason if this one is.</summary>
    public Fact<TNext> Then<TNext>(Func<T, Fact<TNext>> derive) => IsKnown ? derive(Value) : (Fact<TNext>)Why;
}
